package io.daybook.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.backup.BackupFormat;
import io.daybook.backup.BackupLoader;
import io.daybook.backup.BackupSummary;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.proto.InstanceRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backs up a cluster in this JVM, replaces its ZooKeeper with an empty one, and restores it. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets the directory
class BackupRestoreTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);
    private static final StreamConfig TWO_COPIES = StreamConfig.DEFAULT.withReplication(new Replication(2, 2, 2));

    @TempDir
    private Path directory;

    private final List<BookieProcess> bookies = new ArrayList<>();
    private EmbeddedZooKeeper zooKeeper;
    private String uri;

    @AfterEach
    void stop() {
        bookies.stream().map(BookieProcess::crash).toList().forEach(CompletableFuture::join);
        zooKeeper.close();
    }

    @Test
    void overwritesNoBackupOfAnotherCluster() throws IOException {
        startCluster(0);
        Path backups = Files.createDirectory(directory.resolve("backups"));
        Path file = Files.createFile(backups.resolve("backup"));
        for (int i = 0; i < 2; i++) {
            assertThat(run("backup", file.toString(), "--overwrite").code()).isZero();
        }
        byte[] needed = Files.readAllBytes(file);
        loseZooKeeper();
        Connection.init(uri);

        CommandOutcome backup = run("backup", file.toString(), "--overwrite");

        assertThat(backup.code()).isZero();
        try (Stream<Path> files = Files.list(backups)) {
            assertThat(files.filter(each -> !each.equals(file))).singleElement().satisfies(kept -> {
                assertThat(kept).hasBinaryContent(needed);
                assertThat(backup.err()).contains("another cluster", kept.toString());
            });
        }
        assertThat(Files.readAllBytes(file)).isNotEqualTo(needed);

        Files.writeString(file, "an unknown format");
        assertThat(run("backup", file.toString(), "--overwrite").err()).contains("is kept as");
        assertThat(backups.toFile().list()).hasSize(3);
    }

    @Test
    void restoresEverythingBeforeTheBackupAndAccountsForTheRest() throws Exception {
        startCluster(4);
        String file = directory.resolve("backup").toString();
        int written;
        String newStream;
        try (Daybook daybook = Daybook.connect(uri)) {
            Stream.of("moved", "idle", "deleted").forEach(name -> daybook.create(name, TWO_COPIES));
            daybook.create("busy", TWO_COPIES.withEventTimes(true));
            write(daybook, "idle", 0, 3);
            write(daybook, "deleted", 0, 3);
            try (LogReader reader = daybook.openReader("idle", "cursor")) {
                reader.next();
                reader.commit();
            }
            LogWriter busy = daybook.openWriter("busy");
            LogWriter moved = daybook.openWriter("moved");
            append(moved, 0, 5);

            // Roll segments while the backup is taken, and afterwards.
            CompletableFuture<CommandOutcome> backup = CompletableFuture.supplyAsync(() -> run("backup", file));
            for (written = 0; !backup.isDone(); written += 5) {
                append(busy, written, written + 5);
                busy.roll();
            }
            assertThat(backup.join().code()).as(backup.join().err()).isZero();
            for (int rolls = 0; rolls < 3; rolls++, written += 5) {
                busy.roll();
                append(busy, written, written + 5);
            }
            write(daybook, "idle", 3, 6);
            daybook.create("new", TWO_COPIES);
            write(daybook, "new", 0, 2);
            newStream = "_restored/" + daybook.describe("new").id();
            daybook.delete("deleted");

            // Move the open segment off all bookies that the backup lists for it.
            LedgerId open =
                    new LedgerId(daybook.describe("moved").segments().get(0).ledger());
            List<BookieId> original = ledger(open).lastFragment().bookies();
            bookies.stream()
                    .filter(bookie -> original.contains(bookie.id()))
                    .forEach(bookie -> bookie.readOnly(true).join());
            append(moved, 5, 10);
            assertThat(ledger(open).lastFragment().bookies()).doesNotContainAnyElementsOf(original);
            busy.abort();
            moved.abort();
        }
        assertThat(Files.getPosixFilePermissions(Path.of(file)))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        run("backup", file).assertFailed(ExitCode.CONFLICT, "--overwrite");
        assertThat(run("restore", file, "--yes").code()).isEqualTo(ExitCode.CONFLICT);

        loseZooKeeper();
        assertThat(run("restore", file, "--dry-run").err()).contains("would load");
        assertThat(run("restore", file, "--yes", "--load-only").code()).isZero();

        // Streams stay held while a bookie is missing.
        startBookies(0, 3);
        CommandOutcome incomplete = run("restore", file, "--yes", "--wait", "0s");
        assertThat(incomplete.code()).as(incomplete.err()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(run("resume-gc", "--yes").code()).isEqualTo(ExitCode.REFUSED);
        try (Daybook daybook = Daybook.connect(uri)) {
            assertThatThrownBy(() -> daybook.openWriter("moved"))
                    .isInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining("cluster restore");
            assertThatThrownBy(() -> daybook.openReader("idle")).isInstanceOf(StreamException.Unavailable.class);
        }
        assertThat(CommandOutcome.daybook("stream", "read", "idle", "--metadata", uri)
                        .lines())
                .as("the records of a held stream")
                .isNotEmpty();

        // A recovery with the ensemble in the backup cuts off the records on the other bookies.
        startBookies(3, 4);
        try (Daybook daybook = Daybook.connect(uri);
                Connection connection = Connection.open(uri, ClientConfig.DEFAULT)) {
            LedgerId open =
                    new LedgerId(daybook.describe("moved").segments().get(0).ledger());
            connection
                    .ledgers()
                    .openAndRecover(open, OpenOptions.DEFAULT)
                    .join()
                    .close();
        }
        List<LedgerOutcome> preview = outcomes(run("restore", file, "--dry-run", "-o", "json"));
        List<LedgerOutcome> report = outcomes(run("restore", file, "--yes", "-o", "json"));

        assertThat(report).isEqualTo(preview);
        assertThat(report)
                .filteredOn(row -> !row.outcome().equals(LedgerOutcome.RESTORED)
                        && !row.stream().isEmpty())
                .singleElement()
                .satisfies(row -> assertThat(row.stream()).isEqualTo(newStream));
        try (Daybook daybook = Daybook.connect(uri)) {
            assertThat(daybook.list("")).containsExactly(newStream, "busy", "deleted", "idle", "moved");
            assertContinues(daybook, newStream, 2);
            assertThat(daybook.cursors("idle"))
                    .singleElement()
                    .satisfies(cursor -> assertThat(cursor.offset()).isOne());
            assertContinues(daybook, "busy", written);
            assertFindsEventTimes(daybook, "busy", written - 15);
            assertContinues(daybook, "moved", 10);
            assertContinues(daybook, "idle", 6);
            assertContinues(daybook, "deleted", 3);
            daybook.create("new", TWO_COPIES);
            assertContinues(daybook, "new", 0);
            assertThat(daybook.describe("new").segments().get(0).ledger()).isGreaterThanOrEqualTo(1L << 32);
        }
        assertThat(outcomes(run("restore", file, "--yes", "-o", "json")))
                .noneMatch(row -> row.outcome().equals(LedgerOutcome.RESTORED));
        assertThat(run("resume-gc", "--yes").code()).isZero();
    }

    @Test
    @Tag("process")
    void restoresTheSegmentsThatACopyOfZooKeepersFilesLacks() throws Exception {
        startCluster(2);
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.create("s", TWO_COPIES);
            write(daybook, "s", 0, 5);
            Path original = directory.resolve("original");
            try (Stream<Path> files = Files.walk(original)) {
                for (Path each : files.toList()) {
                    Files.copy(each, directory.resolve("copy").resolve(original.relativize(each)));
                }
            }
            write(daybook, "s", 5, 10);
        }
        bookies.stream().map(BookieProcess::crash).toList().forEach(CompletableFuture::join);
        bookies.clear();
        zooKeeper.close();
        startZooKeeper("copy");

        run("restore", "--yes").assertFailed(ExitCode.USAGE, "either a FILE or --in-place");
        assertThat(run("restore", "--in-place", "--yes").err()).contains("no bookie has detected");
        startBookies(0, 2);
        assertThat(run("restore", "--in-place", "--load-only", "--yes").code()).isEqualTo(ExitCode.OK);
        assertThat(run("resume-gc", "--yes").err()).contains("cluster restore --in-place --yes");
        CommandOutcome restored = run("restore", "--in-place", "--yes");

        assertThat(restored.code()).as(restored.err()).isEqualTo(ExitCode.OK);
        assertThat(run("restore", "--in-place", "--dry-run").err())
                .contains("add --force")
                .doesNotContain("hold all streams");
        try (Daybook daybook = Daybook.connect(uri)) {
            assertContinues(daybook, "s", 10);
        }

        run("restore", "some.backup", "--force", "--yes").assertFailed(ExitCode.USAGE, "only to --in-place");
        assertThat(run("restore", "--in-place", "--force", "--dry-run").err()).contains("hold all streams");
        assertThat(run("restore", "--in-place", "--force", "--load-only", "--yes")
                        .code())
                .isEqualTo(ExitCode.OK);
        assertThat(run("resume-gc", "--yes").err()).contains("cluster restore --in-place --yes");
        CommandOutcome continued = run("restore", "--in-place", "--yes");
        assertThat(continued.code()).as(continued.err()).isEqualTo(ExitCode.OK);
    }

    @Test
    void enablesMergingOnlyWhenNoProxyLacksIt() {
        startCluster(0);
        try (Daybook daybook = Daybook.connect(uri);
                Connection connection = Connection.open(uri, ClientConfig.DEFAULT)) {
            daybook.create("s");
            // An earlier release creates a namespace without features, and its proxies announce none.
            connection
                    .store()
                    .delete("/daybook/default/config", MetaStore.ANY_VERSION, connection.loop())
                    .join();
            String proxy = "/daybook/default/instances/old";
            connection
                    .store()
                    .ensure("/daybook/default/instances", connection.loop())
                    .join();
            connection
                    .store()
                    .create(
                            proxy,
                            InstanceRecord.newBuilder()
                                    .setAddress("http://old")
                                    .build()
                                    .toByteArray(),
                            MetaStore.Mode.EPHEMERAL,
                            connection.loop())
                    .join();

            run("enable", "merge", "--yes").assertFailed(ExitCode.REFUSED, "http://old");
            run("enable", "other", "--yes").assertFailed(ExitCode.USAGE, "merge");

            connection
                    .store()
                    .delete(proxy, MetaStore.ANY_VERSION, connection.loop())
                    .join();
            assertThat(run("enable", "merge", "--dry-run", "-o", "json").text()).contains("false");
            assertThat(run("enable", "merge", "--yes", "-o", "json").text()).contains("true");
        }
    }

    @Test
    @Tag("cli")
    void resumesAnInterruptedLoadAndKeepsClientsOutUntilThen() throws Exception {
        startZooKeeper("first");
        Path credentials = Files.writeString(directory.resolve("credentials"), "daybook:secret");
        Files.setPosixFilePermissions(credentials, PosixFilePermissions.fromString("rw-------"));
        String login = "?credentials=" + credentials;
        uri += login;
        assertThat(run("init", "--acl").code()).isZero();
        try (Daybook daybook = Daybook.connect(uri)) {
            IntStream.range(0, 120).forEach(i -> daybook.create("s" + i));
        }
        byte[] backup = run("backup", "-").out();
        zooKeeper.close();
        startZooKeeper("second");
        String anonymous = uri;
        assertThat(restore(backup).code()).isEqualTo(ExitCode.REFUSED);
        uri += login;

        byte[] cut = Arrays.copyOf(backup, backup.length - 20);
        restore(cut).assertFailed(ExitCode.FAILED, "incomplete");
        try (Connection connection = Connection.open(uri, ClientConfig.DEFAULT)) {
            BackupSummary summary = BackupFormat.verify(new ByteArrayInputStream(backup));
            BackupLoader loader = new BackupLoader(connection.store(), connection.uri(), summary, connection.loop());
            assertThat(loader.inspect().join()).isEqualTo(BackupLoader.Target.EMPTY);
            assertThatThrownBy(() -> loader.load(BackupLoader.Target.EMPTY, new ByteArrayInputStream(cut), text -> {})
                            .join())
                    .hasCauseInstanceOf(UncheckedIOException.class);
        }
        assertThatThrownBy(() -> Daybook.connect(uri)).hasMessageContaining("is being restored");
        run("init").assertFailed(ExitCode.UNAVAILABLE, "is being restored");

        CommandOutcome resumed = restore(backup);
        assertThat(resumed.code()).as(resumed.err()).isZero();
        try (Daybook daybook = Daybook.connect(uri);
                Connection outsider = Connection.open(anonymous, ClientConfig.DEFAULT)) {
            assertThat(daybook.list("")).hasSize(120);
            for (String path :
                    List.of("/ledgers", "/ledgers/INSTANCEID", "/ledgers-daybook", "/daybook/default/names")) {
                assertThatThrownBy(() ->
                                outsider.store().get(path, outsider.loop()).join())
                        .as(path)
                        .hasCauseInstanceOf(MetaException.class);
            }
        }
    }

    @Test
    @Tag("process")
    void followsLaterTruncationsTakeoversAndSealsAndHoldsAStreamWithAGap() throws Exception {
        startCluster(3);
        String file = directory.resolve("backup").toString();
        Map<String, String> settings = Map.of("client.stream-root", "/elsewhere");
        List<Long> deleted = new ArrayList<>();
        long beyondGap;
        try (Daybook daybook = Daybook.connect(uri, settings)) {
            for (String name : List.of("expired", "purged", "gap", "sealed", "taken")) {
                daybook.create(name);
                write(daybook, name, 0, 2);
            }
            assertThat(run("backup", file).code()).isZero();
            for (String name : List.of("expired", "gap", "sealed")) {
                write(daybook, name, 2, 4);
                write(daybook, name, 4, 6);
            }
            try (LogWriter sealing = daybook.openWriter("sealed")) {
                append(sealing, 6, 7);
                sealing.seal();
            }
            deleted.addAll(ledgersOf(daybook, "expired").subList(0, 2));
            deleted.addAll(ledgersOf(daybook, "purged"));
            deleted.add(ledgersOf(daybook, "gap").get(1));
            beyondGap = ledgersOf(daybook, "gap").get(2);

            LogWriter replaced = daybook.openWriter("taken");
            append(replaced, 2, 4);
            try (LogWriter successor = daybook.openWriter("taken", WriterOptions.takingOver())) {
                append(successor, 4, 6);
            }
            replaced.abort();
        }
        deleteFromBookies(deleted);
        loseZooKeeper();
        assertThat(run("restore", file, "--yes", "--load-only").code()).isZero();
        startBookies(0, 3);
        truncateReports();

        CommandOutcome held = run("restore", file, "--yes");
        assertThat(held.code()).as(held.err()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(held.text())
                .containsPattern("gap +held .* no bookie has the offsets 2 to 3")
                .containsPattern("purged +gone");
        try (Daybook daybook = Daybook.connect(uri, settings)) {
            assertContinues(daybook, "taken", 6);
            assertThat(daybook.describe("sealed").tail()).isEqualTo(7);
            assertThatThrownBy(() -> daybook.openWriter("sealed")).isInstanceOf(StreamException.SealedStream.class);
            write(daybook, "expired", 6, 7);
            try (LogReader reader = daybook.openReader("expired")) {
                assertThat(reader.toTail()).extracting(ReadRecord::text).containsExactly("4", "5", "6");
            }

            assertThat(outcomes(run("restore", file, "--yes", "--accept-data-loss", "-o", "json")))
                    .filteredOn(row -> row.stream().equals("gap"))
                    .extracting(LedgerOutcome::ledger, LedgerOutcome::outcome)
                    .containsExactly(
                            tuple("", LedgerOutcome.LOST), tuple(Long.toString(beyondGap), LedgerOutcome.RESTORED));
            write(daybook, "gap", 6, 7);
            try (LogReader reader =
                    daybook.openReader("gap", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.LOST))) {
                assertThat(reader.toTail()).extracting(ReadRecord::text).containsExactly("0", "1", "4", "5", "6");
            }
        }
    }

    private static List<Long> ledgersOf(Daybook daybook, String stream) {
        return daybook.describe(stream).segments().stream()
                .map(StreamInfo.Segment::ledger)
                .toList();
    }

    private void deleteFromBookies(List<Long> ledgers) {
        try (Connection connection = Connection.open(uri, ClientConfig.DEFAULT);
                RepairAccess access = connection.repairs()) {
            List<BookieId> ids = bookies.stream().map(BookieProcess::id).toList();

            ledgers.forEach(id -> connection
                    .ledgers()
                    .delete(new LedgerId(id), OpenOptions.DEFAULT)
                    .join());
            ids.forEach(id -> CommandOutcome.daybook("bookie", "gc", id.value(), "--metadata", uri));
            await().atMost(WAIT_MAX)
                    .until(() -> ledgers.stream()
                            .allMatch(ledger -> ids.stream().allMatch(bookie -> lacks(access, bookie, ledger))));
        }
    }

    private static boolean lacks(RepairAccess access, BookieId bookie, long ledger) {
        ClientLoop client = access.clientLoop();
        Request request = Request.Read.plain(io.daybook.ledger.protocol.Tag.V2, ledger, -1);
        Response.Read response = Async.on(
                        client.loop(), () -> client.bookies().call(bookie, request, Response.Read.class, WAIT_MAX))
                .join();
        response.release();
        return response.status().isDefinitelyAbsent();
    }

    /** Cuts each bookie's list of missing ledgers after the first id, as a bookie does with a very long list. */
    private void truncateReports() {
        try (Connection connection = Connection.open(uri, ClientConfig.DEFAULT)) {
            RestoreReports reports = new RestoreReports(connection.store(), connection.layout());
            Supplier<List<RestoreReport>> complete =
                    () -> Objects.requireNonNull(reports.list(connection.loop()).join()).stream()
                            .map(Versioned::value)
                            .filter(RestoreReport::complete)
                            .toList();
            await().atMost(WAIT_MAX).until(() -> complete.get().size() == bookies.size());
            for (RestoreReport report : complete.get()) {
                LedgerRanges all = Objects.requireNonNull(report.ledgers().get(RestoreReport.Reason.MISSING));
                LedgerRanges cut = new LedgerRanges(all.count(), all.listed().first() + ",...");
                reports.publish(
                                new RestoreReport(
                                        report.bookie(),
                                        true,
                                        new TreeMap<>(Map.of(RestoreReport.Reason.MISSING, cut))),
                                connection.loop())
                        .join();
            }
        }
    }

    /** Stops the bookies, and replaces ZooKeeper with an empty one on another port. */
    private void loseZooKeeper() {
        bookies.stream().map(BookieProcess::crash).toList().forEach(CompletableFuture::join);
        bookies.clear();
        zooKeeper.close();
        startZooKeeper("empty");
    }

    private CommandOutcome restore(byte[] backup) {
        return CommandOutcome.daybook(backup, "cluster", "restore", "-", "--yes", "--metadata", uri);
    }

    private void startCluster(int size) {
        startZooKeeper("original");
        Connection.init(uri);
        startBookies(0, size);
    }

    private void startZooKeeper(String name) {
        zooKeeper = EmbeddedZooKeeper.start(directory.resolve(name), 0);
        uri = zooKeeper.uri().toString();
    }

    private void startBookies(int from, int to) {
        IntStream.range(from, to)
                .mapToObj(k -> {
                    BookieConfig config = BookieConfig.in(directory.resolve("bookie-" + k), zooKeeper.uri(), 0)
                            .withMemory(DataSize.mebibytes(64));
                    return BookieProcess.start(
                            config.withJournal(config.journal().withFileSizeMax(DataSize.mebibytes(16))),
                            JvmHost.calling(new SecureEntropy(), status -> {}),
                            "b" + k);
                })
                .toList()
                .forEach(started -> bookies.add(started.join()));
    }

    private CommandOutcome run(String... words) {
        return CommandOutcome.daybook(Stream.of(List.of("cluster"), List.of(words), List.of("--metadata", uri))
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    private LedgerMetadata ledger(LedgerId id) {
        try (Connection connection = Connection.open(uri, ClientConfig.DEFAULT)) {
            return connection.ledgers().metadata(id).join();
        }
    }

    private static List<LedgerOutcome> outcomes(CommandOutcome command) throws IOException {
        assertThat(command.code()).as(command.text() + command.err()).isZero();
        return new ObjectMapper()
                .readerFor(LedgerOutcome.class)
                .<LedgerOutcome>readValues(command.text())
                .readAll();
    }

    private static void write(Daybook daybook, String stream, int from, int to) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            append(writer, from, to);
        }
    }

    private static void append(LogWriter writer, int from, int to) {
        for (int i = from; i < to; i++) {
            assertThat(writer.append(Integer.toString(i)).firstOffset()).isEqualTo(i);
        }
    }

    /** Asserts that the search by event time finds the time of each record from offset {@code from}. */
    private static void assertFindsEventTimes(Daybook daybook, String stream, int from) {
        List<Long> times = new ArrayList<>();
        try (LogReader reader = daybook.openReader(stream)) {
            reader.toTail().forEach(each -> times.add(each.eventTimeOrTimestamp()));
        }
        for (long time : times.subList(from, times.size())) {
            try (LogReader reader = daybook.openReader(stream, StartPosition.eventTime(time))) {
                assertThat(reader.offset()).isEqualTo(times.indexOf(time));
            }
        }
    }

    /** Asserts that the stream has {@code count} records, and accepts another one. */
    private static void assertContinues(Daybook daybook, String stream, int count) {
        write(daybook, stream, count, count + 1);
        List<String> values = new ArrayList<>();
        try (LogReader reader = daybook.openReader(stream)) {
            reader.toTail().forEach(each -> values.add(each.text()));
        }
        assertThat(values)
                .isEqualTo(IntStream.rangeClosed(0, count)
                        .mapToObj(Integer::toString)
                        .toList());
    }
}
