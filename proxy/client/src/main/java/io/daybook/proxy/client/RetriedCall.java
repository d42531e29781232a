package io.daybook.proxy.client;

import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Redirects;
import io.daybook.proxy.wire.UnaryCall;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A unary gRPC request that is retried until a proxy gives a final response. The request must be idempotent.
 *
 * <p>While proxies are unavailable or overloaded, each proxy is tried once immediately, and then with backoff until the
 * retry timeout. The number of attempts with an unknown outcome is limited, because the request itself may be the cause
 * of the failures.
 *
 * <p>If a proxy is silent, the request is also sent to another one. The first attempt stays open, because its proxy may
 * only be paused, and the first success is the result.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class RetriedCall<T> {
    private static final int REDIRECTS_MAX = 4;

    private enum Kind {
        /** A duplicate of the request does not affect its response. */
        REPEATABLE,
        /** A repeatable request that does not wait for unavailable proxies. */
        PROBE,
        /** A duplicate may be refused, so a refusal is final only when all attempts have ended. */
        CHANGE,
        /** A late duplicate could undo a later request, so the request waits for a silent proxy. */
        OVERWRITE
    }

    private final ProxyPool pool;
    private final BiConsumer<ProxyConnection, StreamObserver<T>> request;
    private final Predicate<Throwable> followsRename;
    private final Kind kind;
    private final RetrySchedule retries;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    private int unavailableCount;
    private int unknownOutcomes;
    private boolean gaveUp;
    private int redirects;

    /** The number of attempts that are still open at silent proxies. */
    private int silentAttempts;

    /** The failure to report unless one of those attempts succeeds. */
    private @Nullable StreamException deferredFailure;

    private @Nullable StreamException unknownOutcomeFailure;

    private RetriedCall(
            ProxyPool pool,
            BiConsumer<ProxyConnection, StreamObserver<T>> request,
            Predicate<Throwable> followsRename,
            Kind kind) {
        this.pool = pool;
        this.request = request;
        this.followsRename = followsRename;
        this.kind = kind;
        this.retries = new RetrySchedule(pool, () -> "complete a request");
    }

    static <T> CompletableFuture<T> send(ProxyPool pool, BiConsumer<ProxyConnection, StreamObserver<T>> request) {
        return send(pool, request, thrown -> false);
    }

    /**
     * Sends a request for a stream.
     *
     * @param followsRename called with each failure; if the failure reports that the stream was renamed, it stores the
     *     new name for the retry and returns true
     */
    static <T> CompletableFuture<T> send(
            ProxyPool pool,
            BiConsumer<ProxyConnection, StreamObserver<T>> request,
            Predicate<Throwable> followsRename) {
        return new RetriedCall<>(pool, request, followsRename, Kind.REPEATABLE).start();
    }

    /** Sends a request that may be refused if another attempt has been applied. */
    static <T> CompletableFuture<T> change(
            ProxyPool pool,
            BiConsumer<ProxyConnection, StreamObserver<T>> request,
            Predicate<Throwable> followsRename) {
        return new RetriedCall<>(pool, request, followsRename, Kind.CHANGE).start();
    }

    /** Sends a request that replaces a value unconditionally. It is resent only after a failure. */
    static <T> CompletableFuture<T> overwrite(ProxyPool pool, BiConsumer<ProxyConnection, StreamObserver<T>> request) {
        return new RetriedCall<>(pool, request, thrown -> false, Kind.OVERWRITE).start();
    }

    /** Sends a request that fails as soon as every proxy has been found unavailable once. */
    static <T> CompletableFuture<T> probe(ProxyPool pool, BiConsumer<ProxyConnection, StreamObserver<T>> request) {
        return new RetriedCall<>(pool, request, thrown -> false, Kind.PROBE).start();
    }

    private CompletableFuture<T> start() {
        attempt(pool.preferredProxy());
        return result;
    }

    private void attempt(ProxyConnection proxy) {
        if (result.isDone()) {
            return;
        }
        Attempt attempt = new Attempt(proxy);
        CompletableFuture<T> response = UnaryCall.start(request, proxy);
        if (kind != Kind.OVERWRITE) {
            proxy.silence().add(attempt);
        }
        response.whenComplete(attempt::onEnd);
    }

    private void onFailure(ProxyConnection proxy, Throwable thrown) {
        if (result.isCancelled()) {
            return;
        }
        StreamException failure = Failures.from(thrown);
        if (pool.isClosed()) {
            result.completeExceptionally(ProxyClientLoop.closedFailure(Outcome.UNKNOWN));
        } else if (failure instanceof StreamException.OwnershipLost) {
            // The proxy has lost the stream, which does not affect this client.
            StreamException moved =
                    new StreamException.Unavailable(failure.outcome(), String.valueOf(failure.getMessage()), failure);
            unknownOutcomeFailure = moved.outcome() == Outcome.UNKNOWN ? moved : unknownOutcomeFailure;
            retryLater(moved);
        } else if (failure instanceof StreamException.Unavailable && !Redirects.isFinal(failure)) {
            onUnavailable(proxy, failure);
        } else if (failure instanceof StreamException.Throttled) {
            retryLater(failure);
        } else if (failure instanceof StreamException.Owned) {
            ProxyConnection owner = Objects.requireNonNullElseGet(pool.owner(failure, ""), pool::preferredProxy);
            if (pool.isSilent(owner) && !retries.hasTimedOut()) {
                retryLater(failure);
            } else if (owner != proxy && redirects++ < REDIRECTS_MAX) {
                attempt(owner);
            } else {
                giveUp(failure);
            }
        } else if (followsRename.test(thrown) && redirects++ < REDIRECTS_MAX) {
            attempt(proxy);
        } else if (kind == Kind.CHANGE) {
            failAfterSilentAttempts(failure);
        } else {
            result.completeExceptionally(failure);
        }
    }

    private void onUnavailable(ProxyConnection proxy, StreamException failure) {
        pool.avoid(proxy);
        if (failure.outcome() == Outcome.UNKNOWN) {
            unknownOutcomeFailure = failure;
            unknownOutcomes++;
        }
        if (++unavailableCount < pool.size()) {
            attempt(pool.preferredProxy());
        } else if (kind != Kind.PROBE && unknownOutcomes <= pool.size()) {
            retryLater(failure);
        } else {
            giveUp(failure);
        }
    }

    private void retryLater(StreamException failure) {
        if (retries.hasTimedOut()) {
            giveUp(failure);
        } else {
            retries.retryLater(failure, () -> attempt(pool.preferredProxy()));
        }
    }

    /**
     * Fails the request. If an attempt had an unknown outcome, the failure of that attempt is reported instead of
     * {@code failure}.
     */
    private void giveUp(StreamException failure) {
        gaveUp = true;
        failAfterSilentAttempts(failure);
    }

    private void failAfterSilentAttempts(StreamException failure) {
        deferredFailure = failure;
        if (silentAttempts == 0) {
            result.completeExceptionally(gaveUp && unknownOutcomeFailure != null ? unknownOutcomeFailure : failure);
        }
    }

    private final class Attempt implements SilenceDetector.Call {
        private final ProxyConnection proxy;
        private boolean silent;

        Attempt(ProxyConnection proxy) {
            this.proxy = proxy;
        }

        @Override
        public void onSilence() {
            silent = true;
            silentAttempts++;
            attempt(pool.preferredProxy());
        }

        void onEnd(T response, @Nullable Throwable thrown) {
            proxy.silence().remove(this);
            if (thrown == null) {
                result.complete(response);
            } else if (silent) {
                silentAttempts--;
                StreamException failure = Failures.from(thrown);
                if (failure instanceof StreamException.Unavailable && failure.outcome() == Outcome.UNKNOWN) {
                    unknownOutcomeFailure = failure;
                }
                if (deferredFailure != null) {
                    failAfterSilentAttempts(deferredFailure);
                }
            } else {
                onFailure(proxy, thrown);
            }
        }
    }
}
