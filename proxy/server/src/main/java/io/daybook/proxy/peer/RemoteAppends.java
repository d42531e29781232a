package io.daybook.proxy.peer;

import com.linecorp.armeria.common.CommonPools;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc.DataStub;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.Turns;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client's append session, forwarded to the proxy that owns the stream. The call starts with the first append. Safe
 * from any thread.
 */
final class RemoteAppends implements Appends, StreamObserver<AppendResponse> {
    private final String address;
    private final DataStub proxy;
    private final Target target;
    private final int hops;
    private final Turns turns = new Turns(CommonPools.workerGroup().next()); // guards the fields below
    private final ArrayDeque<CompletableFuture<AppendResult>> answers = new ArrayDeque<>();
    private @Nullable StreamObserver<AppendRequest> requests;
    private @Nullable StreamException ended;

    RemoteAppends(String address, DataStub proxy, Target target, int hops) {
        this.address = address;
        this.proxy = proxy;
        this.target = target;
        this.hops = hops;
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        CompletableFuture<AppendResult> answer = new CompletableFuture<>();
        turns.run(() -> {
            if (ended != null) {
                answer.completeExceptionally(ended);
                return;
            }
            AppendRequest.Builder request = Messages.append(records, options);
            if (requests == null) {
                request.setStream(target.name())
                        .setId(target.id())
                        .setHops(hops)
                        .setCaller(target.caller());
                requests = proxy.appendSession(this);
            }
            answers.add(answer);
            requests.onNext(request.build());
        });
        return answer;
    }

    @Override
    public void onNext(AppendResponse response) {
        turns.run(() -> answers.remove().complete(Messages.result(response)));
    }

    /** Nothing is stored after a failure, so all pending appends have the same outcome. */
    @Override
    public void onError(Throwable thrown) {
        turns.run(() -> end(ProxyCalls.failure(address, thrown)));
    }

    @Override
    public void onCompleted() {
        onError(Status.UNAVAILABLE.withDescription("the session ended").asRuntimeException());
    }

    private void end(StreamException failure) {
        if (ended == null) {
            ended = failure;
            answers.forEach(answer -> answer.completeExceptionally(failure));
            answers.clear();
        }
    }

    @Override
    public void close() {
        turns.run(() -> {
            StreamObserver<AppendRequest> last = requests;
            if (last != null && ended == null) {
                last.onCompleted();
            } else if (last == null) {
                end(new StreamException.Closed(Outcome.NOT_APPLIED, "this session was closed; begin another one"));
            }
        });
    }
}
