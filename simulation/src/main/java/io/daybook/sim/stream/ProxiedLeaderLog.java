package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.Takeover;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A leader that uses proxies. Like the Java client, it retries each request until it has a final response. */
final class ProxiedLeaderLog implements LeaderLog {
    private static final int ATTEMPTS_MAX = 30;
    private static final long BACKOFF_NANOS = 500_000_000;

    private final SimWorld sim;
    private final SimProxies proxies;
    private final StreamRef stream;
    private final Takeover takeover;
    private final AppendOptions guard;
    private ProducerSequence next;

    private ProxiedLeaderLog(SimWorld sim, SimProxies proxies, StreamRef stream, Takeover takeover) {
        this.sim = sim;
        this.proxies = proxies;
        this.stream = stream;
        this.takeover = takeover;
        this.guard = AppendOptions.DEFAULT.withProxied(ProxiedRequest.of(takeover.epoch(), true));
        this.next = new ProducerSequence(takeover.epoch(), 0, 0);
    }

    static CompletableFuture<LeaderLog> takeOver(SimWorld sim, SimProxies proxies, StreamRef stream, long epoch) {
        return retried(
                        sim,
                        ATTEMPTS_MAX,
                        () -> proxies.call((service, caller) -> service.writes().takeOver(caller, stream, epoch)))
                .<LeaderLog>thenApply(takeover -> new ProxiedLeaderLog(sim, proxies, stream, takeover))
                .exceptionallyCompose(
                        failure -> Futures.cause(failure) instanceof StreamException.ConditionFailed changed
                                ? takeOver(sim, proxies, stream, changed.actual())
                                : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<T> retried(
            SimWorld sim, int attempts, Supplier<CompletableFuture<T>> request) {
        return request.get().exceptionallyCompose(failure -> {
            if (attempts == 1 || !SimProxyClient.isRetriable(Futures.cause(failure))) {
                return CompletableFuture.failedFuture(failure);
            }
            CompletableFuture<Boolean> backoff = new CompletableFuture<>();
            sim.later(BACKOFF_NANOS, () -> backoff.complete(true));
            return backoff.thenCompose(waited -> retried(sim, attempts - 1, request));
        });
    }

    @Override
    public long tail() {
        return takeover.tail();
    }

    @Override
    public CompletableFuture<AppendResult> append(String command) {
        AppendOptions options = guard.withProducer(next);
        next = next.next();
        return retried(
                        sim,
                        ATTEMPTS_MAX,
                        () -> proxies.call((service, caller) ->
                                service.writes().append(caller, stream, List.of(LogRecord.of(command)), options)))
                .thenApply(Appended::result);
    }

    @Override
    public CompletableFuture<?> barrier() {
        return execute(WriterCommand.of(WriterCommand.Kind.BARRIER, guard));
    }

    @Override
    public CompletableFuture<?> truncate(long offset) {
        return execute(new WriterCommand(WriterCommand.Kind.TRUNCATE, offset, guard));
    }

    @Override
    public CompletableFuture<?> close() {
        return execute(WriterCommand.of(WriterCommand.Kind.RESIGN, guard));
    }

    private CompletableFuture<Long> execute(WriterCommand command) {
        return retried(
                sim,
                ATTEMPTS_MAX,
                () -> proxies.call((service, caller) -> service.writes().execute(caller, stream, command)));
    }
}
