package io.daybook.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A workload that writes a volume of data, and then measures reading and verifying it. If possible, the servers are
 * restarted in between, so that their caches are empty. The warm-up reads a separate log.
 */
public final class ReadLoad implements Workload {
    /** The warm-up log holds this fraction (one eighth) of the volume. */
    private static final int WARMUP_VOLUME_DIVISOR = 8;

    @Override
    public LoadResult run(LoadRun run) {
        LoadPlan plan = run.plan();
        Map<String, Object> row = run.row("read");
        List<TrackedLog> warmupLogs =
                run.fill("preparing", 1, Math.max(plan.size(), plan.volume() / WARMUP_VOLUME_DIVISOR));
        List<TrackedLog> logs = run.fill("writing", plan.logs(), plan.volume());
        boolean cold = run.servers().canRestart();
        if (cold) {
            run.monitor().begin("restarting", "servers", -1);
            try {
                run.servers().restart();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        Verification verification = warmUp(run, warmupLogs);
        Usage before = run.usage();
        Verification read = run.read("reading", logs);
        Usage after = run.usage();
        long bytes = read.verified() * plan.size();
        long expected = logs.stream().mapToLong(TrackedLog::acknowledged).sum();
        row.put("volumeMB", Math.round(expected * (double) plan.size() / 1e6));
        row.put("cache", cold ? "cold" : "warm");
        WriteLoad.putThroughput(row, "", read.verified(), bytes, after.secondsSince(before));
        row.put("missed", Math.max(0, expected - read.verified()));
        after.put(row, before, read.verified());
        ProcessStats earlier = before.server();
        ProcessStats later = after.server();
        if (earlier != null && later != null && bytes > 0) {
            row.put("diskReadPerByte", Figures.round(later.since(earlier).diskRead() / (double) bytes, 2));
        }
        verification = verification.plus(read);
        row.put("acknowledged", expected);
        row.put("verified", read.verified());
        row.put("problems", verification.problems());
        return new LoadResult(row, new LinkedHashMap<>(), read.verified(), verification.summary());
    }

    private static Verification warmUp(LoadRun run, List<TrackedLog> warmupLogs) {
        long end = run.clock().nanos() + run.plan().warmup().toNanos();
        // Read at least once, even without a warm-up period, so that the client reconnects to the restarted servers.
        Verification verification = run.read("warming up", warmupLogs);
        while (run.clock().nanos() < end) {
            verification = verification.plus(run.read("warming up", warmupLogs));
        }
        return verification;
    }
}
