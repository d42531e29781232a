package io.daybook.ledger.write;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import java.util.ArrayDeque;

/**
 * The queue of application threads that are blocked in an ordered append because the writer's window is full.
 *
 * <p>The loop reserves window space on behalf of each thread, in arrival order, before it wakes the thread. A large
 * entry therefore cannot be starved by small ones. The queue has at most one element per blocked thread.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class BackPressure {
    private final WriterProgress progress;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    /** A blocked append. {@code reserved} completes when space is reserved, and is cancelled by an interrupt. */
    private record Waiter(int bytes, Promise<Void> reserved) {}

    BackPressure(WriterProgress progress) {
        this.progress = progress;
    }

    void add(int bytes, Promise<Void> reserved) {
        waiters.add(new Waiter(bytes, reserved));
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    /**
     * Wakes as many threads as the window has space for. No thread is woken until an eighth of the window is free, so
     * that a fast producer blocks once per batch of entries instead of once per entry.
     */
    void admit() {
        for (Waiter next = waiters.peek(); next != null; next = waiters.peek()) {
            if (!next.reserved.isDone()) {
                if (!progress.hasHeadroom() || !progress.reserve(next.bytes)) {
                    return;
                }
                if (!next.reserved.complete(null)) {
                    progress.release(next.bytes);
                }
            }
            waiters.remove();
        }
    }

    /** Wakes all threads and fails their appends. */
    void failAll(LedgerException failure) {
        while (!waiters.isEmpty()) {
            waiters.remove().reserved.completeExceptionally(failure);
        }
    }
}
