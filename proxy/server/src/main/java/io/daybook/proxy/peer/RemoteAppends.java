package io.daybook.proxy.peer;

import com.linecorp.armeria.common.CommonPools;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc.DataStub;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.record.RecordParts;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a client's append session to the proxy that owns the stream. The gRPC call starts with the first append.
 * Thread-safe.
 */
final class RemoteAppends implements Appends, StreamObserver<AppendResponse> {
    private final String address;
    private final DataStub proxy;
    private final Target target;
    private final int hops;
    // The fields below are accessed only on this loop. Requests must all be sent from one thread, because a message
    // sent from the connection's own thread can overtake messages from other threads.
    private final Executor loop = CommonPools.workerGroup().next();
    private final ArrayDeque<CompletableFuture<AppendResult>> pending = new ArrayDeque<>();
    private @Nullable StreamObserver<AppendRequest> requests;
    private @Nullable StreamException terminalFailure;

    RemoteAppends(String address, DataStub proxy, Target target, int hops) {
        this.address = address;
        this.proxy = proxy;
        this.target = target;
        this.hops = hops;
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        loop.execute(() -> {
            if (terminalFailure != null) {
                result.completeExceptionally(unsent(terminalFailure));
                return;
            }
            AppendRequest.Builder request;
            try {
                request = records instanceof RecordParts part
                        ? ForwardedBatches.encode(part, options)
                        : Messages.append(records, options);
            } catch (RuntimeException failure) {
                abort(failure);
                result.completeExceptionally(failure);
                return;
            }
            if (requests == null) {
                request.setStream(target.name())
                        .setId(target.id())
                        .setHops(hops)
                        .setCaller(target.caller());
                requests = proxy.appendSession(this);
            }
            pending.add(result);
            requests.onNext(request.build());
        });
        return result;
    }

    /** Ends the session, so that no later append is stored without the one that could not be sent. */
    private void abort(RuntimeException cause) {
        end(new StreamException.Unavailable(
                Outcome.UNKNOWN, "the append session ended because an append could not be sent to " + address, cause));
        if (requests != null) {
            requests.onError(cause);
        }
    }

    /** An append after the end of the call was never sent, whatever has become of the earlier ones. */
    private static StreamException unsent(StreamException end) {
        return end instanceof StreamException.Unavailable unavailable
                        && end.outcome() == Outcome.UNKNOWN
                        && !unavailable.isFinal()
                ? new StreamException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(end.getMessage()), end)
                : end;
    }

    @Override
    public void onNext(AppendResponse response) {
        loop.execute(() -> {
            if (terminalFailure == null) {
                pending.remove().complete(Messages.result(response));
            }
        });
    }

    /** Fails all pending appends with the same outcome, because the owner stores nothing after a failure. */
    @Override
    public void onError(Throwable thrown) {
        loop.execute(() -> end(ProxyCalls.failure(address, thrown)));
    }

    @Override
    public void onCompleted() {
        onError(Status.UNAVAILABLE.withDescription("the session ended").asRuntimeException());
    }

    private void end(StreamException failure) {
        if (terminalFailure == null) {
            terminalFailure = failure;
            pending.forEach(result -> result.completeExceptionally(failure));
            pending.clear();
        }
    }

    @Override
    public void close() {
        loop.execute(() -> {
            StreamObserver<AppendRequest> call = requests;
            if (call != null && terminalFailure == null) {
                call.onCompleted();
            } else if (call == null) {
                end(new StreamException.Closed(Outcome.NOT_APPLIED, "the append session was closed; open a new one"));
            }
        });
    }
}
