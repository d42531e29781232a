package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop load generator, which keeps a fixed number of appends in flight on logs that share one callback
 * executor. Each acknowledgement triggers the next append on the same thread, and the logs are used round robin.
 *
 * <p>This measures maximum throughput. The generator slows down whenever the system does, so use {@link OpenLoop} to
 * measure latency under a given load.
 *
 * <p>Thread safety: everything except {@link #start} runs on the callback executor.
 */
final class ClosedLoop implements LoadLog.AppendCallback {
    private final Executor executor;
    private final List<TrackedLog> logs;
    private final TrackedLog[] byNumber;
    private final int window;
    private final Payloads payloads;
    private final Clock clock;
    private final LoadGate gate;
    private final AckTracker tracker;
    private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();

    // Starts low, and is raised to the full window once every log has been sent one append.
    private int outstandingMax;
    private int outstanding;
    private int nextLogIndex;
    private boolean filling;

    /**
     * Creates the generator without starting it.
     *
     * @param logs logs whose acknowledgements arrive on {@code executor}
     * @param window the total number of appends to keep in flight on these logs
     */
    ClosedLoop(Executor executor, List<TrackedLog> logs, int window, Payloads payloads, Clock clock, LoadGate gate) {
        this.executor = executor;
        this.logs = List.copyOf(logs);
        this.byNumber =
                new TrackedLog[logs.stream().mapToInt(TrackedLog::number).max().orElse(-1) + 1];
        logs.forEach(log -> byNumber[log.number()] = log);
        this.window = window;
        this.outstandingMax = Math.min(window, TrackedLog.INITIAL_IN_FLIGHT_MAX);
        this.payloads = payloads;
        this.clock = clock;
        this.gate = gate;
        this.tracker = new AckTracker(clock, gate);
    }

    void start() {
        executor.execute(() -> fill(clock.nanos()));
    }

    @Override
    public void onComplete(int number, long position, long token, @Nullable Throwable failure) {
        long now = tracker.onAppendComplete(byNumber[number], position, token, failure);
        outstanding--;
        if (!filling) {
            // If the append completed synchronously inside fill(), that call continues the loop. This avoids recursion.
            fill(now);
        }
    }

    private void fill(long now) {
        filling = true;
        while (outstanding < outstandingMax && gate.isOpen()) {
            outstanding++;
            logs.get(nextLogIndex).append(payloads, now, this);
            if (++nextLogIndex == logs.size()) {
                nextLogIndex = 0;
                outstandingMax = window;
            }
        }
        filling = false;
        if (outstanding == 0 && !gate.isOpen()) {
            drained.complete(null);
        }
    }

    AckTracker tracker() {
        return tracker;
    }

    /** Returns a future that completes once the gate is closed and no append is in flight. */
    CompletableFuture<@Nullable Void> drained() {
        return drained;
    }
}
