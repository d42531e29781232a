package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.retention.Janitor;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import io.daybook.suite.NumberProperty;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures compaction by a janitor process with a heap of 512 MiB. Keys have 8 bytes, and values 100 incompressible bytes. */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class KeyCompactionRateTest {
    private static final int KEYS = NumberProperty.asInt("daybook.keys", 100_000) / 1000 * 1000;
    private static final int UPDATES = 20;
    private static final int VALUE_BYTES = 100;
    private static final int APPEND_RECORDS = 1000;
    private static final int ROUNDS = 3;
    private static final String UNLIMITED = "10GiB";

    @TempDir
    Path directory;

    private final SplittableRandom random = new SplittableRandom(1);
    private InstalledCluster cluster;

    private DaybookProcess janitor;
    private Daybook daybook;

    private void start(String rate) throws IOException {
        cluster = new InstalledCluster(directory);
        String metadata = cluster.start("");
        daybook = Daybook.connect(metadata);
        janitor = DaybookProcess.start(
                directory.resolve("janitor.log"),
                Map.of("_JAVA_OPTIONS", "-Xmx512m -XX:TieredStopAtLevel=4"),
                List.of(
                        "cluster",
                        "janitor",
                        "--metadata",
                        metadata,
                        "--set",
                        "janitor.admin.port=0",
                        "--set",
                        "janitor.rewrite.rate=" + rate));
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .until(() -> Files.readString(directory.resolve("janitor.log")).contains("running a janitor"));
    }

    @AfterEach
    void stop() throws InterruptedException {
        try (InstalledCluster servers = cluster;
                Daybook client = daybook) {
            janitor.kill();
        }
    }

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

    /** Appends at fixed times, and measures from those. */
    private double p99Millis(long intervalNanos) {
        List<CompletableFuture<Long>> latencies = new ArrayList<>();
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (LogWriter writer = daybook.openWriter("load", WriterOptions.ORDERED)) {
            writer.append("start");
            long start = System.nanoTime();
            for (long elapsed = 0; elapsed < TimeUnit.SECONDS.toNanos(15); elapsed += intervalNanos) {
                long due = start + elapsed;
                latencies.add(CompletableFuture.supplyAsync(
                                () -> records(0),
                                task -> timer.schedule(task, due - System.nanoTime(), TimeUnit.NANOSECONDS))
                        .thenCompose(records -> writer.appendAsync(records, AppendOptions.DEFAULT))
                        .thenApply(result -> System.nanoTime() - due));
            }
            latencies.forEach(CompletableFuture::join);
        } finally {
            timer.shutdownNow();
        }
        return latencies.stream().map(CompletableFuture::join).sorted().toList().get(latencies.size() * 99 / 100) / 1e6;
    }

    private List<LogRecord> records(long firstKey) {
        return LongStream.range(firstKey, firstKey + APPEND_RECORDS)
                .mapToObj(key -> {
                    byte[] value = new byte[VALUE_BYTES];
                    random.nextBytes(value);
                    return LogRecord.of(value)
                            .withKey(
                                    ByteBuffer.allocate(Long.BYTES).putLong(key).array());
                })
                .toList();
    }

    private void fill(String name, int keys, int updates) {
        daybook.create(name);
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            for (long index = 0; index < (long) keys * updates; index += APPEND_RECORDS) {
                writer.appendAsync(records(index % keys), AppendOptions.DEFAULT);
            }
        }
        assertThat(daybook.describe(name).tail()).isEqualTo((long) keys * updates);
    }

    /** The first request removes nothing. It makes the worker follow the stream, so that the pass starts without a delay. */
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

    private double replaySeconds(String name, long expected) {
        long start = System.nanoTime();
        long bytes = 0;
        try (LogReader reader =
                daybook.openReader(name, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED))) {
            for (ReadRecord record : reader.toTail()) {
                bytes += record.value().length;
            }
        }
        assertThat(bytes).isEqualTo(expected * VALUE_BYTES);
        return (System.nanoTime() - start) / 1e9;
    }
}
