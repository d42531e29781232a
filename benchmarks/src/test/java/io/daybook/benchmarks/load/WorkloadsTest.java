package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WorkloadsTest {
    /** Extends each phase until it has included bursts and pauses, so that the tests also pass on a busy machine. */
    private static final ProgressMonitor PHASE_EXTENDING_MONITOR = new ProgressMonitor() {
        // One burst has 40 records.
        private static final int RECORDS = 100;

        @Override
        public void begin(String task, String unit, long total) {}

        @Override
        public void onProgress(long done) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void waitFor(Clock clock, long nanos, CompletableFuture<Throwable> failed, LongSupplier done) {
            ProgressMonitor.super.waitFor(clock, nanos, failed, done);
            while (done.getAsLong() < RECORDS) {
                ProgressMonitor.super.waitFor(clock, TICK_NANOS / 10, failed, done);
            }
        }
    };

    private final MemoryTarget target = new MemoryTarget();

    @AfterEach
    void close() {
        target.close();
    }

    private LoadRun run(double rate, int logs, ProgressMonitor watch) {
        LoadPlan plan = new LoadPlan(100, 50, rate, logs, 100_000, Duration.ofMillis(20), Duration.ofMillis(60));
        return new LoadRun(target, Servers.UNKNOWN, plan, watch, SystemClock.INSTANCE, 1);
    }

    private LoadRun run(double rate, int logs) {
        return run(rate, logs, ProgressMonitor.NONE);
    }

    @Test
    void everyWorkloadVerifiesItsRecordsAndDeletesItsLogs() {
        for (Workload work : List.of(new WriteLoad(), new ReadLoad(), new MixedLoad(), new RecoveryLoad())) {
            LoadRun run = run(0, 3);

            LoadResult result = work.run(run);
            run.removeAll(ProgressMonitor.NONE);

            assertThat(result.problem()).isNull();
            assertThat((Long) result.figures().get("acknowledged")).isPositive();
            assertThat(result.verified())
                    .isGreaterThanOrEqualTo((Long) result.figures().get("acknowledged"));
            assertThat(run.remainingLogs()).isZero();
        }
        assertThat(target.deleted()).isEqualTo(target.created());
    }

    @Test
    void aSteadyWriteKeepsTwoGenerationsAndVerifiesThem() {
        Workload steady = new SteadyWriteLoad(
                Long.MAX_VALUE,
                logs -> 10_000,
                run -> new CompilerWarmup(() -> new Usage(0, null, null), run.clock(), nanos -> {}));
        LoadRun run = run(2000, 2);
        LoadResult result = steady.run(run);

        assertThat(result.problem()).isNull();
        assertThat(result.verified()).isPositive();
        assertThat(run.remainingLogs()).isEqualTo(4).isEqualTo(target.created() - target.deleted());

        target.tamper(records -> List.of());
        assertThat(steady.run(run(2000, 2)).problem()).contains("were acknowledged");
    }

    @Test
    void pacedWriteKeepsRateAndReportsLatencies() {
        LoadResult result = new WriteLoad().run(run(2000, 2));

        assertThat((Long) result.figures().get("entries")).isPositive();
        assertThat(result.figures())
                .containsEntry("case", "ledger/write/100B/r2000/l2")
                .containsKeys(
                        "P50us", "P99us", "P999us", "MaxUs", "MeanUs", "entriesPerS", "MBs", "clientCpuUsPerEntry")
                .doesNotContainKey("serverCpuUsPerEntry");
        assertThat(result.curves().get("append").getTotalCount()).isPositive();
    }

    @Test
    void tailReceivesEveryRecordAndMeasuresDelivery() {
        LoadResult result = new TailLoad().run(run(2000, 2));

        assertThat(result.problem()).isNull();
        assertThat(result.figures()).containsEntry("missed", 0L).containsKeys("P99us", "e2eP99us");
        assertThat(result.verified()).isEqualTo((Long) result.figures().get("acknowledged"));
        assertThat(result.curves().get("delivery").getTotalCount()).isPositive();
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES)
    void tailMeasuresTheLastRecordBeforeEachPauseSeparately() {
        // This imitates a system whose readers learn of a record only when the next one is appended.
        target.holdUntilNextAppend(true);

        LoadResult late = new TailLoad().run(run(2000, 1, PHASE_EXTENDING_MONITOR));
        target.holdUntilNextAppend(false);
        LoadResult atOnce = new TailLoad().run(run(2000, 1, PHASE_EXTENDING_MONITOR));

        assertThat((Long) late.figures().get("pauses")).isPositive();
        assertThat((Double) late.figures().get("lastP50us")).isGreaterThan(50_000);
        assertThat(late.curves().get("last before a pause").getMinValue()).isGreaterThan(50_000_000);
        assertThat(late.curves().get("delivery").getMinValue()).isLessThan(50_000_000);
        assertThat((Long) atOnce.figures().get("pauses")).isPositive();
        assertThat(atOnce.curves().get("last before a pause").getMinValue()).isLessThan(50_000_000);
    }

    @Test
    void theResultReportsLostOrDamagedRecords() {
        target.tamper(records -> {
            records.remove(records.size() / 2);
            return records;
        });
        for (Workload work : List.of(new WriteLoad(), new ReadLoad(), new MixedLoad(), new RecoveryLoad())) {
            assertThat(work.run(run(0, 2)).problem()).as("%s", work).contains("is missing");
        }

        target.tamper(records -> {
            records.getLast()[50]++;
            return records;
        });
        for (Workload work : List.of(new WriteLoad(), new ReadLoad(), new MixedLoad(), new RecoveryLoad())) {
            assertThat(work.run(run(0, 2)).problem()).as("%s", work).contains("is damaged");
        }
    }

    @Test
    void verifiesOnlyTheEndOfEachLogOnRequest() {
        Workload lastRecordOfEach = new WriteLoad(200);
        LoadResult result = lastRecordOfEach.run(run(2000, 2));

        assertThat(result.problem()).isNull();
        assertThat(result.verified()).isEqualTo(2);
        assertThat(result.figures()).containsKey("timeline");

        target.tamper(records -> records.subList(0, records.size() - 1));
        assertThat(lastRecordOfEach.run(run(2000, 2)).problem()).contains("were acknowledged");
    }

    @Test
    void stopsCancelledRunAndStillTracksItsLogs() {
        ProgressMonitor impatient = new ProgressMonitor() {
            private int looks;

            @Override
            public void begin(String task, String unit, long total) {}

            @Override
            public void onProgress(long done) {}

            @Override
            public boolean isCancelled() {
                return ++looks > 0;
            }
        };
        LoadPlan plan = new LoadPlan(100, 50, 0, 3, 1000, Duration.ZERO, Duration.ofHours(1));
        LoadRun run = new LoadRun(target, Servers.UNKNOWN, plan, impatient, SystemClock.INSTANCE, 1);

        assertThatThrownBy(() -> new WriteLoad().run(run)).isInstanceOf(CancellationException.class);
        assertThat(run.remainingLogs()).isEqualTo(target.created()).isPositive();
    }
}
