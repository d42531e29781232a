package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.StreamConfig;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands as separate processes, to test what happens when they are killed, interrupted or run twice. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class CommandProcessTest {
    private static EmbeddedBookies cluster;
    private static String uri;
    private static Namespace namespace;

    @TempDir
    private Path directory;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
        namespace = Namespaces.connect(uri).join();
    }

    @AfterAll
    static void stop() {
        namespace.close();
        cluster.close();
    }

    private static void create(String stream) {
        namespace.create(stream, StreamConfig.DEFAULT).join();
    }

    @Test
    void fencedAppenderReportsNewOwner() throws Exception {
        create("fought");
        try (DaybookProcess first = daybook("first", "stream", "append", "fought");
                DaybookProcess reader = daybook("reader", "stream", "tail", "fought", "--from", "head")) {
            first.type("first 1");
            assertThat(reader.line()).isEqualTo("first 1");

            try (DaybookProcess second = daybook("second", "stream", "append", "fought", "--take-over")) {
                second.type("second 1");
                assertThat(reader.line()).isEqualTo("second 1");
                first.type("first 2");
                first.process().getOutputStream().close();
                assertThat(first.exitCode()).as(first.errors()).isEqualTo(4);
                assertThat(first.errors())
                        .contains("process " + second.process().pid() + " ")
                        .hasLineCount(1);

                second.process().getOutputStream().close();
                assertThat(second.exitCode()).as(second.errors()).isZero();
            }
            assertThat(output("stream", "read", "fought")).containsExactly("first 1", "second 1");
        }
    }

    @Test
    void appendWaitsForSessionExpiryOfKilledOwner() throws Exception {
        create("left");
        try (DaybookProcess owner = daybook("owner", "stream", "append", "left");
                DaybookProcess reader = daybook("reader", "stream", "tail", "left", "--from", "head")) {
            owner.type("before");
            assertThat(reader.line()).isEqualTo("before");
            owner.kill();

            try (DaybookProcess next = daybook("next", "stream", "append", "left")) {
                next.type("after");
                next.process().getOutputStream().close();
                assertThat(next.exitCode()).as(next.errors()).isZero();
            }

            assertThat(reader.line()).isEqualTo("after");
            assertThat(output("stream", "read", "left")).containsExactly("before", "after");
        }
    }

    private void checkThatVariableNamesTheConfiguration(String uri) throws Exception {
        Path selected = Files.writeString(directory.resolve("selected.yaml"), "metadata: {uri: '%s'}".formatted(uri));
        Path invalid = Files.writeString(directory.resolve("invalid.yaml"), "client: {unknown: 1}");

        assertThat(errorsWithVariable(selected, 0, "bookie", "list")).isEmpty();
        assertThat(errorsWithVariable(selected, 3, "ledger", "info", "987654"))
                .contains("using " + selected + " from DAYBOOK_CONFIG");
        assertThat(errorsWithVariable(invalid, 2, "bookie", "list")).contains("invalid.yaml");
        assertThat(errorsWithVariable(invalid, 2, "stream", "list", "--proxy", "127.0.0.1:" + TestPorts.reserve()))
                .containsOnlyOnce("using " + invalid + " from DAYBOOK_CONFIG");
        assertThat(errorsWithVariable(invalid, 0, "bookie", "list", "--config", selected.toString()))
                .isEmpty();
        assertThat(errorsWithVariable(directory.resolve("none"), 2, "bookie", "list"))
                .contains("DAYBOOK_CONFIG");
        // A temporary cluster must not get the settings of the user's cluster.
        errorsWithVariable(invalid, 0, "bench", "write", "--local", "--warmup", "0", "--duration", "100ms");
    }

    /** Runs a command with {@code DAYBOOK_CONFIG}, where it finds no dev cluster. */
    private String errorsWithVariable(Path file, int exitCode, String... arguments) throws Exception {
        Map<String, String> environment = Map.of(
                "DAYBOOK_CONFIG",
                file.toString(),
                "DAYBOOK_METADATA",
                "",
                "XDG_RUNTIME_DIR",
                Files.createTempDirectory(directory, "run").toString());
        try (DaybookProcess command = DaybookProcess.start(
                Files.createTempFile(directory, "errors", ".log"), environment, List.of(arguments))) {
            assertThat(command.exitCode()).as(command.errors()).isEqualTo(exitCode);
            return command.errors();
        }
    }

    @Test
    void devClusterIsDiscoverableLocksDirectoryAndStopsGracefully() throws Exception {
        Map<String, String> runtime = Map.of("XDG_RUNTIME_DIR", directory.toString(), "DAYBOOK_METADATA", "");
        Path data = directory.resolve("data");
        List<String> dev = DaybookProcess.devOnFreePorts("--bookies", "1", "--data", data.toString());
        Path note = directory.resolve("daybook").resolve("dev");

        try (DaybookProcess running = DaybookProcess.startInterruptible(directory.resolve("dev.log"), runtime, dev)) {
            String ready = running.awaitReady();
            assertThat(data.resolve("endpoints.json")).exists();
            try (DaybookProcess twice = DaybookProcess.start(directory.resolve("twice.log"), runtime, dev)) {
                assertThat(twice.exitCode()).isEqualTo(1);
                assertThat(twice.errors()).contains("in use by another").hasLineCount(1);
            }
            try (DaybookProcess list =
                    DaybookProcess.start(directory.resolve("list.log"), runtime, List.of("bookie", "list"))) {
                assertThat(list.exitCode()).as(list.errors()).isZero();
                assertThat(list.errors()).isEmpty();
            }
            checkThatVariableNamesTheConfiguration(ready.replaceFirst(".*(zk\\S+).*", "$1"));
            try (DaybookProcess missing =
                    DaybookProcess.start(directory.resolve("missing.log"), runtime, List.of("ledger", "info", "999"))) {
                assertThat(missing.exitCode()).as(missing.errors()).isEqualTo(3);
                assertThat(missing.errors())
                        .contains("using the dev cluster at ")
                        .hasLineCount(2);
            }

            running.interrupt();

            assertThat(running.exitCode()).isEqualTo(130);
            assertThat(running.errors()).startsWith("the console is at http://").hasLineCount(1);
            assertThat(note).doesNotExist();
            assertThat(data.resolve("endpoints.json")).doesNotExist();
            try (DaybookProcess again = DaybookProcess.startInterruptible(directory.resolve("dev.log"), runtime, dev)) {
                assertThat(again.awaitReady()).isEqualTo(ready);
                again.kill();
            }
            try (DaybookProcess none =
                    DaybookProcess.start(directory.resolve("none.log"), runtime, List.of("stream", "list"))) {
                assertThat(none.exitCode()).isEqualTo(5);
                assertThat(none.errors()).contains("daybook dev").hasLineCount(1);
            }
        }
    }

    @Test
    void doesNotReadJvmFileInPlaceOfClosedStandardInput() throws Exception {
        create("closed");
        LauncherTest.build(directory.resolve("checkout"));

        LauncherTest.ScriptResult stream =
                LauncherTest.run(directory, "checkout/daybook stream append closed --metadata '%s' <&-".formatted(uri));
        LauncherTest.ScriptResult ledger =
                LauncherTest.run(directory, "checkout/daybook ledger append --metadata '%s' <&-".formatted(uri));

        assertThat(stream.errors())
                .endsWith("</dev/null for empty input; stored 0 records in stream closed; resume at line 1\n");
        assertThat(ledger.errors()).endsWith("</dev/null for empty input\n");
        for (LauncherTest.ScriptResult ran : List.of(stream, ledger)) {
            assertThat(ran.errors()).contains("daybook: standard input is closed");
            assertThat(ran.code()).isEqualTo(2);
            assertThat(ran.output()).isEmpty();
        }
        assertThat(namespace.describe("closed").join().tail()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"demo", "tutorial 3"})
    void deletesTemporaryClusterOnInterrupt(String command) throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Map<String, String> environment = Map.of("_JAVA_OPTIONS", "-Djava.io.tmpdir=" + temporary);

        try (DaybookProcess running =
                DaybookProcess.start(directory.resolve("log"), environment, List.of(command.split(" ")))) {
            while (clusters(temporary).isEmpty() && !running.process().waitFor(20, TimeUnit.MILLISECONDS)) {}
            running.process().destroy();

            assertThat(running.exitCode()).as(running.errors()).isEqualTo(143);
            assertThat(clusters(temporary)).isEmpty();
        }
    }

    /** Returns the bookie directories of the temporary clusters that have started. */
    private static List<Path> clusters(Path temporary) throws IOException {
        try (Stream<Path> files = Files.find(temporary, 2, (file, is) -> file.endsWith("bookie-0"))) {
            return files.toList();
        }
    }

    private DaybookProcess daybook(String name, String... arguments) throws IOException {
        List<String> all = new ArrayList<>(Arrays.asList(arguments));
        all.addAll(List.of("--metadata", uri));
        return DaybookProcess.start(directory.resolve(name + ".log"), all);
    }

    private List<String> output(String... arguments) throws Exception {
        try (DaybookProcess process = daybook("output", arguments)) {
            return process.output().lines().toList();
        }
    }
}
