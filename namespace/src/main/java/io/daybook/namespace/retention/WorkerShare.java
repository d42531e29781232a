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
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Tracks which streams one background worker handles for each feature, such as compaction. Streams are grouped into
 * buckets by id, which the workers that support a feature divide among them. Calls {@code visit} for the streams of a
 * newly assigned bucket, or for all assigned streams if change events may have been missed.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class WorkerShare {
    private final JanitorContext context;
    private final Rewrites rewrites;
    private final List<StreamFeature> features;
    private final Function<StreamId, Promise<Void>> visit;
    private final Loop loop;
    private final PeriodicTask sweeps;
    private final List<MetaStore.Watch> watches = new ArrayList<>();
    // The features already visited, per bucket. A reset replaces the map, so a running sweep cannot undo the reset.
    private Map<String, List<StreamFeature>> swept = new TreeMap<>();
    private BooleanSupplier receivesAllEvents = () -> false;
    // The ids of the workers that support each feature. Features that the namespace does not permit are absent.
    private Map<StreamFeature, List<String>> workers = Map.of();
    private boolean needsSweep = true;

    WorkerShare(
            JanitorContext context,
            Rewrites rewrites,
            List<StreamFeature> features,
            Function<StreamId, Promise<Void>> visit) {
        this.context = context;
        this.rewrites = rewrites;
        this.visit = visit;
        this.features = features;
        this.loop = context.loop();
        this.sweeps = new PeriodicTask(
                loop,
                "the search for streams with background work in "
                        + context.layout().root(),
                context.config().interval(),
                this::sweep);
    }

    void start(NamespaceEvents events) {
        receivesAllEvents = events::isComplete;
        watches.add(context.store().watch(context.layout().workers(), this::refresh, loop));
        watches.add(context.store().watch(context.layout().config(), this::refresh, loop));
        sweeps.start(Duration.ZERO);
    }

    void close() {
        sweeps.close();
        watches.forEach(MetaStore.Watch::close);
    }

    boolean contains(StreamFeature feature, StreamId stream) {
        return owns(feature, NamespaceLayout.bucket(stream));
    }

    private boolean owns(StreamFeature feature, String bucket) {
        return rewrites.owns(bucket, workers.getOrDefault(feature, List.of()));
    }

    private List<StreamFeature> owned(String bucket) {
        return features.stream().filter(feature -> owns(feature, bucket)).toList();
    }

    void onUnknownChanges() {
        swept = new TreeMap<>();
        refresh();
    }

    private void refresh() {
        needsSweep = true;
        sweeps.trigger();
    }

    private Promise<Void> sweep() {
        if (!receivesAllEvents.getAsBoolean()) {
            swept.clear();
        } else if (!needsSweep) {
            return loop.completed(null);
        }
        needsSweep = false;
        NamespaceFeatures stored = context.features();
        Map<StreamFeature, List<String>> current = new EnumMap<>(StreamFeature.class);
        // Sync first. A stale listing could include a dead worker, whose streams would be idle until the next change.
        return context.store()
                .getLinearizable(context.layout().workers(), loop)
                .thenCompose(synced -> stored.policy())
                .thenCompose(policy -> Async.forEach(
                        loop,
                        features.stream()
                                .filter(feature -> policy.getFeaturesList().contains(feature.stored()))
                                .toList(),
                        1,
                        feature -> stored.workersWith(feature).thenAccept(ids -> current.put(feature, ids))))
                .thenCompose(listed -> {
                    workers = current;
                    swept.replaceAll((bucket, before) ->
                            owned(bucket).stream().filter(before::contains).toList());
                    return current.isEmpty()
                            ? loop.completed(List.<String>of())
                            : context.store().childrenOrEmpty(context.layout().streams(), loop);
                })
                .thenCompose(buckets ->
                        Async.forEachWhile(loop, buckets, 1, () -> !needsSweep && !sweeps.isClosed(), this::sweep))
                .whenComplete((done, failure) -> needsSweep |= failure != null);
    }

    private Promise<Void> sweep(String bucket) {
        Map<String, List<StreamFeature>> done = swept;
        List<StreamFeature> owned = owned(bucket);
        return done.getOrDefault(bucket, List.of()).containsAll(owned)
                ? loop.completed(null)
                : context.store()
                        .childrenOrEmpty(context.layout().streams() + "/" + bucket, loop)
                        // Skip the nodes that are not stream ids. The janitor's sweep warns of them.
                        .thenApply(nodes -> nodes.stream()
                                .filter(node -> node.matches("(?!0+$)[0-9a-f]{16}"))
                                .map(StreamId::parse)
                                .toList())
                        .thenCompose(ids -> Async.forEachWhile(loop, ids, 1, () -> !sweeps.isClosed(), visit))
                        .thenRun(() -> done.put(bucket, owned));
    }
}
