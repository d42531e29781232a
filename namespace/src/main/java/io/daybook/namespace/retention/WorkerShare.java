package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Follows which streams one worker has to compact or to archive. It reports each stream of a bucket that the worker
 * gains, and all its streams if changes may have been missed. Otherwise it sends no requests.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class WorkerShare {
    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Rewrites rewrites;
    private final StreamFeature feature;
    private Consumer<NamespacePolicy> onPolicy = policy -> {};
    private final Function<StreamId, Promise<Void>> visit;
    private final Loop loop;
    private final PeriodicTask sweeps;
    private final List<MetaStore.Watch> watches = new ArrayList<>();
    private Set<String> swept = new TreeSet<>();
    private BooleanSupplier followsChanges = () -> false;
    // Empty unless the namespace permits the feature.
    private List<String> workers = List.of();
    private boolean outdated = true;

    WorkerShare(
            MetaStore store,
            NamespaceLayout layout,
            Rewrites rewrites,
            StreamFeature feature,
            Duration interval,
            Function<StreamId, Promise<Void>> visit,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.rewrites = rewrites;
        this.visit = visit;
        this.feature = feature;
        this.loop = loop;
        this.sweeps = new PeriodicTask(
                loop,
                "the search for streams with the feature %s in %s".formatted(feature.label(), layout.root()),
                interval,
                this::sweep);
    }

    /** @param listener receives the policy of the namespace, and again after each change */
    void start(NamespaceEvents events, Consumer<NamespacePolicy> listener) {
        onPolicy = listener;
        followsChanges = events::isComplete;
        watches.add(store.watch(layout.workers(), this::refresh, loop));
        watches.add(store.watch(layout.config(), this::refresh, loop));
        sweeps.start(Duration.ZERO);
    }

    void close() {
        sweeps.close();
        watches.forEach(MetaStore.Watch::close);
    }

    boolean contains(StreamId stream) {
        return rewrites.owns(NamespaceLayout.bucket(stream), workers);
    }

    void onUnknownChanges() {
        swept = new TreeSet<>();
        refresh();
    }

    private void refresh() {
        outdated = true;
        sweeps.trigger();
    }

    private Promise<Void> sweep() {
        if (!followsChanges.getAsBoolean()) {
            swept.clear();
        } else if (!outdated) {
            return loop.completed(null);
        }
        outdated = false;
        NamespaceFeatures features = new NamespaceFeatures(store, layout, loop);
        // No further event would correct a stale result, and the streams of a dead worker would then stay without one.
        return store.getLinearizable(layout.workers(), loop)
                .thenCompose(synced -> features.policy())
                .thenApply(policy -> {
                    onPolicy.accept(policy);
                    return policy.getFeaturesList().contains(feature.stored());
                })
                .thenCompose(enabled -> enabled ? features.workersWith(feature) : loop.completed(List.<String>of()))
                .thenCompose(current -> {
                    workers = current;
                    swept.removeIf(bucket -> !rewrites.owns(bucket, current));
                    return current.isEmpty() ? loop.completed(List.<String>of()) : children(layout.streams());
                })
                .thenCompose(buckets ->
                        Async.forEachWhile(loop, buckets, 1, () -> !outdated && !sweeps.isClosed(), this::sweep))
                .whenComplete((done, failure) -> outdated |= failure != null);
    }

    private Promise<Void> sweep(String bucket) {
        Set<String> done = swept;
        return done.contains(bucket) || !rewrites.owns(bucket, workers)
                ? loop.completed(null)
                : children(layout.streams() + "/" + bucket)
                        // The janitor's sweep warns of other nodes.
                        .thenApply(nodes -> nodes.stream()
                                .filter(node -> node.matches("(?!0+$)[0-9a-f]{16}"))
                                .map(StreamId::parse)
                                .toList())
                        .thenCompose(ids -> Async.forEachWhile(loop, ids, 1, () -> !sweeps.isClosed(), visit))
                        .thenRun(() -> done.add(bucket));
    }

    private Promise<List<String>> children(String path) {
        return store.children(path, loop).thenApply(names -> names == null ? List.of() : names);
    }
}
