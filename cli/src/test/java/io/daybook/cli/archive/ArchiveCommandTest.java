package io.daybook.cli.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.TxidMode;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.writer.WriterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class ArchiveCommandTest {
    @TempDir
    static Path root;

    private static EmbeddedBookies cluster;
    private static ProxyProcess proxy;
    private static Daybook daybook;

    @TempDir
    Path snapshot;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        daybook = Daybook.connect(cluster.uri().toString());
        run("archive status").assertFailed(ExitCode.NOT_FOUND, "archive init");
        ok(run("archive init " + root));
        ok(run("stream create empty --archive on"));
        run("archive run").assertFailed(ExitCode.UNAVAILABLE, "no janitor runs");
        proxy = ProxyProcess.start(new ProxyProcess.Config(
                cluster.uri(),
                ClientConfig.DEFAULT,

                // A short grace period also shortens the intervals of the janitor.
                NamespaceConfig.DEFAULT.withWriter(WriterConfig.DEFAULT.withReadGrace(Duration.ZERO)),
                ProxyConfig.DEFAULT,
                ScanConfig.DEFAULT,
                RewriteLimits.DEFAULT));
        Awaiting.until("the janitor has started", () -> run("archive run").code() == ExitCode.OK);
        fill("s", ArchivePolicy.ON.withKeepLocal(Duration.ZERO));
    }

    @AfterAll
    static void stop() {
        daybook.close();
        proxy.close();
        cluster.close();
    }

    @Test
    void initCreatesADirectoryAndReplacesItOnlyOnRequest() {
        String init = "archive init --namespace other -o json ";
        Path first = snapshot.resolve("first/archive");
        Path second = snapshot.resolve("second");
        run(init + root).assertFailed(ExitCode.CONFLICT, "in use");
        assertThat(ok(run(init + first))).contains("\"generation\":1").isEqualTo(ok(run(init + first)));
        assertThat(ok(run(init + first + " --take-over"))).contains("\"generation\":2");

        run(init + second).assertFailed(ExitCode.CONFLICT, "--replace");
        run(init + second + " --replace").assertFailed(ExitCode.USAGE, "--yes");
        ok(run(init + second + " --replace --dry-run"));
        assertThat(second).doesNotExist();
        ok(run(init + second + " --replace --yes"));
        assertThat(ok(run(init + first + " --replace --yes"))).contains("\"generation\":3");
    }

    @Test
    void appliesOrRejectsTheSettings() {
        run("stream create set --keep-local 1d").assertFailed(ExitCode.USAGE, "--archive on");
        run("stream create set --archive on --keep-local never").assertFailed(ExitCode.USAGE, "forever");
        assertThat(ok(run("stream create set --archive on --keep-local 1d --keep-local-size 1GiB")))
                .contains("on (keep local 1d, size 1GiB)");
        assertThat(ok(run("stream config set --archive off --keep-local forever")))
                .contains("off (keep local forever, size 1GiB)");
        run("stream config set --exposure-max 5m").assertFailed(ExitCode.USAGE, "--archive on");
        run("stream create bounded --archive on --exposure-max 1s").assertFailed(ExitCode.USAGE, "10 seconds");
        ok(run("stream create bounded --archive on --exposure-max 5m"));
        assertThat(ok(run("stream config bounded --keep-local 1d")))
                .contains("on (keep local 1d, size unlimited, exposure max 5min)");
        assertThat(ok(run("stream config bounded --exposure-max unlimited")))
                .contains("on (keep local 1d, size unlimited)");
        run("archive run set").assertFailed(ExitCode.REFUSED, "--archive on");
    }

    @Test
    void commandsAcceptEvictedSegments() {
        assertThat(ok(run("stream info s -o json"))).contains("\"copiedOffset\":6,\"localOffset\":6", "\"ledger\":-1");
        assertThat(ok(run("archive status s -o json"))).contains("\"store\":\"ok\"", "\"uncopiedBytes\":0");
        ok(run("stream check s --records"));
        run("stream force-close s --segment 1 --dry-run").assertFailed(ExitCode.REFUSED, "intact copy");
    }

    @Test
    void countsTheOpenSegmentAsUncopied() {
        ok(run("stream create open --archive on"));
        try (LogWriter writer = daybook.openWriter("open")) {
            writer.append(LogRecord.of("x"));
            Awaiting.until(
                    "the record counts",
                    () -> ok(run("archive status open -o json"))
                            .matches(".*\"uncopiedBytes\":([1-9][0-9]*),\"openBytes\":\\1\\D.*"));
            assertThat(ok(run("archive run open -o json"))).contains("\"uncopiedBytes\":0,\"openBytes\":0");
        }
    }

    @Test
    void theNameOfATopicStandsForAllItsPartitions() {
        daybook.namespace()
                .topics()
                .create("topic", 3, new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE))
                .join();
        for (String partition : List.of("topic", "topic/1", "topic/2")) {
            try (LogWriter writer = daybook.openWriter(partition)) {
                writer.append(LogRecord.of("x"));
            }
        }
        run("archive run topic").assertFailed(ExitCode.REFUSED, "off for topic topic");
        ok(run("stream config topic/1 --archive on"));
        for (String command : List.of("run", "status", "check")) {
            CommandOutcome partly = run("archive " + command + " topic");
            ok(partly);
            assertThat(partly.err()).contains("off for the partitions 0, 2 of topic topic");
        }
        ok(run("stream config topic --archive on"));
        ok(run("stream config topic/2 --archive on"));

        CommandOutcome all = run("archive run topic -o json");

        assertThat(ok(all).split("\"copiedOffset\":1,", -1)).hasSize(4);
        assertThat(all.err()).doesNotContain("partition");
        assertThat(ok(run("archive status topic"))).contains("topic/1", "topic/2");
        assertThat(ok(run("archive check topic"))).contains("streams: 3");
        assertThat(run("archive run topic/1").err()).contains("only partition 1 of topic topic");
    }

    @Test
    void readsWithoutACluster() throws IOException {
        snapshot("s");
        snapshot("empty");
        assertThat(ok(offline("list"))).isEqualTo("empty s");
        assertThat(ok(offline("info s -o json"))).contains("\"tail\":6,\"firstTxid\":10,\"lastTxid\":60");
        assertThat(ok(offline("read empty"))).isEmpty();
        assertThat(ok(offline("read s --from -1h"))).isEqualTo("0 1 2 3 4 5");
        assertThat(ok(offline("read s --from txid:15 --to txid:40"))).isEqualTo("1 2 3");
        assertThat(ok(offline("read s --last 3 --to 4"))).isEqualTo("3 4");
        offline("read s --follow").assertFailed(ExitCode.USAGE, "needs a cluster");
    }

    @Test
    void reportsDamageWithoutACluster() throws IOException {
        Path stream = snapshot("s");
        snapshot("empty");
        Files.writeString(copyAt(stream, 2).resolve("index"), "damaged");
        CommandOutcome read = offline("read s");
        assertThat(read.lines()).containsExactly("0", "1");
        assertThat(read.code()).isEqualTo(ExitCode.FAILED);
        assertThat(read.err()).contains("is damaged", "lacks offsets 2 to 3");
        Files.delete(stream.resolve("info"));
        assertThat(problems(offline("list")))
                .contains("empty", stream.getFileName().toString());
        assertThat(problems(offline("read --from 4 " + stream.getFileName()))).isEqualTo("4 5");
        ok(offline("info empty"));
    }

    @Test
    void hidesDeletedStreamsAndOlderStreamsOfTheSameName() throws IOException {
        Path older = snapshot("empty").resolve("info");
        ArchiveStreamInfo.Builder info =
                ArchiveFormat.decode("info", Files.readAllBytes(older), ArchiveStreamInfo.parser()).toBuilder();
        snapshot("s");
        info.getStreamBuilder().setName("s");
        Files.write(older, ArchiveFormat.encode(info.build()));
        assertThat(ok(offline("read s --last 1"))).isEqualTo("5");
        info.getStreamBuilder().setName("deleted").setState(StreamState.DELETING);
        Files.write(older, ArchiveFormat.encode(info.build()));
        assertThat(ok(offline("list"))).isEqualTo("s");
    }

    @Test
    void repairsCopiesThatStillHaveALedger() throws IOException {
        Path stream = fill("damaged", ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(1)));
        Path local = copyAt(stream, 4).resolve("0");
        Files.write(local, new byte[(int) Files.size(local)]);
        ok(run("archive check damaged"));
        Files.delete(stream.resolve("info"));
        assertThat(ok(run("archive check damaged --checksums --repair"))).contains("repaired: 2");
        ok(run("archive run damaged"));
        ok(run("archive check damaged --checksums"));
        Files.delete(copyAt(stream, 0).resolve("0"));
        assertThat(problems(run("archive check damaged --repair"))).contains("force-close");
        assertThat(problems(run("stream check damaged"))).contains("segment 1 is evicted");
    }

    @Test
    void deletesPossiblyUniqueRecordsOnlyById() throws IOException {
        Path stream = fill("unlisted", ArchivePolicy.ON);
        Path original = copyAt(stream, 4);
        Path duplicate = unlistedCopy(original, "aa", 6);
        Path longer = unlistedCopy(original, "bb", 8);
        Path unknown = Files.writeString(
                Files.createDirectory(root.resolve("streams/00000000000000ff")).resolve("info"), "x");
        run("archive check --delete-unlisted").assertFailed(ExitCode.USAGE, "--yes");
        assertThat(ok(run("archive check unlisted --delete-unlisted --dry-run")))
                .contains("would delete");
        assertThat(duplicate).exists();
        assertThat(run("archive check --delete-unlisted --yes -o json").jsonLines())
                .isGreaterThan(3);
        assertThat(List.of(duplicate, longer, unknown))
                .filteredOn(Files::exists)
                .containsExactly(longer, unknown);
        ok(run("archive check --delete-unlisted --yes --id 00000000000000ff"));
        ok(run("archive check --delete-unlisted --yes --id " + stream.getFileName()));
        assertThat(List.of(longer, unknown)).noneMatch(Files::exists);
        ok(run("archive check unlisted --checksums"));
    }

    @Test
    void keepsADuplicateOfADamagedCopy() throws IOException {
        Path original = copyAt(fill("duplicated", ArchivePolicy.ON.withKeepLocal(Duration.ZERO)), 0);
        Path duplicate = unlistedCopy(original, "aa", 2);
        Files.write(original.resolve("0"), new byte[(int) Files.size(duplicate)]);

        assertThat(ok(run("archive check duplicated --delete-unlisted --yes"))).contains("no intact copy");
        assertThat(duplicate).exists();
    }

    @Test
    void knowsTheNamespaceObject() throws IOException {
        ok(run("stream defaults --retention-age 3650d"));
        Awaiting.until("the defaults are archived", () -> Files.exists(root.resolve(ArchiveFormat.NAMESPACE)));
        Path foreign = Files.writeString(root.resolve("notes"), "x");

        assertThat(run("archive check").lines())
                .filteredOn(line -> line.startsWith("foreign"))
                .singleElement()
                .asString()
                .contains("notes");
        Files.delete(foreign);
    }

    @Test
    void warnsIfACompactedCopyIsIncomplete() throws IOException {
        Path data = unlistedCopy(copyAt(snapshot("s"), 0), "aa", 2);
        ArchiveIndex.Builder index = index(data.getParent()).toBuilder();
        index.getSegmentBuilder().setVersion(1).setCompacted(true);
        Files.write(data.resolveSibling("index"), ArchiveFormat.encode(index.build()));
        Files.delete(data);

        CommandOutcome read = offline("read s");
        assertThat(problems(read)).isEqualTo("0 1 2 3 4 5");
        assertThat(read.err()).contains("deleted keys");
    }

    @Test
    void readsWhatAReplacedClusterHasRewrittenOnlyWithAWarning() throws IOException {
        Path stream = snapshot("s");
        Path original = copyAt(stream, 0);
        Path last = copyAt(stream, 4);
        Path data = unlistedCopy(original, "aa", 2);
        ArchiveIndex.Builder index = index(data.getParent()).toBuilder();
        index.getSegmentBuilder().setVersion(1);
        Files.write(data.resolveSibling("index"), ArchiveFormat.encode(index.build()));
        Files.writeString(snapshot.resolve("generations/2-ab"), "newer");
        assertThat(offline("read s").err()).doesNotContain("replaced cluster");

        Files.write(
                last.resolve("index"),
                ArchiveFormat.encode(
                        index(last).toBuilder().setGeneration("2-ab").build()));
        CommandOutcome read = offline("read s");
        assertThat(ok(read)).isEqualTo("0 1 2 3 4 5");
        assertThat(read.err()).contains("older than the last takeover");

        takeOver(stream);
        read = offline("read s");
        assertThat(ok(read)).isEqualTo("0 1 2 3 4 5");
        assertThat(read.err()).doesNotContain("replaced cluster");

        Files.delete(original.resolve("index"));
        read = offline("read s");
        assertThat(problems(read)).isEqualTo("0 1 2 3 4 5");
        assertThat(read.err()).contains("offsets 0 to 1", "a replaced cluster has rewritten");
    }

    @Test
    void aReplacedClustersRewriteDisplacesNoRecordsBeyondItsRange() throws IOException {
        Path stream = snapshot("s");
        Path first = copyAt(stream, 0);
        Path last = copyAt(stream, 4);
        ArchiveIndex original = index(first);
        Path rewrite = unlistedCopy(first, "aa", 5).getParent();
        ArchiveIndex.Builder index = index(rewrite).toBuilder();
        index.getSegmentBuilder().setVersion(1);
        Files.write(rewrite.resolve("index"), ArchiveFormat.encode(index.build()));
        takeOver(stream);
        Files.delete(first.resolve("index"));
        assertThat(problems(offline("read s --from 2"))).isEqualTo("2 3 4 5");

        Files.delete(last.resolve("index"));
        Files.write(first.resolve("index"), ArchiveFormat.encode(original));
        CommandOutcome read = offline("read s");
        assertThat(problems(read)).isEqualTo("0 1 2 3");
        assertThat(read.err()).contains("copy aa continues to offset 4", "lacks the newest copies");
    }

    @Test
    void readsNoCopyThatFollowsAHigherEpoch() throws IOException {
        Path last = copyAt(snapshot("s"), 4);
        ArchiveIndex.Builder index =
                index(last).toBuilder().setGeneration("0-ab").setHead(3);
        index.getSegmentBuilder().setEpoch(1);
        Files.write(last.resolve("index"), ArchiveFormat.encode(index.build()));

        assertThat(problems(offline("read s"))).isEqualTo("0 1 2 3");
    }

    @Test
    void changesNothingAfterATakeover() throws IOException {
        Path generation = Files.writeString(root.resolve("generations/2-ab"), "newer");
        try {
            run("archive check --delete-unlisted --yes").assertFailed(ExitCode.REFUSED, "taken it over");
            run("archive run empty").assertFailed(ExitCode.FAILED, "taken it over");
            assertThat(run("archive status").code()).isEqualTo(ExitCode.REFUSED);
            Awaiting.until(
                    "the status has the failure",
                    () -> run("cluster status").text().contains("Archiving fails"));
            assertThat(problems(run("cluster status")))
                    .contains("taken it over", proxy.address().toString(), "daybook archive status");
        } finally {
            Files.delete(generation);
        }
        ok(run("archive run empty"));
        Awaiting.until(
                "the status is clear", () -> !run("cluster status").text().contains("Archiving fails"));
    }

    @Test
    void deletesNothingOfAHeldOrUnreadableStream() throws IOException {
        StreamId id = new StreamId(0xee);
        Path object = Files.writeString(
                Files.createDirectories(root.resolve(ArchiveFormat.copyPrefix(id, "aa")))
                        .resolve("0"),
                "x");
        byte[] held = RestoreMutations.hold(
                StreamMetadataFormat.encode(StreamMetadata.created(id, "held", StreamConfig.DEFAULT, 1)));
        String path = NamespaceLayout.of("/daybook", "default").stream(id);
        try (Connection connection = Connection.open(cluster.uri().toString(), ClientConfig.DEFAULT)) {
            connection.store().ensure(path, connection.loop()).join();
            for (byte[] node : List.of(held, new byte[] {-1})) {
                connection
                        .store()
                        .cas(path, node, MetaStore.ANY_VERSION, connection.loop())
                        .join();
                assertThat(problems(run("archive check --delete-unlisted --yes --id " + id)))
                        .startsWith("skipped");
            }
            connection
                    .store()
                    .delete(path, MetaStore.ANY_VERSION, connection.loop())
                    .join();
        }
        assertThat(object).exists();
    }

    /** Archives three segments of two records, and returns the stream's directory. */
    private static Path fill(String name, ArchivePolicy policy) {
        StreamId id = daybook.namespace()
                .create(name, StreamConfig.DEFAULT.withArchive(policy).withTxidMode(TxidMode.APPLICATION))
                .join()
                .id();
        for (int first = 0; first < 6; first += 2) {
            try (LogWriter writer = daybook.openWriter(name)) {
                for (int offset = first; offset < first + 2; offset++) {
                    writer.append(LogRecord.of(Integer.toString(offset)).withTxid(10L * (offset + 1)));
                }
            }
        }
        ok(run("archive run " + name));
        return root.resolve(ArchiveFormat.streamPrefix(id));
    }

    private Path snapshot(String name) throws IOException {
        String prefix =
                ArchiveFormat.streamPrefix(daybook.namespace().open(name).join().id());
        for (String part : List.of(ArchiveFormat.GENERATIONS, prefix)) {
            try (Stream<Path> files = Files.walk(root.resolve(part))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Path target = snapshot.resolve(root.relativize(file));
                    Files.createDirectories(target.getParent());
                    Files.write(target, Files.readAllBytes(file));
                }
            }
        }
        return snapshot.resolve(prefix);
    }

    /** Makes a second generation the owner of the snapshot, and the writer of a stream's info. */
    private void takeOver(Path stream) throws IOException {
        Files.writeString(snapshot.resolve("generations/2-ab"), "newer");
        Path info = stream.resolve("info");
        ArchiveStreamInfo written = ArchiveFormat.decode("info", Files.readAllBytes(info), ArchiveStreamInfo.parser());
        Files.write(
                info,
                ArchiveFormat.encode(written.toBuilder().setGeneration("2-ab").build()));
    }

    private static Path copyAt(Path stream, long offset) throws IOException {
        try (Stream<Path> files = Files.list(stream)) {
            for (Path copy : files.filter(Files::isDirectory).toList()) {
                if (index(copy).getSegment().getStartOffset() == offset) {
                    return copy;
                }
            }
        }
        throw new AssertionError("no copy starts at offset " + offset);
    }

    private static ArchiveIndex index(Path copy) throws IOException {
        return ArchiveFormat.decode("index", Files.readAllBytes(copy.resolve("index")), ArchiveIndex.parser());
    }

    private static Path unlistedCopy(Path original, String id, long endOffset) throws IOException {
        Path copy = Files.createDirectory(original.resolveSibling(id));
        ArchiveIndex.Builder index = index(original).toBuilder().setCopy(id);
        index.getSegmentBuilder().setEndOffset(endOffset);
        Files.write(copy.resolve("index"), ArchiveFormat.encode(index.build()));
        return Files.copy(original.resolve("0"), copy.resolve("0"));
    }

    private static CommandOutcome run(String line) {
        return execute(line, "--metadata=" + cluster.uri());
    }

    private CommandOutcome offline(String line) {
        return execute("stream " + line, "--archive=" + snapshot);
    }

    private static CommandOutcome execute(String line, String target) {
        return CommandOutcome.daybook(
                Stream.concat(Stream.of(line.split(" ")), Stream.of(target)).toArray(String[]::new));
    }

    private static String ok(CommandOutcome outcome) {
        return output(outcome, ExitCode.OK);
    }

    private static String problems(CommandOutcome outcome) {
        return output(outcome, ExitCode.PROBLEMS);
    }

    private static String output(CommandOutcome outcome, int exitCode) {
        assertThat(outcome.code()).as(outcome.text() + outcome.err()).isEqualTo(exitCode);
        return String.join(" ", outcome.lines());
    }
}
