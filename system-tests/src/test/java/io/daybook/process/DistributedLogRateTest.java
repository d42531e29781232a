package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.NumberProperty;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the rate of a copy with that of DistributedLog's own reader, in alternating pairs. Each runs in new processes,
 * reads 16 logs at a time, and is timed without its start. The first pair warms the servers up.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class DistributedLogRateTest {
    private static final int LOGS = 1000;
    private static final int RECORDS = NumberProperty.asInt("daybook.records", 100);
    private static final int RECORD_BYTES = 1024;
    private static final int PAIRS = 3;

    @Test
    void copiesAThousandLogsInASmallHeap(@TempDir Path directory) throws Exception {
        try (var source = new DistributedLogCluster(directory.resolve("source"), 3);
                var target = new InstalledCluster(directory.resolve("target"))) {
            String uri = source.uri("rate");
            var writer = source.startApplication();
            writer.run(
                    "bind " + uri + " /ledgers", "use " + uri, "fill %d %d %d".formatted(LOGS, RECORDS, RECORD_BYTES));
            writer.kill();
            // The reader process has the other half of 512 MiB.
            Tool migrate = target.environment("-Xmx256m")
                    .with(
                            "daybook",
                            "migrate",
                            "distributedlog",
                            uri,
                            "--metadata",
                            target.start(""),
                            "--class-path",
                            source.classPath())
                    .with(
                            "--source-config",
                            source.writeSettings(directory.resolve("dlog.properties"))
                                    .toString());

            for (int pair = 0; pair <= PAIRS; pair++) {
                var reader = source.startApplication();
                reader.run("use " + uri);
                long start = System.nanoTime();
                reader.run("drain %d %d".formatted(LOGS, RECORDS));
                double read = (System.nanoTime() - start) / 1e9;
                reader.kill();

                start = System.nanoTime();
                Tool.Exit exit = migrate.run("--prefix", pair + "/");
                double command = (System.nanoTime() - start) / 1e9;
                exit.succeeded();
                double copy = seconds("copy", exit.errors());
                System.out.printf(
                        "pair %d: reader %.1f s, copy %.1f s (ratio %.2f), verification %.1f s, whole command %.1f s (ratio %.2f)%n",
                        pair, read, copy, read / copy, seconds("verify", exit.errors()), command, read / command);
            }
        }
    }

    private static double seconds(String phase, String progress) {
        Matcher line =
                Pattern.compile(phase + ": ([\\d,]+) records in ([\\d.]+) s").matcher(progress);
        assertThat(line.find()).as(progress).isTrue();
        assertThat(Long.parseLong(line.group(1).replace(",", ""))).isEqualTo((long) LOGS * RECORDS);
        return Double.parseDouble(line.group(2));
    }
}
