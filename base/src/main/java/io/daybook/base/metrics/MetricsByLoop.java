package io.daybook.base.metrics;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Holds a separate set of metrics for each loop, because a metric allows only one writer. Each set is created on first
 * use. Thread-safe.
 *
 * @param <M> a class with the metrics as fields
 */
public final class MetricsByLoop<M> {
    private final Map<Executor, M> byLoop = new ConcurrentHashMap<>();
    private final Supplier<M> factory;

    public MetricsByLoop(Supplier<M> factory) {
        this.factory = factory;
    }

    /**
     * Returns the metrics that only {@code loop} writes. An {@link IsolatedLoop} gets the metrics of its shared loop.
     * Separate metrics would leak memory, because every reader and writer has its own {@code IsolatedLoop} and entries
     * are never removed.
     */
    public M of(Executor loop) {
        return byLoop.computeIfAbsent(
                loop instanceof Loop view ? IsolatedLoop.unwrap(view) : loop, first -> factory.get());
    }
}
