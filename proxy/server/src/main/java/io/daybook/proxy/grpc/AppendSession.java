package io.daybook.proxy.grpc;

import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.peer.ForwardedBatches;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.StreamException;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one {@code Data.AppendSession} call. Runs on the event loop of the call. */
final class AppendSession implements StreamObserver<AppendRequest> {
    private final OpenCall<?, ?> call = OpenCall.current();
    private final ResponseQueue<AppendResponse> responses;
    private @Nullable Function<AppendRequest, CompletableFuture<AppendResponse>> appender;
    private String stream = "";
    private long streamId;
    private boolean refused;

    AppendSession(StreamObserver<AppendResponse> client) {
        this.responses =
                new ResponseQueue<>(call, client, ServiceLimits.SESSION_APPENDS_MAX, ServiceLimits.SESSION_BYTES_MAX);
    }

    @Override
    public void onNext(AppendRequest request) {
        if (refused) {
            return;
        }
        CompletableFuture<AppendResponse> response;
        try {
            if (appender == null) {
                appender = open(request);
            }
            response = appender.apply(request);
        } catch (RuntimeException refusal) {
            // Keep the call open, because earlier requests are still being stored. Later requests must not be stored.
            refused = true;
            response = CompletableFuture.failedFuture(refusal);
        }
        responses.add(response, request.getSerializedSize());
    }

    private Function<AppendRequest, CompletableFuture<AppendResponse>> open(AppendRequest first) {
        stream = first.getStream();
        streamId = first.getId();
        StreamRef target = Requests.stream(stream, streamId);
        Caller caller = call.caller().forwarded(first.getHops(), first.getCaller());
        if (first.getIndependent()) {
            caller.authorize(Action.APPEND, stream);
            return request -> appendIndependently(caller, target, request);
        }
        Optional<String> unreachableProxy = Optional.of(first.getAvoid()).filter(address -> !address.isEmpty());
        Appends appends = call.service().writes().openSession(caller, target, unreachableProxy);
        call.onEnd(appends::close);
        return request -> {
            checkSameStream(request);
            if (request.hasKafkaBatch() && caller.mayBeProxy()) {
                return ForwardedBatches.append(request, appends).thenApply(Messages::of);
            }
            return appends.append(Messages.records(request), Messages.options(request))
                    .thenApply(Messages::of);
        };
    }

    private CompletableFuture<AppendResponse> appendIndependently(
            Caller caller, StreamRef target, AppendRequest request) {
        try {
            checkSameStream(request);
            return call.service()
                    .writes()
                    .append(caller, target, Messages.records(request), Messages.options(request))
                    .thenApply(appended -> Messages.of(appended.result()))
                    .exceptionally(AppendSession::failed);
        } catch (StreamException malformed) {
            return CompletableFuture.completedFuture(failed(malformed));
        }
    }

    private static AppendResponse failed(Throwable failure) {
        return AppendResponse.newBuilder()
                .setFailure(Failures.toMessage(CallResults.status(failure)))
                .build();
    }

    private void checkSameStream(AppendRequest request) {
        boolean otherName =
                !request.getStream().isEmpty() && !request.getStream().equals(stream);
        boolean otherId = request.getId() != 0 && streamId != 0 && request.getId() != streamId;
        if (otherName || otherId) {
            throw new StreamException.Invalid(
                    "a session is for one stream, %s; start another session for another stream".formatted(stream));
        }
    }

    @Override
    public void onCompleted() {
        responses.endWith(CompletableFuture.completedFuture(null));
    }

    @Override
    public void onError(Throwable cancelled) {
        call.fail(cancelled);
    }
}
