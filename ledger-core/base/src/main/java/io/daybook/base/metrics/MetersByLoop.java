package io.daybook.base.metrics;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * One set of meters for each loop, made when it is first asked for, since a meter has one writer. Safe from any thread.
 *
 * @param <M> holds the meters as fields
 */
public final class MetersByLoop<M> {
    private final Map<Executor, M> made = new ConcurrentHashMap<>();
    private final Supplier<M> make;

    public MetersByLoop(Supplier<M> make) {
        this.make = make;
    }

    /**
     * Returns the metrics that only {@code loop} writes. An {@link IsolatedLoop} gets those of its shared loop: entries
     * are never removed, and there is a view for every reader and writer.
     */
    public M of(Executor loop) {
        return made.computeIfAbsent(loop instanceof Loop view ? IsolatedLoop.unwrap(view) : loop, first -> make.get());
    }
}
