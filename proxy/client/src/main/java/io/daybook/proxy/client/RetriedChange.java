package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.UnaryCall;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * A retried request that changes a stream. It remembers whether any attempt had an unknown outcome. A proxy that did
 * not respond can still apply its copy of the request at any later time, so every request must be idempotent.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class RetriedChange<T> {
    /**
     * The version that the first request sends. No stream name has this version, so the proxy changes nothing and
     * responds with the current version.
     */
    private static final long UNKNOWN_VERSION = -1;

    private static final int CONFLICTS_MAX = 100;

    private final ProxyPool pool;
    private final Predicate<Throwable> followsRename;
    private boolean inDoubt;
    private int openAttempts;

    /** Creates a change. {@code followsRename} is as in {@link RetriedCall#send}. */
    RetriedChange(ProxyPool pool, Predicate<Throwable> followsRename) {
        this.pool = pool;
        this.followsRename = followsRename;
    }

    /**
     * Returns whether an attempt had an unknown outcome, or is still open at a silent proxy. If so, a later attempt may
     * find the change already applied.
     */
    boolean inDoubt() {
        return inDoubt || openAttempts > 0;
    }

    /** Sends a request that is idempotent because it carries the id of its stream. */
    CompletableFuture<T> send(BiConsumer<ProxyConnection, StreamObserver<T>> call) {
        return RetriedCall.change(
                pool,
                (proxy, response) -> startAttempt(call, proxy).whenComplete((value, failure) -> {
                    openAttempts--;
                    if (failure == null) {
                        response.onNext(value);
                        return;
                    }
                    if (Failures.from(failure).outcome() == Outcome.UNKNOWN) {
                        inDoubt = true;
                    }
                    response.onError(failure);
                }),
                followsRename);
    }

    private CompletableFuture<T> startAttempt(
            BiConsumer<ProxyConnection, StreamObserver<T>> call, ProxyConnection proxy) {
        openAttempts++;
        return UnaryCall.start(call, proxy);
    }

    /**
     * Sends a request as a compare-and-set on the version of the stream's name. Without that condition, a delayed
     * duplicate could undo a later change.
     */
    CompletableFuture<T> sendAtNameVersion(LongFunction<BiConsumer<ProxyConnection, StreamObserver<T>>> call) {
        return sendAgainOnConflict(
                RetriedCall.send(pool, call.apply(UNKNOWN_VERSION), followsRename), call, CONFLICTS_MAX);
    }

    private CompletableFuture<T> sendAgainOnConflict(
            CompletableFuture<T> attempt,
            LongFunction<BiConsumer<ProxyConnection, StreamObserver<T>>> call,
            int conflictsLeft) {
        return attempt.exceptionallyCompose(thrown -> {
            if (!(Futures.cause(thrown) instanceof StreamException.ConditionFailed conflict)) {
                return CompletableFuture.failedFuture(thrown);
            }
            if (inDoubt) {
                throw unknownOutcome(conflict);
            }
            if (conflictsLeft == 0) {
                throw new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "too many streams are being changed concurrently; retry the request",
                        conflict);
            }
            return sendAgainOnConflict(send(call.apply(conflict.actual())), call, conflictsLeft - 1);
        });
    }

    /**
     * Converts a failure for the caller. The outcome is reported as unknown if an earlier attempt may have been
     * applied, or may still be applied.
     */
    CompletableFuture<T> failure(Throwable thrown) {
        StreamException failure = Failures.from(thrown);
        return CompletableFuture.failedFuture(
                inDoubt && failure.outcome() == Outcome.NOT_APPLIED ? unknownOutcome(failure) : failure);
    }

    private static StreamException unknownOutcome(StreamException refusal) {
        return new StreamException.Unavailable(
                Outcome.UNKNOWN,
                "a proxy that did not respond may have applied the request, and the retry failed with %s; check the stream before you retry"
                        .formatted(refusal.code()),
                refusal);
    }
}
