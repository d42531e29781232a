package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.SystemClock;
import io.daybook.sim.SimFailure;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class PeriodicTaskTest {
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("n1").loop("loop-0");
    private final long startNanos = world.now();
    private final List<CompletableFuture<Void>> pendingRuns = new ArrayList<>();

    /** When each run started, in whole seconds of virtual time. */
    private final List<Long> runs = new ArrayList<>();

    private PeriodicTask task(Supplier<CompletionStage<?>> action) {
        return new PeriodicTask(loop, "test task", INTERVAL, () -> {
            noteRun();
            return action.get();
        });
    }

    private Promise<Void> noteRun() {
        assertThat(loop.inLoop()).isTrue();
        runs.add(Duration.ofNanos(world.now() - startNanos).toSeconds());
        return loop.completed(null);
    }

    private CompletableFuture<Void> pendingRun() {
        CompletableFuture<Void> run = new CompletableFuture<>();
        pendingRuns.add(run);
        return run;
    }

    private void finishRun(int run) {
        world.runUntilIdle();
        pendingRuns.get(run).complete(null);
        world.runUntilIdle();
    }

    private void runSeconds(int seconds) {
        world.runFor(Duration.ofSeconds(seconds));
    }

    @Test
    void runsAfterTheInitialDelayAndThenAtTheInterval() {
        PeriodicTask task = task(() -> loop.completed(null));
        runSeconds(20);
        assertThat(runs).isEmpty();

        task.start(Duration.ofSeconds(3));
        task.start(Duration.ZERO);
        runSeconds(25);

        assertThat(runs).containsExactly(23L, 33L, 43L);
    }

    @Test
    void buildsNoBacklogDuringSlowRun() {
        task(() -> Async.delay(loop, Duration.ofSeconds(runs.size() == 1 ? 55 : 0)))
                .start(Duration.ZERO);

        runSeconds(80);

        assertThat(runs).containsExactly(0L, 65L, 75L);
    }

    @Test
    void supportsChangingInterval() {
        new PeriodicTask(loop, "test task", () -> Duration.ofSeconds(runs.size() - 1), this::noteRun).trigger();

        runSeconds(8);

        assertThat(runs).containsExactly(0L, 0L, 1L, 3L, 6L);
    }

    @Test
    void coalescesTriggersBeforeRunAndRestartsInterval() {
        PeriodicTask task = task(() -> loop.completed(null));
        task.start(Duration.ZERO);
        runSeconds(4);

        loop.enter(() -> {
            task.trigger();
            task.trigger();
            assertThat(runs).as("no run starts inside trigger()").hasSize(1);
        });
        runSeconds(15);

        assertThat(runs).containsExactly(0L, 4L, 14L);
    }

    @Test
    void runsOnceMoreAfterTriggersDuringRun() {
        PeriodicTask task = task(this::pendingRun);
        task.trigger();
        world.runUntilIdle();

        task.trigger();
        task.trigger();
        runSeconds(30);
        assertThat(runs).hasSize(1);
        finishRun(0);
        finishRun(1);
        runSeconds(9);

        assertThat(runs).containsExactly(0L, 30L);
    }

    @Test
    void runNowReportsARunThatStartedAfterTheCall() {
        PeriodicTask task = task(this::pendingRun);
        Promise<Void> first = task.runNow();
        world.runUntilIdle();
        Promise<Void> cancelled = task.runNow();
        Promise<Void> second = task.runNow();

        finishRun(0);
        cancelled.cancel(false);
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        pendingRuns.get(1).completeExceptionally(new IOException("why"));

        assertThatThrownBy(() -> world.await(second)).hasMessage("why");
        assertThat(runs).hasSize(2);
    }

    @Test
    void keepsRunningAfterARunThrowsFailsOrReturnsNull() {
        world.tolerate(IllegalStateException.class::isInstance);
        world.tolerate(NullPointerException.class::isInstance);
        task(() -> switch (runs.size()) {
                    case 1 -> throw new IllegalStateException("thrown");
                    case 2 -> loop.failed(new IOException("failed"));
                    case 3 -> null;
                    default -> loop.completed(null);
                })
                .start(Duration.ZERO);

        runSeconds(45);

        assertThat(runs).containsExactly(0L, 10L, 20L, 30L, 40L);
    }

    @Test
    void stopsAndRethrowsBrokenInvariantOnLoop() {
        PeriodicTask task = task(() -> loop.failed(new BrokenInvariantException("a bug")));
        task.trigger();

        assertThatThrownBy(world::runUntilIdle).isInstanceOf(SimFailure.class).hasRootCauseMessage("a bug");
        assertThat(task.isClosed()).isTrue();
    }

    @Test
    void throwsOnLoopIfSupplierReturnsNegativeInterval() {
        new PeriodicTask(loop, "test task", INTERVAL::negated, this::noteRun).trigger();

        assertThatThrownBy(world::runUntilIdle).hasRootCauseMessage("interval must not be negative, but is PT-10S");
    }

    @Test
    void closeCancelsTheTimerAndLaterRequests() {
        PeriodicTask task = task(() -> loop.completed(null));
        world.await(task.runNow());

        task.close();
        task.close();
        task.trigger();
        task.start(INTERVAL);

        world.await(task.stopped());
        assertThatThrownBy(() -> world.await(task.runNow())).hasMessage("test task is closed");
        world.runUntilIdle();
        assertThat(world.step()).as("a timer is left").isFalse();
        assertThat(runs).hasSize(1);
    }

    @Test
    void closePreventsAQueuedRun() {
        PeriodicTask task = task(this::pendingRun);
        Promise<Void> queued = loop.call(task::runNow);

        task.close();

        assertThatThrownBy(() -> world.await(queued)).isInstanceOf(RejectedExecutionException.class);
        assertThat(runs).isEmpty();
    }

    @Test
    void closeLetsTheRunInFlightFinishAndDropsTheNextOne() {
        PeriodicTask task = task(this::pendingRun);
        Promise<Void> inFlight = task.runNow();
        world.runUntilIdle();
        Promise<Void> next = loop.call(task::runNow);
        Promise<Void> stopped = task.stopped();

        task.close();
        world.runUntilIdle();
        assertThat(stopped).isNotDone();
        finishRun(0);
        runSeconds(60);

        assertThat(stopped).isCompleted();
        assertThat(inFlight).isCompleted();
        assertThatThrownBy(() -> world.await(next)).isInstanceOf(RejectedExecutionException.class);
        assertThat(runs).hasSize(1);
    }

    @Test
    void postponingRestartsTheIntervalButDoesNotDelayATriggeredRun() {
        PeriodicTask task = task(() -> loop.completed(null));
        task.postpone();
        runSeconds(20);
        task.start(INTERVAL);
        runSeconds(7);

        task.postpone();
        runSeconds(12);
        task.trigger();
        task.postpone();
        runSeconds(1);

        assertThat(runs).containsExactly(37L, 39L);
    }

    @Test
    void rejectsInvalidArguments() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new PeriodicTask(loop, "test task", Duration.ZERO, this::noteRun))
                .withMessage("interval must be positive, but is PT0S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> task(this::pendingRun).start(INTERVAL.negated()))
                .withMessageStartingWith("initial delay must not be negative");
    }

    @Test
    void failsPromisesAndIgnoresCallsAfterRealLoopEnds() {
        PeriodicTask task;
        Promise<Void> run;
        try (ThreadLoop real = ThreadLoop.start("ending", SystemClock.INSTANCE)) {
            task = new PeriodicTask(real, "test task", INTERVAL, CompletableFuture::new);
            run = task.runNow();
        }
        assertThat(task.isClosed()).isTrue();

        task.trigger();
        task.close();

        for (Promise<Void> promise : List.of(run, task.runNow(), task.stopped())) {
            assertThatThrownBy(() -> Awaiting.real(promise)).isInstanceOf(RejectedExecutionException.class);
        }
    }

    @Test
    void expectsOutagesAndTimeoutsButNoOtherFailures() {
        assertThat(PeriodicTask.isExpected(new MetaException(MetaException.Kind.UNAVAILABLE, "no server")))
                .isTrue();
        assertThat(PeriodicTask.isExpected(new CompletionException(new TimeoutException("slow"))))
                .isTrue();
        assertThat(PeriodicTask.isExpected(new IllegalStateException("a bug"))).isFalse();
    }
}
