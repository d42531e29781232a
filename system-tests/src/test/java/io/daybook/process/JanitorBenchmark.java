package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.WriterOptions;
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
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster with a janitor process that has a heap of 512 MiB. Keys have 8 bytes, and values 100 incompressible bytes.
 */
abstract class JanitorBenchmark {
    static final int VALUE_BYTES = 100;
    static final int APPEND_RECORDS = 1000;
    static final int ROUNDS = 3;
    static final String UNLIMITED = "10GiB";

    @TempDir
    Path directory;

    private final SplittableRandom random = new SplittableRandom(1);
    private InstalledCluster cluster;

    private DaybookProcess janitor;
    String metadata;
    Daybook daybook;

    void start(String rate) throws IOException {
        cluster = new InstalledCluster(directory);
        metadata = cluster.start("");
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

    /** Appends at fixed times, and measures from those. */
    double p99Millis(long intervalNanos) {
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

    void fill(String name, int keys, int updates) {
        daybook.createIfMissing(name);
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            for (long index = 0; index < (long) keys * updates; index += APPEND_RECORDS) {
                writer.appendAsync(records(index % keys), AppendOptions.DEFAULT);
            }
        }
        assertThat(daybook.describe(name).tail()).isEqualTo((long) keys * updates);
    }

    double replaySeconds(String name, long expected) {
        return replaySeconds(daybook, name, expected);
    }

    static double replaySeconds(Daybook client, String name, long expected) {
        long start = System.nanoTime();
        long bytes = 0;
        try (LogReader reader =
                client.openReader(name, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED))) {
            for (ReadRecord record : reader.toTail()) {
                bytes += record.value().length;
            }
        }
        assertThat(bytes).isEqualTo(expected * VALUE_BYTES);
        return (System.nanoTime() - start) / 1e9;
    }
}
