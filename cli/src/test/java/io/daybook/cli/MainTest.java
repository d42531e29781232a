package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.support.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class MainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final PrintStream oldOut = System.out;
    private final PrintStream oldErr = System.err;

    @BeforeEach
    void captureOutput() {
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
    }

    @AfterEach
    void restoreOutput() {
        System.setOut(oldOut);
        System.setErr(oldErr);
    }

    @ParameterizedTest
    @MethodSource("invalidArguments")
    void reportsInvalidArgumentsWithOneLineAndTheUsageCode(List<String> arguments) {
        int code = Main.execute(arguments.toArray(String[]::new));

        assertThat(code).isEqualTo(ExitCode.USAGE);
        assertThat(err.toString(StandardCharsets.UTF_8).strip())
                .startsWith("daybook: ")
                .hasLineCount(1);
        assertThat(out.size()).isZero();
    }

    static List<List<String>> invalidArguments() {
        return List.of(
                List.of(),
                List.of("demmo"),
                List.of("--colour"),
                List.of("stream"),
                List.of("stream", "reed", "x"),
                List.of("stream", "read"),
                List.of("stream", "read", "x", "--from", "yesterday"),
                List.of("stream", "create", "x", "--segment-size", "8 bananas"),
                List.of("ledger", "read", "seven"),
                List.of("ledger", "create", "--replication", "2/3/2"),
                List.of("ledger", "create", "--digest", "MD5"),
                List.of("ledger", "list", "--metadata", "http://127.0.0.1/"),
                List.of("dev", "--bookies", "0"),
                List.of("zookeeper", "--data", "d", "--port", "70000"),
                List.of("config", "show", "--set", "bookie.colour=blue"),
                List.of("config", "show", "--set", "memory=much"),
                List.of("config", "show", "--set", "memory"),
                List.of("config", "show", "nosuch.yaml"),
                List.of("config", "show", "/"),
                List.of("config", "show", "a.yaml", "--config", "b.yaml"),
                List.of("dev", "--data", ""),
                List.of("version"),
                List.of("help", "nosuch"),
                List.of("stream", "append", "x", "records.txt"),
                List.of("cluster", "init", "zk://127.0.0.1/ledgers"),
                List.of("stream", "create", "caf\ufffd"),
                List.of("simulate", "--runs", "0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"strem", "stream apend", "bench compar", "strem append"})
    void reportsAnUnknownCommandDespiteTheHelpOption(String words) {
        CommandOutcome plain = CommandOutcome.daybook(words.split(" "));

        CommandOutcome.daybook((words + " --help").split(" "))
                .assertFailed(ExitCode.USAGE, "did you mean", plain.err().strip());
    }

    @Test
    void reportsTheAddressOfAnUnreachableClusterAndWhatToCheck() throws IOException {
        // The socket reserves a port, but does not listen.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress("127.0.0.1", 0));
            String address = "127.0.0.1:" + reserved.getLocalPort();

            int code = Main.execute("ledger", "list", "--metadata", "zk+hierarchical://" + address + "/ledgers");

            assertThat(code).isEqualTo(ExitCode.UNAVAILABLE);
            assertThat(err.toString(StandardCharsets.UTF_8))
                    .contains(address, "ZooKeeper is running")
                    .doesNotContain("daybook dev");
        }
    }

    @Test
    void checksAConfigurationAndExitsSevenWhenItHasProblems() {
        assertThat(Main.execute("config", "check")).isEqualTo(ExitCode.OK);
        assertThat(Main.execute("config", "check", "--set", "memory=1B", "--set", "bookie.colour=blue"))
                .isEqualTo(ExitCode.PROBLEMS);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("memory").contains("bookie.colour");
    }

    @Test
    void acceptsTheConfigurationFileAsAPositionalArgument(@TempDir Path directory) throws IOException {
        String file =
                Files.writeString(directory.resolve("b.yaml"), "memory: 1B\n").toString();

        for (List<String> arguments : List.of(List.of(file), List.of("--config", file))) {
            List<String> all = new ArrayList<>(List.of("config", "check"));
            all.addAll(arguments);
            assertThat(Main.execute(all.toArray(String[]::new))).isEqualTo(ExitCode.PROBLEMS);
        }
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("b.yaml:1").hasLineCount(2);
        assertThat(Main.execute("config", "show", file)).isEqualTo(ExitCode.USAGE);
        assertThat(Main.execute("bookie", "start", file)).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void doesNotExpandArgumentFiles(@TempDir Path directory) throws IOException {
        Path arguments = Files.writeString(directory.resolve("words"), "--help");

        assertThat(Main.execute("@" + arguments)).isEqualTo(ExitCode.USAGE);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("'@" + arguments + "'");
    }

    @Test
    void printsHelpOfNamedCommand() {
        assertThat(Main.execute("help", "stream", "read")).isEqualTo(ExitCode.OK);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("Usage: daybook stream read");
    }

    @Test
    void listsEveryCommandOfTheSourceTreeUnderAHeading() {
        System.setProperty("daybook.home", "..");
        try {
            String help = CommandOutcome.daybook("--help").text();

            assertThat(help)
                    .containsSubsequence("\nGet started:\n  demo ", "\nWork with data:\n  stream ")
                    .contains("\nDevelop Daybook:\n  test ");
            assertThat(Main.commandLine().getSubcommands().keySet())
                    .allSatisfy(name -> assertThat(help).containsOnlyOnce("\n  " + name + " "));
            assertThat(CommandOutcome.daybook("bench", "--help").text()).contains("\n  micro ");
            assertThat(CommandOutcome.daybook("completion", "bash").text()).contains("daybook package", "micro");
        } finally {
            System.clearProperty("daybook.home");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--help",
                "help",
                "bench --help",
                "bench",
                "packag",
                "completion bash",
                "completion zsh",
                "completion fish"
            })
    void omitsTheCommandsOfTheSourceTreeWhenInstalled(String words) {
        CommandOutcome outcome = CommandOutcome.daybook(words.split(" "));

        assertThat(outcome.text() + outcome.err())
                .isNotBlank()
                .doesNotContain("Develop Daybook", "only in the source tree")
                .doesNotContainPattern("\n  test |daybook (test|package)|\\bmicro\\b");
    }

    @Test
    void everyCommandHasHelpWithExample() {
        List<CommandLine> commands = new ArrayList<>();
        collect(Main.commandLine(), commands);

        assertThat(commands).hasSizeGreaterThan(20).allSatisfy(command -> {
            assertThat(command.getUsageMessage()).contains("Usage:");
            if (command.getSubcommands().isEmpty()) {
                assertThat(command.getUsageMessage()).contains("Example");
            }
        });
    }

    @Test
    void printsTheSameHelpFromThePartialModelAsFromTheWholeModel() {
        List<CommandLine> commands = new ArrayList<>();
        collect(Main.commandLine(), commands);

        assertThat(commands).allSatisfy(command -> {
            String words = command.getCommandSpec().qualifiedName() + " --help";
            CommandOutcome help =
                    CommandOutcome.daybook(words.substring("daybook ".length()).split(" "));
            assertThat(help.assertSucceeded(0).text()).isEqualTo(command.getUsageMessage());
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--version",
                "-h -V",
                "-h stream",
                "--version stream list",
                "stream -V",
                "stream -h list",
                "stream lisst",
                "stream configure -h",
                "stream cursor",
                "stream cursor sett",
                "stream list create",
                "stream list --metdata x",
                "stream list stream",
                "stream help",
                "bookie inspect --version"
            })
    void respondsWithThePartialModelAsWithTheWholeModel(String words) {
        int code = Main.commandLine().execute(words.split(" "));

        CommandOutcome partial = CommandOutcome.daybook(words.split(" "));

        assertThat(partial.code()).isEqualTo(code);
        assertThat(partial.text()).isEqualTo(out.toString(StandardCharsets.UTF_8));
        assertThat(partial.err()).isEqualTo(err.toString(StandardCharsets.UTF_8));
    }

    private static void collect(CommandLine command, List<CommandLine> into) {
        into.add(command);
        command.getSubcommands().values().forEach(each -> collect(each, into));
    }
}
