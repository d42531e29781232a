package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
    private static final IOException FAILURE = new IOException("why");

    @Test
    void doublesFromInitialDelayUpToMaximum() {
        Backoff backoff = Backoff.exponential(Duration.ofMillis(100), Duration.ofSeconds(2));

        assertThat(IntStream.rangeClosed(1, 7)
                        .mapToObj(failures -> backoff.delay(failures, FAILURE).toMillis()))
                .containsExactly(100L, 200L, 400L, 800L, 1_600L, 2_000L, 2_000L);
    }

    @Test
    void neverOverflows() {
        for (Duration initial : List.of(Duration.ofNanos(1), Duration.ofSeconds(5), Duration.ofDays(100_000))) {
            Backoff backoff = Backoff.exponential(initial, Duration.ofSeconds(Long.MAX_VALUE));
            Duration previous = Duration.ofNanos(1);
            for (int failures = 1; failures <= 200; failures++) {
                Duration delay = backoff.delay(failures, FAILURE);
                assertThat(delay).isGreaterThanOrEqualTo(previous);
                previous = delay;
            }
            assertThat(backoff.delay(Integer.MAX_VALUE, FAILURE)).isEqualTo(previous);
        }
    }

    @Test
    void rejectsInvalidArguments() {
        Duration second = Duration.ofSeconds(1);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Backoff.fixed(Duration.ZERO))
                .withMessage("delay must be positive, but is PT0S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Backoff.exponential(Duration.ZERO, second))
                .withMessageStartingWith("initial delay must be positive");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Backoff.exponential(second.multipliedBy(2), second))
                .withMessage("initial delay PT2S must not exceed maximum delay PT1S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Backoff.exponential(second, second).delay(0, FAILURE))
                .withMessageStartingWith("failures must be at least 1");
    }
}
