package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.BookieId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the node that records that the metadata was restored from a backup, and one {@link RestoreReport} per bookie
 * below that node. While the node exists, no bookie deletes a ledger. A bookie creates the node, and an operator
 * removes it. The format is described in docs/internals/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class RestoreReports {
    private static final int PARALLELISM = 16;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final ClusterLayout layout;
    private final String parent;

    public RestoreReports(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.layout = layout;
        this.writes = new ConditionalWrites(store);
        this.parent = layout.ownRoot() + "/restored";
    }

    /** Checks linearizably whether garbage collection is stopped. */
    public Promise<Boolean> collectionStopped(Loop loop) {
        return store.getLinearizable(parent, loop).thenApply(node -> node != null);
    }

    /** Calls {@code changed} after collection was stopped or resumed, or the {@link Rollback} has changed, and sometimes without a change. */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        return store.watch(parent, changed, loop);
    }

    /** Stops garbage collection in the whole cluster. */
    public Promise<Void> stopCollection(Loop loop) {
        return writes.ensure(parent, loop);
    }

    /** Stops garbage collection in the whole cluster, and creates an incomplete report for {@code bookie}. */
    public Promise<Void> stopCollection(BookieId bookie, Loop loop) {
        return writes.ensure(parent, loop)
                .thenCompose(created -> publish(new RestoreReport(bookie, false, new TreeMap<>()), loop));
    }

    /** Reads the state of a rollback linearizably. */
    public Promise<Rollback> rollback(Loop loop) {
        return store.getLinearizable(parent, loop).thenApply(Rollback::decode);
    }

    /**
     * Records a rollback, unless the heartbeat that the bookie has found was removed meanwhile. The restore removes the heartbeats, so that no
     * bookie reports the same rollback after the streams were released.
     */
    public Promise<Void> reportRollback(BookieId bookie, int heartbeatVersion, Loop loop) {
        return writes.ensure(parent, loop)
                .thenCompose(created -> store.getLinearizable(parent, loop))
                .thenCompose(node -> {
                    Rollback state = Rollback.decode(node);
                    if (state == Rollback.DETECTED || state == Rollback.HOLDING) {
                        return loop.completed(null);
                    }
                    return MetaFailures.recover(
                            store.multi(
                                    List.of(
                                            new Op.CheckVersion(
                                                    new Heartbeats(store, layout).path(bookie), heartbeatVersion),
                                            new Op.Set(parent, Rollback.DETECTED.encode(), MetaStore.ANY_VERSION)),
                                    loop),
                            MetaException.Kind.NO_NODE,
                            () -> loop.completed(null));
                });
    }

    /** Records a rollback unless garbage collection is stopped, which means that a restore has been noticed or is in progress. */
    public Promise<Void> reportFirstRollback(Loop loop) {
        return writes.createWithParents(parent, Rollback.DETECTED.encode(), loop)
                .thenRun(() -> {});
    }

    /** Records the progress of a restore in place, and stops garbage collection. */
    public Promise<Void> advanceRollback(Rollback state, Loop loop) {
        return writes.update(parent, node -> state.encode(), loop);
    }

    /**
     * Lets the clients use the metadata again if the streams are {@link Rollback#HELD}. Creates the node of the instance id again, as the load of a
     * backup does, so that writes which were requested before the rollback fail.
     */
    public Promise<Void> endRollback(Loop loop) {
        return store.getLinearizable(parent, loop).thenCompose(node -> {
            if (node == null || Rollback.decode(node) != Rollback.HELD) {
                return loop.completed(null);
            }
            List<Op> operations = new ArrayList<>(List.of(new Op.Set(parent, Rollback.NONE.encode(), node.version())));
            operations.addAll(recreationOfInstanceId());
            return writes.multi(operations, parent, current -> Rollback.decode(current) == Rollback.NONE, loop);
        });
    }

    private List<Op> recreationOfInstanceId() {
        String id = layout.instanceId();
        String path = layout.root() + "/INSTANCEID";
        return id == null
                ? List.of()
                : List.of(
                        new Op.Delete(path, MetaStore.ANY_VERSION),
                        new Op.Create(path, id.getBytes(StandardCharsets.UTF_8), MetaStore.Mode.PERSISTENT));
    }

    /** Creates or replaces a report. Fails with NO_NODE if collection has been resumed. */
    public Promise<Void> publish(RestoreReport report, Loop loop) {
        String path = path(report.bookie());
        byte[] data = report.encode();
        return store.getLinearizable(path, loop)
                .thenCompose(node ->
                        node == null ? writes.create(path, data, loop) : writes.cas(path, data, node.version(), loop))
                .thenCompose(outcome ->
                        outcome instanceof WriteOutcome.Applied ? loop.<Void>completed(null) : publish(report, loop));
    }

    /** Lists the reports by bookie id; the result may be stale. Completes with null if collection is not stopped. */
    public Promise<@Nullable List<Versioned<RestoreReport>>> list(Loop loop) {
        return store.children(parent, loop).thenCompose(names -> {
            if (names == null) {
                return loop.<@Nullable List<Versioned<RestoreReport>>>completed(null);
            }
            List<Versioned<RestoreReport>> reports = new ArrayList<>();
            return Async.forEach(loop, names, PARALLELISM, name -> read(new BookieId(name), reports, loop))
                    .<@Nullable List<Versioned<RestoreReport>>>thenApply(done -> reports.stream()
                            .sorted(Comparator.comparing(
                                    report -> report.value().bookie()))
                            .toList());
        });
    }

    private Promise<Void> read(BookieId bookie, List<Versioned<RestoreReport>> into, Loop loop) {
        return store.get(path(bookie), loop).thenAccept(node -> {
            if (node != null) {
                into.add(new Versioned<>(RestoreReport.decode(bookie, path(bookie), node.data()), node.version()));
            }
        });
    }

    /**
     * Resumes garbage collection, which then deletes the reported ledgers.
     *
     * @param reviewed the result of {@link #list} that the decision is based on
     * @return a promise that fails with BAD_VERSION, NO_NODE or NOT_EMPTY if the reports have changed since
     */
    public Promise<Void> resumeCollection(List<Versioned<RestoreReport>> reviewed, Loop loop) {
        List<Op> operations = new ArrayList<>();
        reviewed.forEach(
                report -> operations.add(new Op.Delete(path(report.value().bookie()), report.version())));
        operations.add(new Op.Delete(parent, MetaStore.ANY_VERSION));
        return RestoreState.read(store, layout, loop).thenCompose(state -> {
            // The next restore in place must not look like a repetition of this one.
            if (state != null && state.isInPlace()) {
                operations.add(new Op.Delete(RestoreState.path(layout), MetaStore.ANY_VERSION));
            }
            Heartbeats heartbeats = new Heartbeats(store, layout);
            // A bookie that returns later must not report a rollback that has ended.
            return rollback(loop)
                    .thenCompose(rollback -> {
                        if (rollback == Rollback.NONE) {
                            return loop.completed(List.<String>of());
                        }
                        operations.addAll(recreationOfInstanceId());
                        return heartbeats.paths(loop);
                    })
                    .thenCompose(paths -> {
                        List<String> checked = reviewed.stream()
                                .map(Versioned::value)
                                .filter(RestoreReport::complete)
                                .map(report -> heartbeats.path(report.bookie()))
                                .toList();
                        paths.stream()
                                .filter(path -> !checked.contains(path))
                                .forEach(path -> operations.add(new Op.Delete(path, MetaStore.ANY_VERSION)));
                        return writes.multi(operations, parent, node -> node == null, loop);
                    });
        });
    }

    private String path(BookieId bookie) {
        return parent + "/" + bookie;
    }
}
