package io.daybook.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.server.ProxyConfig;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Occupies all turns of the process, and checks that no adapter encodes a large page without one. */
@Isolated
final class AdapterTurnsTest {
    private static final int RECORDS = 100;
    private static final String VALUE = "x".repeat(8_000);

    private final RunningProxies proxies = new RunningProxies();
    private final String url = proxies.start(ProxyConfig.DEFAULT);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    url.substring("http://".length()), InsecureChannelCredentials.create())
            .build();
    private final DefaultEventExecutor busy = new DefaultEventExecutor();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    @AfterEach
    void stop() throws Exception {
        released.complete(true);
        channel.shutdownNow();
        proxies.close();
        busy.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private CompletableFuture<String> send(String method, String path, String body, String header, String type) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/v1/streams/" + path))
                .method(
                        method,
                        body.isEmpty()
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(body))
                .header(header, type)
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).thenApply(response -> {
            assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
            return response.body();
        });
    }

    private CompletableFuture<String> get(String query, String type) {
        return send("GET", "s/records?" + query, "", "Accept", type);
    }

    private static CompletableFuture<Integer> inBackground(Supplier<Integer> read) {
        return CompletableFuture.supplyAsync(read, task -> new Thread(task).start());
    }

    @Test
    void everyKindOfReadWaitsForATurnUnlessItIsSmall() {
        Awaiting.real(send("PUT", "s", "", "Accept", "*/*"));
        Awaiting.real(send("POST", "s/records", (VALUE + "\n").repeat(RECORDS), "Content-Type", "text/plain"));
        Awaiting.real(send("POST", "s:seal", "", "Accept", "*/*"));
        busy.execute(released::join);
        while (PageQueue.SHARED.waiting() == 0) {
            PageQueue.SHARED.awaitTurn(PageQueue.LARGE_PAGE_BYTES, false, busy);
        }

        DataGrpc.DataBlockingStub data = DataGrpc.newBlockingStub(channel);
        ReadRequest all = ReadRequest.newBuilder()
                .setStream("s")
                .setFrom(Position.newBuilder().setOffset(0))
                .setLimit(RECORDS)
                .build();
        CompletableFuture<String> json = get("from=0", "application/json");
        List<CompletableFuture<Integer>> reads = new ArrayList<>();
        for (String type : List.of("application/x-ndjson", "text/plain", "text/event-stream")) {
            reads.add(get("from=0", type).thenApply(body -> body.split(VALUE, -1).length - 1));
        }
        reads.add(inBackground(() -> data.read(all).getRecordsCount()));
        reads.add(inBackground(() -> {
            List<ReadResponse> responses = new ArrayList<>();
            data.readSession(all).forEachRemaining(responses::add);
            return responses.stream().mapToInt(ReadResponse::getRecordsCount).sum();
        }));
        Awaiting.until("all reads wait", () -> PageQueue.SHARED.waiting() == 2 + reads.size());

        assertThat(Awaiting.real(get("last=1", "text/plain"))).isEqualTo(VALUE + "\n");
        assertThat(reads).noneMatch(CompletableFuture::isDone);
        released.complete(true);
        assertThat(reads).allSatisfy(read -> assertThat(Awaiting.real(read)).isEqualTo(RECORDS));
        // This page is encoded in several turns.
        assertThat(Awaiting.real(json).replaceAll("\\{\"offset\":\\d+,[^}]*}", "R"))
                .isEqualTo("{\"records\":[" + "R,".repeat(RECORDS - 1)
                        + "R],\"next\":100,\"tail\":100,\"endOfStream\":true}\n");
    }
}
