/**
 * The index, which stores the location of each entry and the state of each ledger. It is derived from the entry logs
 * and can be rebuilt from them, so no acknowledgement depends on it.
 *
 * <p>{@link io.daybook.bookie.index.EntryIndex} is built on a sorted key-value store, which is RocksDB in production
 * ({@link io.daybook.bookie.index.RocksRows}) and a map in the simulator. One contract test covers both.
 *
 * <p>Lookups run on loops that may block, and one loop performs all updates. The format is described in
 * docs/internals/formats/index.md.
 */
@NullMarked
package io.daybook.bookie.index;

import org.jspecify.annotations.NullMarked;
