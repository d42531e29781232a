package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.client.Namespaces;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code daybook zookeeper} as a process. */
@Timeout(value = 1, unit = TimeUnit.MINUTES)
class ZooKeeperProcessTest {

    @Test
    @Tag("process")
    void servesHealthAndMetricsWithTheSettingsOfAFile(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("zookeeper.yaml"),
                "zookeeper: {data: '%s', port: 0, admin: {port: 0}}".formatted(directory.resolve("zk")));
        try (DaybookProcess zooKeeper =
                DaybookProcess.start(directory.resolve("errors"), List.of("zookeeper", "--config", file.toString()))) {
            zooKeeper.awaitReady();
            String admin = zooKeeper.errors().split("the admin port is at ")[1].split("\\s")[0];

            assertThatThrownBy(() -> get(admin + "/console/")).isInstanceOf(FileNotFoundException.class);
            assertThat(get(admin + "/readyz")).contains("\"ready\" : true");
            assertThat(get(admin + "/metrics")).contains("daybook_zookeeper_serving 1", "daybook_zookeeper_members 1");
        }
    }

    private static String get(String url) throws IOException {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void exitsWhenItsServerFails(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("zk");
        try (DaybookProcess zooKeeper = DaybookProcess.start(
                directory.resolve("errors"), List.of("zookeeper", "--data", data.toString(), "--port", "0"))) {
            String uri = zooKeeper.awaitReady().split("metadata=")[1].split(" ")[0];
            // Simulate the failure of the disk.
            Files.move(data.resolve("data/version-2"), directory.resolve("lost"));
            Files.createFile(data.resolve("data/version-2"));

            // Creating a session makes the server write to its transaction log.
            Namespaces.connect(uri);

            assertThat(zooKeeper.exitCode()).as(zooKeeper.errors()).isEqualTo(1);
            assertThat(zooKeeper.errors())
                    .contains("daybook: the ZooKeeper server at 127.0.0.1:", "has stopped unexpectedly");
        }
    }
}
