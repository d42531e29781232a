package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.server.ProxyConfig;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a proxy with a small memory limit against slow clients, over real connections. */
class BoundedMemoryTest {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final long RESPONSES_BYTES = 8 << 20;
    // JSON escapes each of these bytes as six characters, so a single record fills the buffers of a connection.
    private static final String LARGE_RECORD = "\u0001".repeat(1_000_000);
    private static final int RECORDS = 4;

    private static RunningProxies proxies;
    private static String url;
    private static ManagedChannel channel;

    private final List<AutoCloseable> clients = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.builder()
                .memory(DataSize.bytes(3 * RESPONSES_BYTES))
                .build());
        channel = connect();
        for (String stream : List.of("large", "idle", "uploads", "quiet")) {
            send(request(stream).PUT(BodyPublishers.noBody()));
        }
        for (int i = 0; i < RECORDS; i++) {
            assertThat(append("large", LARGE_RECORD).statusCode()).isEqualTo(200);
        }
    }

    @AfterEach
    void disconnectClientsAndAwaitRelease() throws Exception {
        for (AutoCloseable client : clients) {
            client.close();
        }
        awaitNoMemoryInUse();
    }

    @AfterAll
    static void stop() throws Exception {
        channel.shutdownNow();
        proxies.close();
    }

    private static ManagedChannel connect() {
        return ManagedChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
                .usePlaintext()
                .build();
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url + "/v1/streams/" + path));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpResponse<String> append(String stream, String text) throws Exception {
        return send(request(stream + "/records")
                .header("Content-Type", "text/plain")
                .POST(BodyPublishers.ofString(text)));
    }

    private static long metric(String name, String budget) {
        return proxies.metric(url, "daybook.proxy.memory." + name, budget);
    }

    private static void awaitNoMemoryInUse() {
        Awaiting.until(
                "all memory is free",
                () -> Stream.of("requests", "readers", "responses")
                        .allMatch(budget -> metric("used.bytes", budget) == 0));
    }

    /** Sends a request and then stalls: the socket neither sends nor reads anything more. */
    private Socket stall(String method, String path, String headers, String body) throws IOException {
        Socket socket = new Socket();
        clients.add(socket);
        socket.setReceiveBufferSize(4 << 10);
        socket.connect(new InetSocketAddress("127.0.0.1", URI.create(url).getPort()));
        String request = "%s /v1/streams/%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n\r\n".formatted(method, path, headers);
        socket.getOutputStream().write((request + body).getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private Socket stallReading(String accept) throws IOException {
        Socket socket = stall("GET", "large/records", "Accept: " + accept, "");
        Awaiting.until("the response is held", () -> metric("used.bytes", "responses") > RESPONSES_BYTES / 2);
        return socket;
    }

    @Test
    void delaysPagesWhileSlowClientHoldsMemory() throws Exception {
        Socket slow = stallReading("application/json");
        var waiting = HTTP.sendAsync(request("large/records").build(), BodyHandlers.ofString());
        Awaiting.until("the page waits", () -> metric("waiting", "responses") == 1);

        slow.close();

        assertThat(Awaiting.real(waiting).body()).endsWith("\"next\":1,\"tail\":4}\n");
    }

    @Test
    void answersAQuietLongPollWhilePagesWaitForMemory() throws Exception {
        send(request("polled").PUT(BodyPublishers.noBody()));
        Socket slow = stallReading("application/json");
        var waiting = HTTP.sendAsync(request("large/records").build(), BodyHandlers.ofString());
        Awaiting.until("the page waits", () -> metric("waiting", "responses") == 1);
        var poll = HTTP.sendAsync(request("polled/records?from=0&wait=60000").build(), BodyHandlers.ofString());
        Awaiting.until("the poll waits", () -> proxies.metric(url, "daybook.proxy.followers") == 1);

        append("polled", "news");

        assertThat(Awaiting.real(poll).body()).contains("news");
        assertThat(waiting).isNotDone();
        slow.close();
        assertThat(Awaiting.real(waiting).statusCode()).isEqualTo(200);
    }

    @Test
    void sharesOneBudgetBetweenHttpAndGrpcFollowers() throws Exception {
        Socket slow = stallReading("text/event-stream");
        Iterator<ReadResponse> session = DataGrpc.newBlockingStub(channel)
                .readSession(ReadRequest.newBuilder()
                        .setStream("large")
                        .setToTail(true)
                        .build());
        session.next();
        Awaiting.until("the session waits", () -> metric("waiting", "responses") == 1);

        slow.close();

        int records = 0;
        while (session.hasNext()) {
            records += session.next().getRecordsCount();
        }
        assertThat(records).isEqualTo(RECORDS);
    }

    @Test
    void reservesNoMemoryForIdleLongPollsAndFollowers() throws Exception {
        append("idle", "x".repeat(1_000));
        stall("GET", "idle/records?from=tail&wait=60000", "Accept: application/json", "");
        stall("GET", "idle/records", "Accept: text/event-stream", "");
        ManagedChannel own = connect();
        clients.add(own::shutdownNow);
        Iterator<ReadResponse> session = DataGrpc.newBlockingStub(own)
                .readSession(ReadRequest.newBuilder().setStream("idle").build());
        while (session.next().getRecordsCount() == 0) {
            assertThat(session.hasNext()).isTrue();
        }

        Awaiting.until("all three follow", () -> proxies.metric(url, "daybook.proxy.followers") == 3);
        awaitNoMemoryInUse();
    }

    @Test
    void rejectsLargeRequestsWhileUploadsHoldTheBudget() throws Exception {
        String partial = "x".repeat(2 << 20);
        stall("POST", "uploads/records", "Content-Type: text/plain\r\nContent-Length: 8000000", partial);
        Awaiting.until("the upload is held", () -> metric("used.bytes", "requests") == 2L * partial.length());

        HttpResponse<String> rejected = append("uploads", "x".repeat(100_000));
        assertThat(rejected.statusCode()).isEqualTo(429);
        assertThat(rejected.headers().firstValue("Retry-After")).isPresent();
        AppendRequest.Builder call = AppendRequest.newBuilder().setStream("uploads");
        // This is too much for the spare memory of light clients.
        IntStream.range(0, 11).forEach(i -> call.addRecordsBuilder().setValue(ByteString.copyFrom(new byte[100_000])));
        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> DataGrpc.newBlockingStub(channel).append(call.build()));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(failure.getStatus().getDescription()).contains("overloaded");
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(compressed)) {
            gzip.write(new byte[500_000]);
        }
        HttpRequest.Builder expanding = request("uploads/records")
                .headers("Content-Type", "text/plain", "Content-Encoding", "gzip")
                .POST(BodyPublishers.ofByteArray(compressed.toByteArray()));
        assertThat(send(expanding).statusCode()).isEqualTo(429);
        assertThat(append("quiet", "x".repeat(100_000)).statusCode()).isEqualTo(200);
        assertThat(append("uploads", "small").body()).startsWith("{\"firstOffset\":0,");
    }

    @Test
    void chargesAppendSessionOnlyForRequestsInFlight() throws Exception {
        send(request("session").PUT(BodyPublishers.noBody()));
        AtomicInteger responses = new AtomicInteger();
        CompletableFuture<Void> ended = new CompletableFuture<>();
        StreamObserver<AppendRequest> session = DataGrpc.newStub(channel).appendSession(new StreamObserver<>() {
            @Override
            public void onNext(AppendResponse response) {
                responses.incrementAndGet();
            }

            @Override
            public void onError(Throwable failure) {
                ended.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {
                ended.complete(null);
            }
        });
        AppendRequest.Builder request = AppendRequest.newBuilder().setStream("session");
        request.addRecordsBuilder().setValue(ByteString.copyFrom(new byte[200_000]));

        for (int i = 0; i < 30; i++) {
            session.onNext(request.build());
        }

        Awaiting.until("all appends are acknowledged", () -> responses.get() == 30);
        awaitNoMemoryInUse();
        session.onCompleted();
        Awaiting.real(ended);
    }

    /** This test waits for the real timeouts. {@code MemoryBudgetTest} checks them in virtual time. */
    @Test
    @Tag("process")
    void rejectsPageUntilStalledClientIsDisconnected() throws Exception {
        stallReading("application/json");

        HttpResponse<String> rejected = send(request("large/records"));

        assertThat(rejected.statusCode()).isEqualTo(429);
        assertThat(rejected.headers().firstValue("Retry-After")).isPresent();
        Awaiting.until("a page is served", () -> send(request("large/records")).statusCode() == 200);
    }

    @Test
    @Tag("process")
    void disconnectsStalledGrpcSessionsWhenMemoryIsScarce() throws Exception {
        long evictions = metric("evictions", "responses");
        for (int i = 0; i < 6; i++) {
            ManagedChannel own = connect();
            clients.add(own::shutdownNow);
            DataGrpc.newBlockingStub(own)
                    .readSession(ReadRequest.newBuilder().setStream("large").build());
        }
        Awaiting.until("memory is scarce", () -> metric("used.bytes", "responses") > RESPONSES_BYTES / 2);

        Awaiting.until("a page is served", () -> send(request("large/records")).statusCode() == 200);

        assertThat(metric("evictions", "responses")).isGreaterThan(evictions);
    }
}
