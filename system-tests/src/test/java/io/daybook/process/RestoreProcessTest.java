package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.cli.CommandOutcome;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Codec;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Destroys ZooKeeper under load, and restores a backup at the same address. Two bookies and the writer keep running
 * through the loss, and the third bookie is killed and restarted.
 */
@Tag("process")
@Timeout(value = 8, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets the directory
class RestoreProcessTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final String PADDING = "x".repeat(10_000);
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.mebibytes(1)).withCodec(Codec.NONE);

    @TempDir
    private Path directory;

    private final List<DaybookProcess> processes = new ArrayList<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private String metadata;

    @AfterEach
    void stop() throws InterruptedException {
        for (DaybookProcess process : processes) {
            process.kill();
        }
    }

    @Test
    void restoresAllAcknowledgedRecords() throws Exception {
        String port = Integer.toString(TestPorts.reserve());
        DaybookProcess zooKeeper =
                start("zookeeper", "--data", directory.resolve("lost").toString(), "--port", port);
        metadata = zooKeeper.awaitReady().split("metadata=")[1].split(" ")[0];
        cluster("init");
        List<DaybookProcess> bookies = List.of(startBookie(0), startBookie(1), startBookie(2));
        for (DaybookProcess bookie : bookies) {
            bookie.awaitReady();
        }
        String file = directory.resolve("backup").toString();

        try (Daybook survivor = Daybook.connect(metadata)) {
            survivor.create("busy", SMALL_SEGMENTS);
            survivor.create("deleted");
            assertContinues(survivor, "deleted", 0);
            LogWriter writer = survivor.openWriter("busy");
            CompletableFuture<Void> load = CompletableFuture.runAsync(() -> appendUntilRejected(writer));
            awaitMoreRecords(200);
            long beforeBackup = acknowledged.get();
            cluster("backup", file);

            awaitMoreRecords(500);
            survivor.create("new");
            assertContinues(survivor, "new", 0);
            String lostStream = survivor.describe("new").id().toString();
            survivor.delete("deleted");
            zooKeeper.kill();
            bookies.get(2).kill();

            start("zookeeper", "--data", directory.resolve("empty").toString(), "--port", port)
                    .awaitReady();
            cluster("restore", file, "--yes", "--load-only");
            startBookie(2);
            String report = cluster("restore", file, "--yes");
            writer.abort();
            load.join();

            assertThat(report.lines().filter(line -> line.contains(" created ")))
                    .singleElement()
                    .asString()
                    .contains(lostStream);
            try (Daybook daybook = Daybook.connect(metadata)) {
                long tail = daybook.describe("busy").tail();
                assertThat(tail).isBetween(acknowledged.get(), acknowledged.get() + 1);
                assertContinues(daybook, "busy", tail);
                assertContinues(daybook, "deleted", 1);
                assertContinues(daybook, "_restored/" + lostStream, 1);
                System.out.printf(
                        "acknowledged: %d before the backup, %d in all; restored: %d%n%s",
                        beforeBackup, acknowledged.get(), tail, report);
            }

            // A client from before the loss gets ledger ids that were never used.
            survivor.create("new");
            assertContinues(survivor, "new", 0);
            assertThat(survivor.describe("new").segments().get(0).ledger()).isGreaterThanOrEqualTo(1L << 32);
        }
        // The killed bookie has missed entries, which repair copies in the background.
        Awaitility.await().pollInSameThread().atMost(WAIT_MAX).untilAsserted(() -> cluster("audit"));
        cluster("resume-gc", "--yes");
    }

    @Test
    void keepsRunningClientsFromUsingOffsetsAgainAfterARollback() throws Exception {
        String port = Integer.toString(TestPorts.reserve());
        Path files = directory.resolve("zookeeper");
        DaybookProcess zooKeeper = start("zookeeper", "--data", files.toString(), "--port", port);
        metadata = zooKeeper.awaitReady().split("metadata=")[1].split(" ")[0];
        cluster("init");
        for (DaybookProcess bookie : List.of(startBookie(0), startBookie(1), startBookie(2))) {
            bookie.awaitReady();
        }

        try (Daybook survivor = Daybook.connect(metadata)) {
            survivor.create("s");
            assertContinues(survivor, "s", 0);
            Path older = directory.resolve("older");
            Directories.copy(files, older);
            assertContinues(survivor, "s", 1);
            zooKeeper.kill();
            start("zookeeper", "--data", older.toString(), "--port", port).awaitReady();
            Awaitility.await()
                    .atMost(WAIT_MAX)
                    .until(() -> CommandOutcome.daybook("cluster", "restore-report", "--metadata", metadata)
                            .text()
                            .contains("missing"));

            assertThatThrownBy(() -> survivor.openWriter("s")).hasStackTraceContaining("cluster restore --in-place");
            assertThat(CommandOutcome.daybook(
                                    "cluster", "resume-gc", "--yes", "--accept-data-loss", "--metadata", metadata)
                            .code())
                    .isNotZero();
            cluster("restore", "--in-place", "--yes");

            assertContinues(survivor, "s", 2);
        }
        cluster("resume-gc", "--yes");
    }

    private void appendUntilRejected(LogWriter writer) {
        try {
            while (true) {
                acknowledged.set(writer.append(acknowledged.get() + PADDING).lastOffset() + 1);
            }
        } catch (StreamException ended) {
            System.out.println("the writer has ended: " + ended.getMessage());
        }
    }

    private void awaitMoreRecords(long count) {
        long target = acknowledged.get() + count;
        Awaitility.await().atMost(WAIT_MAX).until(() -> acknowledged.get() >= target);
    }

    /** Asserts that the stream accepts a record at offset {@code count}, and that all its records are intact. */
    private static void assertContinues(Daybook daybook, String stream, long count) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            assertThat(writer.append(count + PADDING).firstOffset()).isEqualTo(count);
        }
        long next = 0;
        try (LogReader reader = daybook.openReader(stream)) {
            for (ReadRecord each : reader.toTail()) {
                assertThat(each.text()).isEqualTo(next++ + PADDING);
            }
        }
        assertThat(next).isEqualTo(count + 1);
    }

    /** Runs a {@code cluster} command, which must succeed, and returns its output. */
    private String cluster(String... words) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("cluster"));
        arguments.addAll(List.of(words));
        arguments.addAll(List.of("--metadata", metadata));
        DaybookProcess command = start(arguments.toArray(String[]::new));
        String output = command.output();
        assertThat(command.exitCode()).as(output + command.errors()).isZero();
        return output;
    }

    private DaybookProcess startBookie(int number) throws IOException {
        DaybookProcess bookie = DaybookProcess.bookie(directory.resolve("bookie-" + number), metadata);
        processes.add(bookie);
        return bookie;
    }

    private DaybookProcess start(String... arguments) throws IOException {
        DaybookProcess process = DaybookProcess.start(directory.resolve(processes.size() + ".log"), List.of(arguments));
        processes.add(process);
        return process;
    }
}
