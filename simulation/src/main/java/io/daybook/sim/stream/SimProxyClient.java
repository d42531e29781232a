package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimRandom;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * The part of the proxy client that a {@link Replica} uses, on top of {@link SimProxies} instead of gRPC. Requests and
 * responses pass through the loop of the client's process, so they stop while that process is paused.
 */
final class SimProxyClient implements Namespace {
    private static final int ATTEMPTS_MAX = 30;
    private static final Duration BACKOFF = Duration.ofMillis(500);

    private final SimProxies proxies;
    private final Loop loop;
    private final SimRandom random;
    private final Runnable afterRequest;

    /** @param afterRequest runs each time the client has sent a request */
    SimProxyClient(SimProxies proxies, Loop loop, SimRandom random, Runnable afterRequest) {
        this.proxies = proxies;
        this.loop = loop;
        this.random = random;
        this.afterRequest = afterRequest;
    }

    /** A request to any proxy. */
    interface Request<T> extends BiFunction<StreamService, Caller, CompletableFuture<T>> {}

    Loop loop() {
        return loop;
    }

    long newProducerId() {
        return random.nextLong();
    }

    /** Sends a request once. The future never completes if the client's process is killed. */
    <T> CompletableFuture<T> callOnce(Request<T> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        post(Duration.ZERO, () -> {
            proxies.call(request)
                    .whenComplete((value, failure) -> post(Duration.ZERO, () -> {
                        if (failure == null) {
                            result.complete(value);
                        } else {
                            result.completeExceptionally(Futures.cause(failure));
                        }
                    }));
            afterRequest.run();
        });
        return result;
    }

    /** Sends an idempotent request until it has a final response. Fails with Unavailable after too many attempts. */
    <T> CompletableFuture<T> call(Request<T> request) {
        return call(request, ATTEMPTS_MAX);
    }

    private <T> CompletableFuture<T> call(Request<T> request, int attempts) {
        return callOnce(request).exceptionallyCompose(failure -> {
            if (!isRetriable(Futures.cause(failure))) {
                return CompletableFuture.failedFuture(failure);
            }
            if (attempts == 1) {
                throw new StreamException.Unavailable(Outcome.UNKNOWN, "no proxy serves the request", failure);
            }
            CompletableFuture<Boolean> backoff = new CompletableFuture<>();
            post(BACKOFF, () -> backoff.complete(true));
            return backoff.thenCompose(waited -> call(request, attempts - 1));
        });
    }

    static boolean isRetriable(Throwable failure) {
        return failure instanceof StreamException known
                && switch (known.code()) {
                    case UNAVAILABLE, OWNED, OWNERSHIP_LOST, CLOSED, THROTTLED -> true;
                    default -> false;
                };
    }

    void post(Duration delay, Runnable task) {
        if (ServiceCalls.alive(loop)) {
            loop.schedule(delay.toNanos(), task);
        }
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        return call((service, caller) -> service.streams().identify(caller, StreamRef.named(name)))
                .thenApply(id -> new SimProxyStream(this, name, id));
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return open(name).thenCompose(LogStream::describe);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        return open(name).thenCompose(stream -> stream.openWriter(options));
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return open(name).thenCompose(stream -> stream.openReader(start));
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
