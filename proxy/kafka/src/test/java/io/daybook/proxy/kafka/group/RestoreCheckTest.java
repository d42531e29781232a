package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

final class RestoreCheckTest {
    @Test
    void logsTheCauseOfAFailedCheckAtALimitedRate() {
        List<String> lines = new ArrayList<>();
        RestoreCheck check =
                new RestoreCheck(() -> CompletableFuture.failedFuture(new TimeoutException("no response")), lines::add);

        for (int i = 0; i < 100; i++) {
            assertThat(check.error(Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.COORDINATOR_NOT_AVAILABLE))
                    .isCompletedWithValue(Errors.COORDINATOR_NOT_AVAILABLE);
        }

        assertThat(lines)
                .hasSizeBetween(1, 99)
                .allSatisfy(line -> assertThat(line).contains("COORDINATOR_NOT_AVAILABLE", "no response"));
    }
}
