package io.daybook.benchmarks.load;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An open-loop load generator, which appends on a fixed schedule regardless of how fast the system responds. Latency is
 * measured from the scheduled time of each append, which avoids coordinated omission: a stall of one second shows in
 * every append that was due during that second, not only in the few that were in flight.
 *
 * <p>At most {@code outstandingMax} appends are in flight. Further appends are delayed, and the delay counts as
 * latency.
 *
 * <p>Thread safety: appends are issued on a dedicated loop, the pacer. Acknowledgements are processed on the logs'
 * callback executors.
 */
final class OpenLoop implements LoadLog.AppendCallback {
    private final Loop pacer;
    private final List<TrackedLog> logs;
    private final TrackedLog[] byNumber;
    private final AckTracker[] trackerOf;
    private final List<AckTracker> trackers = new ArrayList<>();
    private final Pacing pacing;
    private final int outstandingMax;
    private final Payloads payloads;
    private final Clock clock;
    private final LoadGate gate;
    private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();

    // Set once, before the first append.
    private long startNanos;
    // Written only by the pacer.
    private volatile long sent;
    // Whether the pacer is waiting for an acknowledgement because too many appends are in flight.
    private final AtomicBoolean stalled = new AtomicBoolean();
    // Whether the pacer has stopped appending.
    private volatile boolean stopped;
    // Accessed only by the pacer.
    private int nextLogIndex;

    /**
     * Creates the generator without starting it.
     *
     * @param pacing the schedule of the appends to all logs combined
     */
    OpenLoop(
            Loop pacer,
            List<TrackedLog> logs,
            Pacing pacing,
            int outstandingMax,
            Payloads payloads,
            Clock clock,
            LoadGate gate) {
        this.pacer = pacer;
        this.logs = List.copyOf(logs);
        this.pacing = pacing;
        this.outstandingMax = outstandingMax;
        this.payloads = payloads;
        this.clock = clock;
        this.gate = gate;
        int numbers = logs.stream().mapToInt(TrackedLog::number).max().orElse(-1) + 1;
        this.byNumber = new TrackedLog[numbers];
        this.trackerOf = new AckTracker[numbers];
        Map<Executor, AckTracker> trackersByExecutor = new IdentityHashMap<>();
        for (TrackedLog log : logs) {
            byNumber[log.number()] = log;
            trackerOf[log.number()] =
                    trackersByExecutor.computeIfAbsent(log.log().callbackExecutor(), executor -> {
                        AckTracker tracker = new AckTracker(clock, gate);
                        trackers.add(tracker);
                        return tracker;
                    });
        }
    }

    /** Starts the schedule. The first append is due immediately. */
    void start() {
        startNanos = clock.nanos();
        pacer.execute(this::pace);
    }

    /** Returns the clock time at which append {@code n} is due. Appends are numbered from 0 across all logs. */
    long dueNanos(long n) {
        return startNanos + pacing.dueNanos(n);
    }

    /** Returns whether append {@code n} is the last append to its log before a pause. */
    boolean beforePause(long n) {
        return pacing.beforePause(n, logs.size());
    }

    /**
     * Converts a log's own append number into the number across all logs. Both count from this generator's first
     * append.
     *
     * @param logIndex the index of the log in the list that was passed to the constructor
     */
    long globalIndex(int logIndex, long sequence) {
        return sequence * logs.size() + logIndex;
    }

    private void pace() {
        long now = clock.nanos();
        while (gate.isOpen()) {
            long due = dueNanos(sent);
            if (due > now) {
                now = clock.nanos();
                if (due > now) {
                    pacer.schedule(due - now, this::pace);
                    return;
                }
            }
            int limit =
                    sent < logs.size() ? Math.min(outstandingMax, TrackedLog.INITIAL_IN_FLIGHT_MAX) : outstandingMax;
            if (outstanding() >= limit) {
                stalled.set(true);
                if (outstanding() >= limit || !stalled.compareAndSet(true, false)) {
                    // Either the next acknowledgement will reschedule pace(), or a concurrent one has just rescheduled
                    // it.
                    return;
                }
            }
            sent = sent + 1;
            logs.get(nextLogIndex).append(payloads, due, this);
            nextLogIndex = nextLogIndex + 1 == logs.size() ? 0 : nextLogIndex + 1;
        }
        stopped = true;
        completeIfDrained();
    }

    @Override
    public void onComplete(int number, long position, long token, @Nullable Throwable failure) {
        trackerOf[number].onAppendComplete(byNumber[number], position, token, failure);
        if (stalled.get() && stalled.compareAndSet(true, false)) {
            pacer.execute(this::pace);
        }
        if (stopped) {
            completeIfDrained();
        }
    }

    private void completeIfDrained() {
        if (outstanding() == 0) {
            drained.complete(null);
        }
    }

    private long outstanding() {
        long inFlight = sent;
        for (int i = 0; i < trackers.size(); i++) {
            inFlight -= trackers.get(i).completed();
        }
        return inFlight;
    }

    /** Returns the trackers that count the acknowledgements, one per callback executor. */
    List<AckTracker> trackers() {
        return trackers;
    }

    long sent() {
        return sent;
    }

    /** Returns a future that completes once the gate is closed, the pacer has stopped, and no append is in flight. */
    CompletableFuture<@Nullable Void> drained() {
        return drained;
    }
}
