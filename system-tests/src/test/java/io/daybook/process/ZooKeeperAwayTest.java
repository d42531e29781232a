package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Codec;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Freezes ZooKeeper while a stream is written and read. Checks that both continue, including into the segment that was
 * prepared in advance, and prints the slowest append.
 */
@Timeout(value = 8, unit = TimeUnit.MINUTES)
@Tag("benchmark")
class ZooKeeperAwayTest {
    private static final int BOOKIES = 3;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);
    // Half of the shortest outage.
    private static final Duration LATENCY_MAX = Duration.ofSeconds(5);
    private static final String TEXT = "x".repeat(1_000);
    // A large record, to fill a segment quickly.
    private static final String LONG_TEXT = "x".repeat(50_000);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final List<DaybookProcess> servers = new ArrayList<>();
    private int next;

    @AfterEach
    void stop() throws Exception {
        for (DaybookProcess server : servers) {
            server.kill();
        }
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES)
    void survivesOutageOfTenSeconds() throws Exception {
        freezeZooKeeper(Duration.ofSeconds(10));
    }

    @Test
    void survivesOutageOfFiveMinutes() throws Exception {
        freezeZooKeeper(Duration.ofMinutes(5));
    }

    private void freezeZooKeeper(Duration time) throws Exception {
        DaybookProcess zooKeeper = start("zookeeper", "--data", path("zk"), "--port", "0");
        String metadata = zooKeeper.awaitReady().split("metadata=")[1].split(" ")[0];
        assertThat(start("cluster", "init", "--metadata", metadata).exitCode()).isZero();
        for (int i = 0; i < BOOKIES; i++) {
            DaybookProcess bookie = DaybookProcess.bookie(directory.resolve("bookie-" + i), metadata);
            servers.add(bookie);
            bookie.awaitReady();
        }
        try (Daybook daybook = Daybook.connect(metadata)) {
            daybook.async()
                    .create(
                            "s",
                            StreamConfig.DEFAULT
                                    .withSegmentSizeMax(DataSize.mebibytes(1))
                                    .withCodec(Codec.NONE))
                    .join();
            try (LogWriter writer = daybook.openWriter("s");
                    LogReader reader = daybook.openReader("s")) {
                while (daybook.describe("s").segments().size() < 2) {
                    append(writer, reader, LONG_TEXT);
                }
                for (int i = 0; i < 50; i++) {
                    // Give the bookies of the next segment time to look up its ledger in ZooKeeper.
                    append(writer, reader, TEXT);
                }
                zooKeeper.signal("STOP");
                long slowest = 0;
                long began = System.nanoTime();
                for (long now = began; now - began < time.toNanos(); ) {
                    append(writer, reader, TEXT);
                    long done = System.nanoTime();
                    slowest = Math.max(slowest, done - now);
                    now = done;
                }
                zooKeeper.signal("CONT");
                System.out.printf(
                        "%,d records were appended and read without ZooKeeper; the slowest took %d ms%n",
                        next, slowest / 1_000_000);
                assertThat(Duration.ofNanos(slowest)).isLessThan(LATENCY_MAX);
                StreamInfo info = daybook.describe("s");
                assertThat(info.tail()).isEqualTo(next);
                assertThat(info.segments().size()).isGreaterThanOrEqualTo(2);
                append(writer, reader, TEXT);
            }
        }
    }

    private void append(LogWriter writer, LogReader reader, String text) {
        assertThat(writer.append(text).firstOffset()).isEqualTo(next);
        ReadRecord read = reader.next(READ_TIMEOUT);
        assertThat(read).as("record %d", next).isNotNull();
        assertThat(read.offset()).isEqualTo(next++);
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private DaybookProcess start(String... words) throws Exception {
        DaybookProcess server = DaybookProcess.start(directory.resolve("errors"), List.of(words));
        servers.add(server);
        return server;
    }
}
