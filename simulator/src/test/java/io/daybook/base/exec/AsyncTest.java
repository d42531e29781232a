package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AsyncTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration DAY = Duration.ofDays(1);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("n1").loop("loop-0");
    private final SimLoop other = world.node("n1").loop("loop-1");
    private final List<CompletableFuture<String>> started = new ArrayList<>();

    /** A step that the test completes, from outside the loop. */
    private CompletableFuture<String> pendingStep(Object item) {
        assertThat(loop.inLoop()).isTrue();
        CompletableFuture<String> step = new CompletableFuture<>();
        started.add(step);
        return step;
    }

    private void complete(int step) {
        world.runUntilIdle();
        started.get(step).complete("result " + step);
        world.runUntilIdle();
    }

    private void fail(int step, Throwable failure) {
        world.runUntilIdle();
        started.get(step).completeExceptionally(failure);
        world.runUntilIdle();
    }

    private void assertNoTimerIsLeft() {
        world.runUntilIdle();
        assertThat(world.step()).as("a timer is left").isFalse();
    }

    private static List<Integer> numbers(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    @Test
    void startsSequenceOnLoopAndReportsExceptionAsFailure() {
        world.tolerate(IllegalStateException.class::isInstance);
        assertThat(world.await(Async.on(loop, () -> loop.completed(loop.inLoop()))))
                .isTrue();
        assertThatThrownBy(() -> world.await(Async.on(loop, () -> {
                    throw new IllegalStateException("thrown");
                })))
                .hasMessage("thrown");
    }

    @Test
    void forEachCompletesForEmptyInput() {
        world.await(Async.forEach(loop, List.of(), 1, this::pendingStep));

        assertThat(started).isEmpty();
    }

    @Test
    void forEachStartsAStepWheneverOneCompletesAndWaitsForAll() {
        Promise<Void> all = Async.forEach(loop, numbers(4), 2, this::pendingStep);
        world.runUntilIdle();
        assertThat(started).hasSize(2);

        complete(1);
        assertThat(started).hasSize(3);
        complete(2);
        complete(3);
        assertThat(all).isNotDone();
        complete(0);

        assertThat(all).isCompleted();
    }

    @Test
    void forEachRespectsOrderAndParallelismForMixedSteps() {
        List<Integer> order = new ArrayList<>();
        AtomicInteger inFlight = new AtomicInteger();

        world.await(Async.forEach(loop, numbers(5_000), 7, item -> {
            order.add(item);
            assertThat(inFlight.incrementAndGet()).isLessThanOrEqualTo(7);
            Promise<Void> step = item % 3 == 0
                    ? loop.completed(null)
                    : Async.delay(item % 3 == 1 ? loop : other, Duration.ofMillis(item % 11));
            return step.thenRun(inFlight::decrementAndGet);
        }));

        assertThat(order).isEqualTo(numbers(5_000));
        assertThat(inFlight).hasValue(0);
    }

    @Test
    void runsMillionCompletedStepsWithoutStackOverflowOrStarvation() {
        AtomicInteger steps = new AtomicInteger();
        AtomicInteger stepsBeforeOtherTask = new AtomicInteger();

        Promise<Void> all = loop.call(() -> {
            loop.execute(() -> stepsBeforeOtherTask.set(steps.get()));
            return Async.forEach(
                    loop, Collections.nCopies(1_000_000, "item"), 2, item -> loop.completed(steps.incrementAndGet()));
        });
        world.await(all);

        assertThat(steps).hasValue(1_000_000);
        assertThat(stepsBeforeOtherTask).hasValueBetween(1, 10_000);
    }

    @Test
    void failsIfStepHasAlreadyFailed() {
        IOException failure = new IOException("why");
        List<Integer> seen = new ArrayList<>();

        Promise<Void> all = Async.forEach(loop, numbers(5), 3, item -> {
            seen.add(item);
            return item == 1 ? loop.failed(failure) : loop.completed(null);
        });

        assertThatThrownBy(() -> world.await(all)).isSameAs(failure);
        assertThat(seen).containsExactly(0, 1);
    }

    @Test
    void failsIfStepThrowsOrReturnsNull() {
        world.tolerate(IllegalStateException.class::isInstance);
        world.tolerate(NullPointerException.class::isInstance);
        assertThatThrownBy(() -> world.await(Async.forEach(loop, numbers(2), 1, item -> {
                    throw new IllegalStateException("thrown");
                })))
                .hasMessage("thrown");
        assertThatThrownBy(() -> world.await(Async.forEach(loop, numbers(2), 1, item -> null)))
                .hasMessage("a step returned null instead of a stage");
    }

    @Test
    void forEachStopsAfterFailureAndWaitsForStepsInFlight() {
        IOException first = new IOException("first");
        IOException second = new IOException("second");
        Promise<Void> all = Async.forEach(loop, numbers(10), 4, this::pendingStep);

        fail(2, first);
        fail(0, second);
        fail(3, first);
        assertThat(all).isNotDone();
        complete(1);

        assertThatThrownBy(() -> world.await(all)).isSameAs(first);
        assertThat(first.getSuppressed()).containsExactly(second);
        assertThat(started).hasSize(4);
    }

    @Test
    void forEachWaitsForStepsInFlightAndFailsIfIteratorThrows() {
        world.tolerate(NumberFormatException.class::isInstance);
        Iterable<Integer> items =
                () -> Stream.of("1", "x").map(Integer::valueOf).iterator();
        Promise<Void> all = Async.forEach(loop, items, 2, this::pendingStep);
        world.runUntilIdle();
        assertThat(all).isNotDone();

        complete(0);

        assertThatThrownBy(() -> world.await(all)).isInstanceOf(NumberFormatException.class);
    }

    @Test
    void forEachFailsIfStepIsCancelled() {
        Promise<Void> all = Async.forEach(loop, numbers(3), 1, this::pendingStep);
        world.runUntilIdle();

        started.get(0).cancel(false);
        world.runUntilIdle();

        assertThat(all).isCompletedExceptionally();
        assertThat(started).hasSize(1);
    }

    @Test
    void forEachStopsWhenCancelledWithoutCancellingStepsInFlight() {
        Promise<Void> all = Async.forEach(loop, numbers(10), 2, this::pendingStep);
        world.runUntilIdle();

        all.cancel(false);
        complete(0);

        assertThat(started).hasSize(2);
        assertThat(started.get(1)).isNotDone();
    }

    @Test
    void forEachWhileSkipsTheRestOnceTheConditionWasFalse() {
        AtomicBoolean wanted = new AtomicBoolean(true);
        Promise<Void> all = Async.forEachWhile(loop, numbers(10), 2, wanted::get, this::pendingStep);
        world.runUntilIdle();

        wanted.set(false);
        complete(0);
        assertThat(all).isNotDone();
        wanted.set(true);
        complete(1);

        assertThat(all).isCompleted();
        assertThat(started).hasSize(2);
    }

    @Test
    void mapReturnsResultsInTheOrderOfTheItems() {
        Promise<List<String>> all = Async.map(loop, numbers(3), 2, this::pendingStep);

        complete(1);
        complete(2);
        complete(0);

        assertThat(world.await(all)).containsExactly("result 0", "result 1", "result 2");
    }

    @Test
    void mapStopsWhenAStepFailsOrItIsCancelled() {
        Promise<List<String>> failing = Async.map(loop, numbers(3), 1, this::pendingStep);
        fail(0, new IOException("why"));
        assertThatThrownBy(() -> world.await(failing)).hasMessage("why");

        Promise<List<String>> cancelled = Async.map(loop, numbers(3), 1, this::pendingStep);
        world.runUntilIdle();
        cancelled.cancel(false);
        complete(1);

        assertThat(started).hasSize(2);
    }

    @Test
    void delayCompletesOnTimeAndNeverSynchronously() {
        Promise<Void> immediate = loop.call(() -> Async.delay(loop, Duration.ZERO));
        Promise<Void> later = Async.delay(loop, SECOND);
        assertThat(immediate).isNotDone();

        world.runFor(Duration.ofMillis(999));
        assertThat(immediate).isCompleted();
        assertThat(later).isNotDone();
        world.runFor(Duration.ofMillis(100));

        assertThat(later).isCompleted();
    }

    @Test
    void cancelsTimerOfCancelledDelay() {
        Promise<Void> forever = Async.delay(loop, Duration.ofSeconds(Long.MAX_VALUE));
        world.runFor(DAY);

        assertThat(forever.cancel(false)).isTrue();

        assertNoTimerIsLeft();
    }

    @Test
    void withTimeoutNamesOperationAndDoesNotCancelIt() {
        CompletableFuture<String> operation = new CompletableFuture<>();
        Promise<String> limited = Async.withTimeout(loop, SECOND, "reading /a", operation);
        world.runFor(Duration.ofMillis(999));
        assertThat(limited).isNotDone();

        assertThatThrownBy(() -> world.await(limited))
                .isInstanceOf(TimeoutException.class)
                .hasMessage("reading /a timed out after 1000 ms");
        assertThat(operation).isNotDone();
    }

    @Test
    void withTimeoutCancelsTimerOnAnyCompletion() {
        CompletableFuture<String> succeeds = new CompletableFuture<>();
        CompletableFuture<String> fails = new CompletableFuture<>();
        Promise<String> succeeded = Async.withTimeout(loop, DAY, "a", succeeds);
        Promise<String> failed = Async.withTimeout(loop, DAY, "b", fails);
        Promise<String> cancelled = Async.withTimeout(loop, DAY, "c", new CompletableFuture<>());
        world.runUntilIdle();

        succeeds.complete("value");
        fails.completeExceptionally(new IOException("why"));
        cancelled.cancel(false);

        assertThat(world.await(succeeded)).isEqualTo("value");
        assertThatThrownBy(() -> world.await(failed)).hasMessage("why");
        assertNoTimerIsLeft();
    }

    @Test
    void returnsCompletedStageDespiteZeroTimeout() {
        assertThat(world.await(Async.withTimeout(loop, Duration.ZERO, "a", CompletableFuture.completedFuture(1))))
                .isEqualTo(1);
    }

    @Test
    void rejectsInvalidArguments() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Async.forEach(loop, numbers(1), 0, this::pendingStep))
                .withMessage("parallelism must be at least 1, but is 0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Async.delay(loop, SECOND.negated()))
                .withMessage("delay must not be negative, but is PT-1S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Async.withTimeout(loop, SECOND.negated(), "a", new CompletableFuture<>()))
                .withMessageStartingWith("timeout must not be negative");
        assertThatNullPointerException()
                .isThrownBy(() -> Async.forEach(loop, null, 1, this::pendingStep))
                .withMessage("items");
    }

    @Test
    void startsNothingOnClosedLoop() {
        Promise<Void> running = Async.forEach(loop, numbers(2), 1, this::pendingStep);
        world.runUntilIdle();
        loop.close();
        complete(0);

        for (Promise<?> promise : List.of(
                running,
                Async.forEach(loop, numbers(1), 1, this::pendingStep),
                Async.map(loop, numbers(1), 1, this::pendingStep),
                Async.delay(loop, SECOND),
                Async.withTimeout(loop, SECOND, "a", new CompletableFuture<>()))) {
            assertThatThrownBy(() -> world.await(promise)).isInstanceOf(RejectedExecutionException.class);
        }
        assertThat(started).hasSize(1);
    }

    @Test
    void failsPendingPromisesWhenRealLoopEnds() {
        List<Promise<?>> pending;
        try (ThreadLoop real = ThreadLoop.start("ending", SystemClock.INSTANCE)) {
            pending = List.of(
                    Async.forEach(real, numbers(2), 1, item -> new CompletableFuture<>()),
                    Async.map(real, numbers(2), 1, item -> new CompletableFuture<>()),
                    Async.delay(real, DAY),
                    Async.withTimeout(real, DAY, "a", new CompletableFuture<>()));
        }

        for (Promise<?> promise : pending) {
            assertThatThrownBy(() -> Awaiting.real(promise)).isInstanceOf(RejectedExecutionException.class);
        }
    }
}
