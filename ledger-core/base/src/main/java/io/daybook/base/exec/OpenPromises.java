package io.daybook.base.exec;

import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The promises of one loop that are not complete yet. When the loop ends they fail, since nobody else would ever tell those who wait for them.
 *
 * <p><b>Threads.</b> {@link #add} is safe from any thread; the rest belongs to the loop.
 *
 * <p>The links are fields of the promises, because one is made and completed for every entry. What other threads made is taken over when the loop next
 * removes one.
 */
public final class OpenPromises {
    private final Loop loop;
    private final Promise<?> ring; // a mark: its newer is the oldest one, its older the newest
    private final AtomicReference<@Nullable Promise<?>> arrived =
            new AtomicReference<>(); // newest first; the mark after the end
    private @Nullable RejectedExecutionException ended;

    public OpenPromises(Loop loop) {
        this.loop = loop;
        this.ring = new Promise<>(loop);
        ring.older = ring;
        ring.newer = ring;
    }

    /** Keeps {@code promise} until it is removed. After the end it fails at once. */
    public void add(Promise<?> promise) {
        if (loop.inLoop()) {
            if (ended == null) {
                link(promise);
            } else {
                promise.completeExceptionally(promise.onLoopEnded(ended));
            }
            return;
        }
        Promise<?> before = arrived.get();
        promise.newer = ring; // in here, though not in the ring yet
        promise.older = before;
        while (before != ring && !arrived.compareAndSet(before, promise)) {
            before = arrived.get();
            promise.older = before;
        }
        if (before == ring) {
            promise.newer = null;
            promise.completeExceptionally(
                    promise.onLoopEnded(new RejectedExecutionException(loop.name() + " has ended")));
        }
    }

    /** Forgets a promise that is being completed. */
    public void remove(Promise<?> promise) {
        if (arrived.get() != null && ended == null) {
            takeArrived(null);
        }
        unlink(promise);
    }

    /** Fails all, the oldest first, and from now on every new one. {@code why} is also what a task gets that comes too late. */
    public void end(RejectedExecutionException why) {
        if (ended != null) {
            return;
        }
        takeArrived(ring);
        ended = why;
        for (Promise<?> oldest = next(ring); oldest != ring; oldest = next(ring)) {
            unlink(oldest);
            oldest.completeExceptionally(oldest.onLoopEnded(why));
        }
    }

    private void takeArrived(@Nullable Promise<?> instead) {
        Promise<?> oldestFirst = null;
        for (Promise<?> p = arrived.getAndSet(instead); p != null; ) {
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
        Promise<?> newest = Objects.requireNonNull(ring.older);
        promise.older = newest;
        promise.newer = ring;
        newest.newer = promise;
        ring.older = promise;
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
