package io.daybook.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A workload that writes a backlog, and then reads and verifies it in whole passes, each with a new reader. The servers
 * keep running, so their compiled code stays warm even if the page cache is cold.
 */
public final class CatchUpLoad implements Workload {
    /** The state of the page cache at the start of each pass. */
    public enum Cache {
        /** The cache holds what the writer and the earlier passes have left in it. */
        WARM,
        /** The servers' files have been evicted. */
        COLD;

        /** Returns the name of the workload in reports. */
        public String workload() {
            return this == WARM ? "catch-up" : "catch-up-cold";
        }
    }

    /** Empties the page cache before a pass. */
    public interface Eviction {
        void run() throws IOException;
    }

    private final @Nullable Eviction eviction;
    private final boolean steady;

    /**
     * Creates the workload.
     *
     * @param eviction runs before each pass, and counts neither as time nor as CPU time; null for a warm cache
     * @param steady whether the warm-up lasts until the JIT compilers are quiet
     */
    public CatchUpLoad(@Nullable Eviction eviction, boolean steady) {
        this.eviction = eviction;
        this.steady = steady;
    }

    @Override
    public LoadResult run(LoadRun run) {
        LoadPlan plan = run.plan();
        List<TrackedLog> logs = run.fill("writing", plan.logs(), plan.volume());
        Passes passes = new Passes(run, logs);
        Duration warmup;
        if (steady) {
            warmup = CompilerWarmup.of(run.servers().pids(), run.clock(), run.monitor())
                    .run(plan.warmup(), time -> {
                        passes.read("warming up", time);
                        return 0;
                    });
        } else {
            warmup = Duration.ofNanos(passes.read("warming up", plan.warmup()).nanos());
        }
        Sample sample = passes.read("reading", plan.duration());

        Cache cache = eviction == null ? Cache.WARM : Cache.COLD;
        Map<String, Object> row = run.row(cache.workload());
        double bytes = (double) sample.records() * plan.size();
        row.put("pageCache", cache.name().toLowerCase(Locale.ROOT));
        row.put("passes", sample.passes());
        WriteLoad.putThroughput(row, "", sample.records(), bytes, sample.nanos() / 1e9);
        row.put("readMBs", Figures.round(bytes * 1e3 / sample.nanos(), 2));
        sample.after().put(row, sample.before(), sample.records());
        // What the servers write meanwhile is left over from the backlog, and is not a cost of reading.
        row.remove("diskWriteBytesPerEntry");
        Long diskRead = sample.after().diskReadSince(sample.before());
        if (diskRead != null && bytes > 0) {
            row.put("diskReadPerByte", Figures.round(diskRead / bytes, 2));
        }
        row.put("warmupSeconds", warmup.toSeconds());
        return run.result(row, Map.of(), logs, passes.verification);
    }

    /** Consecutive passes. Neither {@code nanos} nor the difference of the snapshots includes the evictions. */
    private record Sample(long passes, long records, long nanos, Usage before, Usage after) {}

    private final class Passes {
        private final LoadRun run;
        private final List<TrackedLog> logs;
        private Verification verification = new Verification();

        Passes(LoadRun run, List<TrackedLog> logs) {
            this.run = run;
            this.logs = logs;
        }

        /** Reads at least one pass, and continues until the passes have taken {@code time}. */
        Sample read(String task, Duration time) {
            Usage before = run.usage();
            long passes = 0;
            long records = 0;
            long nanos = 0;
            do {
                if (eviction != null) {
                    Usage paused = run.usage();
                    try {
                        eviction.run();
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                    before = before.skipping(paused, run.usage());
                }
                long start = run.clock().nanos();
                Verification pass = run.read(task, logs);
                nanos += run.clock().nanos() - start;
                passes++;
                records += pass.verified();
                verification = verification.plus(pass);
            } while (nanos < time.toNanos());
            return new Sample(passes, records, nanos, before, run.usage());
        }
    }
}
