package io.daybook.proxy.grpc;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code Cursors.Hold} call. Commits are passed to the cursor as they arrive, so that it can combine their
 * writes. Runs on the event loop of the call.
 */
final class CursorSession implements StreamObserver<CursorRequest> {
    private final OpenCall<?, ?> call = OpenCall.current();
    private final ResponseQueue<CursorResponse> responses;

    /** Requests that arrived before the cursor was acquired, in arrival order. */
    private final ArrayDeque<Consumer<StreamCursor>> waitingForCursor = new ArrayDeque<>();

    private @Nullable CursorRequest firstRequest;
    private @Nullable StreamCursor cursor;
    private boolean refused;

    /**
     * Whether a commit failed with OffsetBeyondTail or Unavailable. If so, the cursor briefly outlives the call, so
     * that the client can resume it.
     */
    private volatile boolean resumable;

    /**
     * Whether this call resumed the cursor and has had no commit. The client may have abandoned the call and still need
     * the cursor, so the cursor briefly outlives the call.
     */
    private boolean resumeUnused;

    CursorSession(StreamObserver<CursorResponse> client) {
        this.responses =
                new ResponseQueue<>(call, client, ServiceLimits.SESSION_COMMITS_MAX, ServiceLimits.SESSION_BYTES_MAX);
    }

    @Override
    public void onNext(CursorRequest request) {
        if (refused) {
            return;
        }
        CompletableFuture<CursorResponse> response;
        try {
            response = firstRequest == null ? acquire(request) : commit(firstRequest, request);
        } catch (StreamException refusal) {
            refused = true;
            response = CompletableFuture.failedFuture(refusal);
        }
        responses.add(response, request.getSerializedSize());
    }

    private CompletableFuture<CursorResponse> acquire(CursorRequest request) {
        firstRequest = request;
        if (request.getOffset() != 0 || request.getBack()) {
            throw new StreamException.Invalid(
                    "the first request only acquires the cursor; send the offset in a second request");
        }
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CursorOptions options = Requests.cursorOptions(request);
        long epoch = request.getResumeEpoch();
        if (request.hasExpectedEpoch() && (!request.getTakeOver() || epoch != 0)) {
            throw new StreamException.Invalid(
                    "expected_epoch applies only to a takeover; set take_over, and leave resume_epoch unset");
        }
        resumeUnused = epoch != 0;
        return CallResults.start(call, (service, caller) -> {
                    if (request.hasExpectedEpoch()) {
                        return service.cursors()
                                .takeOver(caller, stream, request.getCursor(), options, request.getExpectedEpoch());
                    }
                    return epoch == 0
                            ? service.cursors().hold(caller, stream, request.getCursor(), options)
                            : service.cursors().resume(caller, stream, request.getCursor(), options, epoch);
                })
                .thenApplyAsync(this::onAcquired, call.loop());
    }

    private CursorResponse onAcquired(StreamCursor held) {
        CursorResponse response = CursorResponse.newBuilder()
                .setOffset(held.offset())
                .setLeaseEpoch(held.leaseEpoch())
                .build();
        call.onEnd(() -> {
            if (resumable || resumeUnused) {
                held.releaseUnlessResumed();
            } else {
                held.close();
            }
        });
        if (!call.hasEnded()) {
            cursor = held;
            waitingForCursor.forEach(step -> step.accept(held));
            waitingForCursor.clear();
            held.closed().whenCompleteAsync((released, closeFailure) -> onClosed(closeFailure), call.loop());
        }
        return response;
    }

    /** Fails the call because the cursor was closed. Has no effect if the client requested the release. */
    private void onClosed(@Nullable Throwable closeFailure) {
        Throwable failure = closeFailure != null
                ? closeFailure
                : StreamException.Unavailable.notApplied("this proxy is shutting down; retry at another proxy");
        responses.endWith(CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<CursorResponse> commit(CursorRequest held, CursorRequest request) {
        if (differs(request.getStream(), held.getStream()) || differs(request.getCursor(), held.getCursor())) {
            throw new StreamException.Invalid(
                    "this call holds cursor '%s' of stream %s; use a separate call for each cursor"
                            .formatted(held.getCursor(), held.getStream()));
        }
        long offset = Messages.unsigned("offset", request.getOffset());
        boolean rewind = request.getBack();
        resumeUnused = false;
        return whenAcquired(acquired -> rewind ? acquired.reset(offset) : acquired.commit(offset))
                .whenComplete((stored, failure) -> {
                    Throwable cause = failure == null ? null : Futures.cause(failure);
                    if (cause instanceof StreamException.OffsetBeyondTail
                            || cause instanceof StreamException.Unavailable) {
                        resumable = true;
                    }
                })
                .thenApply(
                        stored -> CursorResponse.newBuilder().setOffset(offset).build());
    }

    private static boolean differs(String repeated, String original) {
        return !repeated.isEmpty() && !repeated.equals(original);
    }

    /**
     * Runs {@code step} once the cursor is acquired. If the cursor cannot be acquired, the call fails and the returned
     * future never completes.
     */
    private CompletableFuture<Void> whenAcquired(Function<StreamCursor, CompletableFuture<Void>> step) {
        if (cursor != null) {
            return step.apply(cursor);
        }
        CompletableFuture<StreamCursor> ready = new CompletableFuture<>();
        waitingForCursor.add(ready::complete);
        return ready.thenCompose(step);
    }

    @Override
    public void onCompleted() {
        responses.endWith(
                firstRequest == null ? CompletableFuture.completedFuture(null) : whenAcquired(StreamCursor::release));
    }

    @Override
    public void onError(Throwable cancelled) {
        call.fail(cancelled);
    }
}
