package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LeaderOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The writers and proxies of earlier releases either respect a leader or fence it. They never both succeed. */
@Tag("interop")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class LeaderUpgradeTest {
    private static final LeaderOptions ELECTED = LeaderOptions.ELECTION.withLease(Duration.ofHours(1));

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private interface Rival {
        /** Tries to append one record, and returns whether that has succeeded. */
        boolean append(String stream) throws Exception;
    }

    @ParameterizedTest
    @ValueSource(strings = {"007ed675", "a9b0f047"})
    void acknowledgesNoAppendOfALeaderAfterOneOfAnEarlierRelease(String commit) throws Exception {
        Path jars = EarlierRelease.jars(commit);
        try (StoreCluster cluster = new StoreCluster(directory)) {
            cluster.start(3, 2);
            KafkaProxyProcess current = cluster.proxies.get(0);
            KafkaProxyProcess earlier = cluster.proxies.get(1);
            earlier.process().close();
            earlier.restartAs(jars);
            Rival http = stream -> post(earlier, stream + "/records") == 200;
            Rival plain = stream -> appendDirectly(jars, cluster.uri(false), stream);
            Rival takeover = stream -> appendDirectly(jars, cluster.uri(false), stream, "--take-over");
            try (Daybook direct = Daybook.connect(cluster.uri(false));
                    Daybook proxied = Daybook.connect("daybook://" + current.httpAddress())) {
                for (Rival rival : List.of(http, plain)) {
                    String stream = rival.equals(http) ? "free-http" : "free-direct";
                    direct.create(stream);
                    assertThat(rival.append(stream))
                            .as("an append to %s, which has no leader", stream)
                            .isTrue();
                }
                for (Daybook client : List.of(direct, proxied)) {
                    String prefix = client.equals(direct) ? "direct-" : "proxied-";
                    compete(client, prefix + "http", http);
                    compete(client, prefix + "direct", plain);
                    assertThat(compete(client, prefix + "takeover", takeover)).isTrue();
                }
                compete(proxied, "moved", stream -> {
                    current.drain();
                    // An earlier proxy must not take a leader's append for that of any other client.
                    assertThat(post(earlier, stream + ":append?leader=1")).isEqualTo(404);
                    return http.append(stream);
                });
            }
        }
    }

    /** Returns whether the rival has succeeded. */
    private static boolean compete(Daybook client, String stream, Rival rival) throws Exception {
        client.create(stream);
        LogWriter leader = client.lead(stream, ELECTED);
        leader.append("first");

        boolean rivalSucceeded = rival.append(stream);
        CompletableFuture<AppendResult> second = leader.appendAsync("second");
        boolean leaderSucceeded =
                second.handle((stored, failure) -> failure == null).join();

        assertThat(leaderSucceeded)
                .as("the leader of %s continues if, and only if, its rival has failed", stream)
                .isNotEqualTo(rivalSucceeded);
        assertThat(client.open(stream).exactTail().join()).isEqualTo(2);
        System.out.printf("%s: the rival %s, the leader %s%n", stream, rivalSucceeded, leaderSucceeded);
        leader.abort();
        return rivalSucceeded;
    }

    private static int post(KafkaProxyProcess proxy, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + proxy.httpAddress() + "/v1/streams/" + path))
                .header("Content-Type", "text/plain")
                .POST(HttpRequest.BodyPublishers.ofString("rival"))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private boolean appendDirectly(Path jars, String metadata, String stream, String... options) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("stream", "append", stream, "--metadata", metadata));
        arguments.addAll(List.of(options));
        try (DaybookProcess command = DaybookProcess.startRelease(jars, directory.resolve("rival.log"), arguments)) {
            command.type("rival");
            command.process().getOutputStream().close();
            return command.exitCode() == 0;
        }
    }
}
