package io.daybook.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.TopicConfig;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.WriterOptions;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the stream commands beyond plain appending and reading: formats, positions, imports and administration. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class StreamCommandsTest {
    private static EmbeddedBookies cluster;
    private static String uri;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CommandOutcome run(String... words) {
        return feed("", words);
    }

    private static CommandOutcome feed(String input, String... words) {
        List<String> all = new ArrayList<>(List.of("stream"));
        all.addAll(Arrays.asList(words));
        all.addAll(List.of("--metadata", uri));
        return CommandOutcome.daybook(input.getBytes(StandardCharsets.UTF_8), all.toArray(String[]::new));
    }

    @Test
    void copiesEventTimesAndNullHeaderValuesOnlyToStreamsThatAcceptThem() {
        String fields = "\"eventTime\":5,\"headers\":[{\"name\":\"a\",\"value\":null},{\"name\":\"b\",\"value\":\"\"}]";
        assertThat(run("create", "timed", "--event-times", "-o", "json").text())
                .containsPattern("\"eventTimes\" ?: ?true");
        feed("{" + fields + ",\"value\":\"x\"}\n", "append", "timed", "--format", "json")
                .assertSucceeded(1);

        for (String format : List.of("json", "ndjson")) {
            String printed = run("read", "timed", "--format", format).text();
            feed(printed, "append", "timed-" + format, "--create", "--event-times", "--format", format)
                    .assertSucceeded(1);
            assertThat(run("read", "timed-" + format, "-o", "json").text()).contains(fields);
            feed(printed, "append", "untimed", "--create", "--format", format)
                    .assertFailed(ExitCode.REFUSED, "without event times");
        }
        feed("x\n", "append", "untimed", "--create", "--event-times")
                .assertFailed(ExitCode.CONFLICT, "fixed at creation");
    }

    @Test
    void appendAcceptsWhatReadPrintsInEachFormat() {
        feed("plain\n", "append", "a", "--create").assertSucceeded(1);
        feed("marked\n", "append", "a", "--key", "k", "--header", "from=here").assertSucceeded(1);
        feed("{\"key\":\"gone\",\"value\":null}\n{\"valueBase64\":\"/w==\"}\n", "append", "a", "--format", "json")
                .assertSucceeded(1);

        String json = run("read", "a", "--format", "json").assertSucceeded(0).text();
        assertThat(json.lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("\"offset\":0").endsWith("\"value\":\"plain\"}"),
                        line -> assertThat(line)
                                .contains("\"key\":\"k\",\"headers\":[{\"name\":\"from\",\"value\":\"here\"}]"),
                        line -> assertThat(line).contains("\"key\":\"gone\",\"value\":null"),
                        line -> assertThat(line).contains("\"valueBase64\":\"/w==\""));
        feed("\uFEFF" + json.replace("\n", "\r\n"), "append", "b", "--create", "--format", "json")
                .assertSucceeded(1);
        assertThat(withoutPlaces(
                        run("read", "b", "--format", "json").assertSucceeded(0).text()))
                .isEqualTo(withoutPlaces(json));

        String base64 =
                run("read", "a", "--format", "base64").assertSucceeded(0).text();
        feed(base64, "append", "c", "--create", "--format", "base64").assertSucceeded(1);
        assertThat(run("read", "c").assertSucceeded(0).out())
                .isEqualTo(run("read", "a").out());
        feed("two\nlines", "append", "d", "--create", "--format", "raw").assertSucceeded(1);
        assertThat(run("read", "d", "--format", "raw").assertSucceeded(0).text())
                .isEqualTo("two\nlines");
        feed("{\"valu\":1}\n", "append", "a", "--format", "json").assertFailed(ExitCode.REFUSED, "line 1");
    }

    @Test
    void commandsShowThatAStreamIsAPartitionOfATopic() {
        try (Daybook daybook = Daybook.connect(uri)) {
            TopicConfig config = new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE);
            daybook.namespace().topics().create("sales", 3, config).join();
        }

        assertThat(run("info", "sales").assertSucceeded(0).text())
                .containsPattern("topic +sales\\Rpartition +0\\Rpartitions +3");
        assertThat(run("info", "sales/2").assertSucceeded(0).text())
                .containsPattern("topic +sales\\Rpartition +2")
                .doesNotContain("partitions");
        assertThat(run("read", "sales").assertSucceeded(1).err())
                .contains("sales/1 to sales/2", "daybook topic read sales");
        run("read", "sales/1").assertSucceeded(0);
        run("delete", "sales/1", "--dry-run").assertFailed(ExitCode.REFUSED, "partition 1 of topic sales");
        run("rename", "sales", "other").assertFailed(ExitCode.REFUSED, "partition 0 of topic 'sales'");
    }

    @Test
    void appendExitsWithConflictAfterTakeover() {
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.createIfMissing("contested");
            InputStream afterTheTakeover = new ByteArrayInputStream("too late\n".getBytes(StandardCharsets.UTF_8)) {
                private boolean takenOver;

                @Override
                public synchronized int read(byte[] into, int offset, int length) {
                    if (!takenOver) {
                        takenOver = true;
                        Awaiting.until(
                                "the first line is stored",
                                () -> daybook.describe("contested").tail() == 1);
                        try (LogWriter successor = daybook.openWriter("contested", WriterOptions.takingOver())) {
                            successor.append("second");
                        }
                    }
                    return super.read(into, offset, length);
                }
            };
            InputStream input = new SequenceInputStream(
                    new ByteArrayInputStream("first\n".getBytes(StandardCharsets.UTF_8)), afterTheTakeover);

            CommandOutcome fenced = CommandOutcome.daybook(input, "stream", "append", "contested", "--metadata", uri);

            assertThat(fenced.code()).as(fenced.err()).isEqualTo(ExitCode.CONFLICT);
        }
        assertThat(run("read", "contested").assertSucceeded(0).lines()).containsExactly("first", "second");
    }

    private static String withoutPlaces(String json) {
        return json.replaceAll("\"(offset|timestamp)\":\\d+,", "");
    }

    @Test
    void importsIdempotentlyWithProducerName() {
        feed("1\n2\n3\n", "append", "once", "--create", "--producer", "file-7").assertSucceeded(1);

        assertThat(feed("1\n2\n3\n4\n", "append", "once", "--producer", "file-7")
                        .assertSucceeded(2)
                        .err())
                .contains("appended 1 record to")
                .contains("3 were already stored");
        feed("1\n", "append", "once", "--producer", "file-8").assertSucceeded(1);

        assertThat(run("read", "once").lines()).containsExactly("1", "2", "3", "4", "1");
    }

    @Test
    void rejectsResumedImportWithDifferentInput() {
        feed("anna,1\nbert,2\ncarl,3", "append", "cut", "--create", "--producer", "p")
                .assertSucceeded(1);
        feed("from another writer\n", "append", "cut").assertSucceeded(1);

        feed("anna,1\nbert,2\ncarl,300\ndora,4\n", "append", "cut", "--producer", "p")
                .assertFailed(ExitCode.CONFLICT, "line 3", "offset 2", "cut off", "stored 0 records");
        feed("anna,1\n", "append", "cut", "--producer", "p").assertFailed(ExitCode.CONFLICT, "only 1 records");

        run("truncate", "cut", "--before", "3").assertSucceeded(0);
        assertThat(feed("anna,1\nbert,2\ncarl,3\ndora,4\n", "append", "cut", "--producer", "p")
                        .assertSucceeded(3)
                        .err())
                .contains("cannot compare line 3", "appended 1 record to");
    }

    @Test
    void skipsBlankJsonLinesAndReportsResumeLineOnFailure() {
        String input = "\uFEFF\r\n{\"value\":\"1\"}\r\n \t\r\n\n{\"value\":\"2\"}\n{\"value\":3}\n";

        feed(input, "append", "blank", "--create", "--format", "json")
                .assertFailed(ExitCode.REFUSED, "line 6 is not", "stored 2 records", "resume at line 6");
    }

    @Test
    void showsStreamOfLedgerAndReadsUpToLostSegment() {
        feed("1\n2\n", "append", "holed", "--create").assertSucceeded(1);
        String ledger;
        try (Daybook daybook = Daybook.connect(uri);
                LogWriter writer = daybook.openWriter("holed")) {
            writer.append("3");
            Matcher segment = Pattern.compile("\"sequence\":2,\"ledger\":(\\d+)")
                    .matcher(run("info", "holed", "-o", "json").text());
            assertThat(segment.find()).isTrue();
            ledger = segment.group(1);

            assertThat(CommandOutcome.daybook("ledger", "info", ledger, "-o", "json", "--metadata", uri)
                            .text())
                    .contains("\"stream\":\"holed\"", "\"owner\":", "\"ownerLive\":true");
            assertThat(CommandOutcome.daybook("ledger", "delete", ledger, "--dry-run", "--metadata", uri)
                            .err())
                    .contains("stream holed, owner", "live writer");
        }
        assertThat(run("force-close", "holed", "--segment", "1", "--dry-run").err())
                .contains("all 2 known records of segment 1 can be read");
        run("force-close", "holed", "--segment", "2", "--yes").assertSucceeded(0);

        CommandOutcome read = run("read", "holed");

        assertThat(read.code()).isEqualTo(ExitCode.FAILED);
        assertThat(read.lines()).containsExactly("1", "2");
    }

    @Test
    void acceptsALossSoThatCommandsPassItAndDoNotCountIt() {
        for (String line : List.of("1\n", "2\n", "3\n", "4\n")) {
            feed(line, "append", "accepted", "--create").assertSucceeded(1);
        }
        run("cursor", "set", "accepted", "c", "1").assertSucceeded(1);
        run("force-close", "accepted", "--yes").assertFailed(ExitCode.USAGE, "--segment");
        assertThat(run("force-close", "accepted", "--accept-loss", "--yes").err())
                .contains("no segment in the state");
        run("force-close", "accepted", "--segment", "2", "--yes").assertSucceeded(0);
        run("force-close", "accepted", "--accept-loss").assertFailed(ExitCode.USAGE, "--yes");
        assertThat(run("force-close", "accepted", "--accept-loss", "--dry-run").err())
                .contains("would accept the loss of segment 2 (offsets 1 to 1)");
        assertThat(run("read", "accepted").err()).contains("--accept-loss");

        assertThat(run("force-close", "accepted", "--accept-loss", "--yes").text())
                .contains("LOSS_ACCEPTED");
        assertThat(run("force-close", "accepted", "--accept-loss", "--yes").err())
                .contains("add --segment SEQ");
        assertThat(run("force-close", "accepted", "--segment", "3", "--accept-loss", "--yes")
                        .code())
                .isZero();

        CommandOutcome read = run("read", "accepted", "--last", "2");
        assertThat(read.lines()).containsExactly("1", "4");
        assertThat(read.err()).contains("skipped the offsets 1 to 1", "skipped the offsets 2 to 2");
        CommandOutcome topic = CommandOutcome.daybook("topic", "read", "accepted", "--last", "2", "--metadata", uri);
        assertThat(topic.lines()).hasSize(2);
        assertThat(topic.err()).contains("skipped the offsets 1 to 1");
        assertThat(run("cursor", "list", "accepted", "-o", "json").text()).contains("\"behind\":1,");
        assertThat(run("check", "accepted", "--records").err())
                .contains("with offsets 1 to 1", "records read: 2", "problems: 0");
    }

    @Test
    void acceptsOffsetsTimesAndCursorsAsPositions() {
        feed("1\n2\n3\n", "append", "places", "--create").assertSucceeded(1);
        run("cursor", "set", "places", "report", "2").assertSucceeded(1);

        assertThat(run("read", "places", "--from", "1").lines()).containsExactly("2", "3");
        assertThat(run("read", "places", "--from", "cursor:report").lines()).containsExactly("3");
        assertThat(run("read", "places", "--at", "-10m").lines()).hasSize(3);
        assertThat(run("read", "places", "--at", "2020-02-29T12:00:00Z").lines())
                .hasSize(3);
        assertThat(run("cursor", "list", "places", "-o", "json").text()).contains("\"behind\":1");
        run("read", "places", "--from", "yesterday").assertFailed(ExitCode.USAGE, "yesterday", "-10m");
        run("read", "places", "--from", "cursor:nix").assertFailed(ExitCode.NOT_FOUND, "nix");
        run("cursor", "delete", "places", "report", "--yes").assertSucceeded(0);
        run("cursor", "delete", "places", "report", "--yes").assertFailed(ExitCode.NOT_FOUND, "report");
    }

    @Test
    void streamsAreTruncatedRenamedConfiguredAndSealed() {
        feed("1\n2\n3\n", "append", "old", "--create", "--retention-age", "7d").assertSucceeded(1);

        assertThat(run("truncate", "old", "--before", "1", "--dry-run")
                        .assertSucceeded(1)
                        .text())
                .contains("head         0");
        assertThat(run("truncate", "old", "--before", "1").assertSucceeded(0).text())
                .contains("head         1");
        run("truncate", "old", "--before", "4").assertFailed(ExitCode.NOT_FOUND, "tail is at 3");
        run("read", "old", "--from", "0").assertFailed(ExitCode.NOT_FOUND, "the oldest offset is 1");
        assertThat(run("rename", "old", "new").assertSucceeded(0).text()).contains("name         new");
        assertThat(run("config", "new").assertSucceeded(0).text()).contains("retention    7d");
        assertThat(run("config", "new", "--retention-size", "10GiB")
                        .assertSucceeded(0)
                        .text())
                .contains("7d or 10GiB");
        assertThat(run("seal", "new").assertSucceeded(0).text()).contains("sealed       true");
        feed("4\n", "append", "new").assertFailed(ExitCode.CONFLICT, "sealed at offset 3");
        assertThat(run("read", "new", "--follow").assertSucceeded(0).lines()).containsExactly("2", "3");
        run("read", "old").assertFailed(ExitCode.NOT_FOUND, "old");
    }

    @Test
    void namesAreListedInPages() {
        for (String name : List.of("page/b", "page/a", "page/c", "pag")) {
            run("create", name).assertSucceeded(0);
        }

        assertThat(run("list", "--prefix", "page/").assertSucceeded(0).lines())
                .containsExactly("page/a", "page/b", "page/c");
        assertThat(run("list", "--prefix", "page/", "--after", "page/a", "--limit", "1")
                        .assertSucceeded(0)
                        .lines())
                .containsExactly("page/b");
        run("list", "--limit", "0").assertFailed(ExitCode.USAGE, "--limit 0");
    }

    @Test
    void newStreamsUseTheNamespaceDefaults() {
        String[] ofTheTeam = {"--namespace", "team"};
        run("defaults", "--retention-age", "7d", ofTheTeam[0], ofTheTeam[1]).assertSucceeded(0);

        assertThat(run("create", "a", ofTheTeam[0], ofTheTeam[1])
                        .assertSucceeded(0)
                        .text())
                .contains("retention    7d");
        assertThat(run("create", "b", "--retention-age", "0s", ofTheTeam[0], ofTheTeam[1])
                        .assertSucceeded(0)
                        .text())
                .contains("retention    until truncated");
        assertThat(run("defaults").assertSucceeded(0).lines())
                .startsWith("replication  3/3/2", "segmentSize  1GiB", "retention    until truncated");
    }

    @Test
    void dryRunRejectsSamePositionsAsTruncation() {
        feed("1\n", "append", "rehearsed", "--create").assertSucceeded(1);

        run("truncate", "rehearsed", "--before", "4", "--dry-run").assertFailed(ExitCode.NOT_FOUND, "tail is at 1");
        run("truncate", "rehearsed", "--before", "cursor:nix", "--dry-run").assertFailed(ExitCode.NOT_FOUND, "nix");
        run("truncate", "rehearsed", "--before", "-7d", "--dry-run").assertSucceeded(1);
        try (Daybook daybook = Daybook.connect(uri)) {
            LogStream stream = daybook.async().open("rehearsed").join();
            Instant ahead = Instant.now().plus(Duration.ofDays(30));
            assertThatThrownBy(() -> StreamTruncate.checkPosition(
                            stream, StartPosition.time(ahead), false, ahead.toEpochMilli()))
                    .hasMessageContaining("ahead of the cluster");
        }
    }

    @Test
    void correctsOnlyRelativeTimesToClusterClock() {
        StartPosition noon = StartPosition.time(Instant.parse("2026-01-01T12:00:00Z"));
        long hourMillis = Duration.ofHours(1).toMillis();

        assertThat(new ReadPosition(noon, true)
                        .corrected(() -> hourMillis)
                        .start()
                        .value())
                .isEqualTo(noon.value() - hourMillis);
        assertThat(new ReadPosition(noon, false).corrected(() -> hourMillis).start())
                .isEqualTo(noon);
    }

    @Test
    void reportsUnreadableTailAndExplainsRemovalOfLostSegment() {
        feed("1\n", "append", "thin", "--create", "--replication", "3/1/1").assertSucceeded(1);
        LedgerId ledger;
        int holder;
        try (Connection connection = Connection.open(uri, ClientConfig.DEFAULT);
                Daybook daybook = Daybook.connect(uri)) {
            ledger = new LedgerId(daybook.describe("thin").segments().get(0).ledger());
            LedgerMetadata metadata = connection.ledgers().metadata(ledger).join();
            holder = cluster.numberOf(metadata.fragments().get(0).bookies().get((int) metadata.lastEntry() % 3));
        }
        cluster.stop(holder);
        try {
            CommandOutcome check = run("check", "thin");
            assertThat(check.code()).as(check.err()).isEqualTo(ExitCode.PROBLEMS);
            assertThat(check.text()).contains("the last entry of segment 1 is unreadable");

            run("force-close", "thin", "--segment", "1", "--yes").assertSucceeded(0);
            assertThat(CommandOutcome.daybook("cluster", "audit", "--copies", "--metadata", uri)
                            .err())
                    .contains("segment 1 of stream thin, which was given up", "daybook ledger delete " + ledger);
        } finally {
            cluster.restart(holder);
        }
    }

    @Test
    void detectsLostLedgerAndMakesStreamWritableAgain() {
        feed("1\n2\n", "append", "broken", "--create").assertSucceeded(1);
        assertThat(run("check", "broken", "--records").assertSucceeded(1).err())
                .contains("records read: 2", "problems: 0");
        Matcher segment = Pattern.compile("\"sequence\":(\\d+),\"ledger\":(\\d+)")
                .matcher(run("info", "broken", "-o", "json").text());
        assertThat(segment.find()).isTrue();
        CommandOutcome.daybook("ledger", "delete", segment.group(2), "--yes", "--metadata", uri)
                .assertSucceeded(1);

        CommandOutcome found = run("check", "broken");
        assertThat(found.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(found.text()).contains("ledger %s of segment %s".formatted(segment.group(2), segment.group(1)));
        assertThat(run("force-close", "broken", "--segment", segment.group(1), "--dry-run")
                        .err())
                .contains("no longer exists", "would abandon")
                .doesNotContain("warning");
        run("force-close", "broken", "--segment", "77", "--yes").assertFailed(ExitCode.NOT_FOUND, "77");
        assertThat(run("force-close", "broken", "--segment", segment.group(1), "--yes")
                        .assertSucceeded(0)
                        .text())
                .contains("LOST");
        run("read", "broken").assertFailed(ExitCode.FAILED, "lost");
        assertThat(feed("3\n", "append", "broken").assertSucceeded(2).err())
                .contains(
                        "stream broken forgets its producers, because segment %s is lost".formatted(segment.group(1)));
        assertThat(run("read", "broken", "--from", "2").assertSucceeded(0).lines())
                .containsExactly("3");
    }

    @Test
    void appendRefusesSettingsThatDifferFromThoseOfTheStream() {
        feed("1\n", "append", "kept", "--create", "--retention-age", "1h").assertSucceeded(1);
        feed("2\n", "append", "kept", "--create", "--retention-age", "60min").assertSucceeded(1);

        feed("3\n", "append", "kept", "--create", "--retention-age", "30d")
                .assertFailed(ExitCode.CONFLICT, "retention 1h", "stream config");
        feed("3\n", "append", "kept", "--segment-size", "1MiB").assertFailed(ExitCode.CONFLICT, "segment size");
        assertThat(run("read", "kept").lines()).containsExactly("1", "2");
    }

    @Test
    void warnsWhenCursorIsSetBelowHead() {
        feed("1\n2\n", "append", "behind", "--create").assertSucceeded(1);
        run("truncate", "behind", "--before", "1").assertSucceeded(0);

        assertThat(run("cursor", "set", "behind", "c", "0").assertSucceeded(2).err())
                .contains("the oldest offset is 1");
        run("cursor", "set", "behind", "c", "1").assertSucceeded(1);
    }

    @Test
    void advisesCreatingAMissingStreamOnlyForAnAppend() {
        run("read", "ordres").assertFailed(ExitCode.NOT_FOUND, "'daybook stream list --metadata ");
        feed("a\n", "append", "ordres").assertFailed(ExitCode.NOT_FOUND, "add --create");
    }

    @Test
    void reportsUnknownFieldInJsonInput() {
        feed("{\"value\":\"c\",\"kye\":\"x\"}\n", "append", "misspelt", "--create", "--format", "json")
                .assertFailed(ExitCode.REFUSED, "unknown field 'kye'");
    }
}
