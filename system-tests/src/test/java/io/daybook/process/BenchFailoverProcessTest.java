package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.benchmarks.failover.FailoverFault;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code bench failover}, which fails if a record is lost, duplicated or reordered, if an append fails, or if a
 * client gets an error that is not retriable. The property {@code daybook.seconds} sets the duration of the soak tests.
 */
final class BenchFailoverProcessTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    @Test
    @Tag("benchmark")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void measuresEveryFaultForEveryClient() throws Exception {
        List<JsonNode> rows = bench("--streams", "50", "--baseline", "1s", "--outage", "12s");

        for (FailoverFault fault : FailoverFault.values()) {
            assertThat(rows)
                    .filteredOn(row -> row.path("fault").asText().equals(fault.toString()))
                    .extracting(row -> row.path("client").asText())
                    .containsExactly("java", "http", "kafka-classic", "kafka-consumer");
        }
        assertThat(rows)
                .filteredOn(row -> row.path("fault").asText().equals("kill-many"))
                .allMatch(row -> row.path("moved").asInt() > 50);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void killsAndPausesLoseDuplicateAndReorderNothing() {
        Soak.once("BenchFailoverProcessTest", seed -> {
            List<String> faults = new ArrayList<>(
                    List.of("kill", "kill-restart", "hang", "hang-with-bookie", "bookie-kill", "pause", "pause-all"));
            Collections.shuffle(faults, new Random(seed));

            // Only the full load keeps several appends of a stream in flight, which a fault could reorder.
            List<JsonNode> rows = bench(
                    "--only", String.join(",", faults), "--repeat-for", duration(), "--warmup", "0s", "--full-load");

            assertThat(rows).extracting(row -> row.path("fault").asText()).hasSameElementsAs(faults);
            assertThat(rows)
                    .filteredOn(row -> row.path("fault").asText().matches("(kill|hang).*"))
                    .allMatch(row -> row.path("moved").asInt() > 0);
        });
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void fullLoadBesideBusyProcessesFailsNoAppendAndEvictsAtMostTwice() throws Exception {
        List<Process> busy = new ArrayList<>();
        try {
            for (int i = 0; i < 2; i++) {
                // The loop also ends if this JVM is killed.
                busy.add(new ProcessBuilder("/bin/sh", "-c", "while kill -0 $PPID; do :; done").start());
            }

            List<JsonNode> rows = bench("--only", "none", "--full-load", "--baseline", duration());

            assertThat(busy).allMatch(Process::isAlive);
            assertThat(rows.get(0).path("evictions").asInt(-1)).as("evictions").isBetween(0, 2);
            // The row omits evictions during the start of the load, although they prevent later ones.
            assertThat(proxyLogs())
                    .filteredOn(line -> line.contains("evicted the proxy at"))
                    .hasSizeBetween(rows.get(0).path("evictions").asInt(), 2);
        } finally {
            busy.forEach(Process::destroyForcibly);
        }
    }

    private List<String> proxyLogs() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            lines.addAll(Files.readAllLines(directory.resolve("daybook/proxy-" + i + ".log")));
        }
        return lines;
    }

    private static String duration() {
        return NumberProperty.asLong("daybook.seconds", Soak.share(2).toSeconds()) + "s";
    }

    /** Runs the command, checks that it succeeds and leaves only the logs behind, and returns its rows. */
    private List<JsonNode> bench(String... options) throws IOException, InterruptedException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path progress = directory.resolve("progress.log");
        List<String> arguments = new ArrayList<>(List.of("bench", "failover", "-o", "json", "--rounds", "1"));
        arguments.addAll(List.of("--data", data.toString(), "--logs", directory.toString()));
        arguments.addAll(List.of(options));
        System.out.println("bench failover reports its progress in " + progress);

        List<JsonNode> rows = new ArrayList<>();
        try (DaybookProcess bench = DaybookProcess.start(progress, Map.of(DaybookProcess.HEAP, "1g"), arguments)) {
            for (String line : bench.output().lines().toList()) {
                rows.add(new ObjectMapper().readTree(line));
            }
            assertThat(bench.exitCode()).as(bench.errors()).isZero();
            System.out.print(bench.errors());
        }
        assertThat(data).isEmptyDirectory();
        assertThat(directory.resolve("daybook/proxy-0.log")).exists();
        return rows;
    }
}
