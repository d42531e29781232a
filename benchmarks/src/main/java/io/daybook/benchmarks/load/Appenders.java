package io.daybook.benchmarks.load;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The load generators of one run: either one {@link ClosedLoop} per callback executor of the logs, or a single
 * {@link OpenLoop} with its pacer thread.
 *
 * <p>Thread safety: used only by the thread that runs the workload.
 */
final class Appenders implements AutoCloseable {
    private final LoadGate gate;
    private final List<ClosedLoop> closedLoops = new ArrayList<>();
    private final @Nullable OpenLoop openLoop;
    private final @Nullable ThreadLoop pacer;

    /**
     * Prepares to append to {@code logs}, which must not be empty, according to {@code plan}. Nothing is sent before
     * {@link #start}.
     */
    Appenders(List<TrackedLog> logs, LoadPlan plan, Payloads payloads, Clock clock) {
        this(logs, plan, plan.paced() ? Pacing.steady(plan.rate()) : null, payloads, clock);
    }

    /** Prepares to append on the schedule given by {@code pacing}, or in closed loops if {@code pacing} is null. */
    Appenders(List<TrackedLog> logs, LoadPlan plan, @Nullable Pacing pacing, Payloads payloads, Clock clock) {
        this.gate = new LoadGate();
        if (pacing != null) {
            pacer = ThreadLoop.start("db-bench-pacer", clock);
            openLoop = new OpenLoop(pacer, logs, pacing, plan.window(), payloads, clock, gate);
            return;
        }
        pacer = null;
        openLoop = null;
        Map<Executor, List<TrackedLog>> logsByExecutor = new IdentityHashMap<>();
        logs.forEach(log -> logsByExecutor
                .computeIfAbsent(log.log().callbackExecutor(), executor -> new ArrayList<>())
                .add(log));
        long assignedWindow = 0;
        long assignedLogs = 0;
        for (Map.Entry<Executor, List<TrackedLog>> group : logsByExecutor.entrySet()) {
            assignedLogs += group.getValue().size();
            // Divide the window among the executors by their number of logs. Rounding the running total keeps the sum
            // exact.
            long upTo = plan.window() * assignedLogs / logs.size();
            closedLoops.add(new ClosedLoop(
                    group.getKey(), group.getValue(), (int) Math.max(1, upTo - assignedWindow), payloads, clock, gate));
            assignedWindow = upTo;
        }
    }

    void start() {
        if (openLoop != null) {
            openLoop.start();
        }
        closedLoops.forEach(ClosedLoop::start);
    }

    LoadGate gate() {
        return gate;
    }

    /** Returns the open loop, which knows when each record was scheduled, or null if this run uses closed loops. */
    @Nullable
    OpenLoop openLoop() {
        return openLoop;
    }

    /** Returns the number of records acknowledged so far. */
    long acknowledged() {
        long sum = 0;
        for (AckTracker tracker : trackers()) {
            sum += tracker.acknowledged();
        }
        return sum;
    }

    private List<AckTracker> trackers() {
        return openLoop != null
                ? openLoop.trackers()
                : closedLoops.stream().map(ClosedLoop::tracker).toList();
    }

    /** Stops appending and waits for the appends in flight. Throws the first failure of the run, if any. */
    void finish(ProgressMonitor monitor) {
        gate.close();
        List<CompletableFuture<@Nullable Void>> drained = new ArrayList<>();
        if (openLoop != null) {
            drained.add(openLoop.drained());
        }
        closedLoops.forEach(loop -> drained.add(loop.drained()));
        monitor.await(CompletableFuture.allOf(drained.toArray(new CompletableFuture<?>[0])), this::acknowledged);
        if (gate.failed().isDone()) {
            monitor.await(gate.failed().thenAccept(failure -> {
                throw new CompletionException(failure);
            }));
        }
    }

    /** Returns the append latencies that were recorded during the measurement period. Call after {@link #finish}. */
    Histogram latencies() {
        return Latencies.sum(trackers().stream().map(AckTracker::latencies).toList());
    }

    @Override
    public void close() {
        gate.close();
        if (pacer != null) {
            pacer.close();
        }
    }
}
