package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs all parts of {@code bench scale} at a tiny size. */
@Tag("benchmark")
final class BenchScaleProcessTest {
    @TempDir
    private Path directory;

    private DaybookProcess scale;

    /** After a timeout, the test's thread is still blocked in a read of the output, and cannot stop the process. */
    @AfterEach
    void stop() throws InterruptedException {
        if (scale != null) {
            scale.close();
        }
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void measuresEveryPartAndLeavesNothingBehind() throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        List<String> arguments = new ArrayList<>(List.of("bench", "scale", "-o", "json", "--data", data.toString()));
        arguments.addAll(List.of("--streams", "200", "--clients", "100", "--partitions", "20", "--segments", "40"));
        arguments.addAll(List.of("--warmup", "1s", "--duration", "2s", "--settle", "2s"));

        scale = DaybookProcess.start(directory.resolve("errors"), arguments);
        List<String> lines = scale.output().lines().toList();

        assertThat(scale.exitCode()).as(scale.errors()).isZero();
        for (String part : List.of("streams", "latency", "idle", "clients", "kafka", "read", "fairness", "balance")) {
            assertThat(lines).anyMatch(line -> line.startsWith("{\"part\":\"" + part + "\""), part);
        }
        assertThat(String.join("\n", lines))
                .contains(
                        "read back\",\"measured\":200,",
                        "by a group\",\"measured\":20,",
                        "{\"per\":\"stream, written\",\"count\":100,\"proxyHeapBytes\":",
                        "{\"per\":\"follower\",\"count\":50,",
                        "{\"per\":\"segment\",");
        assertThat(data).isEmptyDirectory();
    }
}
