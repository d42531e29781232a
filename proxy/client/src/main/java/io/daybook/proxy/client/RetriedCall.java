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
 * <p>Thread safety: confined to the loop of its pool.
 */
final class RetriedCall<T> {
    private static final int REDIRECTS_MAX = 4;

    private final ProxyPool pool;
    private final BiConsumer<ProxyConnection, StreamObserver<T>> request;
    private final Predicate<Throwable> followsRename;
    private final boolean waitsForProxies;
    private final RetrySchedule retries;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    private int unavailableCount;
    private int unknownOutcomes;
    private int redirects;
    private @Nullable StreamException unknownOutcomeFailure;

    private RetriedCall(
            ProxyPool pool,
            BiConsumer<ProxyConnection, StreamObserver<T>> request,
            Predicate<Throwable> followsRename,
            boolean waitsForProxies) {
        this.pool = pool;
        this.request = request;
        this.followsRename = followsRename;
        this.waitsForProxies = waitsForProxies;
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
        return new RetriedCall<>(pool, request, followsRename, true).start();
    }

    /** Sends a request that fails as soon as every proxy has been found unavailable once. */
    static <T> CompletableFuture<T> probe(ProxyPool pool, BiConsumer<ProxyConnection, StreamObserver<T>> request) {
        return new RetriedCall<>(pool, request, thrown -> false, false).start();
    }

    private CompletableFuture<T> start() {
        attempt(pool.preferredProxy());
        return result;
    }

    private void attempt(ProxyConnection proxy) {
        UnaryCall.start(request, proxy).whenComplete((response, thrown) -> {
            if (thrown == null) {
                result.complete(response);
            } else {
                onFailure(proxy, thrown);
            }
        });
    }

    private void onFailure(ProxyConnection proxy, Throwable thrown) {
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
            if (owner != proxy && redirects++ < REDIRECTS_MAX) {
                attempt(owner);
            } else {
                giveUp(failure);
            }
        } else if (followsRename.test(thrown) && redirects++ < REDIRECTS_MAX) {
            attempt(proxy);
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
        } else if (waitsForProxies && unknownOutcomes <= pool.size()) {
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
        result.completeExceptionally(unknownOutcomeFailure == null ? failure : unknownOutcomeFailure);
    }
}
