package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.RequestCosts;
import io.daybook.namespace.RequestCosts.Request;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the metadata operations of HTTP and gRPC requests are few, and do not grow with the cluster. */
class RequestCostTest {

    private final HttpClient http = HttpClient.newHttpClient();
    private final RunningProxies proxies = new RunningProxies();
    // The first proxy runs the janitor, whose work grows with every sample. It serves no request, and is not counted.
    private final String janitor = proxies.start(ProxyConfig.DEFAULT);
    private final String first = proxies.start(ProxyConfig.DEFAULT);
    private final List<String> urls = new ArrayList<>(List.of(first));
    private final RequestCosts costs = new RequestCosts(() -> urls.stream()
            .mapToLong(url -> proxies.metric(url, RequestCosts.METRIC))
            .sum());

    @AfterEach
    void stop() throws Exception {
        proxies.close();
    }

    @ParameterizedTest
    @Tag("extended")
    @ValueSource(ints = {1, 100})
    void costsTheSameAtAnySize(int size) throws Exception {
        ProxyCalls.forCommand(ProxyLinks.PLAIN).drain(janitor, false).join();
        try (Daybook daybook = Daybook.connect(first.replace("http://", "daybook://"))) {
            populate(daybook.async(), size);
            // A list costs 2 for each bucket of names that exists, of at most 256. Later samples add buckets.
            costs.assertAtMost(
                    260, "gRPC list", i -> daybook.async().list("orders").join());
            costs.assertAtMost(260, "HTTP list", i -> send("GET", first, "?prefix=orders", ""));
            // The second proxy starts after the takeovers, which could otherwise fence it.
            urls.add(proxies.start(ProxyConfig.DEFAULT));
            // Either proxy may own the stream by now.
            for (String url : urls) {
                measureHttpRecords("HTTP at " + url + ":", url);
                measureHttpCursors("HTTP at " + url + ":", url);
            }
            measureHttpAdministration();
            measureGrpc(daybook.async());
            measureGrpcAdministration(daybook.async());
        }
    }

    /** Creates other streams with a client each, and gives the stream "orders" cursors and segments. */
    private void populate(Namespace namespace, int size) throws Exception {
        send("PUT", first, "orders", "");
        send("POST", first, "orders/records", "first");
        for (int i = 0; i < 1 + size / 10; i++) {
            // Each takeover ends a segment.
            StreamWriter writer =
                    namespace.openWriter("orders", WriterOptions.takingOver()).join();
            writer.append(LogRecord.of("old")).join();
            writer.close().join();
            send("PUT", first, "orders/cursors/other-" + i, "{\"offset\":0}");
        }
        CompletableFuture.allOf(IntStream.range(0, size)
                        .mapToObj(i -> namespace
                                .create("other-" + i)
                                .thenCompose(stream -> stream.openWriter(WriterOptions.DEFAULT))
                                .thenCompose(opened -> opened.append(LogRecord.of("a"))))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private void measureHttpRecords(String prefix, String url) throws Exception {
        costs.assertFree(prefix + " append", i -> send("POST", url, "orders/records", "a"));
        costs.assertFree(prefix + " read last", i -> send("GET", url, "orders/records?last=1", ""));
        costs.assertFree(prefix + " read first", i -> send("GET", url, "orders/records?from=head&limit=1", ""));
        costs.assertFree(prefix + " read one", i -> send("GET", url, "orders/records/1", ""));
        costs.assertFree(prefix + " poll", i -> send("GET", url, "orders/records?from=tail", ""));
        costs.assertFree(prefix + " long poll", i -> send("GET", url, "orders/records?from=tail&wait=1", ""));
        costs.assertFree(prefix + " event stream", i -> followToFirstEvent(url));
    }

    private void followToFirstEvent(String url) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/v1/streams/orders/records?last=1"))
                .header("Accept", "text/event-stream")
                .build();
        try (Stream<String> lines =
                http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
            assertThat(lines.filter(line -> line.startsWith("data:"))
                            .findFirst()
                            .orElseThrow())
                    .contains("\"offset\"");
        }
    }

    private void measureHttpCursors(String prefix, String url) throws Exception {
        // Every second commit moves forward. For that, a proxy that does not own the stream needs 5 operations to check
        // the tail.
        costs.assertAtMost(18, prefix + " commit", i -> commit(url, i));
        costs.assertAtMost(2, prefix + " read at cursor", i -> send("GET", url, "orders/records?cursor=c&limit=1", ""));
    }

    private void commit(String url, int number) throws Exception {
        send("PUT", url, "orders/cursors/c", "{\"offset\":" + (1 + number % 2) + ",\"rewind\":true}");
    }

    private void measureHttpAdministration() throws Exception {
        // The samples alternate between the proxies, until one is taken at the owner.
        costs.assertAtMost(
                15,
                "HTTP commit at the owner",
                i -> commit(urls.get(i / RequestCosts.REQUESTS_PER_SAMPLE % urls.size()), i));
        costs.assertAtMost(6, "HTTP describe", i -> send("GET", first, "orders", ""));
        costs.assertAtMost(10, "HTTP truncate", i -> send("POST", first, "orders:truncate", "{\"before\":1}"));
        Request create = i -> send("PUT", first, "new-" + i, "");
        costs.assertAtMost(10, "HTTP create", create);
        costs.assertAtMost(
                8, "HTTP configure", create, i -> send("PATCH", first, "new-" + i, "{\"retentionAge\":\"1d\"}"));
        costs.assertAtMost(
                7,
                "HTTP rename",
                create,
                i -> send("POST", first, "new-" + i + ":rename", "{\"name\":\"next-" + i + "\"}"));
        costs.assertAtMost(5, "HTTP delete", create, i -> send("DELETE", first, "new-" + i, ""));
        costs.assertAtMost(11, "HTTP txids", i -> send("GET", first, "orders:txids", ""));
        costs.assertAtMost(4, "HTTP describe cursor", i -> send("GET", first, "orders/cursors/c", ""));
        costs.assertAtMost(
                5,
                "HTTP delete cursor",
                i -> send("PUT", first, "orders/cursors/c" + i, "{\"offset\":1}"),
                i -> send("DELETE", first, "orders/cursors/c" + i, ""));
        send("PUT", first, "other-0/cursors/c", "{\"offset\":0}");
        costs.assertAtMost(5, "HTTP list of one cursor", i -> send("GET", first, "other-0/cursors", ""));

        Request append = i -> send("POST", first, "new-" + i + "/records", "a");
        Request use = i -> {
            create.send(i);
            append.send(i);
        };
        costs.assertAtMost(13, "HTTP first append", create, append);
        costs.assertAtMost(6, "HTTP seal in use", use, i -> send("POST", first, "new-" + i + ":seal", ""));
        costs.assertAtMost(
                27,
                "HTTP rename in use",
                use,
                i -> send("POST", first, "new-" + i + ":rename", "{\"name\":\"next-" + i + "\"}"));
        costs.assertAtMost(25, "HTTP delete in use", use, i -> send("DELETE", first, "new-" + i, ""));
    }

    private void measureGrpc(Namespace namespace) throws Exception {
        LogStream stream = namespace.open("orders").join();
        StreamWriter writer = stream.openWriter(WriterOptions.DEFAULT).join();
        StreamReader follower = stream.openReader(StartPosition.tail()).join();
        costs.assertFree("gRPC append", i -> writer.append(LogRecord.of("a")).join());
        costs.assertFree("gRPC barrier", i -> writer.barrier().join());
        costs.assertFree("gRPC follow", i -> {
            writer.append(LogRecord.of("a")).join();
            assertThat(follower.next().join()).isNotEmpty();
        });
        costs.assertAtMost(6, "gRPC tail", i -> stream.tail().join());
        // The Java client looks the stream up before it starts the session.
        costs.assertAtMost(1, "gRPC open reader", i -> {
            try (StreamReader reader = stream.openReader(StartPosition.last(1)).join()) {
                assertThat(reader.next().join()).hasSize(1);
            }
        });
        costs.assertAtMost(
                6,
                "gRPC open writer",
                i -> stream.openWriter(WriterOptions.DEFAULT)
                        .thenCompose(StreamWriter::close)
                        .join());
        follower.close();
    }

    private void measureGrpcAdministration(Namespace namespace) throws Exception {
        LogStream stream = namespace.open("orders").join();
        costs.assertAtMost(6, "gRPC describe", i -> stream.describe().join());
        Request create = i -> namespace.create("grpc-" + i).join();
        costs.assertAtMost(12, "gRPC create", create);
        costs.assertAtMost(
                5, "gRPC delete", create, i -> namespace.delete("grpc-" + i).join());
        costs.assertAtMost(
                9,
                "gRPC rename",
                create,
                i -> namespace.rename("grpc-" + i, "next-" + i).join());
        Request write = i -> {
            create.send(i);
            send("POST", first, "grpc-" + i + "/records", "a\nb");
        };
        costs.assertAtMost(
                28,
                "gRPC truncate",
                write,
                i -> assertThat(namespace
                                .truncate("grpc-" + i, StartPosition.offset(1))
                                .join()
                                .head())
                        .isOne());
        costs.assertAtMost(19, "gRPC open, commit and release a cursor", i -> {
            StreamCursor cursor =
                    stream.openCursor("grpc-" + i, CursorOptions.DEFAULT).join();
            cursor.commit(2).join();
            cursor.release().join();
        });
    }

    private void send(String method, String url, String path, String body) throws Exception {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create(url + "/v1/streams" + (path.startsWith("?") ? "" : "/") + path))
                        .header("Content-Type", body.startsWith("{") ? "application/json" : "text/plain")
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    }
}
