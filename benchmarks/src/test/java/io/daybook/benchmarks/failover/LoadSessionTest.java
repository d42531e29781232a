package io.daybook.benchmarks.failover;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.benchmarks.load.VerificationException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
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

    private static void assertFails(LoadSession.Appender appender, String message) {
        try (LoadSession session = new LoadSession(() -> false)) {
            session.startWriters(CheckedLog.numbered("orders", 1, false), 1, Duration.ZERO, appender);

            assertThatThrownBy(session::awaitResumed)
                    .isInstanceOf(VerificationException.class)
                    .hasMessageContaining(message);
        }
    }
}
