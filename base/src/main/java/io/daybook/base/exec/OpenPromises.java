package io.daybook.base.exec;

import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the incomplete promises of one loop, and fails them when the loop stops, so that no caller waits forever.
 *
 * <p>The promises form an intrusive doubly linked list, which avoids allocating a list node for each promise. Promises
 * created by other threads go onto a lock-free stack first, and are moved to the list when the loop next removes a
 * promise.
 *
 * <p>Thread safety: {@link #add} may be called from any thread. The other methods must be called on the loop.
 */
public final class OpenPromises {
    private final Loop loop;
    // The sentinel of the circular list. Its "newer" link is the oldest promise, and its "older" link the newest.
    private final Promise<?> sentinel;
    // The stack of promises added by other threads, newest first. Set to the sentinel once the loop has stopped.
    private final AtomicReference<@Nullable Promise<?>> incoming = new AtomicReference<>();
    private @Nullable RejectedExecutionException stopReason;

    public OpenPromises(Loop loop) {
        this.loop = loop;
        this.sentinel = new Promise<>(loop);
        sentinel.older = sentinel;
        sentinel.newer = sentinel;
    }

    /** Tracks {@code promise} until it is removed. If the loop has stopped, fails it immediately. */
    public void add(Promise<?> promise) {
        if (loop.inLoop()) {
            if (stopReason == null) {
                link(promise);
            } else {
                promise.completeExceptionally(promise.onLoopEnded(stopReason));
            }
            return;
        }
        Promise<?> before = incoming.get();
        // A non-null link marks the promise as tracked, although it is not in the list yet.
        promise.newer = sentinel;
        promise.older = before;
        while (before != sentinel && !incoming.compareAndSet(before, promise)) {
            before = incoming.get();
            promise.older = before;
        }
        if (before == sentinel) {
            promise.newer = null;
            promise.completeExceptionally(
                    promise.onLoopEnded(new RejectedExecutionException(loop.name() + " has ended")));
        }
    }

    /** Stops tracking a promise that is being completed. */
    public void remove(Promise<?> promise) {
        if (incoming.get() != null && stopReason == null) {
            drainIncoming(null);
        }
        unlink(promise);
    }

    /**
     * Fails all tracked promises, oldest first, and all that are added later. {@code reason} is also the exception with
     * which the stopped loop rejects tasks.
     */
    public void end(RejectedExecutionException reason) {
        if (stopReason != null) {
            return;
        }
        drainIncoming(sentinel);
        stopReason = reason;
        for (Promise<?> oldest = next(sentinel); oldest != sentinel; oldest = next(sentinel)) {
            unlink(oldest);
            oldest.completeExceptionally(oldest.onLoopEnded(reason));
        }
    }

    private void drainIncoming(@Nullable Promise<?> replacement) {
        Promise<?> oldestFirst = null;
        for (Promise<?> p = incoming.getAndSet(replacement); p != null; ) {
            Promise<?> following = p.older;
            p.older = oldestFirst;
            oldestFirst = p;
            p = following;
        }
        while (oldestFirst != null) {
            Promise<?> following = oldestFirst.older;
            link(oldestFirst);
            oldestFirst = following;
        }
    }

    private void link(Promise<?> promise) {
        Promise<?> newest = Objects.requireNonNull(sentinel.older);
        promise.older = newest;
        promise.newer = sentinel;
        newest.newer = promise;
        sentinel.older = promise;
    }

    private static void unlink(Promise<?> promise) {
        Promise<?> older = promise.older;
        Promise<?> newer = promise.newer;
        if (older != null && newer != null) {
            older.newer = newer;
            newer.older = older;
            promise.older = null;
            promise.newer = null;
        }
    }

    private static Promise<?> next(Promise<?> promise) {
        return Objects.requireNonNull(promise.newer);
    }
}
