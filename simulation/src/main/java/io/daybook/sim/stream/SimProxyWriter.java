package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.Takeover;
import io.daybook.proxy.service.LeaderOperations;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The writer of a leader of a {@link SimProxyStream}. It sends one request at a time, and stops at a failed append. */
final class SimProxyWriter implements StreamWriter {
    private final SimProxyStream stream;
    private final long epoch;
    private final AppendOptions guard;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    private ProducerSequence next;
    private long committedTail;
    private boolean appendFailed;

    SimProxyWriter(SimProxyStream stream, Takeover takeover) {
        this.stream = stream;
        this.epoch = takeover.epoch();
        this.guard = LeaderOperations.guard(epoch);
        this.committedTail = takeover.tail();
        this.next = new ProducerSequence(stream.client().newProducerId(), 0, 0);
    }

    /** An earlier attempt of the rejected request may have succeeded. */
    static StreamException replacement(StreamException.FenceRejected rejected) {
        return new StreamException.OwnershipLost(Outcome.UNKNOWN, null, String.valueOf(rejected.getMessage()));
    }

    private <T> CompletableFuture<T> inOrder(boolean isAppend, SimProxyClient.Request<T> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<?> earlier = last;
        last = result.handle((value, failure) -> true);
        earlier.thenRun(() -> {
            if (ended.isDone() || (isAppend && appendFailed)) {
                result.completeExceptionally(
                        ended.isCompletedExceptionally()
                                ? new StreamException.OwnershipLost(
                                        Outcome.NOT_APPLIED, null, "the writer was replaced")
                                : new StreamException.Closed(Outcome.NOT_APPLIED, "the writer has stopped"));
                return;
            }
            stream.client().call(orReplaced(request)).whenComplete((value, thrown) -> {
                if (thrown == null) {
                    result.complete(value);
                    return;
                }
                appendFailed |= isAppend;
                Throwable failure = Futures.cause(thrown);
                if (failure instanceof StreamException.FenceRejected rejected && rejected.writerReplaced()) {
                    failure = replacement(rejected);
                    ended.completeExceptionally(failure);
                }
                result.completeExceptionally(failure);
            });
        });
        return result;
    }

    /** While a direct writer owns the stream, a proxy reports only that, so a further request checks the leadership. */
    private <T> SimProxyClient.Request<T> orReplaced(SimProxyClient.Request<T> request) {
        return (service, caller) -> request.apply(service, caller)
                .exceptionallyCompose(Futures.on(
                        StreamException.Owned.class,
                        owned -> service.leaders()
                                .renew(caller, stream.ref(), epoch)
                                .thenCompose(leads -> CompletableFuture.<T>failedFuture(owned))));
    }

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        return append(List.of(record), AppendOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        AppendOptions once = options.withProxied(guard.proxied()).withProducer(next);
        next = next.next();
        return inOrder(true, (service, caller) -> service.writes().append(caller, stream.ref(), records, once))
                .thenApply(appended -> {
                    committedTail = appended.result().lastOffset() + 1;
                    return appended.result();
                });
    }

    @Override
    public CompletableFuture<Long> execute(WriterCommand command) {
        return inOrder(
                false, (service, caller) -> service.writes().execute(caller, stream.ref(), command.withGuard(guard)));
    }

    @Override
    public CompletableFuture<Long> barrier() {
        return execute(WriterCommand.of(WriterCommand.Kind.BARRIER, guard));
    }

    @Override
    public CompletableFuture<Void> close() {
        // A rejection is ignored, because an earlier attempt of this request may have ended the leadership.
        WriterCommand resign = WriterCommand.of(WriterCommand.Kind.RESIGN, guard);
        last = last.thenCompose(done -> stream.client()
                        .callOnce((service, caller) -> service.writes().execute(caller, stream.ref(), resign)))
                .handle((tail, failure) -> ended.complete(null));
        return closed();
    }

    /** Unlike the real client, this leaves the request in flight to its proxy. */
    @Override
    public void abort() {
        ended.complete(null);
    }

    @Override
    public CompletableFuture<Void> closed() {
        return ended.copy();
    }

    @Override
    public CompletableFuture<Void> writable() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> flush() {
        return last.thenRun(() -> {});
    }

    @Override
    public CompletableFuture<Void> roll() {
        throw new UnsupportedOperationException();
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public long assignedTail() {
        return committedTail;
    }

    @Override
    public long committedTail() {
        return committedTail;
    }
}
