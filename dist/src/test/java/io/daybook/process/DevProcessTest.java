package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first steps of the README, with {@code daybook dev} as a process. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class DevProcessTest {
    @Test
    void recordsFromHttpAndTheCommandLineSurviveARestart(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        try (DaybookProcess dev = startDev(directory, "--data", data.toString())) {
            String ready = dev.awaitReady();
            byte[] input = "one\n".getBytes(StandardCharsets.UTF_8);
            CommandOutcome.daybook(
                            input, "stream", "append", "orders", "--create", "--metadata", field(ready, "metadata"))
                    .assertSucceeded(1);
            HttpRequest append = HttpRequest.newBuilder(
                            URI.create("http://" + field(ready, "http") + "/v1/streams/orders/records"))
                    .header("Content-Type", "text/plain")
                    .POST(BodyPublishers.ofString("two\n"))
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(append, BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(200);
            assertThat(data.resolve("endpoints.json")).exists();

            dev.signal("TERM");

            assertThat(dev.exitCode()).as(dev.errors()).isEqualTo(143);
            assertThat(data.resolve("endpoints.json")).doesNotExist();
        }

        String origin = "http://localhost:5173";
        try (DaybookProcess dev =
                startDev(directory, "--data", data.toString(), "--set", "proxy.cors.origins=" + origin)) {
            String streams = "http://" + field(dev.awaitReady(), "http") + "/v1/streams";
            assertThat(get(HttpRequest.newBuilder(URI.create(streams)).header("Origin", origin)))
                    .as("the proxy applies its settings")
                    .contains("\"orders\"");
            dev.awaitError("the console is at ");
            String console = dev.errors().replaceAll("(?s).*the console is at (\\S+).*", "$1");
            assertThat(get(HttpRequest.newBuilder(URI.create(console + "api/v2/overview"))))
                    .as("the console has the Streams page")
                    .contains("\"streams\":true");
            try (DaybookProcess read = start(directory, "stream", "read", "orders")) {
                assertThat(read.output()).as(read.errors()).isEqualTo("one\ntwo\n");
                assertThat(read.errors()).doesNotContain("using the dev cluster at ");
            }
            dev.kill();
        }
    }

    private static String get(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient()
                .send(request.build(), BodyHandlers.ofString())
                .body();
    }

    private static DaybookProcess startDev(Path directory, String... options) throws IOException {
        return start(directory, DaybookProcess.devOnFreePorts(options).toArray(String[]::new));
    }

    /** Starts a command that can find only this test's dev cluster. */
    private static DaybookProcess start(Path directory, String... arguments) throws IOException {
        return DaybookProcess.start(
                directory.resolve(arguments[0] + ".log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString(), "DAYBOOK_METADATA", ""),
                List.of(arguments));
    }

    private static String field(String readyLine, String name) {
        return readyLine.replaceAll(".* " + name + "=(\\S+).*", "$1");
    }
}
