package io.daybook.benchmarks.load;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * A write workload in a steady state: it follows a {@link CompilerWarmup}, and deletes old data. Unless the target has its own
 * retention, it replaces its logs when they are full, and keeps one earlier generation. It verifies the logs that remain.
 */
public final class SteadyWriteLoad implements Workload {
    private static final long RETAINED_BYTES_MIN = 1L << 30;
    // Replacing many logs more often would measure the metadata store.
    private static final long LOG_BYTES_MIN = 4 << 20;

    private final long verifiedBytes;
    private final IntToLongFunction retention;
    private final Function<LoadRun, CompilerWarmup> warmups;

    /** @param verifiedBytes the most that is read back from the ends of all logs together */
    public SteadyWriteLoad(long verifiedBytes) {
        this(
                verifiedBytes,
                SteadyWriteLoad::retainedBytes,
                run -> CompilerWarmup.of(run.servers().pids(), run.clock(), run.monitor()));
    }

    SteadyWriteLoad(long verifiedBytes, IntToLongFunction retention, Function<LoadRun, CompilerWarmup> warmups) {
        this.verifiedBytes = verifiedBytes;
        this.retention = retention;
        this.warmups = warmups;
    }

    /** Returns how much data a number of logs retain together, before replication. */
    public static long retainedBytes(int logs) {
        return Math.max(RETAINED_BYTES_MIN, logs * LOG_BYTES_MIN);
    }

    @Override
    public LoadResult run(LoadRun run) {
        LoadPlan plan = run.plan();
        long retained = retention.applyAsLong(plan.logs());
        Generations logs = new Generations(run, Math.max(1, retained / plan.size()));
        Histogram discarded = Latencies.histogram();
        Duration warmup =
                warmups.apply(run).run(plan.warmup(), time -> logs.append("warming up", time, discarded) * plan.size());
        // Every system starts its measurement with the same work ahead, and with logs that have had their first append.
        logs.replace();
        logs.append("warming up", Collections.min(List.of(CompilerWarmup.BURST, plan.duration())), discarded);

        if (plan.paced()) {
            // A replacement would restart the schedule, and so hide its delay.
            logs.recordsLeft = Long.MAX_VALUE;
        }
        Histogram latencies = Latencies.histogram();
        Usage before = run.usage();
        long entries = logs.append("writing", plan.duration(), latencies);
        Usage after = run.usage();

        Map<String, Object> row = run.row("write");
        WriteLoad.putThroughput(row, "", entries, entries * (double) plan.size(), after.secondsSince(before));
        Latencies.put(row, "", latencies);
        row.put("errors", 0);
        after.put(row, before, entries);
        row.put("warmupSeconds", warmup.toSeconds());

        run.close(logs.current);
        // A target's own retention also counts the framing of the records.
        long readable = run.target().hasRetention() ? retained / (plan.size() + 128L) * plan.size() : Long.MAX_VALUE;
        Verification verification = verifiedBytes == 0
                ? new Verification()
                : run.verifyLast(
                        Stream.concat(logs.previous.stream(), logs.current.stream())
                                .toList(),
                        Math.min(verifiedBytes, readable));
        return run.result(row, Map.of("append", latencies), logs.acknowledged, verification);
    }

    /** The logs that are being written, and their predecessors. */
    private static final class Generations {
        private final LoadRun run;
        private final long recordsMax;
        private List<TrackedLog> current;
        private List<TrackedLog> previous = List.of();
        private long acknowledged;
        private long recordsLeft;

        Generations(LoadRun run, long recordsMax) {
            this.run = run;
            this.recordsMax = run.target().hasRetention() ? Long.MAX_VALUE : recordsMax;
            this.recordsLeft = this.recordsMax;
            this.current = run.create(run.plan().logs());
        }

        /** Appends for some time, and returns the number of records, which is at least 1. */
        long append(String task, Duration time, Histogram latencies) {
            long before = acknowledged;
            long endNanos = run.clock().nanos() + time.toNanos();
            do {
                if (recordsLeft <= 0) {
                    replace();
                }
                run.monitor().begin(task, run.target().recordsNoun(), -1);
                fillUntil(endNanos, latencies);
            } while (run.clock().nanos() - endNanos < 0);
            return acknowledged - before;
        }

        private void fillUntil(long endNanos, Histogram latencies) {
            try (Appenders appenders = new Appenders(current, run.plan(), run.payloads(), run.clock())) {
                appenders.gate().setMeasuring(true);
                appenders.start();
                while (appenders.acknowledged() == 0
                        || (appenders.acknowledged() < recordsLeft
                                && run.clock().nanos() - endNanos < 0)) {
                    run.monitor()
                            .waitFor(
                                    run.clock(),
                                    ProgressMonitor.TICK_NANOS,
                                    appenders.gate().failed(),
                                    appenders::acknowledged);
                }
                appenders.finish(run.monitor());
                latencies.add(appenders.latencies());
                acknowledged += appenders.acknowledged();
                recordsLeft -= appenders.acknowledged();
            }
        }

        void replace() {
            if (!run.target().hasRetention()) {
                run.close(current);
                run.delete(previous);
                previous = current;
                current = run.create(run.plan().logs());
                recordsLeft = recordsMax;
            }
        }
    }
}
