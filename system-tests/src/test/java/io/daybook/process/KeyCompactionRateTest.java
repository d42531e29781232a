package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.retention.Janitor;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.StreamInfo;
import io.daybook.suite.NumberProperty;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Measures compaction. */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class KeyCompactionRateTest extends JanitorBenchmark {
    private static final int KEYS = NumberProperty.asInt("daybook.keys", 100_000) / 1000 * 1000;
    private static final int UPDATES = 20;

    @Test
    void comparesAPassAndItsResultWithTheHistory() throws IOException {
        start(UNLIMITED);
        fill("dense", KEYS, 1);
        for (int round = 0; round < ROUNDS; round++) {
            String name = "history-" + round;
            fill(name, KEYS, UPDATES);
            double replay = replaySeconds(name, (long) KEYS * UPDATES);
            double pass = compactSeconds(name);
            double sparse = 0;
            double dense = 0;
            for (int turn = 0; turn < 5; turn++) {
                sparse += replaySeconds(name, KEYS);
                dense += replaySeconds("dense", KEYS);
            }
            double stored = daybook.describe(name).segments().stream()
                            .mapToLong(StreamInfo.Segment::bytes)
                            .sum()
                    / (double) KEYS
                    / (Long.BYTES + VALUE_BYTES);
            System.out.printf(
                    "round %d: stored / live %.2f, replay %.1f s, pass %.1f s (ratio %.2f), compacted / dense rate %.2f%n",
                    round, stored, replay, pass, replay / pass, dense / sparse);
            assertThat(stored).isLessThan(1.3);
        }
    }

    @Test
    void compactsTenTimesTheKeys() throws IOException {
        start(UNLIMITED);
        fill("keys", 10 * KEYS, 2);
        System.out.printf("%d keys: %.1f s%n", 10 * KEYS, compactSeconds("keys"));
        replaySeconds("keys", 10L * KEYS);
    }

    @Test
    void comparesTheLatencyOfAppendsWithAndWithoutAPass() throws IOException {
        start(Janitor.REWRITE_RATE.toString());
        daybook.create("load");
        for (int round = 0; round < ROUNDS; round++) {
            String name = "history-" + round;
            long start = System.nanoTime();
            fill(name, KEYS, UPDATES);
            long intervalNanos = 4 * (System.nanoTime() - start) / ((long) KEYS * UPDATES / APPEND_RECORDS);
            double idle = p99Millis(intervalNanos);
            startPass(name);
            double compacting = p99Millis(intervalNanos);
            assertThat(daybook.describe(name).compaction().uncompactedBytes())
                    .as("the pass has lasted")
                    .isPositive();
            daybook.delete(name);
            System.out.printf(
                    "round %d: p99 %.1f ms, compacting %.1f ms (ratio %.2f)%n",
                    round, idle, compacting, compacting / idle);
        }
    }

    /**
     * The first request removes nothing. It makes the worker follow the stream, so that the pass starts without a
     * delay.
     */
    private void startPass(String name) {
        daybook.configure(name, config -> config.withCompaction(CompactionPolicy.ON.withLagMin(Duration.ofDays(1))));
        daybook.open(name).requestCompaction().join();
        await(name, status -> !status.requested());
        daybook.configure(name, config -> config.withCompaction(CompactionPolicy.ON));
    }

    private double compactSeconds(String name) {
        startPass(name);
        long start = System.nanoTime();
        await(name, status -> status.uncompactedBytes() == 0);
        return (System.nanoTime() - start) / 1e9;
    }

    private void await(String name, Predicate<CompactionStatus> condition) {
        Awaitility.await().atMost(Duration.ofHours(1)).until(() -> {
            CompactionStatus status = daybook.describe(name).compaction();
            assertThat(status.failure()).isNull();
            return condition.test(status);
        });
    }
}
