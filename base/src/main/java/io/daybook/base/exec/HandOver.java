package io.daybook.base.exec;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free queue from any number of threads to one loop. It preserves insertion order, and needs only one wake-up
 * for a whole batch of items.
 *
 * <p>The queue is unbounded. Callers must limit their own usage before they add items.
 */
public final class HandOver<T> {
    private static final Link<?> CLOSED = new Link<>("");

    private final Loop loop;
    // The top of a linked stack of the items, ordered from newest to oldest.
    private final AtomicReference<@Nullable Link<?>> newest = new AtomicReference<>();

    public HandOver(Loop loop) {
        this.loop = loop;
    }

    /**
     * Adds an item. May be called from any thread.
     *
     * @return true if the queue was empty, in which case the caller must wake the loop
     * @throws RejectedExecutionException if the queue is closed
     */
    public boolean put(T item) {
        Link<T> link = new Link<>(item);
        Link<?> before;
        do {
            before = newest.get();
            if (before == CLOSED) {
                throw new RejectedExecutionException(loop.name() + " is closed");
            }
            link.next = before;
        } while (!newest.compareAndSet(before, link));
        return before == null;
    }

    public boolean isEmpty() {
        return newest.get() == null;
    }

    /** Removes all items, and returns them as a linked list, oldest first, or null if there are none. Loop only. */
    // Only put() adds links, and they all hold a T.
    @SuppressWarnings("unchecked")
    public @Nullable Link<T> takeAll() {
        if (isEmpty()) {
            return null;
        }
        Link<T> link = (Link<T>) newest.getAndSet(null);
        Link<T> oldestFirst = null;
        while (link != null) {
            Link<T> next = link.next();
            link.next = oldestFirst;
            oldestFirst = link;
            link = next;
        }
        return oldestFirst;
    }

    /** Closes the queue if it is empty, and returns whether it did. Must be called on the loop. */
    boolean closeIfEmpty() {
        return newest.compareAndSet(null, CLOSED);
    }

    /** Discards all items and closes the queue. Must be called on the loop. */
    void close() {
        newest.set(CLOSED);
    }

    /** A node of the linked list of items. */
    public static final class Link<T> {
        private final T item;
        private @Nullable Link<?> next;

        private Link(T item) {
            this.item = item;
        }

        public T item() {
            return item;
        }

        // All links of a list come from the same queue.
        @SuppressWarnings("unchecked")
        public @Nullable Link<T> next() {
            return (Link<T>) next;
        }
    }
}
