package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs each benchmark briefly on an existing cluster, with ledgers and with streams. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class BenchCommandTest {
    // On a busy machine, a benchmark takes longer and prints more progress lines.
    private static final int PROGRESS_LINES = 60;

    private static EmbeddedBookies cluster;
    private static String uri;

    @TempDir
    private Path directory;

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
        List<String> all = new ArrayList<>(Arrays.asList(words));
        all.addAll(List.of("--metadata", uri));
        return CommandOutcome.daybook(all.toArray(String[]::new));
    }

    /** Returns the top-level numeric fields of a line of JSON. */
    private static Map<String, Double> numbers(String line) throws IOException {
        Map<String, Double> numbers = new LinkedHashMap<>();
        try (JsonParser json = new JsonFactory().createParser(line)) {
            json.nextToken();
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                JsonToken value = json.nextToken();
                if (value.isNumeric()) {
                    numbers.put(name, json.getDoubleValue());
                }
                json.skipChildren();
            }
        }
        return numbers;
    }

    @ParameterizedTest
    @CsvSource({
        "ledger, write, --duration 300ms --warmup 100ms --ledgers 3 --window 20",
        "stream, write, --duration 300ms --warmup 100ms --size 100B",
        "ledger, write, --duration 300ms --warmup 100ms --rate 500",
        "ledger, write, --duration 300ms --warmup 100ms --rate 10000000",
        "ledger, read, --volume 2MiB --warmup 0s --size 10000B",
        "stream, read, --volume 1MiB --warmup 0s --streams 2",
        "ledger, tail, --duration 300ms --warmup 100ms --rate 200",
        "stream, tail, --duration 300ms --warmup 100ms --rate 200 --streams 2",
        "ledger, mixed, --duration 300ms --warmup 100ms --rate 500 --volume 1MiB",
        "stream, mixed, --duration 300ms --warmup 100ms --window 50 --volume 1MiB",
        "ledger, recovery, --ledgers 4",
        "stream, recovery, --streams 2"
    })
    void verifiesAndDeletesDataOfEveryWorkload(String target, String work, String options) throws IOException {
        List<String> before = run("ledger", "list").lines();
        List<String> words = new ArrayList<>(List.of("bench", work, "--target", target, "-o", "json"));
        words.addAll(List.of(options.split(" ")));

        CommandOutcome ran = run(words.toArray(String[]::new)).assertSucceeded(PROGRESS_LINES);

        assertThat(ran.lines()).hasSize(1);
        Map<String, Double> figures = numbers(ran.lines().get(0));
        assertThat(figures.get("acknowledged")).isPositive();
        assertThat(figures.get("verified")).isGreaterThanOrEqualTo(figures.get("acknowledged"));
        assertThat(figures).containsEntry("problems", 0.0).containsKeys("entries", "seconds", "clientRssMB");
        assertThat(figures).as("the benchmark did not start these servers").doesNotContainKey("serverRssMB");
        if (work.equals("tail")) {
            assertThat(figures.get("pauses")).isPositive();
            assertThat(figures).containsKeys("e2eP50us", "lastP50us", "lastMaxUs");
        }
        assertThat(run("ledger", "list").lines()).isEqualTo(before);
        assertThat(run("stream", "list", "--namespace", "bench").lines()).hasSizeLessThanOrEqualTo(1); // the heading
    }

    @Test
    void keepsItsDataWithTheKeepOption() {
        List<String> before = run("ledger", "list").lines();

        run("bench", "write", "--duration", "100ms", "--warmup", "0s", "--ledgers", "3", "--keep")
                .assertSucceeded(PROGRESS_LINES);

        assertThat(run("ledger", "list").lines()).hasSize(before.size() + 3);
    }

    @Test
    void printsATableAndWritesAPageWithTheCommandLine() throws IOException {
        Path page = directory.resolve("my page.html");

        CommandOutcome ran = run("bench", "write", "--duration", "200ms", "--warmup", "0s", "--html", page.toString())
                .assertSucceeded(PROGRESS_LINES);

        assertThat(ran.text()).contains("throughput", "p99.9", "servers unknown", "read back; content and order match");
        assertThat(Files.readString(page))
                .contains(
                        "<svg",
                        ">./daybook bench write --duration 200ms --warmup 0s --html '" + page + "' --metadata " + uri)
                .doesNotContain("<script", "href=");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "write --size 7B",
                "write --size 5MiB",
                "write --window 0",
                "write --window 10 --rate 10",
                "write --window 10001",
                "write --window 3 --ledgers 4",
                "write --rate 0",
                "write --rate -1",
                "write --rate NaN",
                "write --duration 0s",
                "write --duration soon",
                "write --ledgers 0",
                "write --replication 2/3/2",
                "write --target table",
                "write --local",
                "write --html /no/such/folder/page.html",
                "write --data /no/such/folder",
                "tail --rate 0",
                "read --volume 1B",
                "recovery --ledgers -5"
            })
    void rejectsInvalidOptionsWithOneLine(String words) {
        run(("bench " + words).split(" ")).assertFailed(ExitCode.USAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"write", "read", "tail", "mixed", "recovery"})
    void rejectsATemporaryClusterCombinedWithMetadata(String work) {
        run("bench", work, "--data", directory.toString())
                .assertFailed(
                        ExitCode.USAGE, "--data starts a temporary cluster, but --metadata selects an existing one");
        run("bench", work, "--data", directory.toString(), "--local")
                .assertFailed(
                        ExitCode.USAGE, "--local starts a temporary cluster, but --metadata selects an existing one");

        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "write --replication 21/3/2 | 21 bookies | at most 20",
                "read --volume 1000TiB | needs | smaller --volume",
                "write --target table | 'table' is not one of | ledger, stream",
                "write --window x | 'x' is not a whole number | --help",
                "write --rate x | 'x' is not a number | --help",
                "write --rate 1 --window 1 | daybook: --window=N | mutually exclusive"
            })
    void rejectsWorkloadsTooLargeForATemporaryCluster(String words, String what, String more) {
        List<String> all = new ArrayList<>(List.of(("bench " + words).split(" ")));
        all.addAll(List.of("--data", directory.toString()));

        CommandOutcome.daybook(all.toArray(String[]::new)).assertFailed(ExitCode.USAGE, what, more);

        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--server-pids 1", "--keep"})
    void rejectsOptionsThatNeedAnExistingCluster(String option) {
        List<String> words = new ArrayList<>(List.of("bench", "write", "--data", directory.toString()));
        words.addAll(List.of(option.split(" ")));

        CommandOutcome.daybook(words.toArray(String[]::new))
                .assertFailed(
                        ExitCode.USAGE,
                        option.split(" ")[0] + " applies only to an existing cluster",
                        "select a cluster with --metadata");

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void serverPidsMustBeLocalProcesses() {
        run("bench", "write", "--server-pids", "1,4194999")
                .assertFailed(ExitCode.USAGE, "--server-pids contains 4194999, which is not a process on this machine");
    }

    @Test
    void reportsAnUnreachableCluster() {
        CommandOutcome.daybook("bench", "write", "--metadata", "zk+hierarchical://127.0.0.1:1/ledgers")
                .assertFailed(ExitCode.UNAVAILABLE, "127.0.0.1:1");
    }

    @Test
    void reportsThatThereAreNotEnoughBookies() {
        CommandOutcome ran = run("bench", "write", "--replication", "5/3/2", "--duration", "100ms", "--warmup", "0s");

        assertThat(ran.code()).isEqualTo(ExitCode.UNAVAILABLE);
        assertThat(ran.text()).isEmpty();
    }
}
