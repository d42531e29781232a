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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first steps of the README, with {@code daybook dev} as a process. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class DevProcessTest {
    @Test
    @Tag("cli")
    void recordsFromHttpAndTheCommandLineSurviveARestart(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        try (DaybookProcess dev = startDev(directory, "--data", data.toString())) {
            String ready = dev.awaitReady();
            assertThat(ready).containsPattern(" kafka=127\\.0\\.0\\.1:\\d+ bookies=");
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
        try (DaybookProcess dev = startDev(
                directory,
                "--data",
                data.toString(),
                "--set",
                "proxy.cors.origins=" + origin,
                "--set",
                "proxy.kafka.external.port=0",
                "--set",
                "proxy.kafka.external.advertised=localhost:9094")) {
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

    @Test
    @Tag("process")
    void restoresTheRecordsThatOlderMetadataLacks(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        try (DaybookProcess dev = startDev(directory, "--data", data.toString())) {
            String metadata = field(dev.awaitReady(), "metadata");
            append(metadata, "one");
            Directories.copy(data.resolve("zookeeper"), directory.resolve("older"));
            append(metadata, "two");
            dev.signal("TERM");
            dev.exitCode();
        }
        Files.move(data.resolve("zookeeper"), directory.resolve("newer"));
        Files.move(directory.resolve("older"), data.resolve("zookeeper"));

        try (DaybookProcess dev = startDev(directory, "--data", data.toString())) {
            append(field(dev.awaitReady(), "metadata"), "three");
            try (DaybookProcess read = start(directory, "stream", "read", "orders")) {
                assertThat(read.output()).as(read.errors()).isEqualTo("one\ntwo\nthree\n");
            }
            dev.kill();
        }
    }

    private static void append(String metadata, String line) {
        CommandOutcome.daybook(
                        (line + "\n").getBytes(StandardCharsets.UTF_8),
                        "stream",
                        "append",
                        "orders",
                        "--create",
                        "--metadata",
                        metadata)
                .assertSucceeded(1);
    }

    private static String get(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient()
                .send(request.build(), BodyHandlers.ofString())
                .body();
    }

    @Test
    @Tag("kafka")
    void loadsNoKafkaClassWithoutTheKafkaPort(@TempDir Path directory) throws Exception {
        Path classes = directory.resolve("classes.log");
        try (DaybookProcess dev = DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of(
                        "XDG_RUNTIME_DIR",
                        directory.toString(),
                        "JAVA_TOOL_OPTIONS",
                        "-Xlog:class+load:file=" + classes),
                DaybookProcess.devOnFreePorts("--bookies", "1", "--set", "proxy.kafka.port=-1"))) {
            String ready = dev.awaitReady();
            assertThat(ready).doesNotContain("kafka=");
            get(HttpRequest.newBuilder(URI.create("http://" + field(ready, "http") + "/v1/streams")));
            dev.awaitError("the console is at ");
            String console = dev.errors().replaceAll("(?s).*the console is at (\\S+).*", "$1");
            get(HttpRequest.newBuilder(URI.create(console + "metrics")));
            get(HttpRequest.newBuilder(URI.create(console + "api/v2/overview")));
            dev.signal("TERM");
            dev.exitCode();
        }

        List<String> loaded = Files.readAllLines(classes);
        assertThat(loaded).anyMatch(line -> line.contains(" io.daybook.proxy.server.ProxyServer "));
        assertThat(loaded.stream().filter(line -> line.contains(" org.apache.kafka.")))
                .isEmpty();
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
