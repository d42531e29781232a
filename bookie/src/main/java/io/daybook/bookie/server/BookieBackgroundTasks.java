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
 * The background tasks of a bookie. They free the space of deleted ledgers and of copies that were moved elsewhere,
 * scrub the stored entries, check whether suspect ledgers are complete again, and apply operator commands. Confined to
 * the control loop.
 */
final class BookieBackgroundTasks {
    private static final Logger LOG = LoggerFactory.getLogger(BookieBackgroundTasks.class);

    private final BookieId self;
    private final TieredEntryStore store;
    private final GarbageCollection garbage;
    private final MovedCopies moved;
    private final SuspectReview suspects;
    private final DamageHandler damage;
    private final RequestedScrub scrub;
    private final OperatorCommandWatcher commands;
    private final Function<Boolean, Promise<Void>> readOnly;
    private final Loop control;

    /**
     * @param readOnly switches read-only mode on or off when an operator requests it
     */
    BookieBackgroundTasks(
            GcConfig gc,
            BookieId self,
            long incarnation,
            SameClusterStore metadata,
            TieredEntryStore store,
            LedgerMetadataStore ledgerMetadata,
            RequestDispatcher requests,
            BookieSeams seams,
            Function<Boolean, Promise<Void>> readOnly) {
        this.self = self;
        this.store = store;
        this.readOnly = readOnly;
        this.control = seams.loops().control();
        Tombstones tombstones = new Tombstones(metadata, metadata.cluster(), seams.entropy());
        this.garbage = new GarbageCollection(gc, store, tombstones, ledgerMetadata, requests, control, seams.metrics());
        this.moved = new MovedCopies(
                store,
                ledgerMetadata,
                new RepairLocks(metadata, metadata.cluster(), self),
                new RepairMarks(metadata, metadata.cluster()),
                requests,
                self,
                gc.absenceConfirmation(),
                control);
        RepairRequests repairs = new RepairRequests(self, incarnation, metadata, seams.metrics(), control);
        this.suspects = new SuspectReview(
                store, ledgerMetadata, self, seams.loops().serving(), requests::clearSuspect, repairs, control);
        this.damage = new DamageHandler(self, ledgerMetadata, requests, suspects, control);
        this.scrub = new RequestedScrub(
                self, store, ScrubState.in(metadata, metadata.cluster()), suspects, damage::onDamage, control);
        this.commands = new OperatorCommandWatcher(
                new OperatorCommandStore(metadata, metadata.cluster()), self, this::onCommandsChanged, control);
    }

    /**
     * Applies the current operator commands, and starts to watch for new ones. Also marks the ledgers as suspect that a
     * pending scrub request lists as damaged. Called before the bookie registers. Completes even if the metadata cannot
     * be read.
     */
    Promise<Void> applyOperatorCommands() {
        return commands.start()
                .thenCompose(done -> scrub.knownDamage().exceptionally(failure -> {
                    LOG.warn("bookie {} cannot read its scrub request yet: {}", self, failure.getMessage());
                    return List.of();
                }))
                .thenAccept(damaged -> damaged.forEach(ledger -> damage.markSuspect(ledger.value())));
    }

    /** Deletes ledgers only while {@code restores} permits it. */
    void guardDeletionsWith(RestoreWatch restores) {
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
        commands.close();
        garbage.close();
        moved.close();
        suspects.close();
        scrub.close();
    }

    /**
     * Tells garbage collection and the removal of moved copies whether a disk is nearly full. If so, they run more
     * aggressively.
     */
    void setLowDiskSpace(boolean on) {
        garbage.setLowOnSpace(on);
        moved.setLowOnSpace(on);
    }

    private void onCommandsChanged(OperatorCommands before, OperatorCommands now) {
        garbage.suspend(!now.collectsGarbage());
        moved.suspend(!now.collectsGarbage());
        if (now.collections() != before.collections()) {
            garbage.collect();
        }
        Futures.whenDone(readOnly.apply(now.readOnly()), control, (moved, failure) -> {
            if (failure != null) {
                LOG.warn("bookie {}: cannot update its registration: {}", self, failure.getMessage());
            }
        });
    }
}
