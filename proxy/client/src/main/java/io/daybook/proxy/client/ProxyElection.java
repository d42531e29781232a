package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.proto.LeadRequest;
import io.daybook.proxy.proto.LeadResponse;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.WriterCommand;
import io.grpc.Context;
import java.util.concurrent.CompletableFuture;

/**
 * Makes this client the leader of a stream. A proxy waits only for a limited time, so a standby repeats its request
 * until it is elected.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class ProxyElection {
    private static final int EPOCH_CONFLICTS_MAX = 10;

    private final StreamCalls stream;
    private final LeadRequest.Builder request;
    private final RetrySchedule retries;
    private final CompletableFuture<LeadResponse> result = new CompletableFuture<>();

    /** Cancels the calls that are still open. A call at a silent proxy could otherwise win a later election. */
    private final Context.CancellableContext calls = Context.ROOT.withCancellation();

    private int epochConflicts;

    /** @param epoch the last known epoch of the stream */
    ProxyElection(StreamCalls stream, LeaderOptions options, long epoch) {
        this.stream = stream;
        this.request = LeadRequest.newBuilder().setId(stream.id().value());
        this.retries = new RetrySchedule(stream.pool(), () -> "take part in the election of stream " + stream.name());
        options.term().ifPresent(term -> request.setTerm(term).setExpectedEpoch(epoch));
        options.lease().ifPresent(lease -> request.setLeaseMs(lease.toMillis()));
    }

    /** Starts the election. Cancelling the returned future ends it. */
    CompletableFuture<LeadResponse> start() {
        result.whenComplete((leader, failure) -> stream.pool().loop().post(calls::close));
        send();
        return result;
    }

    private void send() {
        if (result.isDone()) {
            return;
        }
        CompletableFuture<LeadResponse> call = RetriedCall.send(
                stream.pool(),
                (proxy, response) -> calls.run(
                        () -> proxy.data().lead(request.setStream(stream.name()).build(), response)),
                stream::followRename);
        Context.CancellationListener stopRetries = cancelled -> call.cancel(false);
        calls.addListener(stopRetries, Runnable::run);
        // gRPC runs this callback in the context of the call. Later calls must not be cancelled with that context.
        call.whenComplete((leader, failure) -> Context.ROOT.run(() -> {
            calls.removeListener(stopRetries);
            if (failure != null) {
                onFailure(Futures.cause(failure));
            } else if (!result.complete(leader)) {
                AppendOptions guard = AppendOptions.DEFAULT.withProxied(ProxiedRequest.of(leader.getEpoch(), true));
                stream.execute(WriterCommand.of(WriterCommand.Kind.RESIGN, guard));
            }
        }));
    }

    private void onFailure(Throwable failure) {
        if (failure instanceof StreamException.ConditionFailed conflict && request.hasTerm()) {
            request.setExpectedEpoch(conflict.actual());
            if (++epochConflicts < EPOCH_CONFLICTS_MAX) {
                send();
            } else {
                result.completeExceptionally(new StreamException.Unavailable(
                        Outcome.UNKNOWN,
                        "cannot lead stream %s, because its owner keeps changing; retry later".formatted(stream.name()),
                        conflict));
            }
        } else if (failure instanceof StreamException.ConditionFailed) {
            retries.reset();
            send();
        } else if (!request.hasTerm()
                && failure instanceof StreamException outage
                && RetrySchedule.isTransient(outage)) {
            retries.retryLater(outage, this::send);
        } else {
            result.completeExceptionally(failure);
        }
    }
}
