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

/**
 * Prepares a cluster whose ZooKeeper was started from a copy of its own files for a {@link Reconciliation}, by giving it
 * the state that follows the load of a backup. The {@link RestoreState} makes an interrupted run start again, and
 * keeps garbage collection stopped until then.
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

    /** Asks all bookies for new reports, and holds the streams. Fails if no bookie has detected a restore, unless {@code forced}. */
    Promise<Void> begin(Collection<String> namespaces, boolean forced) {
        String own = store.cluster().ownRoot();
        return new RestoreReports(store, store.cluster())
                .collectionStopped(loop)
                .thenCompose(
                        stopped -> stopped || forced
                                ? writes.ensure(own + "/restored", loop)
                                        .thenCompose(done -> record(RestoreState.HOLDING))
                                : loop.<Void>failed(
                                        new StreamException.Invalid(
                                                "no bookie has detected restored metadata; after 'daybook cluster resume-gc' nothing is left to do; otherwise run the command again when the bookies are up, or add --accept-data-loss if they have lost their disks")))
                // The copy may contain the reports of an earlier restore.
                .thenCompose(done -> deleteChildren(own + "/restored"))
                // A bookie that misses its heartbeat reports again.
                .thenCompose(done -> deleteChildren(own + "/heartbeats"))
                .thenCompose(done -> Async.forEach(loop, namespaces, 1, this::hold))
                .thenCompose(done -> record(RestoreState.IN_PLACE));
    }

    private Promise<Void> record(String phase) {
        return writes.update(RestoreState.path(store.cluster()), node -> new RestoreState(phase, false).encode(), loop);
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
        NamespaceLayout layout = new NamespaceLayout(namespace);
        return new TreeReader(store, loop)
                .streams(layout)
                .thenCompose(ids -> Async.forEach(
                        loop,
                        ids,
                        PARALLELISM,
                        id -> writes.update(
                                layout.stream(id),
                                node -> node == null ? null : RestoreMutations.hold(node.data()),
                                loop)));
    }
}
