package io.daybook.benchmarks.load;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;

/**
 * A workload that appends for a fixed time, and then reads back and verifies the acknowledged records, including those
 * of the warm-up.
 */
public final class WriteLoad implements Workload {
    private final long verifiedBytes;

    /** Creates a workload that verifies all records. */
    public WriteLoad() {
        this(Long.MAX_VALUE);
    }

    /**
     * Creates a workload that verifies only the most recent records.
     *
     * @param verifiedBytes how much to read back from the ends of all logs together, or 0 to read nothing
     */
    public WriteLoad(long verifiedBytes) {
        this.verifiedBytes = verifiedBytes;
    }

    @Override
    public LoadResult run(LoadRun run) {
        Map<String, Object> row = run.row("write");
        long startNanos = run.clock().nanos();
        List<TrackedLog> logs = run.create(run.plan().logs());
        double createSeconds = (run.clock().nanos() - startNanos) / 1e9;
        Histogram latencies;
        try (Appenders appenders = new Appenders(logs, run.plan(), run.payloads(), run.clock())) {
            measure(run, appenders, row);
            latencies = appenders.latencies();
        }
        row.put("createSeconds", Figures.round(createSeconds, 2));
        run.close(logs);
        Verification verification = verifiedBytes == 0 ? new Verification() : run.verifyLast(logs, verifiedBytes);
        return run.result(row, Map.of("append", latencies), logs, verification);
    }

    /**
     * Runs the warm-up and the measurement, waits for the appends in flight, and adds the figures to {@code row}.
     * Returns the length of the measurement in seconds. If nothing is acknowledged within the planned duration, the
     * measurement is extended until the first acknowledgement.
     */
    static double measure(LoadRun run, Appenders appenders, Map<String, Object> row) {
        LoadPlan plan = run.plan();
        LoadGate gate = appenders.gate();
        Timeline timeline = new Timeline(run.clock().nanos());
        // The monitor reads this count several times per second, which supplies the samples of the timeline.
        LongSupplier acknowledged = () -> {
            long total = appenders.acknowledged();
            timeline.sample(run.clock().nanos(), total);
            return total;
        };
        appenders.start();
        run.monitor().begin("warming up", run.target().recordsNoun(), -1);
        runPhase(run, plan.warmup(), gate, acknowledged);
        run.monitor().begin("writing", run.target().recordsNoun(), -1);
        Usage before = run.usage();
        long acknowledgedBefore = appenders.acknowledged();
        gate.setMeasuring(true);
        runPhase(run, plan.duration(), gate, () -> acknowledged.getAsLong() - acknowledgedBefore);
        long entries = acknowledged.getAsLong() - acknowledgedBefore;
        Usage after = run.usage();
        gate.setMeasuring(false);
        appenders.finish(run.monitor());
        double seconds = after.secondsSince(before);
        putThroughput(row, "", entries, entries * (double) plan.size(), seconds);
        Latencies.put(row, "", appenders.latencies());
        // Always 0, because the first error aborts the run.
        row.put("errors", 0);
        after.put(row, before, entries);
        row.put("timeline", timeline.perSecond());
        return seconds;
    }

    private static void runPhase(LoadRun run, Duration time, LoadGate gate, LongSupplier done) {
        run.monitor().waitFor(run.clock(), time.toNanos(), gate.failed(), done);
        while (done.getAsLong() == 0) {
            run.monitor().waitFor(run.clock(), ProgressMonitor.TICK_NANOS / 10, gate.failed(), done);
        }
    }

    /** Adds the throughput figures to {@code row}. The key "seconds" is added only if {@code prefix} is empty. */
    static void putThroughput(Map<String, Object> row, String prefix, long entries, double bytes, double seconds) {
        if (prefix.isEmpty()) {
            row.put("entries", entries);
            row.put("seconds", Figures.round(seconds, 2));
            row.put("entriesPerS", Math.round(entries / seconds));
            row.put("MBs", Figures.round(bytes / seconds / 1e6, 2));
        } else {
            row.put(prefix + "Entries", entries);
            row.put(prefix + "EntriesPerS", Math.round(entries / seconds));
            row.put(prefix + "MBs", Figures.round(bytes / seconds / 1e6, 2));
        }
    }
}
