package io.daybook.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.ObjectStoreException.Kind;
import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs against a server that misbehaves. */
final class S3BucketTest {
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(4);
    private static final int MIB = 1 << 20;

    private final ThreadLoop loop = ThreadLoop.start("s3-test", SystemClock.INSTANCE);
    private volatile HttpHandler handler;
    private HttpServer server;
    private Path credentials;
    private ObjectStore store;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        credentials = Files.writeString(
                directory.resolve("credentials"),
                "aws_access_key_id=dummy\naws_secret_access_key=hunter2\naws_session_token=hunter2");
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> handler.handle(exchange));
        server.start();
        store = open(server.getAddress().getPort(), Duration.ofMinutes(1));
    }

    @AfterEach
    void stop() {
        store.close();
        server.stop(0);
        loop.close();
    }

    @Test
    void reportsTheStatusCodeAndEndpointButNotTheText() {
        handler = exchange ->
                respond(exchange, 400, "<Error><Code>ExpiredToken</Code><Message>hunter2</Message></Error>");
        assertThat(failure(Kind.DENIED, store.get("a", 0, 1, loop)))
                .hasMessageContainingAll("HTTP 400 ExpiredToken", "http://127.0.0.1:")
                .hasMessageNotContaining("hunter2")
                .hasNoCause();
    }

    @Test
    void aFullStoreIsNeitherADenialNorAWrongEndpoint() {
        Map.of(507, "XMinioStorageFull", 403, "QuotaExceeded", 500, "InternalError")
                .forEach((status, code) -> {
                    handler = exchange -> respond(exchange, status, "<Error><Code>%s</Code></Error>".formatted(code));
                    assertThat(failure(Kind.UNAVAILABLE, store.put("a", List.of(), loop)))
                            .hasMessageContaining("is full")
                            .hasMessageNotContaining("check the endpoint");
                });
    }

    @Test
    void thePagesOfAGatewayAreNoResults() {
        for (int status : List.of(200, 404)) {
            handler = exchange -> respond(exchange, status, "<html></html>");
            for (Promise<?> request : List.of(
                    store.get("a", 0, 100, loop), store.list("", null, loop), store.put("a", List.of(), loop))) {
                assertThat(failure(Kind.UNAVAILABLE, request)).hasMessageContaining("HTTP " + status);
            }
        }
        failure(Kind.UNAVAILABLE, store.delete("a", loop));
    }

    @Test
    void acceptsOnlyTheRequestedRange() {
        handler = exchange -> respond(exchange, 200, "0123", "ETag", "x");
        assertThat(Awaiting.real(store.get("a", 0, 4, loop))).hasSize(4);
        failure(Kind.UNAVAILABLE, store.get("a", 1, 4, loop));
        failure(Kind.UNAVAILABLE, store.get("a", 0, 3, loop));
        for (String range : List.of("bytes 0-1/9", "bytes 1-2/9", "bytes 1-4/9", "bytes 1-1/2")) {
            handler = exchange -> respond(exchange, 206, "12", "Content-Range", range);
            failure(Kind.UNAVAILABLE, store.get("a", 1, 4, loop));
        }
    }

    @Test
    void aConnectionThatEndsWithinTheBodyIsRetried() {
        handler = exchange -> {
            handler = retry -> respond(retry, 206, "0123", "Content-Range", "bytes 0-3/4");
            exchange.getResponseHeaders().add("Content-Range", "bytes 0-3/4");
            exchange.sendResponseHeaders(206, 4);
            exchange.getResponseBody().write('x');
            exchange.getResponseBody().flush();
            throw new IOException("closes the connection");
        };
        assertThat(Awaiting.real(store.get("a", 0, 4, loop))).asString(UTF_8).isEqualTo("0123");
    }

    @Test
    @Tag("process")
    void transfersThatHangTimeOutAndDisconnect() throws IOException {
        loadSdk();
        try (ServerSocket silent = new ServerSocket(0, 2, server.getAddress().getAddress());
                ObjectStore impatient = open(silent.getLocalPort(), SHORT_TIMEOUT)) {
            silent.setSoTimeout(30_000);
            for (Promise<?> request :
                    List.of(impatient.get("a", 0, 1, loop), impatient.put("a", List.of(new byte[32 * MIB]), loop))) {
                assertThat(failure(Kind.UNAVAILABLE, request)).hasMessageContaining("timed out");
            }
            for (int i = 0; i < 2; i++) {
                try (Socket connection = silent.accept()) {
                    connection.setSoTimeout(30_000);
                    connection.getInputStream().transferTo(OutputStream.nullOutputStream());
                }
            }
        }
    }

    @Test
    @Tag("process")
    void transfersThatProgressOutlastOneThatHangs() {
        loadSdk();
        try (ObjectStore impatient = open(server.getAddress().getPort(), SHORT_TIMEOUT)) {
            // The server has one thread, so a request that the handler sends gets no response.
            handler = exchange -> {
                if (exchange.getRequestMethod().equals("DELETE")) {
                    exchange.close();
                    return;
                }
                Promise<Void> hanging = impatient.delete("b", loop);
                exchange.getResponseHeaders().add("ETag", "x");
                if (exchange.getRequestMethod().equals("GET")) {
                    sendSlowlyUntil(hanging, exchange);
                } else {
                    receiveSlowlyUntil(hanging, exchange);
                }
            };
            assertThat(Awaiting.real(impatient.get("a", 0, MIB, loop))).hasSize(MIB);
            Awaiting.real(impatient.put("a", Collections.nCopies(128, new byte[MIB]), loop));
        }
    }

    private static void sendSlowlyUntil(Promise<?> end, HttpExchange exchange) throws IOException {
        AtomicInteger remaining = new AtomicInteger(MIB);
        exchange.sendResponseHeaders(200, MIB);
        try (OutputStream body = exchange.getResponseBody()) {
            Awaiting.until("the timeout", () -> {
                body.write(0);
                body.flush();
                remaining.decrementAndGet();
                return end.isDone();
            });
            body.write(new byte[remaining.get()]);
        }
    }

    private static void receiveSlowlyUntil(Promise<?> end, HttpExchange exchange) throws IOException {
        Awaiting.until("the timeout", () -> {
            exchange.getRequestBody().readNBytes(MIB / 8);
            return end.isDone();
        });
        exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
        respond(exchange, 200, "");
    }

    private void loadSdk() {
        handler = exchange -> respond(exchange, 200, "");
        Awaiting.real(store.delete("a", loop));
    }

    private ObjectStore open(int port, Duration timeout) {
        return new S3ObjectStore(
                S3Location.parse(URI.create("s3://bucket?endpoint=http://127.0.0.1:" + port)),
                credentials,
                Map.of(),
                timeout);
    }

    private static void respond(HttpExchange exchange, int status, String body, String... header) throws IOException {
        if (header.length > 0) {
            exchange.getResponseHeaders().add(header[0], header[1]);
        }
        exchange.sendResponseHeaders(status, body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
        exchange.close();
    }

    private static ObjectStoreException failure(Kind kind, Promise<?> request) {
        ObjectStoreException failure = assertThrows(ObjectStoreException.class, () -> Awaiting.real(request));
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        return failure;
    }
}
