/**
 * The entry store of a bookie. Entries go into a write cache, and a flush writes them in sorted order to the entry logs
 * and the index. Reads check the caches first, and then the index.
 *
 * <p>Start with {@link io.daybook.bookie.storage.TieredEntryStore}. The write path continues in {@code CacheShard},
 * {@code WriteCache} and {@link io.daybook.bookie.storage.Flusher}, and the read path in {@code DiskReads},
 * {@code ReadCache} and {@code EntryReader}.
 *
 * <p>The <em>owner loops</em> own the ledgers and their caches, and never access a disk or the index. The <em>flush
 * loop</em> writes files, and the <em>read loops</em> query the index and read files. A write cache that is being
 * flushed is immutable, and is shared by its owner loop and the flush loop.
 *
 * <p>The journal makes entries durable until they are flushed. This package controls it only through
 * {@link io.daybook.bookie.storage.CheckpointedLog}.
 */
@NullMarked
package io.daybook.bookie.storage;

import org.jspecify.annotations.NullMarked;
