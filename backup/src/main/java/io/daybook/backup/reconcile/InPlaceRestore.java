package io.daybook.backup.reconcile;

import io.daybook.backup.TreeReader;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.MetaFailures;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.RestoreMutations;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Gives a cluster whose ZooKeeper was started from a copy of its own files the state that follows the load of a backup.
 * Every run holds all streams, because the copy may itself have been taken during such a restore.
 *
 * <p>Thread safety: confined to its loop.
 */
final class InPlaceRestore {
    private static final int PARALLELISM = 32;

    private final SameClusterStore store;
    private final ConditionalWrites writes;
    private final Loop loop;

    InPlaceRestore(SameClusterStore store, Loop loop) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.loop = loop;
    }

    /**
     * Asks all bookies for new reports, and holds the streams.
     *
     * @param repeated whether this restore has begun before
     * @param forced whether to proceed although no bookie has detected a restore
     */
    Promise<Void> begin(Collection<String> namespaces, boolean repeated, boolean forced) {
        String own = store.cluster().ownRoot();
        byte[] state = new RestoreState(RestoreState.IN_PLACE, false).encode();
        return new RestoreReports(store, store.cluster())
                .collectionStopped(loop)
                .thenCompose(stopped ->
                        stopped || forced ? writes.ensure(own + "/restored", loop) : loop.<Void>failed(undetected()))
                .thenCompose(done -> writes.update(RestoreState.path(store.cluster()), node -> state, loop))
                // The copy may contain the reports of an earlier restore.
                .thenCompose(done -> deleteChildren(own + "/restored"))
                // A bookie whose heartbeat node is missing reports again.
                .thenCompose(done -> deleteChildren(own + "/heartbeats"))
                .thenCompose(done -> Async.forEach(loop, namespaces, 1, namespace -> hold(namespace, repeated)));
    }

    private static StreamException undetected() {
        return new StreamException.Invalid(
                "no bookie has detected restored metadata; after 'daybook cluster resume-gc' nothing is left to do;"
                        + " otherwise run the command again when the bookies are up,"
                        + " or add --accept-data-loss if they have lost their disks");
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
    Promise<Void> hold(String namespace, boolean repeated) {
        UnaryOperator<byte[]> hold = repeated ? RestoreMutations::holdAgain : RestoreMutations::hold;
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
