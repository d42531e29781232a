package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.EmbeddedBookies.Options;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the offline tools on the files of a crashed bookie, first intact and then damaged. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class BookieFilesTest {
    private static final String LINES =
            IntStream.range(0, 300).mapToObj(i -> i + "x".repeat(1000) + "\n").collect(Collectors.joining());

    @TempDir
    private Path directory;

    private EmbeddedBookies cluster;
    // The id of a ledger whose entries are in an entry log.
    private String flushed;
    // The id of a ledger whose entries are only in the journal.
    private String journalled;
    private CommandOutcome running;

    @BeforeEach
    void crash() {
        cluster = EmbeddedBookies.start(Options.of(1).in(directory));
        flushed = append();
        cluster.stop(0);
        cluster.restart(0);
        journalled = append();
        running = inspect("journal");
        cluster.crash(0);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private String append() {
        return CommandOutcome.daybook(
                        LINES.getBytes(StandardCharsets.UTF_8),
                        "ledger",
                        "append",
                        "--replication",
                        "1/1/1",
                        "--set",
                        // The window is smaller than the input, so the command must apply back-pressure.
                        "client.window-entries=100",
                        "--metadata",
                        cluster.uri().toString())
                .text()
                .strip();
    }

    private CommandOutcome inspect(String what, String... more) {
        return run(List.of("bookie", "inspect", what), more);
    }

    private CommandOutcome run(List<String> command, String... more) {
        List<String> words = new ArrayList<>(command);
        Path home = directory.resolve("bookie-0");
        words.addAll(List.of("--journal", home.resolve("journal").toString()));
        words.addAll(List.of("--data", home.resolve("data").toString()));
        words.addAll(List.of("--metadata", cluster.uri().toString()));
        words.addAll(Arrays.asList(more));
        return CommandOutcome.daybook(words.toArray(String[]::new));
    }

    @Test
    void reportsTheContentsOfAnIntactBookie() throws IOException {
        running.assertFailed(ExitCode.CONFLICT, "running");
        TreeMap<String, Long> before = files();

        CommandOutcome journal = inspect("journal").assertSucceeded(0);
        assertThat(journal.text()).contains("IN_USE").containsPattern("CLEAN +\\d+ +\\d+ +3\\d\\d");
        assertThat(inspect("journal", "--ledger", journalled).assertSucceeded(0).text())
                .containsPattern("ENTRY +0 +299");
        assertThat(inspect("entrylog").assertSucceeded(0).text()).containsPattern("1 +\\d+ +WHOLE +300 +1 +\\d+ +0");
        assertThat(inspect("entrylog", "--ledger", flushed).assertSucceeded(0).text())
                .containsPattern("1 +0 +299 +WHOLE");
        assertThat(inspect("index").assertSucceeded(0).text()).containsPattern("EQUAL +1 +1 +1 +300");
        String port = Integer.toString(cluster.address(0).port());
        assertThat(inspect("identity", "--port", port).assertSucceeded(0).text())
                .contains("all agree");
        assertThat(inspect("identity", "--port", port, "-o", "json").jsonLines())
                .isEqualTo(5);

        assertThat(files()).isEqualTo(before);
    }

    @Test
    void suggestsTheCommandThatStartsABookieWithItsOldId() {
        assertThat(inspect("identity", "--port", "1").assertSucceeded(0).text()).contains("all agree");
        CommandOutcome renamed = inspect("identity", "--set", "bookie.id=other");

        assertThat(renamed.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(renamed.text())
                .contains("belongs to bookie " + cluster.id(0) + ", but this cluster has no bookie other")
                .contains(
                        "start the bookie that it belongs to, and remove bookie.id from the configuration: daybook bookie start --journal ")
                .endsWith(" --set bookie.id=\n")
                .doesNotContain("bookie.id=other");
        CommandOutcome fresh = CommandOutcome.daybook(
                "bookie",
                "inspect",
                "identity",
                "--set",
                "bookie.folder=" + directory.resolve("nothing"),
                "--metadata",
                cluster.uri().toString());
        assertThat(fresh.assertSucceeded(0).text())
                .contains("no such directory")
                .contains("a new bookie will be created");
    }

    @Test
    void distinguishesATornWriteFromDataLoss() throws IOException {
        List<String> lines = inspect("journal").assertSucceeded(0).lines();
        String[] end = lines.getLast().split(" +");
        Path journal = directory.resolve("bookie-0/journal/journal-000000000%s.log".formatted(end[1]));

        // Corrupt the checksum of the last group, which has no records.
        flip(journal, Long.parseLong(end[2]) - 4096 + 5);
        assertThat(inspect("journal").assertSucceeded(0).text()).contains("TORN");
    }

    private static void flip(Path path, long offset) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(offset);
            int before = file.read();
            file.seek(offset);
            file.write(before ^ 1);
        }
    }

    @Test
    void salvagesTheIntactEntriesOfADamagedBookie() throws IOException {
        // Corrupt the second block.
        flip(directory.resolve("bookie-0/data/entries/entries-000000000001.log"), 100_000);
        TreeMap<String, Long> before = files();
        Path into = directory.resolve("saved");

        CommandOutcome found = inspect("entrylog");
        assertThat(found.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(found.text()).containsPattern("DAMAGED +300 +1 +\\d+ +1\n");
        assertThat(found.err()).contains("the damage is reported to the cluster");
        CommandOutcome salvaged = run(List.of("bookie", "salvage", "--into", into.toString()));
        assertThat(salvaged.code()).as(salvaged.err()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(salvaged.lines().get(1)).matches(flushed + " +\\d+ +\\d+ +true");
        assertThat(salvaged.err()).contains("daybook bookie start").contains("--data " + into.resolve("data"));
        assertThat(files()).isEqualTo(before);

        String[] range = salvaged.lines().get(1).split(" +");
        BookieConfig config =
                BookieConfig.in(into, cluster.uri(), cluster.address(0).port());
        BookieProcess bookie = BookieProcess.start(
                        config, JvmHost.calling(new SecureEntropy(), 1000, status -> {}), "saved")
                .join();
        try {
            assertThat(read(journalled).assertSucceeded(0).text()).isEqualTo(LINES);
            String kept = LINES.lines().skip(Long.parseLong(range[2]) + 1).collect(Collectors.joining("\n", "", "\n"));
            assertThat(read(flushed, "--from", "" + (Long.parseLong(range[2]) + 1))
                            .text())
                    .isEqualTo(kept);
            assertThat(read(flushed).code()).isNotEqualTo(ExitCode.OK);
        } finally {
            bookie.stop().join();
        }
        CommandOutcome old =
                inspect("identity", "--port", "" + cluster.address(0).port());
        assertThat(old.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(old.text()).contains("old copy");
    }

    private CommandOutcome read(String ledger, String... more) {
        List<String> words = new ArrayList<>(
                List.of("ledger", "read", ledger, "--metadata", cluster.uri().toString()));
        words.addAll(Arrays.asList(more));
        return CommandOutcome.daybook(words.toArray(String[]::new));
    }

    /** Returns the modification time of each of the bookie's files. */
    private TreeMap<String, Long> files() throws IOException {
        TreeMap<String, Long> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory.resolve("bookie-0"))) {
            for (Path file : all.toList()) {
                files.put(file.toString(), Files.getLastModifiedTime(file).toMillis());
            }
        }
        return files;
    }
}
