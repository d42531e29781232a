package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.ends.EndOffsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchRequestData;

/**
 * Chooses the check with which one fetch rules out an unnoticed new owner. A check is a round trip to every bookie,
 * which would take longer than the rest of a fetch whose records are buffered.
 *
 * <pre>
 * RECENT   -> STARTED  a partition may reach its end, which only a check that started after the fetch can confirm
 * DEFERRED -> STARTED  the fetch has something to send
 * </pre>
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class OwnerConfirmation {
    private enum State {
        /** All partitions are catching up, so the last check of any fetch suffices. */
        RECENT,
        /** The check waits for other fetches to share it. */
        DEFERRED,
        STARTED
    }

    private final EndOffsets ends;
    private final Runnable onResult;
    private State state;
    private CompletableFuture<Boolean> result;

    /**
     * @param catchingUp whether all partitions of the fetch are catching up
     * @param onResult called on any thread when a result that was not available immediately has arrived
     */
    OwnerConfirmation(EndOffsets ends, FetchRequestData fetch, boolean catchingUp, Runnable onResult) {
        this.ends = ends;
        this.onResult = onResult;
        if (catchingUp && ends.areOwnersRecentlyConfirmed()) {
            state = State.RECENT;
            result = CompletableFuture.completedFuture(true);
        } else if (ends.deferredCheck().shouldDefer(fetch.minBytes(), Duration.ofMillis(fetch.maxWaitMs()))) {
            state = State.DEFERRED;
            result = observe(ends.deferredCheck().next(), onResult);
        } else {
            state = State.STARTED;
            result = observe(ends.confirmOwners(), onResult);
        }
    }

    private static CompletableFuture<Boolean> observe(CompletableFuture<Boolean> check, Runnable onResult) {
        if (!check.isDone()) {
            check.whenComplete((confirmed, failure) -> onResult.run());
        }
        return check;
    }

    /** Returns whether the result is that of a check from before the fetch. */
    boolean isRecent() {
        return state == State.RECENT;
    }

    boolean isDeferred() {
        return state == State.DEFERRED;
    }

    /** Starts the fetch's own check now, unless it has started. */
    void start() {
        switch (state) {
            case RECENT -> result = observe(ends.confirmOwners(), onResult);
            case DEFERRED -> ends.deferredCheck().expedite();
            case STARTED -> {}
        }
        state = State.STARTED;
    }

    boolean isDone() {
        return result.isDone();
    }

    /** Returns the result of {@link EndOffsets#confirmOwners}. The check must be {@linkplain #isDone done}. */
    boolean isConfirmed() {
        return result.join();
    }
}
