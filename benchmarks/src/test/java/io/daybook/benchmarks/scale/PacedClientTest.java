package io.daybook.benchmarks.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.Latencies;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class PacedClientTest {
    private final Histogram latencies = Latencies.histogram();
    private final ManualTime time = new ManualTime();

    /** A clock that advances only by the delays of timers and operations. */
    private static final class ManualTime implements Clock {
        private long nanos;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long millis() {
            return nanos / 1_000_000;
        }

        void schedule(long delayNanos, Runnable task) {
            nanos += delayNanos;
            task.run();
        }
    }

    @Test
    void timesADelayedOperationFromWhenItWasDue() {
        PacedClient client = run(2500, 100, 100, 100);

        assertThat(tenthsOfSeconds()).containsExactly(1L, 7L, 16L, 25L);
        assertThat(client.missed()).isZero();
    }

    @Test
    void recordsTheOperationsThatAStallPrevented() {
        PacedClient client = run(100, 5000);

        assertThat(tenthsOfSeconds()).containsExactly(1L, 30L, 40L, 50L);
        assertThat(client.missed()).isEqualTo(2);
    }

    @Test
    void assignsADelayedOperationToThePeriodInWhichItWasDue() {
        Histogram first = Latencies.histogram();
        time.nanos = TimeUnit.HOURS.toNanos(1);
        PacedClient client = new PacedClient(
                Duration.ofSeconds(1), due -> due < TimeUnit.SECONDS.toNanos(2) ? first : latencies, () -> {
                    time.nanos += TimeUnit.SECONDS.toNanos(3);
                    return CompletableFuture.completedFuture(true);
                });

        assertThat(client.run(time, time::schedule, 0, Duration.ofSeconds(5))).isCompleted();

        assertThat(first.getTotalCount()).isEqualTo(2);
        assertThat(latencies.getTotalCount()).isEqualTo(3);
    }

    @Test
    void failsWithItsOperation() {
        PacedClient client = new PacedClient(
                Duration.ZERO, latencies, () -> CompletableFuture.failedFuture(new IOException("refused")));

        assertThatThrownBy(() -> client.run(time, time::schedule, 0, Duration.ofSeconds(1))
                        .join())
                .hasRootCauseMessage("refused");
    }

    /** Runs one operation per second for four seconds, each of which takes the given time. */
    private PacedClient run(long... millis) {
        AtomicInteger next = new AtomicInteger();
        PacedClient client = new PacedClient(Duration.ofSeconds(1), latencies, () -> {
            time.nanos += TimeUnit.MILLISECONDS.toNanos(millis[next.getAndIncrement()]);
            return CompletableFuture.completedFuture(true);
        });
        assertThat(client.run(time, time::schedule, 0, Duration.ofSeconds(4))).isCompleted();
        return client;
    }

    private List<Long> tenthsOfSeconds() {
        List<Long> values = new ArrayList<>();
        latencies.recordedValues().forEach(value -> values.add(Math.round(value.getValueIteratedTo() / 1e8)));
        return values;
    }
}
