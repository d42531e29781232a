package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.proto.DataGrpc;
import io.daybook.stream.StreamException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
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

    @Test
    void limitsWarningsOfAllSchedulesOfAPool() {
        StreamException failure = new StreamException.Unavailable(StreamException.Outcome.UNKNOWN, "lost", null);
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        PrintStream original = System.err;
        System.setErr(new PrintStream(logged, true, StandardCharsets.UTF_8));
        try (ScriptedProxy proxy = new ScriptedProxy(new DataGrpc.DataImplBase() {})) {
            for (int streams : new int[] {100, 1}) {
                List<RetrySchedule> schedules = Stream.generate(
                                () -> new RetrySchedule(proxy.pool(), () -> "test the limit"))
                        .limit(streams)
                        .toList();
                for (int attempt = 0; attempt < 3; attempt++) {
                    schedules.forEach(
                            retries -> retries.retryLater(failure, () -> {}).cancel());
                    proxy.advanceClock(Duration.ofSeconds(5));
                }
            }
        } finally {
            System.setErr(original);
        }

        List<String> warnings = logged.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains("cannot test the limit"))
                .toList();
        assertThat(warnings).hasSize(11);
        assertThat(warnings.subList(0, 10)).allMatch(line -> line.endsWith(": lost"));
        assertThat(warnings.get(10)).endsWith(": lost (90 similar warnings were suppressed)");
    }
}
