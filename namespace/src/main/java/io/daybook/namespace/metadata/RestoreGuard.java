package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.SameClusterStore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a metadata restore is in progress. Until {@code cluster resume-gc}, the settings and cursors of streams
 * may be outdated, and so may the lists of their ledgers. Thread-safe.
 */
public final class RestoreGuard {
    private final MetaStore store;

    public RestoreGuard(MetaStore store) {
        this.store = store;
    }

    /** Checks linearizably whether garbage collection is stopped, or may be stopped as soon as a bookie starts. It never is for a store without a cluster. */
    public Promise<Boolean> isRestoring(Loop loop) {
        return store instanceof SameClusterStore bound
                ? bound.isCheckedByBookies(loop)
                        .thenCompose(checked -> checked ? isCollectionStopped(loop) : loop.completed(true))
                : loop.completed(false);
    }

    /** Checks linearizably whether a restore has been detected or begun, and garbage collection has not been resumed since. */
    public Promise<Boolean> isCollectionStopped(Loop loop) {
        return store instanceof SameClusterStore bound
                ? new RestoreReports(bound, bound.cluster()).collectionStopped(loop)
                : loop.completed(false);
    }

    /** Checks linearizably whether a backup has been loaded, but not yet reconciled with the bookies. */
    public Promise<Boolean> isReconciling(Loop loop) {
        return store instanceof SameClusterStore bound
                ? RestoreState.read(bound, bound.cluster(), loop)
                        .thenApply(state -> state != null && !state.reconciled())
                : loop.completed(false);
    }

    /** Runs {@code step}, or completes with {@code otherwise} if a restore is in progress. */
    public <T extends @Nullable Object> Promise<T> unlessRestoring(T otherwise, Supplier<Promise<T>> step, Loop loop) {
        return isRestoring(loop).thenCompose(restoring -> restoring ? loop.completed(otherwise) : step.get());
    }

    /** Runs {@code step}, unless a restore is in progress. */
    public Promise<Void> unlessRestoring(Supplier<Promise<Void>> step, Loop loop) {
        return unlessRestoring(false, () -> step.get().thenApply(done -> true), loop)
                .thenRun(() -> {});
    }
}
