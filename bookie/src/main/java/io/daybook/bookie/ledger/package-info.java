/**
 * Per-ledger state and request handling on a bookie: adds, reads, fencing, the LAC (last add confirmed) and long polls.
 *
 * <p>Start with {@link io.daybook.bookie.ledger.HostedLedger}. {@link io.daybook.bookie.ledger.LedgerRegistry} ensures
 * that there is one such object per ledger. All work on a ledger runs on the loop that owns its id, so checking the
 * fence and storing an entry is atomic without locks (R15).
 *
 * <p>{@link io.daybook.bookie.DurableLog} provides durability, and {@link io.daybook.bookie.EntryStore} stores the
 * entries. This package does not depend on networking.
 */
@NullMarked
package io.daybook.bookie.ledger;

import org.jspecify.annotations.NullMarked;
