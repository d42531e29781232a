package io.daybook.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@code topic} commands against a cluster. {@code GroupLagTest} covers their consumer groups. */
@Tag("cli")
class TopicCommandTest {
    private static EmbeddedBookies cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        try (Daybook daybook = Daybook.connect(cluster.uri().toString())) {
            TopicConfig config = new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE);
            daybook.namespace().topics().create("orders", 12, config).join();
            daybook.namespace().topics().create("wide", 500, config).join();
            daybook.create("plain");
        }
        append("orders", "a\n");
        append("orders/10", "e\nf\n");
        append("orders/2", "b\nc\nd\n");
        append("orders/12", "not in the topic\n");
        append("plain/1", "not in the topic\n");
        append("wide/7", "truncated\nkept\n");
        append("wide/499", "last\n");
        try (Daybook daybook = Daybook.connect(cluster.uri().toString())) {
            daybook.truncate("wide/7", StartPosition.offset(1));
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void listsOneRowForEachTopic() {
        assertThat(run("topic list").lines())
                .map(line -> List.of(line.split(" +", -1)).subList(0, 3))
                .map(cells -> String.join(" ", cells))
                .containsExactly("name partitions records", "orders 12 6", "plain 1 0", "wide 500 2");
        assertThat(lines("topic ls --prefix pl -o json"))
                .singleElement()
                .asString()
                .startsWith(
                        "{\"name\":\"plain\",\"partitions\":1,\"records\":0,\"bytes\":0,\"groups\":0,\"retention\"");
    }

    @Test
    void describesPartitionsInNumericOrder() throws IOException {
        assertThat(lines("topic describe orders"))
                .contains("records      6")
                .filteredOn(line -> line.contains("orders/"))
                .map(line -> line.split(" +", -1)[1])
                .containsExactlyElementsOf(
                        IntStream.range(1, 12).mapToObj(i -> "orders/" + i).toList());
        assertThat(run("topic info orders -o json").jsonLines()).isEqualTo(1);
    }

    @Test
    void readsAllPartitionsWithinTheGivenBounds() {
        assertThat(lines("topic read orders"))
                .containsExactly("0\t0\ta", "2\t0\tb", "2\t1\tc", "2\t2\td", "10\t0\te", "10\t1\tf");
        assertThat(lines("topic read orders --last 1")).containsExactly("0\t0\ta", "2\t2\td", "10\t1\tf");
        assertThat(lines("topic read orders --from -1h --count 2")).containsExactly("0\t0\ta", "2\t0\tb");
        assertThat(lines("topic read orders --from 1 --to 1")).containsExactly("2\t1\tc", "10\t1\tf");
        assertThat(lines("topic read plain")).isEmpty();
        assertThat(lines("topic read wide --last 5")).containsExactly("7\t1\tkept", "499\t0\tlast");
    }

    @Test
    void printsTheFormatsOfStreamReadWithThePartition() {
        for (String format : List.of("-o json", "--format ndjson")) {
            assertThat(lines("topic read orders --partition 10 " + format))
                    .containsExactlyElementsOf(lines("stream read orders/10 " + format).stream()
                            .map(line -> "{\"partition\":10," + line.substring(1))
                            .toList());
        }
        assertThat(lines("topic read orders --count 1 --format base64")).containsExactly("0\t0\tYQ==");
        assertThat(lines("topic read orders --format raw")).containsExactly("abcdef");
    }

    @Test
    void reportsAFailedPartitionAndReadsTheOthers() {
        CommandOutcome outcome = run("topic read wide --from 0");

        assertThat(outcome.code()).isNotZero();
        assertThat(outcome.err()).contains("cannot read partition 7 of topic wide");
        assertThat(outcome.lines()).containsExactly("499\t0\tlast");
    }

    @Test
    void rejectsInvalidArguments() {
        run("topic describe missing").assertFailed(ExitCode.NOT_FOUND, "no topic 'missing'");
        run("topic read orders/2").assertFailed(ExitCode.REFUSED, "not a topic name");
        run("topic read orders --partition 12").assertFailed(ExitCode.NOT_FOUND, "choose 0 to 11");
        run("topic read orders --from 4").assertFailed(ExitCode.NOT_FOUND, "--from 3 or less");
        run("topic read orders --last 1 --from 0").assertFailed(ExitCode.USAGE, "keep one");
        run("topic read orders --format raw -o json").assertFailed(ExitCode.USAGE, "keep one");
        run("topic read orders --count -1").assertFailed(ExitCode.USAGE, "0 or more");
    }

    @Test
    void showsOnlyPermittedTopicsThroughAProxy(@TempDir Path directory) throws IOException {
        String key = directory.resolve("key").toString();
        CommandOutcome.daybook("access", "key", key).assertSucceeded(0);
        Path token = Files.writeString(
                directory.resolve("token"),
                CommandOutcome.daybook("access", "token", "alice", "--key", key, "--for", "10min")
                        .text());
        run("access allow alice --streams orders").assertSucceeded(0);
        AccessConfig access = new AccessConfig(List.of(Path.of(key + ".pub")), "daybook", Duration.ofHours(1));
        try (ProxyProcess proxy =
                ProxyProcess.start(ProxyProcess.Config.of(cluster.uri(), ProxyConfig.DEFAULT.withAccess(access)))) {
            Function<String, CommandOutcome> alice = command -> CommandOutcome.daybook(
                    words(command, "--proxy", proxy.address().toString(), "--set", "client.proxy.token-file=" + token));

            assertThat(alice.apply("topic list").code()).isEqualTo(ExitCode.REFUSED);
            assertThat(alice.apply("topic describe orders -o json").lines())
                    .singleElement()
                    .asString()
                    .contains("\"orders\",\"records\":6", "orders/11")
                    .doesNotContain("groups");
            assertThat(alice.apply("topic read orders --last 2 --format raw").text())
                    .isEqualTo("acdef");
            assertThat(alice.apply("topic describe wide").code()).isEqualTo(ExitCode.REFUSED);
            assertThat(alice.apply("topic read wide").code()).isEqualTo(ExitCode.REFUSED);

            run("access allow alice --to describe").assertSucceeded(0);
            Awaiting.until(
                    "alice may list topics",
                    () -> alice.apply("topic list --prefix o -o json").text().contains("\"partitions\":12,"));
        }
    }

    private static void append(String stream, String lines) {
        CommandOutcome.daybook(
                        lines.getBytes(UTF_8),
                        words(
                                "stream append --create",
                                stream,
                                "--metadata",
                                cluster.uri().toString()))
                .assertSucceeded(2);
    }

    private static List<String> lines(String command) {
        return run(command).assertSucceeded(0).lines();
    }

    private static CommandOutcome run(String command) {
        return CommandOutcome.daybook(words(command, "--metadata", cluster.uri().toString()));
    }

    private static String[] words(String command, String... more) {
        return Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(more)).toArray(String[]::new);
    }
}
