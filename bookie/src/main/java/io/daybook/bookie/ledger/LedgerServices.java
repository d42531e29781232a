package io.daybook.bookie.ledger;

import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import org.jspecify.annotations.Nullable;

/**
 * The components of a bookie that its ledgers depend on. All loops share one instance.
 *
 * @param store stores entries and ledger state
 * @param log the journal, which makes records durable
 * @param lookup checks the metadata before a ledger is first stored on this bookie (R65a)
 * @param gate says whether the bookie is read-only
 * @param guard detects reused ledger ids; null if the metadata is assumed never to be restored from a backup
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
