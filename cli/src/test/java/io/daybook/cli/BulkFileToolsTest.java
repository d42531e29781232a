package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.file.FileTrees;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.EmbeddedBookies.Options;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.EntryLogFiles;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the offline tools on a bookie that crashed under bulk load, after a flush had linked a journal file and before
 * it updated the manifest. Each test gets a plain copy of the cluster, without hard links or holes.
 */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // JUnit and the setup methods set them
@Tag("cli")
class BulkFileToolsTest {
    @TempDir
    private static Path crashed;

    // Two trickles around the bulk load, so that a block of copied entries has ledger ids on both sides of adopted
    // runs.
    private static final List<SingleCopyLoad> LOADS = new ArrayList<>();
    private static SingleCopyLoad bulk;

    @TempDir
    private Path directory;

    private EmbeddedBookies cluster;
    private Path home;

    @BeforeAll
    static void crashBetweenLinkAndManifest() throws IOException {
        Path entries = crashed.resolve("bookie-0/data/entries");
        AtomicBoolean armed = new AtomicBoolean();
        AtomicBoolean stalled = new AtomicBoolean();
        Options options = Options.of(1)
                .in(crashed)
                .tuned(BulkFiles::withSmallFiles)
                .standing(k -> seams -> seams.with(seams.transport(), stalling(seams.disk(), armed, stalled)));
        try (EmbeddedBookies original = EmbeddedBookies.start(options);
                LedgerClient client = connect(original)) {
            LOADS.add(SingleCopyLoad.trickle(client));
            bulk = SingleCopyLoad.bulk(client, 4 << 10);
            LOADS.add(bulk);
            LOADS.add(SingleCopyLoad.trickle(client));
            Awaiting.until(
                    "several files are adopted", () -> BulkFiles.in(entries).size() >= 4);
            armed.set(true);
            Awaiting.until("a flush stalls", stalled::get);
            LOADS.forEach(SingleCopyLoad::abandon);
            original.crash(0);
            original.expireSessions();
        }
    }

    /** Returns a disk on which, once it is armed, the directory sync between a link and the manifest never ends. */
    private static Disk stalling(Disk real, AtomicBoolean armed, AtomicBoolean stalled) {
        AtomicReference<Path> linkedInto = new AtomicReference<>();
        return (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("link") && armed.get()) {
                        linkedInto.set(((Path) arguments[1]).getParent());
                    } else if (method.getName().equals("syncDirectory") && arguments[0].equals(linkedInto.get())) {
                        stalled.set(true);
                        return ((Loop) arguments[1]).promise();
                    }
                    return method.invoke(real, arguments);
                });
    }

    @BeforeEach
    void copyCluster() throws IOException {
        try (Stream<Path> files = Files.walk(crashed)) {
            for (Path file : files.skip(1).toList()) {
                // Without the last addresses, the servers take free ports.
                if (!file.endsWith("endpoint")) {
                    Files.copy(file, directory.resolve(crashed.relativize(file)));
                }
            }
        }
        home = directory.resolve("bookie-0");
        cluster = EmbeddedBookies.start(Options.of(0).in(directory).tuned(BulkFiles::withSmallFiles));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void findsNoDamageAfterTheCrash() throws IOException {
        for (Path bookie : List.of(crashed.resolve("bookie-0"), home)) {
            assertThat(run(bookie, "inspect", "journal").assertSucceeded(0).text())
                    .contains("IN_USE")
                    .doesNotContain("DAMAGED");
            assertThat(run(bookie, "inspect", "entrylog").assertSucceeded(0).text())
                    .contains("WHOLE", "UNLISTED");
            run(bookie, "inspect", "index").assertSucceeded(0);
        }
        startAndVerify();
    }

    @Test
    void salvagesEverythingAfterTheCrash() throws IOException {
        CommandOutcome salvaged = salvage();

        assertThat(salvaged.code()).as(salvaged.err()).isZero();
        startAndVerify();
    }

    @Test
    void rebuildsTheIndexWithoutTheFootersOfAdoptedFiles() throws IOException {
        String intact = run(home, "inspect", "entrylog").text();
        for (EntryFile file : adoptedFiles()) {
            flip(file.path(), Objects.requireNonNull(file.listing()).footerOffset() + 5);
        }

        CommandOutcome scanned = run(home, "inspect", "entrylog");
        assertThat(scanned.code()).as(scanned.err()).isZero();
        assertThat(scanned.text()).isEqualTo(intact);
        CommandOutcome index = run(home, "inspect", "index");
        assertThat(index.code()).as(index.text()).isZero();
        FileTrees.delete(home.resolve("data/index"));
        startAndVerify();
    }

    @Test
    void losesOnlyTheRunOfADamagedRecord() throws IOException {
        EntryFile file = adoptedFiles().get(0);
        EntryRun run = runsOf(file).stream()
                .filter(each ->
                        each.isAdopted() && each.ledgerId() == bulk.ledger().value())
                .findFirst()
                .orElseThrow();
        flip(file.path(), run.blockEnd() - 1);
        long first = run.ids().first();
        long last = run.ids().last();

        CommandOutcome found = run(home, "inspect", "entrylog", "--ledger", "" + run.ledgerId());
        assertThat(found.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(found.lines())
                .filteredOn(line -> line.contains("DAMAGED"))
                .singleElement()
                .asString()
                .matches(" *%d +%d +%d +DAMAGED *".formatted(file.number(), first, last));
        CommandOutcome salvaged = salvage();
        assertThat(salvaged.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(salvaged.lines().get(1)).matches(" *%d +%d +%d +true *".formatted(run.ledgerId(), first, last));

        cluster.add();
        try (LedgerClient client = connect(cluster);
                LedgerReader reader =
                        client.open(bulk.ledger(), OpenOptions.DEFAULT).join()) {
            long confirmed = reader.readLastAddConfirmed().join();
            assertThat(confirmed).isGreaterThan(last);
            bulk.verify(reader, 0, first - 1);
            bulk.verify(reader, last + 1, confirmed);
            assertThatThrownBy(() -> reader.read(last, last).join()).hasCauseInstanceOf(LedgerException.class);
        }
    }

    @Test
    void countsEachDamagedBlockOfAnAdoptedFileOnce() throws IOException {
        List<String> expected = new ArrayList<>();
        for (EntryFile file : adoptedFiles()) {
            List<Long> blocks = runsOf(file).stream()
                    .filter(run -> !run.isAdopted())
                    .map(EntryRun::blockOffset)
                    .distinct()
                    .toList();
            for (long block : blocks) {
                flip(file.path(), block + 5);
            }
            expected.add("(?m)^ *%d .* %d *$".formatted(file.number(), blocks.size()));
        }

        String found = run(home, "inspect", "entrylog").text();
        expected.forEach(row -> assertThat(found).containsPattern(row));
    }

    @Test
    void reportsADamagedRecordInABulkJournalFile() throws IOException {
        // The files that the stalled flush has linked are followed by a later group, so damage in them is not a torn
        // write.
        List<Path> linked = new ArrayList<>();
        for (Path file : BulkFiles.in(crashed.resolve("bookie-0/journal"))) {
            if ((int) Files.getAttribute(file, "unix:nlink") == 2) {
                linked.add(home.resolve("journal").resolve(file.getFileName()));
            }
        }
        // Overwrite the first records of the file.
        Path file = linked.getLast();
        try (RandomAccessFile damaged = new RandomAccessFile(file.toFile(), "rw")) {
            damaged.seek(4096 + 64);
            damaged.write(new byte[8192]);
        }

        CommandOutcome found = run(home, "inspect", "journal");
        assertThat(found.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(found.text())
                .containsPattern("(?m)^ *%d +\\d+ +DAMAGED"
                        .formatted(Layout.journalNumber(file.getFileName().toString())));
        CommandOutcome salvaged = salvage();
        assertThat(salvaged.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(salvaged.err()).contains("is lost");
    }

    /** Earlier releases delete everything named {@code *.partial} before they read an entry log, or fail to start. */
    @Test
    void keepsEarlierReleasesFromOpeningAdoptedFiles() {
        cluster.stop(cluster.add());

        assertThatThrownBy(() -> Files.delete(home.resolve("data/entries/written-by-a-newer-release.partial")))
                .isInstanceOf(DirectoryNotEmptyException.class);
    }

    /** Starts the bookie, and checks that it has lost nothing and does not suspect a loss. */
    private void startAndVerify() throws IOException {
        cluster.add();
        try (LedgerClient client = connect(cluster)) {
            LOADS.forEach(load -> load.verify(client));
        }
        cluster.stop(0);
        assertThat(Layout.identity(home.resolve("data"))).content().contains("incarnation: 1\n");
    }

    /** Salvages the bookie, and replaces it with the result. */
    private CommandOutcome salvage() throws IOException {
        Path into = directory.resolve("saved");
        CommandOutcome outcome = run(home, "salvage", "--into", into.toString());
        FileTrees.delete(home);
        Files.move(into, home);
        return outcome;
    }

    private CommandOutcome run(Path bookie, String... command) {
        List<String> words = new ArrayList<>(List.of("bookie"));
        words.addAll(List.of(command));
        words.addAll(List.of("--journal", bookie.resolve("journal").toString()));
        words.addAll(List.of("--data", bookie.resolve("data").toString()));
        words.addAll(List.of("--metadata", cluster.uri().toString()));
        return CommandOutcome.daybook(words.toArray(String[]::new));
    }

    /** Returns the adopted files that the manifest lists. */
    private List<EntryFile> adoptedFiles() throws IOException {
        List<Path> adopted = BulkFiles.in(home.resolve("data/entries"));
        try (StoppedBookie bookie = StoppedBookie.open(BookieConfig.in(home, cluster.uri(), 0))) {
            List<EntryFile> listed = EntryLogFiles.of(bookie).inUse().stream()
                    .filter(file -> adopted.contains(file.path()))
                    .toList();
            assertThat(listed).isNotEmpty();
            return listed;
        }
    }

    private List<EntryRun> runsOf(EntryFile file) throws IOException {
        try (StoppedBookie bookie = StoppedBookie.open(BookieConfig.in(home, cluster.uri(), 0))) {
            return EntryLogFiles.of(bookie).contents(file).runs();
        }
    }

    private static LedgerClient connect(EmbeddedBookies bookies) {
        return LedgerClients.connect(bookies.uri().toString()).join();
    }

    private static void flip(Path path, long offset) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(offset);
            int before = file.read();
            file.seek(offset);
            file.write(before ^ 1);
        }
    }
}
