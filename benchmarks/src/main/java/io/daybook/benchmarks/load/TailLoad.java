package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A workload that appends at a fixed rate while one reader tails each log. It measures the latency to the
 * acknowledgement and to the delivery, both from the scheduled time of the append.
 *
 * <p>A second phase of the same length appends in bursts, and measures the delivery latency of the last record before
 * each pause. This is the worst case for a reader: the LAC (last add confirmed) normally travels with the next append,
 * and here none follows.
 */
public final class TailLoad implements Workload {
    private static final long CATCH_UP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    @Override
    public LoadResult run(LoadRun run) {
        LoadPlan plan = run.plan();
        if (!plan.paced()) {
            throw new IllegalArgumentException("the tail benchmark requires a rate");
        }
        Map<String, Object> row = run.row("tail");
        List<TrackedLog> logs = run.create(plan.logs());
        List<Follower> followers = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            followers.add(new Follower(run, logs.get(i), i));
        }
        Map<String, Histogram> curves = new LinkedHashMap<>();
        Histogram delivery;
        Histogram lastOfBurst;
        try {
            delivery = runSteadyPhase(run, logs, followers, row, curves);
            lastOfBurst = runBurstPhase(run, logs, followers);
        } finally {
            followers.forEach(Follower::close);
        }
        run.close(logs);
        Latencies.put(row, "e2e", delivery);
        curves.put("delivery", delivery);
        row.put("pauses", lastOfBurst.getTotalCount());
        if (lastOfBurst.getTotalCount() > 0) {
            Latencies.put(row, "last", lastOfBurst);
            curves.put("last before a pause", lastOfBurst);
        }
        Verification verification = new Verification();
        long missed = 0;
        for (int i = 0; i < logs.size(); i++) {
            missed += Math.max(0, logs.get(i).acknowledged() - followers.get(i).delivered());
            followers.get(i).end(verification);
        }
        row.put("missed", missed);
        return run.result(row, curves, logs, verification);
    }

    /** Runs the warm-up and the measurement at a steady rate, and returns the delivery latencies. */
    private static Histogram runSteadyPhase(
            LoadRun run,
            List<TrackedLog> logs,
            List<Follower> followers,
            Map<String, Object> row,
            Map<String, Histogram> curves) {
        LoadPlan plan = run.plan();
        try (Appenders appenders = new Appenders(logs, plan, run.payloads(), run.clock())) {
            List<Histogram> latencies = startTiming(appenders, logs, followers, false);
            followers.forEach(Follower::start);
            WriteLoad.measure(run, appenders, row);
            curves.put("append", appenders.latencies());
            awaitCatchUp(run, logs, followers);
            return Latencies.sum(latencies);
        }
    }

    /** Appends in bursts, and returns the delivery latencies of the last records before the pauses. */
    private static Histogram runBurstPhase(LoadRun run, List<TrackedLog> logs, List<Follower> followers) {
        LoadPlan plan = run.plan();
        Pacing pacing = Pacing.pausing(plan.rate(), logs.size());
        try (Appenders appenders = new Appenders(logs, plan, pacing, run.payloads(), run.clock())) {
            List<Histogram> latencies = startTiming(appenders, logs, followers, true);
            run.monitor().begin("writing with pauses", run.target().recordsNoun(), -1);
            // The measurement stays on until all records have been delivered, so that the slowest one is included.
            appenders.gate().setMeasuring(true);
            appenders.start();
            run.monitor()
                    .waitFor(
                            run.clock(),
                            plan.duration().toNanos(),
                            appenders.gate().failed(),
                            appenders::acknowledged);
            appenders.finish(run.monitor());
            awaitCatchUp(run, logs, followers);
            return Latencies.sum(latencies);
        }
    }

    /**
     * Makes the followers record delivery latencies for {@code appenders}, which must not have started yet. Returns one
     * histogram per log.
     */
    private static List<Histogram> startTiming(
            Appenders appenders, List<TrackedLog> logs, List<Follower> followers, boolean lastOnly) {
        List<Histogram> latencies = new ArrayList<>();
        OpenLoop openLoop = Objects.requireNonNull(appenders.openLoop());
        for (int i = 0; i < logs.size(); i++) {
            Histogram histogram = Latencies.histogram();
            latencies.add(histogram);
            followers
                    .get(i)
                    .startTiming(
                            new Timing(openLoop, appenders.gate(), logs.get(i).submitted(), lastOnly, histogram));
            followers.get(i).failed().thenAccept(appenders.gate()::fail);
        }
        return latencies;
    }

    /** Waits up to 30 seconds for the followers to receive all acknowledged records. */
    private static void awaitCatchUp(LoadRun run, List<TrackedLog> logs, List<Follower> followers) {
        run.monitor().begin("waiting for readers", run.target().recordsNoun(), -1);
        CompletableFuture<Throwable> never = new CompletableFuture<>();
        long end = run.clock().nanos() + CATCH_UP_TIMEOUT_NANOS;
        for (int i = 0; i < logs.size(); i++) {
            Follower follower = followers.get(i);
            long wanted = logs.get(i).acknowledged();
            while (follower.delivered() < wanted
                    && run.clock().nanos() < end
                    && !follower.failed().isDone()) {
                run.monitor().waitFor(run.clock(), ProgressMonitor.TICK_NANOS / 10, never, follower::delivered);
            }
        }
    }

    /**
     * Records the delivery latencies of one follower during one phase.
     *
     * @param openLoop provides the scheduled time of each record
     * @param gate says whether the measurement is on
     * @param firstPosition the position in the log of the first record that {@code openLoop} appends
     * @param lastOnly whether to record only the last record before each pause
     * @param histogram receives the latencies; written by the delivering thread
     */
    private record Timing(OpenLoop openLoop, LoadGate gate, long firstPosition, boolean lastOnly, Histogram histogram) {
        void delivered(int index, long position, Clock clock) {
            if (gate.measuring() && position >= firstPosition) {
                long n = openLoop.globalIndex(index, position - firstPosition);
                if (!lastOnly || openLoop.beforePause(n)) {
                    histogram.recordValue(Latencies.clamp(clock.nanos() - openLoop.dueNanos(n)));
                }
            }
        }
    }

    /** Tails one log, verifies its records, and records their delivery latencies. */
    private static final class Follower implements RecordSink {
        private final LoadRun run;
        private final TrackedLog log;
        private final int index;
        private final Verifier verifier;
        private final AtomicLong delivered = new AtomicLong();
        private final CompletableFuture<Throwable> failed = new CompletableFuture<>();
        private volatile @Nullable Timing timing;
        private LoadTarget.@Nullable Subscription subscription;

        Follower(LoadRun run, TrackedLog log, int index) {
            this.run = run;
            this.log = log;
            this.index = index;
            this.verifier = run.verifier(log);
        }

        void start() {
            LoadTarget.Subscription reading = run.target().follow(log.log().id(), this);
            reading.failed().thenAccept(failed::complete);
            subscription = reading;
        }

        void startTiming(Timing next) {
            timing = next;
        }

        @Override
        public void record(long position, ByteBuffer content) {
            Timing currentTiming = timing;
            if (currentTiming != null) {
                currentTiming.delivered(index, position, run.clock());
            }
            verifier.record(position, content);
            delivered.lazySet(delivered.getPlain() + 1);
        }

        CompletableFuture<Throwable> failed() {
            return failed;
        }

        long delivered() {
            return delivered.get();
        }

        void end(Verification verification) {
            verifier.end(log.acknowledged(), log.submitted());
            verification.add(verifier);
        }

        void close() {
            if (subscription != null) {
                subscription.close();
            }
        }
    }
}
