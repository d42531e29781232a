package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.ledger.SuspectScan;
import io.daybook.bookie.membership.Identity;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles possible data loss during a bookie's startup. All its changes are durable before the bookie registers or
 * serves a request (R79, R80).
 *
 * <p>First the whole store is marked as suspect. Then the incarnation is raised, and every ledger that may be affected
 * is marked as suspect. Only then is the store's own mark cleared. After a crash at any step the store is still
 * suspect, so the next start repeats the procedure.
 */
final class DataLossHandler {
    private static final Logger LOG = LoggerFactory.getLogger(DataLossHandler.class);

    private final Identity identity;
    private final Identity.Context context;
    private final Loops serving;
    private final Loop control;

    DataLossHandler(Identity identity, Identity.Context context, Loops serving) {
        this.identity = identity;
        this.context = context;
        this.serving = serving;
        this.control = context.loop();
    }

    /**
     * If directories have lost data, assigns them to this bookie again and records the loss. Must be called on the
     * control loop, before anything else is written to the directories.
     */
    Promise<Void> begin() {
        return identity.loss() ? identity.beginIncrementIncarnation(context) : control.completed(null);
    }

    /** Marks the store as suspect if directories have lost data. Completes on the control loop. */
    Promise<Void> markStoreSuspect(TieredEntryStore store) {
        return identity.loss() ? store.markSuspect(control) : control.completed(null);
    }

    /**
     * Raises the incarnation and marks the affected ledgers if the store is suspect. Completes on the control loop with
     * the identity to register under.
     */
    Promise<Identity> run(TieredEntryStore store, DurableLog log) {
        if (!store.suspect() && !identity.loss()) {
            return control.completed(identity);
        }
        LedgerMetadataStore metadata = new LedgerMetadataStore(context.store(), context.cluster(), context.entropy());
        return identity.incrementIncarnation(context)
                .thenCompose(raised -> SuspectScan.run(metadata, identity.bookie(), store, log, serving, control)
                        // Flush the marks, because the review of suspect ledgers reads them from the index.
                        .thenCompose(marked -> store.flush(control).thenApply(flushed -> marked))
                        .thenCompose(marked -> store.clearSuspect(control).thenApply(cleared -> {
                            LOG.error(
                                    "bookie {} lost data: it continues as incarnation {} with {} suspect ledgers, whose missing entries it will not report as absent",
                                    raised.bookie(),
                                    raised.incarnation(),
                                    marked);
                            return raised;
                        })));
    }
}
