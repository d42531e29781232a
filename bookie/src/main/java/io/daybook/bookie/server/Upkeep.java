package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.gc.GarbageCollection;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.gc.MovedCopies;
import io.daybook.bookie.gc.RestoreWatch;
import io.daybook.bookie.ledger.SuspectReview;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.Tombstones;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.ScrubState;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a bookie does beside answering requests: it frees the room of deleted ledgers and of copies that were moved, reads its entries again, sees whether what it lost is back, and follows the
 * orders of operators. Belongs to the control loop.
 */
final class Upkeep {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    private final BookieId self;
    private final TieredEntryStore store;
    private final GarbageCollection garbage;
    private final MovedCopies moved;
    private final SuspectReview suspects;
    private final DamageHandler damage;
    private final RequestedScrub scrub;
    private final OperatorCommandWatcher orders;
    private final Function<Boolean, Promise<Void>> readOnly;
    private final Loop control;

    /** @param readOnly ends or begins the taking of new entries, as ordered */
    Upkeep(
            GcConfig gc,
            BookieId self,
            long incarnation,
            SameClusterStore metadata,
            TieredEntryStore store,
            LedgerMetadataStore records,
            RequestDispatcher requests,
            BookieSeams seams,
            Function<Boolean, Promise<Void>> readOnly) {
        this.self = self;
        this.store = store;
        this.readOnly = readOnly;
        this.control = seams.loops().control();
        Tombstones tombstones = new Tombstones(metadata, metadata.cluster(), seams.entropy());
        this.garbage = new GarbageCollection(gc, store, tombstones, records, requests, control, seams.metrics());
        this.moved = new MovedCopies(
                store,
                records,
                new RepairLocks(metadata, metadata.cluster(), self),
                new RepairMarks(metadata, metadata.cluster()),
                requests,
                self,
                gc.absenceConfirmation(),
                control);
        RepairRequests repairs = new RepairRequests(self, incarnation, metadata, seams.metrics(), control);
        this.suspects =
                new SuspectReview(store, records, self, seams.loops().serving(), requests::trust, repairs, control);
        this.damage = new DamageHandler(self, records, requests, suspects, control);
        this.scrub = new RequestedScrub(
                self, store, ScrubState.in(metadata, metadata.cluster()), suspects, damage::onDamage, control);
        this.orders = new OperatorCommandWatcher(
                new OperatorCommandStore(metadata, metadata.cluster()), self, this::onOrders, control);
    }

    /** Before the bookie registers; completes when it has done what operators want of it now, or cannot find out. */
    Promise<Void> followOrders() {
        return orders.start()
                .thenCompose(done -> scrub.knownDamage().exceptionally(failure -> {
                    LOG.warn("bookie {} cannot read its scrub request yet: {}", self, failure.getMessage());
                    return List.of();
                }))
                .thenAccept(damaged -> damaged.forEach(ledger -> damage.markSuspect(ledger.value())));
    }

    /** Deletes ledgers only while {@code restores} permits it. */
    void obey(RestoreWatch restores) {
        garbage.guardWith(restores);
        moved.guardWith(restores);
    }

    void start() {
        garbage.start();
        moved.start();
        suspects.start();
        scrub.start();
        store.scrub(ledger -> control.execute(() -> damage.onDamage(ledger)));
    }

    void close() {
        orders.close();
        garbage.close();
        moved.close();
        suspects.close();
        scrub.close();
    }

    /** A disk is nearly full, or no more. */
    void roomIsShort(boolean on) {
        garbage.setLowOnSpace(on);
        moved.setLowOnSpace(on);
    }

    private void onOrders(OperatorCommands before, OperatorCommands now) {
        garbage.suspend(!now.collectsGarbage());
        moved.suspend(!now.collectsGarbage());
        if (now.collections() != before.collections()) {
            garbage.collect();
        }
        Futures.whenDone(readOnly.apply(now.readOnly()), control, (moved, failure) -> {
            if (failure != null) {
                LOG.warn("bookie {}: its registration could not be changed: {}", self, failure.getMessage());
            }
        });
    }
}
