package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.SystemClock;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class CreatedLogsTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final ScriptedTarget target = new ScriptedTarget();

    private LoadRun run(ProgressMonitor watch) {
        LoadPlan plan = new LoadPlan(100, 100, 0, 100, 1000, Duration.ZERO, Duration.ofSeconds(1));
        return new LoadRun(target, Servers.UNKNOWN, plan, watch, SystemClock.INSTANCE, 1);
    }

    /** Returns a monitor that runs {@code then} while the code under test is waiting. */
    private static ProgressMonitor waiting(boolean cancelled, Runnable then) {
        return new ProgressMonitor() {
            @Override
            public void begin(String task, String unit, long total) {}

            @Override
            public void onProgress(long done) {
                then.run();
            }

            @Override
            public boolean isCancelled() {
                return cancelled;
            }
        };
    }

    @Test
    void triesToDeleteAllLogsAndCountsTheFailures() {
        CreatedLogs logs = new CreatedLogs(target);
        for (int i = 0; i < 200; i++) {
            logs.create();
        }
        target.completePendingCreates();
        target.failDeletionOf(id -> Integer.parseInt(id) % 50 == 0);

        assertThatThrownBy(() -> logs.remove(ProgressMonitor.NONE, LONG))
                .isInstanceOf(RemovalException.class)
                .hasMessage("4 of the 200 ledgers that this run created could not be removed: log 0 is stuck")
                .hasCauseInstanceOf(IllegalStateException.class);

        assertThat(target.logs()).containsExactly("0", "100", "150", "50");
        assertThat(logs.count()).isEqualTo(4);
        target.failDeletionOf(id -> false);
        logs.remove(ProgressMonitor.NONE, LONG);
        assertThat(logs.count()).isZero();
        assertThat(target.logs()).isEmpty();
    }

    @Test
    void deletesLogsWhoseCreationCompletesAfterCancellation() {
        LoadRun run = run(waiting(true, () -> {}));

        assertThatThrownBy(() -> run.create(100)).isInstanceOf(CancellationException.class);
        assertThat(target.createRequests()).isEqualTo(64);
        assertThat(run.remainingLogs()).isEqualTo(64);
        run.removeAll(waiting(false, target::completePendingCreates));

        assertThat(target.logs()).isEmpty();
        assertThat(run.remainingLogs()).isZero();
    }

    @Test
    void deletesLogsThatWereBeingCreatedWhenAnotherCreationFailed() {
        LoadRun run = run(waiting(false, () -> {
            target.refuse(0);
            target.completePendingCreates();
        }));

        assertThatThrownBy(() -> run.create(100))
                .isInstanceOf(CompletionException.class)
                .hasMessageContaining("no bookie for log 0");
        assertThat(target.logs()).hasSize(63);
        assertThat(run.remainingLogs()).isEqualTo(63);
        run.removeAll(ProgressMonitor.NONE);

        assertThat(target.logs()).isEmpty();
        assertThat(run.remainingLogs()).isZero();
    }

    @Test
    void stopsWaitingForAnUnresponsiveTargetAfterTheTimeout() {
        CreatedLogs logs = new CreatedLogs(target);
        logs.create();
        logs.create();
        target.refuse(0);

        assertThatThrownBy(() -> logs.remove(ProgressMonitor.NONE, Duration.ofMillis(1)))
                .isInstanceOf(RemovalException.class)
                .hasMessageContaining("1 of the 1 ledgers")
                .hasMessageContaining("the requests to create them got no response");

        target.completePendingCreates();
        assertThat(logs.count()).isEqualTo(1);
        logs.remove(ProgressMonitor.NONE, LONG);
        assertThat(target.logs()).isEmpty();
    }
}
