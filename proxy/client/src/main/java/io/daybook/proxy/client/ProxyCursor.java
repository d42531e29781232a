package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.client.Peers.Peer;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Turns;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A cursor that a proxy holds for this process, as long as their call lasts. Safe from any thread. */
final class ProxyCursor implements StreamCursor {
    private final String name;
    private final Consumer<ProxyCursor> onEnd;
    private final Turns turns; // what follows is for those whose turn it is
    private final ArrayDeque<CompletableFuture<Long>> moves = new ArrayDeque<>(); // in the order of their requests
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private @Nullable StreamObserver<CursorRequest> requests;
    private boolean releasing;
    private @Nullable StreamException ended;
    private volatile long offset;

    ProxyCursor(Executor loop, String name, Consumer<ProxyCursor> onEnd) {
        this.turns = new Turns(loop);
        this.name = name;
        this.onEnd = onEnd;
    }

    CompletableFuture<StreamCursor> take(Peer peer, CursorRequest first) {
        CompletableFuture<Long> taken = new CompletableFuture<>();
        // One task, so that a call that fails immediately fails this request with its cause. Only then does the caller
        // try another proxy.
        turns.run(() -> {
            requests = startCall(peer);
            moves.add(taken);
            requests.onNext(first);
        });
        return taken.thenApply(at -> this);
    }

    private StreamObserver<CursorRequest> startCall(Peer peer) {
        return peer.cursors().hold(new StreamObserver<>() {
            @Override
            public void onNext(CursorResponse response) {
                turns.run(() -> {
                    offset = response.getOffset();
                    CompletableFuture<Long> move = moves.poll();
                    if (move != null) {
                        move.complete(offset);
                    }
                });
            }

            @Override
            public void onError(Throwable failure) {
                turns.run(() -> end(Failures.from(failure)));
            }

            @Override
            public void onCompleted() {
                turns.run(() -> end(closedFailure()));
            }
        });
    }

    private CompletableFuture<Long> move(CursorRequest request) {
        CompletableFuture<Long> move = new CompletableFuture<>();
        turns.run(() -> {
            if (ended != null || releasing || requests == null) {
                move.completeExceptionally(ended == null ? closedFailure() : ended);
            } else {
                moves.add(move);
                requests.onNext(request);
            }
        });
        return move;
    }

    private void end(StreamException reason) {
        if (ended != null) {
            return;
        }
        ended = reason instanceof StreamException.Unavailable
                ? new StreamException.Closed(
                        Outcome.NOT_APPLIED,
                        "cursor %s went with its connection to a proxy (%s); take it again"
                                .formatted(name, reason.getMessage()))
                : reason;
        moves.forEach(move -> move.completeExceptionally(reason));
        moves.clear();
        released.complete(null);
        onEnd.accept(this);
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "cursor %s was given back; take it again".formatted(name));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public CompletableFuture<Void> commit(long next) {
        return Futures.own(
                move(CursorRequest.newBuilder().setOffset(next).build()).thenApply(at -> null));
    }

    @Override
    public CompletableFuture<Void> reset(long next) {
        return Futures.own(
                move(CursorRequest.newBuilder().setOffset(next).setBack(true).build())
                        .thenApply(at -> null));
    }

    @Override
    public CompletableFuture<Void> release() {
        turns.run(() -> {
            if (ended == null && !releasing && requests != null) {
                releasing = true;
                requests.onCompleted();
            }
        });
        return Futures.own(released);
    }
}
