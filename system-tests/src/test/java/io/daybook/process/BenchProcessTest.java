package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs benchmarks on a temporary cluster of processes, and checks that no process or file is left behind.
 * {@code --data} selects the temporary cluster even though the environment specifies another one.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class BenchProcessTest {
    @TempDir
    private Path directory;

    private DaybookProcess bench(String... arguments) throws IOException {
        List<String> all = Stream.concat(
                        Stream.of("bench"), Stream.concat(Stream.of(arguments), Stream.of("--data", data().toString())))
                .toList();
        Map<String, String> another = Map.of("DAYBOOK_METADATA", "zk+hierarchical://127.0.0.1:1/ledgers");
        return DaybookProcess.start(directory.resolve("bench.log"), another, all);
    }

    private Path data() throws IOException {
        return Files.createDirectories(directory.resolve("data"));
    }

    private List<ProcessHandle> servers() {
        return ProcessHandle.allProcesses()
                .filter(process -> commandLine(process).contains(directory.toString()))
                .toList();
    }

    /** Reads the command line from /proc, because {@link ProcessHandle#info} truncates a long class path. */
    private static String commandLine(ProcessHandle process) {
        try {
            return Files.readString(
                    Path.of("/proc", Long.toString(process.pid()), "cmdline"), StandardCharsets.ISO_8859_1);
        } catch (IOException gone) {
            return "";
        }
    }

    @Test
    void readsFromRestartedServersAndCleansUp() throws Exception {
        try (DaybookProcess run = bench("read", "--volume", "2MiB", "--warmup", "0s", "-o", "json")) {
            String result = run.output();

            assertThat(run.exitCode()).as(run.errors()).isZero();
            assertThat(result)
                    .contains("\"cache\":\"cold\"", "\"problems\":0", "\"serverRssMB\"", "\"diskReadPerByte\"")
                    .hasLineCount(1);
        }

        assertThat(data()).isEmptyDirectory();
        assertThat(servers()).isEmpty();
    }

    @Test
    void reportsABookieThatDiedDuringTheBenchmark() throws Exception {
        try (DaybookProcess run = bench("write", "--duration", "4s", "--warmup", "0s")) {
            run.awaitError("writing: ");
            servers().stream()
                    .filter(server -> commandLine(server).contains("bookie-1"))
                    .filter(server -> server.pid() != run.process().pid())
                    .forEach(ProcessHandle::destroyForcibly);

            assertThat(run.output()).contains("throughput");
            assertThat(run.exitCode()).as(run.errors()).isZero();
            assertThat(run.errors()).contains("daybook: bookie-1, with status 137, exited during the benchmark");
        }

        assertThat(data()).isEmptyDirectory();
    }

    @Test
    void cleansUpAfterSignalDuringStartup() throws Exception {
        signalDuringStartup("write", "--duration", "1h", "--warmup", "0s");
    }

    @Test
    void cleansUpAfterSignalDuringComparisonStartup() throws Exception {
        // An empty file is enough, because the command is stopped before it runs BookKeeper.
        Path release = Files.createFile(directory.resolve("bookkeeper-server-4.17.3.jar"));

        // A comparison does not start unless the disk has space for its whole duration.
        signalDuringStartup("compare", "--duration", "5s", "--warmup", "0s", "--stock-class-path", release.toString());
    }

    private void signalDuringStartup(String... arguments) throws Exception {
        try (DaybookProcess run = bench(arguments)) {
            awaitTheSecondBookie(run);

            // Send SIGTERM instead of SIGINT, which the process may have been started to ignore.
            run.process().toHandle().destroy();

            assertThat(run.exitCode()).as(run.errors()).isEqualTo(143);
            assertThat(run.errors()).contains("daybook: interrupted; there is no result");
            assertThat(run.output()).isEmpty();
        }

        assertThat(data()).isEmptyDirectory();
        assertThat(servers()).isEmpty();
    }

    @Test
    void closesClientBeforeServersOnSignalDuringMeasurement() throws Exception {
        try (DaybookProcess run = bench("write", "--duration", "1h", "--warmup", "0s")) {
            run.awaitError("writing: ");

            run.process().toHandle().destroy();

            assertThat(run.exitCode()).as(run.errors()).isEqualTo(143);
            assertThat(run.errors())
                    .endsWith("daybook: interrupted; there is no result\n")
                    .doesNotContain(
                            "lost the connection to ZooKeeper", "will be replaced", "the shutdown did not finish");
        }

        assertThat(data()).isEmptyDirectory();
        assertThat(servers()).isEmpty();
    }

    @Test
    void theServersExitIfTheBenchmarkIsKilled() throws Exception {
        try (DaybookProcess run = bench("write", "--duration", "1h", "--warmup", "0s")) {
            awaitTheSecondBookie(run);
            // Find the servers as descendants, because the command line of a process is empty while it calls exec.
            List<ProcessHandle> running = run.process().descendants().toList();

            run.kill();

            for (ProcessHandle server : running) {
                server.onExit().get(1, TimeUnit.MINUTES);
            }
        }

        assertThat(servers()).as("no server was started afterwards").isEmpty();
    }

    /** Waits until the second bookie is being started, so that the cluster is only partly up. */
    private void awaitTheSecondBookie(DaybookProcess run) {
        // A comparison also creates files that do not belong to the cluster.
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    assertThat(run.process().isAlive()).as(run.errors()).isTrue();
                    try (Stream<Path> directories = Files.list(data())) {
                        return directories.anyMatch(each -> Files.exists(each.resolve("bookie-1.log")));
                    }
                });
        assertThat(run.process().descendants()).as("ZooKeeper and a bookie").hasSizeGreaterThan(1);
    }
}
