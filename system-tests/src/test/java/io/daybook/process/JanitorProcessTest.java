package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.Replication;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.StreamConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code daybook cluster janitor} as a process. */
@Tag("process")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class JanitorProcessTest {
    private static final String LAG =
            "daybook_cursor_lag_records{cursor=\"billing\",stream=\"orders\",stream_namespace=\"default\"} 1.0";

    @Test
    void exportsTheLagOfCursorsWithoutAProxy(@TempDir Path directory) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1);
                Daybook client = Daybook.connect(cluster.uri().toString())) {
            client.createIfMissing("orders", StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1)));
            client.openReader("orders", "billing").close();
            try (LogWriter writer = client.openWriter("orders")) {
                writer.append("one");
            }
            try (DaybookProcess janitor = DaybookProcess.startInterruptible(
                    directory.resolve("errors"),
                    Map.of(),
                    List.of("cluster", "janitor", "--metadata", cluster.uri().toString(), "-o", "json"))) {
                String admin = janitor.line().split("\"admin\":\"")[1].split("\"")[0];

                await().atMost(Duration.ofMinutes(1))
                        .until(() -> get(admin, "/metrics").contains(LAG));
                assertThat(get(admin, "/readyz")).contains("\"ready\" : true");
                janitor.interrupt();
                assertThat(janitor.exitCode()).as(janitor.errors()).isEqualTo(130);
            }
        }
    }

    private static String get(String admin, String path) throws IOException {
        try (InputStream body = URI.create("http://" + admin + path).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
