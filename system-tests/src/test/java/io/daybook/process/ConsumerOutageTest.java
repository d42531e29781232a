package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.CursorReader;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamCursor;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Freezes ZooKeeper for longer than sessions and leases. Checks that running consumers receive each record meanwhile and
 * keep their cursors, and prints the slowest delivery.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("benchmark")
class ConsumerOutageTest {
    private static final ConsumerOptions AUTO_COMMIT = ConsumerOptions.DEFAULT.withAutoCommit(true);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final List<DaybookProcess> servers = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (DaybookProcess server : servers) {
            server.kill();
        }
    }

    @Test
    void deliversRecordsAndKeepsCursors() throws Exception {
        DaybookProcess zooKeeper =
                start("zookeeper", "--data", directory.resolve("zk").toString(), "--port", "0");
        String metadata = zooKeeper.awaitReady().replaceAll(".*metadata=(\\S+).*", "$1");
        assertThat(start("cluster", "init", "--metadata", metadata).exitCode()).isZero();
        for (int i = 0; i < 3; i++) {
            DaybookProcess bookie = DaybookProcess.bookie(directory.resolve("bookie-" + i), metadata);
            servers.add(bookie);
            bookie.awaitReady();
        }
        String proxy = start("proxy", "start", "--port", "0", "--metadata", metadata)
                .awaitReady()
                .replaceAll(".*http=", "");
        try (Daybook direct = Daybook.connect(metadata);
                Daybook proxied = Daybook.connect("daybook://" + proxy)) {
            direct.createIfMissing("s");
            List<CursorReader> readers = List.of(
                    Awaiting.real(direct.async().openReader("s", "direct", AUTO_COMMIT)),
                    Awaiting.real(proxied.async().openReader("s", "proxied", AUTO_COMMIT)));
            List<CompletableFuture<StreamCursor>> standbys = Stream.of("direct", "proxied")
                    .map(cursor -> proxied.async().openCursor("s", cursor, CursorOptions.DEFAULT))
                    .toList();
            HttpRequest follow = HttpRequest.newBuilder(
                            URI.create("http://" + proxy + "/v1/streams/s/records?cursor=direct"))
                    .header("Accept", "text/event-stream")
                    .build();
            try (LogWriter writer = direct.openWriter("s");
                    Stream<String> lines = HttpClient.newHttpClient()
                            .send(follow, HttpResponse.BodyHandlers.ofLines())
                            .body()) {
                Iterator<String> events =
                        lines.filter(line -> line.contains("record-")).iterator();
                deliver("before", Duration.ofSeconds(3), writer, readers, events);
                zooKeeper.signal("STOP");
                deliver("during", Duration.ofSeconds(45), writer, readers, events);
                zooKeeper.signal("CONT");
                deliver("after", Duration.ofSeconds(15), writer, readers, events);
            }
            readers.forEach(reader -> Awaiting.real(reader.commit()));
            assertThat(standbys).noneMatch(CompletableFuture::isDone);
        }
    }

    private static void deliver(
            String phase, Duration time, LogWriter writer, List<CursorReader> readers, Iterator<String> events) {
        long slowest = 0;
        for (long began = System.nanoTime(); System.nanoTime() - began < time.toNanos(); ) {
            long sent = System.nanoTime();
            String text = "record-" + sent;
            writer.append(text);
            for (CursorReader reader : readers) {
                assertThat(Awaiting.real(reader.next()))
                        .extracting(ReadRecord::text)
                        .containsExactly(text);
            }
            assertThat(events.next()).contains(text);
            slowest = Math.max(slowest, System.nanoTime() - sent);
            assertThat(Awaiting.real(readers.get(0).next(1, 1, Duration.ofMillis(200))))
                    .isEmpty();
        }
        System.out.printf("the slowest delivery %s the outage took %d ms%n", phase, slowest / 1_000_000);
    }

    private DaybookProcess start(String... words) throws Exception {
        DaybookProcess server = DaybookProcess.start(directory.resolve("errors"), List.of(words));
        servers.add(server);
        return server;
    }
}
