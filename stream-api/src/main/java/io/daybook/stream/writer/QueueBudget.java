package io.daybook.stream.writer;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total size of the request queues of all writers of one client. A nearly empty queue may always accept a
 * request, so a busy writer cannot block the others. Thread-safe.
 */
final class QueueBudget {
    // The bytes in each queue that do not count towards the limit.
    private static final long EXEMPT_BYTES = 512 * 1024;

    private final long max;
    // The total of all queues, without their exempt bytes.
    private final AtomicLong usedBytes = new AtomicLong();

    QueueBudget(long max) {
        this.max = max;
    }

    /** Creates a budget of a quarter of the maximum heap size. */
    static QueueBudget ofHeap() {
        return new QueueBudget(Runtime.getRuntime().maxMemory() / 4);
    }

    /** Returns whether a queue that holds {@code bytes} may accept another request. */
    boolean allowsMore(long bytes) {
        return bytes <= EXEMPT_BYTES || usedBytes.get() < max;
    }

    /** Records that the size of one queue has changed from {@code before} to {@code after}. */
    void changed(long before, long after) {
        long delta = Math.max(after - EXEMPT_BYTES, 0) - Math.max(before - EXEMPT_BYTES, 0);
        if (delta != 0) {
            usedBytes.addAndGet(delta);
        }
    }
}
