package io.daybook.stream.writer;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total size of the request queues of all writers of one client. A nearly empty queue may always accept a
 * request, so a busy writer cannot block the others. Thread-safe.
 */
final class QueueBudget {
    // The bytes in each queue that do not count towards the limit.
    private static final long LITTLE = 512 * 1024;

    private final long max;
    // The total of all queues, without their exempt bytes.
    private final AtomicLong taken = new AtomicLong();

    QueueBudget(long max) {
        this.max = max;
    }

    /** Creates a budget of a quarter of the maximum heap size. */
    static QueueBudget ofHeap() {
        return new QueueBudget(Runtime.getRuntime().maxMemory() / 4);
    }

    /** Returns whether a queue that holds {@code bytes} may accept another request. */
    boolean allowsMore(long bytes) {
        return bytes <= LITTLE || taken.get() < max;
    }

    /** Records that the size of one queue has changed from {@code before} to {@code after}. */
    void changed(long before, long after) {
        long more = Math.max(after - LITTLE, 0) - Math.max(before - LITTLE, 0);
        if (more != 0) {
            taken.addAndGet(more);
        }
    }
}
