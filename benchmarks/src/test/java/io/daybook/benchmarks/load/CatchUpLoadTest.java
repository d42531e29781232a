package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class CatchUpLoadTest {
    private final MemoryTarget target = new MemoryTarget();

    @AfterEach
    void close() {
        target.close();
    }

    private LoadResult run(CatchUpLoad load) {
        LoadPlan plan = new LoadPlan(100, 50, 0, 1, 100_000, Duration.ZERO, Duration.ofMillis(20));
        return load.run(new LoadRun(target, Servers.UNKNOWN, plan, ProgressMonitor.NONE, SystemClock.INSTANCE, 1));
    }

    @Test
    void evictsBeforeEveryPassAndVerifiesAllOfIt() {
        AtomicLong evictions = new AtomicLong();

        LoadResult result = run(new CatchUpLoad(evictions::incrementAndGet, false));

        assertThat(result.problem()).isNull();
        // The warm-up is one more pass.
        assertThat(result.figures())
                .containsEntry("pageCache", "cold")
                .containsEntry("passes", evictions.get() - 1)
                .containsEntry("acknowledged", result.verified() / evictions.get());
    }

    @Test
    void reportsAMissingRecord() {
        target.tamper(records -> records.subList(0, records.size() - 1));

        assertThat(run(new CatchUpLoad(null, false)).problem()).contains("ends after record");
    }

    @Test
    void excludesASkippedIntervalFromTheUsage() {
        Usage before = usage(1).skipping(usage(3), usage(8));

        assertThat(usage(10).secondsSince(before)).isEqualTo(4);
        assertThat(usage(10).diskReadSince(before)).isEqualTo(4);
        assertThat(before.client()).extracting(ProcessStats::cpuUser).isEqualTo(6.0);
    }

    /** Returns a snapshot in which every counter has the same value. */
    private static Usage usage(long value) {
        ProcessStats stats = new ProcessStats((double) value, (double) value, 0, value, value, 0);
        return new Usage(value * 1_000_000_000, stats, stats);
    }
}
