package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.MetricsPages;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs Prometheus's own checks. Debian's package {@code prometheus} has promtool; that of conda-forge does not. */
@Tag("deploy")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class PromtoolTest {

    @Test
    void acceptsTheExampleConfiguration() throws Exception {
        promtool("", "check", "config", "../deploy/prometheus/prometheus.yaml");
    }

    @Test
    void passesTheRuleTests() throws Exception {
        promtool("", "test", "rules", "src/test/resources/prometheus/alerts-test.yaml");
    }

    @Test
    void acceptsTheMetricsOfEveryServer(@TempDir Path directory) throws Exception {
        for (String page : MetricsPages.scrape(directory)) {
            promtool(page, "check", "metrics");
        }
    }

    private static void promtool(String input, String... arguments) throws IOException, InterruptedException {
        Path program = Programs.installed("promtool");
        Programs.require(program != null, "promtool is not installed");
        List<String> command = new ArrayList<>(List.of(String.valueOf(program)));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
    }
}
