package io.daybook.backup.reconcile;

import io.daybook.backup.TreeReader;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.HeartbeatRequests;
import io.daybook.ledger.metadata.MetaFailures;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.RestoreMutations;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Gives a cluster whose ZooKeeper was started from a copy of its own files the state that follows the load of a backup.
 * No stream is released while the {@link Rollback} is pending, so all steps can be repeated until then.
 *
 * <p>Thread safety: confined to its loop.
 */
final class InPlaceRestore {
    private static final int PARALLELISM = 32;

    private final SameClusterStore store;
    private final ConditionalWrites writes;
    private final RestoreReports reports;
    private final Loop loop;

    InPlaceRestore(SameClusterStore store, Loop loop) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.reports = new RestoreReports(store, store.cluster());
        this.loop = loop;
    }

    /**
     * Finds out whether the streams must be held. They need not if this restore has held them before, and a bookie can rule out another rollback.
     * Unless a loss is accepted, fails if no bookie has detected a restore or can rule out another rollback.
     *
     * @param acceptDataLoss whether to proceed although no bookie has detected a restore
     */
    Promise<Boolean> mustHold(boolean acceptDataLoss) {
        return new HeartbeatRequests(store, store.cluster())
                .awaitCheck(loop)
                .thenCompose(checked -> reports.rollback(loop))
                .thenCompose(rollback -> rollback != Rollback.NONE
                        ? loop.completed(true)
                        : RestoreState.read(store, store.cluster(), loop)
                                .thenCompose(state -> state != null && state.isInPlace()
                                        ? mustHoldAgain(acceptDataLoss)
                                        : mustHoldWithoutRollback(state, acceptDataLoss)));
    }

    /** The files may have been copied after an earlier restore in place, and the bookies that would detect that may have lost their disks. */
    private Promise<Boolean> mustHoldAgain(boolean acceptDataLoss) {
        return store.getLinearizable(RestoreState.path(store.cluster()), loop)
                .thenCompose(state -> hasWitness(state == null ? 0 : state.modifiedTransaction()))
                .thenCompose(witness -> {
                    if (witness) {
                        // The witness may have reported a rollback during the wait.
                        return reports.rollback(loop).thenApply(rollback -> rollback != Rollback.NONE);
                    }
                    return acceptDataLoss
                            ? loop.completed(true)
                            : loop.failed(
                                    new StreamException.Invalid(
                                            "no running bookie can rule out another rollback; start the bookies, or add --force, which holds all streams again"));
                });
    }

    /** Finds out whether a running bookie would have noticed a rollback to the given transaction. */
    private Promise<Boolean> hasWitness(long transaction) {
        return new HeartbeatRequests(store, store.cluster())
                .responders(loop)
                .thenCompose(running -> Async.map(loop, running, PARALLELISM, bookie -> isWitness(bookie, transaction)))
                .thenApply(found -> found.contains(true));
    }

    /** A witness has either stayed registered since then, or existed then and has never lost data. */
    private Promise<Boolean> isWitness(RegisteredBookie bookie, long transaction) {
        return store.get(new BookieRegistry(store, store.cluster()).path(bookie.id(), bookie.readOnly()), loop)
                .thenCompose(registration -> registration != null && registration.createdTransaction() <= transaction
                        ? loop.completed(true)
                        : store.get(BookieIdentity.path(store.cluster(), bookie.id()), loop)
                                .thenApply(node -> node != null
                                        && node.createdTransaction() <= transaction
                                        && BookieIdentity.decode(node.data()).incarnation() == 1));
    }

    /** Bookies of earlier releases record no rollback, and neither do those that have lost their disks. */
    private Promise<Boolean> mustHoldWithoutRollback(@Nullable RestoreState state, boolean acceptDataLoss) {
        checkNoUnfinishedLoad(state);
        return reports.collectionStopped(loop)
                .thenCompose(stopped -> stopped || acceptDataLoss ? loop.completed(true) : loop.failed(undetected()));
    }

    /** Fails if the streams may not be held on demand. First lets the bookies report a rollback, so that no report follows the hold. */
    Promise<Void> checkForcedHold() {
        return new HeartbeatRequests(store, store.cluster())
                .awaitCheck(loop)
                .thenCompose(checked -> reports.rollback(loop))
                .thenCompose(rollback -> rollback != Rollback.NONE
                        ? loop.completed(null)
                        : RestoreState.read(store, store.cluster(), loop)
                                .thenAccept(InPlaceRestore::checkNoUnfinishedLoad));
    }

    /** Only the file knows all namespaces that its load has held. */
    private static void checkNoUnfinishedLoad(@Nullable RestoreState state) {
        if (state != null && !state.isInPlace() && !state.reconciled()) {
            throw new StreamException.Invalid(
                    "the restore of a backup is unfinished; finish it with 'daybook cluster restore FILE --yes'");
        }
    }

    /** Holds the streams, and asks all bookies for new reports. */
    Promise<Void> begin(Collection<String> namespaces) {
        String own = store.cluster().ownRoot();
        byte[] state = new RestoreState(RestoreState.IN_PLACE, false).encode();
        return reports.advanceRollback(Rollback.HOLDING, loop)
                .thenCompose(done -> RestoreState.read(store, store.cluster(), loop))
                .thenCompose(
                        earlier -> Async.forEach(loop, namespaces, 1, namespace -> hold(namespace, holdAfter(earlier))))
                .thenCompose(done -> writes.update(RestoreState.path(store.cluster()), node -> state, loop))
                // The copy may contain the reports of an earlier restore.
                .thenCompose(done -> deleteChildren(own + "/restored"))
                // If a session has survived, its owner does not know that a lock which it had released is back.
                .thenCompose(done -> deleteChildren(RepairLocks.directory(store.cluster())))
                // A bookie whose heartbeat node is missing reports again, but records no rollback.
                .thenCompose(done -> deleteChildren(own + "/heartbeats"))
                .thenCompose(done -> reports.advanceRollback(Rollback.HELD, loop));
    }

    /** The files may have been copied during an earlier restore, which still needs what it has recorded in the streams. */
    private static UnaryOperator<byte[]> holdAfter(@Nullable RestoreState earlier) {
        boolean unfinished = earlier != null && !earlier.reconciled();
        boolean beforeResume = unfinished || (earlier != null && earlier.isInPlace());
        return node -> RestoreMutations.hold(node, beforeResume, unfinished);
    }

    private static StreamException undetected() {
        return new StreamException.Invalid(
                "no bookie has detected restored metadata; run the command again when the bookies are up,"
                        + " or stop all proxies and clients and add --force if the bookies have lost their disks or the files were copied less than a minute before the loss;"
                        + " if you have run 'daybook cluster resume-gc' since the files were restored, nothing is left to do");
    }

    private Promise<Void> deleteChildren(String parent) {
        return store.getLinearizable(parent, loop)
                .thenCompose(node -> store.children(parent, loop))
                .thenCompose(names -> Async.forEach(
                        loop,
                        Objects.requireNonNullElse(names, List.<String>of()),
                        PARALLELISM,
                        name -> MetaFailures.recover(
                                store.delete(parent + "/" + name, MetaStore.ANY_VERSION, loop),
                                MetaException.Kind.NO_NODE,
                                () -> loop.completed(null))));
    }

    /** Holds the streams of one namespace. */
    Promise<Void> hold(String namespace) {
        return hold(namespace, RestoreMutations::hold);
    }

    private Promise<Void> hold(String namespace, UnaryOperator<byte[]> hold) {
        NamespaceLayout layout = new NamespaceLayout(namespace);
        return new TreeReader(store, loop)
                .streams(layout)
                .thenCompose(ids -> Async.forEach(
                        loop,
                        ids,
                        PARALLELISM,
                        id -> writes.update(
                                layout.stream(id), node -> node == null ? null : hold.apply(node.data()), loop)));
    }
}
