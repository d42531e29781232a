package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.proto.DataGrpc;
import io.daybook.stream.StreamException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RetryScheduleTest {
    @Test
    void keepsBackoffShortForFiveSeconds() {
        StreamException failure = new StreamException.Unavailable(StreamException.Outcome.UNKNOWN, "lost", null);
        try (ScriptedProxy proxy = new ScriptedProxy(new DataGrpc.DataImplBase() {})) {
            RetrySchedule retries = new RetrySchedule(proxy.pool(), () -> "test");
            for (int i = 0; i < 20; i++) {
                retries.retryLater(failure, () -> {}).cancel();
            }

            proxy.advanceClock(Duration.ofMillis(4_999));
            assertThat(retries.backoff(failure)).hasMillis(200);
            proxy.advanceClock(Duration.ofMillis(1));
            assertThat(retries.backoff(failure)).hasSeconds(1);
        }
    }
}
