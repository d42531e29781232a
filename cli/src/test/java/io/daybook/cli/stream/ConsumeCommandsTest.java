package io.daybook.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.Main;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.StandardOutput;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StreamException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cursors and record formats of the stream commands. The sealed stream {@code s} has the records 0 to 4. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class ConsumeCommandsTest {
    private static EmbeddedBookies cluster;
    private static String uri;
    private static ProxyProcess proxy;
    private static Daybook daybook;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
        proxy = ProxyProcess.start(ProxyProcess.Config.of(cluster.uri(), ProxyConfig.DEFAULT));
        daybook = Daybook.connect(uri);
        feed("0\n1\n2\n3\n4\n", "append s --create").assertSucceeded(1);
        daybook.seal("s");
    }

    @AfterAll
    static void stop() {
        daybook.close();
        proxy.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void printsEachRecordOnceAcrossRunsWithCursor(boolean proxied) {
        String name = "once-" + proxied;
        String options = " s --cursor " + name + (proxied ? " --proxy " + proxy.address() : "");

        assertThat(run("read" + options + " --limit 2").assertSucceeded(0).lines())
                .containsExactly("0", "1");
        assertThat(run("read" + options + " --count 1").assertSucceeded(0).lines())
                .containsExactly("2");
        assertThat(run("tail" + options).assertSucceeded(0).lines()).containsExactly("3", "4");
        assertThat(cursor("s", name).offset()).isEqualTo(5);
        assertThat(cursor("s", name).holder()).isEmpty();
    }

    @Test
    void theStartPositionAppliesOnlyToANewCursor() {
        assertThat(run("read s --cursor late -n 3 --count 1").assertSucceeded(0).lines())
                .containsExactly("2");
        assertThat(run("read s --from cursor:late").assertSucceeded(0).lines()).containsExactly("3", "4");

        CommandOutcome resumed = run("read s --cursor late --from head").assertSucceeded(1);
        assertThat(resumed.lines()).containsExactly("3", "4");
        assertThat(resumed.err()).contains("resuming cursor late at offset 3");
    }

    @Test
    void tailPrintsTheLastRecords() {
        assertThat(run("tail s -n 2").assertSucceeded(0).lines()).containsExactly("3", "4");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stopsAfterTheInclusiveEnd(boolean proxied) {
        String s = " s" + (proxied ? " --proxy " + proxy.address() : "");
        String name = "to-" + proxied;

        assertThat(printed("read" + s + " --from 1 --to 3")).containsExactly("1", "2", "3");
        assertThat(printed("read" + s + " --to 3 --count 2")).containsExactly("0", "1");
        assertThat(printed("read" + s + " --to head")).containsExactly("0");
        assertThat(printed("read" + s + " -n 1 --to tail")).containsExactly("4");
        assertThat(printed("read" + s + " --from 4 --to " + Long.MAX_VALUE)).containsExactly("4");
        assertThat(printed("read" + s + " --to -1d12h")).isEmpty();
        assertThat(printed("read" + s + " --to 2999-01-01T00:00:00Z")).hasSize(5);
        assertThat(printed("tail" + s + " --from head --to 1 --cursor " + name)).containsExactly("0", "1");
        assertThat(cursor("s", name).offset()).isEqualTo(2);
        assertThat(printed("read" + s + " --to cursor:" + name)).containsExactly("0", "1");
        assertThat(printed("read" + s + " --to 0 --cursor " + name)).isEmpty();
    }

    @Test
    void includesTheRecordsWithTheTimestampOfTheEnd() {
        feed("a\n", "append timed --create").assertSucceeded(1);
        Instant time = Instant.ofEpochMilli(Long.parseLong(
                printed("read timed --format ndjson").get(0).replaceFirst(".*\"timestamp\":\"?(\\d+).*", "$1")));

        assertThat(printed("tail timed --from head --to " + time)).containsExactly("a");
        assertThat(printed("read timed --to " + time.minusMillis(1))).isEmpty();
    }

    @Test
    void rejectsAnEndThatCannotBeReached() {
        run("read s --from 3 --to 2").assertFailed(ExitCode.USAGE, "--to (offset 2) is before --from (offset 3)");
        run("read s --from -10m --to -1h").assertFailed(ExitCode.USAGE, "is before --from");
        run("tail s --to 2999-01-01T00:00:00Z").assertFailed(ExitCode.USAGE, "in the future");
        run("read s --to cursor:nosuch").assertFailed(ExitCode.NOT_FOUND, "nosuch");
    }

    @Test
    void acceptsRetentionOptionsAsTheirHelpDescribesThem() {
        assertThat(printed("create --retention-unread kept --retention-age 1h30m"))
                .anyMatch(line -> line.endsWith("90min, except unread records"));
        assertThat(printed("config kept --retention-unread false")).anyMatch(line -> line.endsWith("90min"));
        assertThat(printed("config --retention-unread true kept")).anyMatch(line -> line.endsWith("unread records"));
        assertThat(printed("config kept --retention-age 0 --retention-size 0"))
                .anyMatch(line -> line.endsWith("until truncated"));
    }

    @Test
    void acceptsAliasesAndTheOutputOptionInAnyPosition() {
        List<String> expected = printed("info s -o json");

        for (String words :
                List.of("-o json stream describe s", "stream --output=json info s", "stream info -ojson s")) {
            assertThat(CommandOutcome.daybook((words + " --metadata " + uri).split(" "))
                            .lines())
                    .isEqualTo(expected);
        }
        assertThat(printed("ls")).contains("s");
        assertThat(printed("cursor -o json ls s")).isEqualTo(printed("cursor list s -o json"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listsSizeRetentionAndLag(boolean proxied) {
        String prefix = "long-" + proxied;
        feed("a\nb\nc\n", "append " + prefix + "/a --create --retention-age 7d").assertSucceeded(1);
        printed("read " + prefix + "/a --cursor slow --count 1");
        printed("create " + prefix + "/b");
        String list = "list -l --prefix " + prefix + (proxied ? " --proxy " + proxy.address() : "");

        assertThat(printed(list))
                .satisfiesExactly(
                        line -> assertThat(line).matches("name +records +size +cursors +lag +retention"),
                        line -> assertThat(line).matches(prefix + "/a +3 +[1-9]\\d+B +1 +2 +7d"),
                        line -> assertThat(line).matches(prefix + "/b +0 +0B +0 +- +until truncated"));
        assertThat(printed(list + " --limit 1 -o json"))
                .singleElement()
                .asString()
                .contains("\"records\":3", "\"cursors\":1", "\"lag\":2", "\"retention\":\"7d\"");
    }

    @Test
    void listsTheOtherStreamsIfOneIsUnreadableOrGone() {
        Namespace real = daybook.async();
        Namespace failing = (Namespace) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Namespace.class},
                (self, method, arguments) -> arguments[0].equals("broken")
                        ? CompletableFuture.failedFuture(new StreamException.Unavailable(
                                StreamException.Outcome.NOT_APPLIED, "no bookie responds", null))
                        : method.invoke(real, arguments));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream before = System.out;
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        try {
            assertThat(StreamTable.read(failing, List.of("broken", "gone", "s")).print(new OutputOptions()))
                    .isEqualTo(ExitCode.UNAVAILABLE);
        } finally {
            System.setOut(before);
        }

        assertThat(out.toString(StandardCharsets.UTF_8).lines().skip(1))
                .satisfiesExactly(
                        line -> assertThat(line).matches("broken( +\\?){5}"),
                        line -> assertThat(line).matches("s +5 .*"));
    }

    @Test
    void roundsSizes() {
        assertThat(LongStream.of(1023, 1024, 3L << 29, Long.MAX_VALUE).mapToObj(StreamTable::roundedSize))
                .containsExactly("1023B", "1.0KiB", "1.5GiB", "8.0EiB");
    }

    private static List<String> printed(String command) {
        return run(command).assertSucceeded(0).lines();
    }

    @Test
    void releasesCursorWithoutCommitOnBrokenPipe() {
        PrintStream before = System.out;
        System.setOut(new PrintStream(new StandardOutput(new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("Broken pipe");
            }
        })));
        try {
            assertThat(Main.execute(words("read s --cursor broken"))).isEqualTo(ExitCode.OUTPUT_CLOSED);
        } finally {
            System.setOut(before);
        }

        assertThat(cursor("s", "broken").offset()).isZero();
        assertThat(cursor("s", "broken").holder()).isEmpty();
    }

    @Test
    void commitsPrintedRecordsAndStopsOnSignal() {
        try (ConsumedCursor consumed = new ConsumedCursor(
                daybook.async().openCursor("s", "signal", CursorOptions.DEFAULT).join())) {
            consumed.printAndCommit(() -> {}, 3);
            consumed.stop();

            assertThat(cursor("s", "signal").offset()).isEqualTo(3);
            assertThat(cursor("s", "signal").holder()).isEmpty();
            assertThatThrownBy(() -> consumed.printAndCommit(() -> {}, 5)).isInstanceOf(CommandFailure.class);
        }
    }

    @Test
    void tailExitsWhenItsCursorIsTakenOver() {
        feed("0\n", "append open --create").assertSucceeded(1);
        CompletableFuture<CommandOutcome> tail =
                CompletableFuture.supplyAsync(() -> run("tail open --cursor c --from head"));
        await().until(() -> daybook.async().cursors("open").join().stream().anyMatch(each -> each.offset() == 1));

        daybook.async().openCursor("open", "c", CursorOptions.DEFAULT.withTakeOver(true));

        assertThat(tail.join().code()).isEqualTo(ExitCode.CONFLICT);
        assertThat(tail.join().err()).contains("cursor 'c' was taken over");
    }

    @Test
    void contradictoryOptionsAreRejected() {
        run("read s -n 1 --from head").assertFailed(ExitCode.USAGE, "--last", "--from");
        run("read s --take-over").assertFailed(ExitCode.USAGE, "--cursor");
        run("read s --format text -o json").assertFailed(ExitCode.USAGE, "--format text");
        run("append s --header a").assertFailed(ExitCode.USAGE, "NAME=VALUE");
    }

    @Test
    void ndjsonMatchesHttpRecordFormat() throws Exception {
        feed("x\n", "append shapes --create --retention-age 10m --key k --header a=1 --header a=2=3")
                .assertSucceeded(1);
        String printed = run("read shapes --format ndjson").assertSucceeded(0).text();
        feed("\uFEFF" + printed.replace("\n", "\r\n\r\n"), "append shapes --format ndjson")
                .assertSucceeded(1);

        URI records = URI.create(proxy.url() + "/v1/streams/shapes/records");
        HttpResponse<String> page = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(records).build(), HttpResponse.BodyHandlers.ofString());
        assertThat(page.body())
                .contains("["
                        + String.join(
                                ",",
                                run("read shapes --format ndjson")
                                        .assertSucceeded(0)
                                        .lines()) + "]");
        assertThat(run("read shapes --format json").assertSucceeded(0).lines())
                .hasSize(2)
                .allSatisfy(line -> assertThat(line)
                        .endsWith("\"key\":\"k\",\"headers\":[{\"name\":\"a\",\"value\":\"1\"},"
                                + "{\"name\":\"a\",\"value\":\"2=3\"}],\"value\":\"x\"}"));
    }

    @Test
    void jsonThatCannotBeStoredExactlyIsRejected() {
        feed("{\"value\":\"\\ud800\"}\n", "append strict --create --format json")
                .assertFailed(ExitCode.REFUSED, "line 1", "surrogate");
        feed("{\"value\":\"a\",\"valueBase64\":\"Yg==\"}\n", "append strict --format json")
                .assertFailed(ExitCode.REFUSED, "'value' is given twice");
        feed("{\"value\":\"\\ud83d\\ude00\"}\n", "append strict --format json").assertSucceeded(1);
    }

    @Test
    void theCommitBenchmarkComparesBothClientsWithZooKeeper() {
        List<String> lines = CommandOutcome.daybook("bench commit --commits 3 --rounds 1 --metadata %s --proxy %s"
                        .formatted(uri, proxy.address())
                        .split(" "))
                .assertSucceeded(3)
                .lines();

        assertThat(lines)
                .extracting(line -> line.split(" ")[0])
                .containsExactly("path", "zookeeper", "direct", "proxy");
        assertThat(daybook.list("bench-commit")).isEmpty();
    }

    private static CommandOutcome run(String command) {
        return feed("", command);
    }

    private static CommandOutcome feed(String input, String command) {
        return CommandOutcome.daybook(input.getBytes(StandardCharsets.UTF_8), words(command));
    }

    private static String[] words(String command) {
        return ("stream " + command + (command.contains("--proxy") ? "" : " --metadata " + uri)).split(" ");
    }

    private static CursorInfo cursor(String stream, String name) {
        return daybook.async().cursors(stream).join().stream()
                .filter(cursor -> cursor.name().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
