package io.daybook.proxy.client;

import io.daybook.proxy.client.Peers.Peer;
import io.daybook.proxy.proto.WatchRequest;
import io.daybook.proxy.proto.WatchResponse;
import io.daybook.proxy.wire.Turns;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Hears of changes of names from one proxy after the other. Safe from any thread. */
final class ProxyWatch implements AutoCloseable {
    private static final long PAUSE_MILLIS = 500;

    private final Peers peers;
    private final Runnable changed;
    private final Consumer<ProxyWatch> onEnd;
    private final Turns turns; // what follows is for those whose turn it is
    private @Nullable ClientCallStreamObserver<WatchRequest> call;
    private boolean closed;

    ProxyWatch(Peers peers, Executor loop, Runnable changed, Consumer<ProxyWatch> onEnd) {
        this.peers = peers;
        this.turns = new Turns(loop);
        this.changed = changed;
        this.onEnd = onEnd;
    }

    void begin() {
        turns.run(() -> {
            if (!closed) {
                Peer peer = peers.any();
                peer.watches().watch(WatchRequest.getDefaultInstance(), new Listener(peer));
            }
        });
    }

    private final class Listener implements ClientResponseObserver<WatchRequest, WatchResponse> {
        private final Peer peer;

        Listener(Peer peer) {
            this.peer = peer;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchRequest> started) {
            call = started;
        }

        @Override
        public void onNext(WatchResponse news) {
            turns.run(() -> {
                if (!closed) {
                    changed.run();
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            peers.avoid(peer);
            CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                    .execute(ProxyWatch.this::begin);
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("a watch does not end by itself"));
        }
    }

    @Override
    public void close() {
        turns.run(() -> {
            closed = true;
            if (call != null) {
                call.cancel("the watch was closed", null);
            }
        });
        onEnd.accept(this);
    }
}
