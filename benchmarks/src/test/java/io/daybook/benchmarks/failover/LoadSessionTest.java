package io.daybook.benchmarks.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.VerificationException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LoadSessionTest {
    @Test
    void failsIfAnAppendFails() {
        assertFails((log, offset) -> CompletableFuture.failedFuture(new IOException("refused")), "refused");
    }

    @Test
    void failsIfAWriterThrows() {
        assertFails(
                (log, offset) -> {
                    throw new VerificationException("status 500");
                },
                "status 500");
    }

    @Test
    void failsIfARecordGetsAnotherOffset() {
        assertFails((log, offset) -> CompletableFuture.completedFuture(offset + 1), "is 1 instead of 0");
    }

    @Test
    void waitsForASlowConsumerUntilItStalls() {
        AtomicLong skippedNanos = new AtomicLong();
        Clock clock = new Clock() {
            @Override
            public long nanos() {
                return SystemClock.INSTANCE.nanos() + skippedNanos.get();
            }

            @Override
            public long millis() {
                return nanos() / 1_000_000;
            }
        };
        CheckedLog log = new CheckedLog("orders", true, clock);
        for (int i = 0; i < 20; i++) {
            log.nextToSend();
        }
        log.onAcknowledged();
        // Each check for an abort takes a minute, in which the consumer commits one of the first ten records.
        try (LoadSession session = new LoadSession(clock, () -> {
            skippedNanos.addAndGet(Duration.ofMinutes(1).toNanos());
            log.onCommitted(Math.min(10, log.committed() + 1));
            return false;
        })) {
            session.startWriters(List.of(log), 1, Duration.ZERO, (same, offset) -> new CompletableFuture<>());

            assertThatThrownBy(session::awaitResumed).hasMessageContaining("is stalled");
            assertThat(log.committed()).isEqualTo(10);
        }
    }

    @Test
    void anAbortEndsTheRequestsThatPrepareManyStreams() {
        AtomicLong started = new AtomicLong();
        try (LoadSession session = new LoadSession(SystemClock.INSTANCE, () -> started.get() > 1)) {
            assertThatThrownBy(() -> session.forEach(CheckedLog.numbered("many", 100, false), log -> {
                        started.incrementAndGet();
                        return new CompletableFuture<>();
                    }))
                    .isInstanceOf(CancellationException.class);
        }
        assertThat(started).hasValueLessThan(100);
    }

    private static void assertFails(LoadSession.Appender appender, String message) {
        try (LoadSession session = new LoadSession(SystemClock.INSTANCE, () -> false)) {
            session.startWriters(CheckedLog.numbered("orders", 1, false), 1, Duration.ZERO, appender);

            assertThatThrownBy(session::awaitResumed)
                    .isInstanceOf(VerificationException.class)
                    .hasMessageContaining(message);
        }
    }
}
