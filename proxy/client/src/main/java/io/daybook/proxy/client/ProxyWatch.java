package io.daybook.proxy.client;

import io.daybook.proxy.proto.WatchRequest;
import io.daybook.proxy.proto.WatchResponse;
import io.daybook.proxy.wire.Failures;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies a listener when streams are created, renamed or deleted. It reconnects until it is closed. Each new session
 * starts with a notification, which covers any changes that were missed.
 *
 * <p>Thread safety: {@link #close} may be called from any thread. All state is confined to the loop of its pool.
 */
final class ProxyWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyWatch.class);

    private final ProxyPool pool;
    private final Runnable listener;
    private final Consumer<ProxyWatch> onClose;
    private final RetrySchedule retries;
    private @Nullable ClientCallStreamObserver<WatchRequest> call;
    private volatile boolean closed;

    ProxyWatch(ProxyPool pool, Runnable listener, Consumer<ProxyWatch> onClose) {
        this.pool = pool;
        this.listener = listener;
        this.onClose = onClose;
        this.retries = new RetrySchedule(pool, () -> "watch the stream names");
    }

    void connect() {
        if (!closed) {
            ProxyConnection proxy = pool.preferredProxy();
            proxy.admin().watch(WatchRequest.getDefaultInstance(), new Session(proxy));
        }
    }

    @Override
    public void close() {
        closed = true;
        pool.loop().post(() -> {
            if (call != null) {
                call.cancel("the watch was closed", null);
            }
            onClose.accept(this);
        });
    }

    private final class Session implements ClientResponseObserver<WatchRequest, WatchResponse>, SilenceDetector.Call {
        private final ProxyConnection proxy;
        private boolean moved;

        Session(ProxyConnection proxy) {
            this.proxy = proxy;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchRequest> started) {
            call = started;
            proxy.silence().add(this);
        }

        @Override
        public void onSilence() {
            moved = true;
            if (call != null) {
                call.cancel("the proxy does not respond", null);
            }
            connect();
        }

        @Override
        public void onNext(WatchResponse response) {
            retries.reset();
            if (closed) {
                return;
            }
            try {
                listener.run();
            } catch (RuntimeException | Error failure) {
                LOG.error("a listener for changes of streams failed", failure);
            }
        }

        @Override
        public void onError(Throwable thrown) {
            proxy.silence().remove(this);
            if (!closed && !moved) {
                pool.avoid(proxy);
                retries.retryLater(Failures.from(thrown), ProxyWatch.this::connect);
            }
        }

        @Override
        public void onCompleted() {
            onError(proxy.sessionEnded());
        }
    }
}
