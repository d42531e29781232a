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
 * What a bookie does at start when it may have lost data, all of it durable before it registers or answers anything (R79, R80).
 *
 * <p>The store is marked as suspect already. The incarnation grows, every ledger that may be concerned is marked as suspect, and only then is the store
 * no longer suspect as a whole. A crash at any step leaves it so, and the next start does it again.
 */
final class DataLossHandling {
    private static final Logger LOG = LoggerFactory.getLogger(DataLossHandling.class);

    private final Identity identity;
    private final Identity.Places places;
    private final Loops serving;
    private final Loop control;

    DataLossHandling(Identity identity, Identity.Places places, Loops serving) {
        this.identity = identity;
        this.places = places;
        this.serving = serving;
        this.control = places.loop();
    }

    /** Before anything is written to directories that miss data: makes them this bookie's again, and remember the loss. On the control loop. */
    Promise<Void> begin() {
        return identity.loss() ? identity.beginIncrementIncarnation(places) : control.completed(null);
    }

    /** Marks the store as suspect. Completes on the control loop. */
    Promise<Void> note(TieredEntryStore store) {
        return identity.loss() ? store.markSuspect(control) : control.completed(null);
    }

    /** Completes on the control loop with the identity to register under. */
    Promise<Identity> run(TieredEntryStore store, DurableLog log) {
        if (!store.suspect() && !identity.loss()) {
            return control.completed(identity);
        }
        LedgerMetadataStore metadata = new LedgerMetadataStore(places.store(), places.cluster(), places.entropy());
        return identity.incrementIncarnation(places)
                .thenCompose(raised -> SuspectScan.run(metadata, identity.bookie(), store, log, serving, control)
                        // The review of suspect ledgers finds them in the index.
                        .thenCompose(marked -> store.flush(control).thenApply(flushed -> marked))
                        .thenCompose(marked -> store.clearSuspect(control).thenApply(cleared -> {
                            LOG.error(
                                    "bookie {} lost data: it goes on as incarnation {}, and {} ledgers are suspect here: what is not found of them is not said to be absent",
                                    raised.bookie(),
                                    raised.incarnation(),
                                    marked);
                            return raised;
                        })));
    }
}
