package io.daybook.bookie.ledger;

import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import org.jspecify.annotations.Nullable;

/**
 * What the ledgers of a bookie need from its other parts; the same for each of its loops.
 *
 * @param store where entries live
 * @param log makes records durable
 * @param lookup asked before a ledger is kept here for the first time (R65a)
 * @param gate whether writes are taken at all
 * @param guard separates ledgers with the same id; null if the metadata is trusted never to go back
 */
public record LedgerServices(
        EntryStore store,
        DurableLog log,
        LedgerLookup lookup,
        WriteGate gate,
        @Nullable LedgerGuard guard) {

    /** Creates services without a guard. */
    public LedgerServices(EntryStore store, DurableLog log, LedgerLookup lookup, WriteGate gate) {
        this(store, log, lookup, gate, null);
    }
}
