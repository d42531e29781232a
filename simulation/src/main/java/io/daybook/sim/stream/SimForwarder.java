package io.daybook.sim.stream;

import io.daybook.proxy.http.Route;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Forwarder;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.service.TailInfo;
import io.daybook.proxy.service.WriteOperations;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterCommand;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Forwards requests to the services of other simulated proxies. */
public final class SimForwarder implements Forwarder {
    private static final Caller CALLER = Caller.unrestricted("client");

    private final Link link;

    /** Delivers a request to the proxy at an address, or fails to. */
    public interface Link {
        <T> CompletableFuture<T> send(String address, Function<StreamService, CompletableFuture<T>> request);
    }

    public SimForwarder(Link link) {
        this.link = link;
    }

    private interface WriteRequest<T> {
        CompletableFuture<T> send(WriteOperations writes, Caller caller, StreamRef stream);
    }

    private <T> CompletableFuture<T> forward(Route route, WriteRequest<T> request) {
        Caller caller = CALLER.forwarded(route.hops(), route.quotaName());
        return link.send(
                route.address(),
                service -> request.send(service.writes(), caller, StreamRef.of(route.name(), route.id())));
    }

    @Override
    public CompletableFuture<AppendResult> append(Route route, List<LogRecord> records, AppendOptions options) {
        return forward(route, (writes, caller, stream) -> writes.append(caller, stream, records, options))
                .thenApply(Appended::result);
    }

    @Override
    public CompletableFuture<TailInfo> tail(Route route) {
        return forward(route, WriteOperations::tail);
    }

    @Override
    public CompletableFuture<TailInfo> committedTail(Route route) {
        return link.send(
                route.address(),
                service -> service.reads().committedTail(CALLER, StreamRef.of(route.name(), route.id())));
    }

    @Override
    public CompletableFuture<OptionalLong> lastSequence(Route route, long producer) {
        return forward(route, (writes, caller, stream) -> writes.lastSequence(caller, stream, producer));
    }

    @Override
    public CompletableFuture<OptionalLong> resolve(Route route, AppendAttempt attempt) {
        return forward(route, (writes, caller, stream) -> writes.resolve(caller, stream, attempt));
    }

    @Override
    public CompletableFuture<Long> fence(Route route, long fence) {
        return forward(route, (writes, caller, stream) -> writes.fence(caller, stream, fence));
    }

    @Override
    public CompletableFuture<Long> execute(Route route, WriterCommand command) {
        return forward(route, (writes, caller, stream) -> writes.execute(caller, stream, command));
    }

    @Override
    public CompletableFuture<StreamInfo> seal(Route route) {
        return forward(route, (writes, caller, stream) -> writes.seal(caller, stream));
    }
}
