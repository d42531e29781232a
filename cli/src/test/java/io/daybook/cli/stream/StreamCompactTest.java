package io.daybook.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.Topics;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ClosedBy;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction on the command line. The compacted stream {@code s} has records at the offsets 1, 4, 6 and 7. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class StreamCompactTest {
    private static final String INPUT = """
            {"key": "a", "value": "0"}
            {"key": "b", "value": "1"}
            {"key": "a", "value": "2"}
            {"key": "c", "value": "3"}
            {"key": "a", "value": "4"}
            {"key": "d", "value": "5"}
            {"key": "d", "value": "6"}
            {"key": "c", "value": null}
            """;

    /** A pass can map fewer than ten keys. */
    private static final RewriteLimits FEW_KEYS = new RewriteLimits(RewriteLimits.DEFAULT.rate(), DataSize.bytes(240));

    private static EmbeddedBookies cluster;
    private static ProxyProcess proxy;
    private static Daybook daybook;

    private boolean proxied;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        daybook = Daybook.connect(cluster.uri().toString());
        direct(INPUT, "stream append s --create --compact --format json --producer p")
                .assertSucceeded(1);
        direct("", "stream compact s").assertFailed(ExitCode.UNAVAILABLE, "no janitor runs");
        proxy = ProxyProcess.start(new ProxyProcess.Config(
                cluster.uri(),
                ClientConfig.DEFAULT,
                NamespaceConfig.DEFAULT,
                ProxyConfig.DEFAULT,
                ScanConfig.DEFAULT,
                FEW_KEYS));
        Awaiting.until(
                "the janitor has started", () -> direct("", "stream compact s").code() == ExitCode.OK);
    }

    @AfterAll
    static void stop() {
        daybook.close();
        proxy.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactsOnRequestDespiteTheDirtyRatio(boolean throughProxy) {
        proxied = throughProxy;
        String name = "requested-" + proxied;
        printed("stream create " + name + " --compact --compaction-dirty-ratio 1");
        assertThat(printed("stream compact " + name)).contains("cleanOffset  0");
        for (int tail : List.of(8, 16)) {
            feed(INPUT, "stream append " + name + " --format json").assertSucceeded(1);

            assertThat(printed("stream compact " + name)).contains("cleanOffset  " + tail, "dirtyBytes   0");
            assertThat(printed("stream read " + name)).containsExactly("1", "4", "6", "");
        }
        printed("stream truncate " + name + " --before 10 --dry-run");
        printed("stream truncate " + name + " --before 10");
        assertThat(printed("stream config " + name + " --no-compact")).contains("compaction   off");
        assertThat(printed("stream read " + name)).containsExactly("4", "6", "");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readersCountRecordsAndStopInHoles(boolean throughProxy) {
        proxied = throughProxy;
        assertThat(printed("stream read s --limit 3")).containsExactly("1", "4", "6");
        assertThat(printed("stream read s --to 3")).containsExactly("1");
        assertThat(printed("stream read s --from 2 --to 3")).isEmpty();
        assertThat(printed("stream tail s --from head --to 5")).containsExactly("1", "4");
        assertThat(printed("stream read s -n 1 --to tail --format json"))
                .singleElement()
                .asString()
                .contains("\"key\":\"c\",\"value\":null");
        assertThat(printed("topic read s --limit 2")).containsExactly("0\t1\t1", "0\t4\t4");
        assertThat(printed("topic read s --to 3")).containsExactly("0\t1\t1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCursorDoesNotPassARecordThatWasNotPrinted(boolean throughProxy) {
        proxied = throughProxy;
        String cursor = " s --cursor c-" + proxied;
        assertThat(printed("stream read" + cursor + " --to 2")).containsExactly("1");
        assertThat(printed("stream tail" + cursor + " --to 5")).containsExactly("4");
        assertThat(printed("stream read" + cursor)).containsExactly("6", "");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appliesOrRejectsTheSettings(boolean throughProxy) {
        proxied = throughProxy;
        String name = "settings-" + proxied;
        String config = "stream config " + name;
        run("stream create " + name + " --compaction-dirty-ratio 0.1").assertFailed(ExitCode.USAGE, "--compact");
        assertThat(printed("stream create " + name)).noneMatch(line -> line.startsWith("compaction"));
        run("stream compact " + name).assertFailed(ExitCode.REFUSED, "--compact");
        run(config + " --compaction-dirty-ratio 0.1").assertFailed(ExitCode.USAGE, "--compact");
        run(config + " --compact --compaction-dirty-ratio NaN").assertFailed(ExitCode.USAGE, "0 to 1");
        run("stream append " + name + " --compact").assertFailed(ExitCode.CONFLICT, "compaction off");
        assertThat(run("stream defaults --compact").code()).isEqualTo(ExitCode.USAGE);

        printed(config + " --compact --compaction-lag-max 1h --compaction-dirty-ratio 0.1 --tombstone-retention 2d");
        run(config + " --compaction-lag-min 2h").assertFailed(ExitCode.USAGE, "must not exceed");
        printed(config + " --compaction-lag-min 2h --compaction-lag-max 3h");

        assertThat(daybook.describe(name).config().compaction())
                .isEqualTo(CompactionPolicy.ON
                        .withLagMin(Duration.ofHours(2))
                        .withLagMax(Duration.ofHours(3))
                        .withDirtyRatio(0.1)
                        .withTombstoneRetention(Duration.ofDays(2)));
        assertThat(feed("x\n", "stream append " + name).err()).contains("needs a key");
    }

    @Test
    void waitsForAllPassesIfTheKeysDoNotFitIntoMemory() {
        String input = IntStream.range(0, 40)
                .mapToObj(n -> "{\"key\": \"%d\", \"value\": \"%d\"}\n".formatted(n % 20, n))
                .collect(Collectors.joining());
        feed(input, "stream append wide --create --compact --format json").assertSucceeded(1);

        assertThat(printed("stream compact wide")).contains("cleanOffset  40");
        assertThat(printed("stream read wide")).hasSize(20).startsWith("20");
    }

    @Test
    void endsTheWaitForASegmentThatStaysOpen() {
        StreamInfo s = daybook.describe("s");
        List<StreamInfo.Segment> open = List.of(new StreamInfo.Segment(3, 9, "OPEN", 5, 5, 0));
        StreamInfo info = new StreamInfo(s.name(), s.id(), s.config(), 0, 0, null, false, 0, 8, open, null, null);
        int limit = StreamCompact.OPEN_SEGMENT_POLLS_MAX;

        StreamCompact.checkSegmentCloses(info, 8, limit - 1);
        // A request does not wait for a segment that was opened after it.
        StreamCompact.checkSegmentCloses(info, 5, limit);

        assertThatThrownBy(() -> StreamCompact.checkSegmentCloses(info, 8, limit))
                .hasMessageContainingAll("segment 3", "cluster status");
    }

    @Test
    void showsOneBarForEachPass() {
        StreamInfo s = daybook.describe("s");
        // The request ends a little after the last pass, which must not look like another pass.
        Iterator<StreamInfo> polls = Stream.of(
                        new CompactionStatus(0, 80, true, 0, null, 8),
                        new CompactionStatus(0, 80, true, 50, null, 8),
                        new CompactionStatus(3, 50, true, 0, null, 8),
                        new CompactionStatus(6, 20, true, 10, null, 8),
                        new CompactionStatus(8, 0, true, 0, null, 8),
                        new CompactionStatus(8, 0, false, 0, null, 8))
                .map(status ->
                        new StreamInfo(s.name(), s.id(), s.config(), 0, 0, null, false, 0, 8, List.of(), null, status))
                .iterator();
        ByteArrayOutputStream terminal = new ByteArrayOutputStream();
        PrintStream originalErr = System.err;
        System.setErr(new PrintStream(terminal, true, UTF_8));
        System.setProperty("daybook.terminal.columns", "120");
        try {
            StreamCompact.followRequest(polls::next, polls.next(), 8);
        } finally {
            System.clearProperty("daybook.terminal.columns");
            System.setErr(originalErr);
        }

        assertThat(polls).isExhausted();
        assertThat(terminal.toString(UTF_8))
                .containsSubsequence("pass 1 100%", "pass 2 100%", "pass 3 100%")
                .doesNotContain("pass 4");
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream", "topic"})
    void readsOnIfAPassOvertakesTheCommand(String group) {
        String name = "overtaken-" + group;
        feed(INPUT, "stream append " + name + " --create --compact --format json")
                .assertSucceeded(1);
        printed("stream compact " + name);

        assertThat(readOvertaken(name, group + " read " + name))
                .doesNotHaveDuplicates()
                .last()
                .asString()
                .endsWith("new");
    }

    @Test
    void readsOnIfAPassRemovesTheRecordsAtTheStartTime() {
        // The command reads all tails first, and opens the reader of the last partition only after it has printed the
        // first.
        int partitions = TopicRead.OPEN_READERS_MAX + 1;
        String last = Topics.streamName("timed", partitions - 1);
        daybook.namespace()
                .topics()
                .create("timed", partitions, new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.COMPACT))
                .join();
        append("timed", "first");
        append(last, "old");

        assertThat(readOvertaken(last, "topic read timed --from 2020-01-01T00:00:00Z"))
                .last()
                .asString()
                .endsWith("new");
    }

    @ParameterizedTest
    @EnumSource(names = {"BY_WRITER", "BY_RECOVERY"})
    void keepsTheRecordsOfAnUncheckedSlowClockFromATruncationByTime(ClosedBy closedBy) {
        String name = "slow-" + closedBy.getNumber();
        printed("stream create " + name);
        appendThreeDaysBehind(name, closedBy);
        append(name, "old");
        append(name, "new");
        printed("stream config " + name + " --compact");
        printed("stream compact " + name);

        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        assertThat(daybook.open(name)
                        .truncate(StartPosition.time(yesterday))
                        .join()
                        .head())
                .isZero();
    }

    /** Writes a segment as the releases did that stored the times of their own clock. */
    @SuppressWarnings("deprecation")
    private static void appendThreeDaysBehind(String name, ClosedBy closedBy) {
        Clock slow = new Clock() {
            @Override
            public long nanos() {
                return SystemClock.INSTANCE.nanos();
            }

            @Override
            public long millis() {
                return SystemClock.INSTANCE.millis() - Duration.ofDays(3).toMillis();
            }
        };
        try (Connection connection = Connection.open(cluster.uri().toString(), ClientConfig.DEFAULT);
                Namespace namespace = Namespaces.open(
                                NamespaceConfig.DEFAULT,
                                connection.store(),
                                connection.ledgers(),
                                connection.ledgers().loops(),
                                new SecureEntropy(),
                                slow)
                        .join()) {
            StreamWriter writer = namespace.openWriter(name).join();
            long millis = writer.append(LogRecord.of("slow")).join().timestamp();
            writer.close().join();
            String path = NamespaceLayout.of("/daybook", "default").stream(
                    daybook.describe(name).id());
            MetaStore.Node node =
                    connection.store().getLinearizable(path, connection.loop()).join();
            StreamRecord.Builder stored = StreamMetadataFormat.parse(node.data()).toBuilder();
            SegmentDescriptor.Builder first =
                    stored.getSegmentsBuilder(0).setCreatedMs(millis).setClosedBy(closedBy);
            if (closedBy == ClosedBy.BY_WRITER) {
                first.setClosedMs(millis).clearAppendedByMs();
            }
            connection
                    .store()
                    .cas(path, stored.build().toByteArray(), node.version(), connection.loop())
                    .join();
        }
    }

    private void append(String stream, String value) {
        feed("{\"key\": \"d\", \"value\": \"%s\"}".formatted(value), "stream append " + stream + " --format json")
                .assertSucceeded(daybook.describe(stream).topic() == null ? 1 : 2);
    }

    /** Runs a command, and compacts {@code stream} with a new record when the first output arrives. */
    private List<String> readOvertaken(String stream, String command) {
        ByteArrayOutputStream slowPipe = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int from, int length) {
                if (size() == 0) {
                    append(stream, "new");
                    printed("stream compact " + stream);
                }
                super.write(bytes, from, length);
            }
        };
        return CommandOutcome.daybook(
                        InputStream.nullInputStream(),
                        slowPipe,
                        (command + " --metadata " + cluster.uri()).split(" ", -1))
                .assertSucceeded(0)
                .lines();
    }

    @Test
    void saysThatItCompactsOnlyOnePartition() {
        daybook.namespace()
                .topics()
                .create("parted", 2, new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.COMPACT))
                .join();
        assertThat(run("stream compact parted").err()).containsOnlyOnce("only partition 0 of topic parted");
    }

    @Test
    void checkCountsTheRemainingRecords() {
        assertThat(run("stream check s --records").assertSucceeded(1).err()).contains("records read: 4,");
    }

    @Test
    void anImportResumesAfterItsRecordsWereRemoved() {
        assertThat(feed(INPUT, "stream append s --format json --producer p").err())
                .contains("8 were already stored");
        assertThat(daybook.describe("s").tail()).isEqualTo(8);
    }

    @Test
    void saysWhyRecordsRemainUncompacted() {
        printed("stream create held --compact --compaction-lag-min 1d");
        printed("stream read held --cursor slow");
        feed(INPUT, "stream append held --format json").assertSucceeded(1);
        assertThat(run("stream compact held").err()).contains("offsets 0 to 7 remain", "minimum lag of 1d");

        printed("stream config held --compaction-lag-min 0 --retention-unread");
        assertThat(run("stream compact held").err()).contains("offsets 0 to 7 remain", "a cursor");
        assertThat(printed("stream read held")).hasSize(8);
    }

    @Test
    void reportsAFailedPass() {
        feed(INPUT, "stream append damaged --create --format json").assertSucceeded(1);
        feed(INPUT, "stream append damaged --format json").assertSucceeded(1);
        try (LedgerClient ledgers =
                LedgerClients.connect(cluster.uri().toString()).join()) {
            ledgers.delete(
                            new LedgerId(daybook.describe("damaged")
                                    .segments()
                                    .get(0)
                                    .ledger()),
                            OpenOptions.DEFAULT)
                    .join();
        }
        printed("stream config damaged --compact");

        CommandOutcome outcome = run("stream compact damaged");

        assertThat(outcome.code()).isEqualTo(ExitCode.FAILED);
        assertThat(outcome.err()).contains("the janitor retries");
        assertThat(printed("stream info damaged")).anyMatch(line -> line.startsWith("passFailure"));
    }

    private List<String> printed(String command) {
        CommandOutcome outcome = run(command);
        assertThat(outcome.code()).as("%s: %s", command, outcome.err()).isZero();
        return outcome.lines();
    }

    private CommandOutcome run(String command) {
        return feed("", command);
    }

    private CommandOutcome feed(String input, String command) {
        return proxied
                ? CommandOutcome.daybook(input.getBytes(UTF_8), (command + " --proxy " + proxy.address()).split(" "))
                : direct(input, command);
    }

    private static CommandOutcome direct(String input, String command) {
        return CommandOutcome.daybook(input.getBytes(UTF_8), (command + " --metadata " + cluster.uri()).split(" "));
    }
}
