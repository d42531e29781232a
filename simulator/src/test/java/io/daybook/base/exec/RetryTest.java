package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Deadline;
import io.daybook.base.time.SystemClock;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class RetryTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("n1").loop("loop-0");

    /** When each attempt started, in whole seconds of virtual time. */
    private final List<Long> attempts = new ArrayList<>();

    private Promise<String> retry(Duration limit, Backoff backoff, Supplier<CompletionStage<String>> operation) {
        long start = world.now();
        return Retry.until(loop, Deadline.after(loop.clock(), limit), backoff, IOException.class::isInstance, () -> {
            assertThat(loop.inLoop()).isTrue();
            attempts.add(Duration.ofNanos(world.now() - start).toSeconds());
            return operation.get();
        });
    }

    /** Fails through a dependent stage, which wraps the failure. */
    private Promise<String> failure() {
        return loop.<String>failed(new IOException("attempt " + attempts.size()))
                .thenApply(value -> value);
    }

    @Test
    void retriesWithBackoffUntilAnAttemptSucceeds() {
        Promise<String> result = retry(
                MINUTE,
                Backoff.exponential(SECOND, MINUTE),
                () -> attempts.size() < 4 ? failure() : loop.completed("value"));

        assertThat(world.await(result)).isEqualTo("value");
        assertThat(attempts).containsExactly(0L, 1L, 3L, 7L);
    }

    @Test
    void makesTheLastAttemptAtTheDeadlineAndFailsWithItsFailure() {
        Promise<String> result = retry(Duration.ofSeconds(10), Backoff.fixed(Duration.ofSeconds(7)), this::failure);

        assertThatThrownBy(() -> world.await(result)).hasMessage("attempt 3");
        assertThat(attempts).containsExactly(0L, 7L, 10L);
    }

    @Test
    void makesOneAttemptIfTheDeadlineHasPassed() {
        assertThatThrownBy(() -> world.await(retry(Duration.ZERO, Backoff.fixed(SECOND), this::failure)))
                .hasMessage("attempt 1");
    }

    @Test
    void doesNotRetryAFailureThatIsNotRetryable() {
        world.tolerate(IllegalStateException.class::isInstance);
        Promise<String> result = retry(MINUTE, Backoff.fixed(SECOND), () -> {
            throw new IllegalStateException("thrown");
        });

        assertThatThrownBy(() -> world.await(result)).hasMessage("thrown");
        assertThat(attempts).hasSize(1);
    }

    @Test
    void doesNotInterruptAttemptAtDeadline() {
        Promise<String> result = retry(
                SECOND, Backoff.fixed(SECOND), () -> Async.delay(loop, MINUTE).thenApply(elapsed -> "late"));

        assertThat(world.await(result)).isEqualTo("late");
    }

    @Test
    void endsHangingOperationWithTimeoutPerAttempt() {
        Promise<String> result = Retry.until(
                loop,
                Deadline.after(loop.clock(), MINUTE),
                Backoff.fixed(SECOND),
                TimeoutException.class::isInstance,
                () -> Async.withTimeout(loop, SECOND, "hanging", new CompletableFuture<>()));

        assertThatThrownBy(() -> world.await(result)).isInstanceOf(TimeoutException.class);
    }

    @Test
    void survivesManyImmediateRetriesWithoutStackOverflow() {
        IOException conflict = new IOException("conflict");
        Promise<String> result = retry(
                Duration.ofDays(1),
                (failures, last) -> Duration.ZERO,
                () -> attempts.size() < 50_000 ? loop.failed(conflict) : loop.completed("value"));

        assertThat(world.await(result)).isEqualTo("value");
    }

    @Test
    void cancellingDuringTheBackoffCancelsTheTimer() {
        Promise<String> result = retry(MINUTE, Backoff.fixed(SECOND), this::failure);
        world.runUntilIdle();

        result.cancel(false);
        world.runUntilIdle();

        assertThat(world.step()).as("a timer is left").isFalse();
        assertThat(attempts).hasSize(1);
    }

    @Test
    void cancellingDuringAnAttemptPreventsTheNextOne() {
        CompletableFuture<String> attempt = new CompletableFuture<>();
        Promise<String> result = retry(MINUTE, Backoff.fixed(SECOND), () -> attempt);
        world.runUntilIdle();

        result.cancel(false);
        attempt.completeExceptionally(new IOException("why"));
        world.runFor(MINUTE);

        assertThat(attempts).hasSize(1);
    }

    @Test
    void failsIfBackoffOrPredicateIsFaulty() {
        world.tolerate(IllegalStateException.class::isInstance);
        world.tolerate(IllegalArgumentException.class::isInstance);
        assertThatThrownBy(() -> world.await(retry(MINUTE, (failures, last) -> SECOND.negated(), this::failure)))
                .hasMessageStartingWith("backoff delay must not be negative");
        assertThatThrownBy(() -> world.await(Retry.until(
                        loop,
                        Deadline.after(loop.clock(), MINUTE),
                        Backoff.fixed(SECOND),
                        failure -> {
                            throw new IllegalStateException("predicate");
                        },
                        this::failure)))
                .hasMessage("predicate");
    }

    @Test
    void failsWhenTheLoopClosesDuringAnAttempt() {
        CompletableFuture<String> attempt = new CompletableFuture<>();
        Promise<String> result = retry(MINUTE, Backoff.fixed(SECOND), () -> attempt);
        world.runUntilIdle();

        loop.close();
        attempt.completeExceptionally(new IOException("why"));

        assertThatThrownBy(() -> world.await(result)).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void failsWhenARealLoopEndsDuringTheBackoff() {
        Duration day = Duration.ofDays(1);
        Promise<String> result;
        try (ThreadLoop real = ThreadLoop.start("ending", SystemClock.INSTANCE)) {
            result = Retry.until(
                    real,
                    Deadline.after(real.clock(), day),
                    Backoff.fixed(day),
                    failure -> true,
                    () -> real.failed(new IOException("why")));
        }

        assertThatThrownBy(() -> Awaiting.real(result)).isInstanceOf(RejectedExecutionException.class);
    }
}
