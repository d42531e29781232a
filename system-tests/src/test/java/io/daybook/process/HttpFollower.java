package io.daybook.process;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/**
 * Tails a stream with server-sent events, and checks that each offset arrives once and in order. When the connection
 * ends, it reconnects to the next proxy.
 */
final class HttpFollower {
    // HTTP/1.1 gives each follower its own connection.
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    // The reconnection delay of browsers.
    private static final int RECONNECT_DELAY_MILLIS_MAX = 3_000;

    private final String stream;
    private final List<String> proxies;
    // The delay differs between followers, so that they do not all reconnect at the same time.
    private final Executor reconnectDelay;
    private int proxyIndex;
    private volatile CompletableFuture<?> response = new CompletableFuture<>();
    private volatile long nextOffset;
    private volatile String problem = "";
    private volatile boolean stopped;

    /** Creates a follower. {@code proxyIndex} selects the proxy that it connects to first. */
    HttpFollower(String stream, List<String> proxies, int proxyIndex) {
        this.stream = stream;
        this.proxies = proxies;
        this.proxyIndex = proxyIndex;
        this.reconnectDelay = CompletableFuture.delayedExecutor(
                proxyIndex * 997L % RECONNECT_DELAY_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    void follow() {
        if (stopped) {
            return;
        }
        String proxy = proxies.get(proxyIndex++ % proxies.size());
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create("http://%s/v1/streams/%s/records".formatted(proxy, stream)))
                .header("Accept", "text/event-stream");
        if (nextOffset > 0) {
            request.header("Last-Event-ID", Long.toString(nextOffset - 1));
        }
        response = HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.fromLineSubscriber(new Events()))
                .whenCompleteAsync((result, failure) -> follow(), reconnectDelay);
    }

    /** Returns the number of records received. */
    long count() {
        return nextOffset;
    }

    /** Describes the first offset that arrived out of order, or returns an empty string. */
    String problem() {
        return problem;
    }

    void stop() {
        stopped = true;
        response.cancel(true);
    }

    private final class Events implements Flow.Subscriber<String> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(String line) {
            if (line.startsWith("id: ")) {
                long offset = Long.parseLong(line.substring(4));
                if (offset != nextOffset && problem.isEmpty()) {
                    problem = "%s: received offset %d, but expected %d".formatted(stream, offset, nextOffset);
                }
                nextOffset = offset + 1;
            }
        }

        @Override
        public void onError(Throwable ignored) {}

        @Override
        public void onComplete() {}
    }
}
