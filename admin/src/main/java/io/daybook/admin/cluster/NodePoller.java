package io.daybook.admin.cluster;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the same request to several servers concurrently, and keeps the last outcome of each. A server has at most one
 * request in flight, and gets at most one per interval. Confined to its loop.
 *
 * @param <T> the type of a response
 */
final class NodePoller<T> {
    private final Function<HostPort, CompletableFuture<T>> request;
    private final Duration interval;
    private final Loop loop;
    private final Map<HostPort, CachedValue<Void>> requests = new LinkedHashMap<>();
    private final Map<HostPort, Outcome<T>> outcomes = new LinkedHashMap<>();

    /** The response or the error of a request. Both are null until the first request has completed. */
    record Outcome<T>(@Nullable T value, @Nullable String error) {}

    /** @param request sends one request, which must complete or fail within a few seconds */
    NodePoller(Function<HostPort, CompletableFuture<T>> request, Duration interval, Loop loop) {
        this.request = request;
        this.interval = interval;
        this.loop = loop;
    }

    /** Polls the given servers and forgets all others. Completes when all have an outcome, and never fails. */
    Promise<Void> poll(Collection<HostPort> servers) {
        requests.keySet().retainAll(servers);
        outcomes.keySet().retainAll(servers);
        return Async.forEach(
                loop,
                servers,
                Integer.MAX_VALUE,
                server -> requests.computeIfAbsent(
                                server, unused -> new CachedValue<>(interval, loop, () -> send(server)))
                        .get());
    }

    Outcome<T> last(HostPort server) {
        return outcomes.getOrDefault(server, new Outcome<>(null, null));
    }

    private Promise<Void> send(HostPort server) {
        return loop.adopt(request.apply(server))
                .thenApply(value -> new Outcome<>(value, null))
                .recover(
                        Throwable.class,
                        failure -> new Outcome<>(null, Objects.requireNonNullElse(failure.getMessage(), "no response")))
                .thenAccept(outcome -> outcomes.put(server, outcome));
    }
}
