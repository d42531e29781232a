package io.daybook.base.exec;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Carries items from any thread to one loop in the order they were put, with one wake-up however many are waiting. Bounded by its
 * users, who reserve room before they put.
 */
public final class HandOver<T> {
    private static final Link<?> CLOSED = new Link<>("");

    private final Loop loop;
    private final AtomicReference<@Nullable Link<?>> newest =
            new AtomicReference<>(); // the rest behind it, newest to oldest

    public HandOver(Loop loop) {
        this.loop = loop;
    }

    /**
     * Adds an item; true if nobody has been woken for what is there: the caller must wake the loop. Any thread. Throws RejectedExecutionException once
     * closed.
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

    /** Takes all items; the oldest comes first in the chain, null if there are none. The loop only. */
    @SuppressWarnings("unchecked") // only put adds links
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

    /** Takes no more items, unless some are waiting: false then. The loop only, for the last time. */
    boolean closeIfEmpty() {
        return newest.compareAndSet(null, CLOSED);
    }

    /** Drops what is waiting and takes no more. The loop only, for the last time. */
    void close() {
        newest.set(CLOSED);
    }

    /** One item in a chain. */
    public static final class Link<T> {
        private final T item;
        private @Nullable Link<?> next;

        private Link(T item) {
            this.item = item;
        }

        public T item() {
            return item;
        }

        @SuppressWarnings("unchecked") // a chain is of one hand-over
        public @Nullable Link<T> next() {
            return (Link<T>) next;
        }
    }
}
