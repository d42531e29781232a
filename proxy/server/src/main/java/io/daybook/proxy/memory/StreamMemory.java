package io.daybook.proxy.memory;

import io.daybook.base.metrics.Metrics;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap for the state of the streams that a proxy owns or that its clients follow. What they use is taken from the budgets for
 * responses and for readers, each of which keeps at least half of its capacity.
 *
 * <p>Thread safety: guarded by this.
 */
public final class StreamMemory {
    /** The heap that an owned stream takes, with its writer and open ledger. */
    public static final long OWNED_BYTES = 12 << 10;

    /** The heap that a followed stream takes without its records, and that each of its followers adds. */
    public static final long FOLLOWED_BYTES = 20 << 10;

    public static final long FOLLOWER_BYTES = 1 << 10;

    private static final String NAME = "streams";

    private final List<MemoryBudget> lenders;
    private final long capacity;
    private final AtomicLong rejections = new AtomicLong();
    private long owned;
    private long followed;

    StreamMemory(MemoryBudget responses, MemoryBudget readers) {
        this.lenders = List.of(responses, readers);
        this.capacity = Math.min(responses.capacity(), readers.capacity());
    }

    /** Charges a stream that is being acquired, or returns false. */
    public boolean tryOwn() {
        synchronized (this) {
            // The first stream always fits, so that a tiny budget does not stop all appends.
            if (owned > 0 && used() + OWNED_BYTES > capacity) {
                return false;
            }
            owned += OWNED_BYTES;
        }
        return borrow(OWNED_BYTES);
    }

    public void releaseOwned() {
        synchronized (this) {
            owned -= OWNED_BYTES;
        }
        borrow(-OWNED_BYTES);
    }

    /** Charges a follower, or returns false. Followers leave a quarter of the capacity to appends. */
    public boolean tryFollow(long bytes) {
        synchronized (this) {
            if (followed > 0 && (used() + bytes > capacity || followed + bytes > capacity / 4 * 3)) {
                return false;
            }
            followed += bytes;
        }
        return borrow(bytes);
    }

    public void releaseFollowed(long bytes) {
        synchronized (this) {
            followed -= bytes;
        }
        borrow(-bytes);
    }

    private boolean borrow(long bytes) {
        lenders.forEach(budget -> budget.lend(bytes / lenders.size()));
        return true;
    }

    private synchronized long used() {
        return owned + followed;
    }

    /** Returns how many owned streams should be released, so that an eighth of the capacity is free for new ones. */
    public synchronized long excessStreams() {
        return Math.max(0, (used() - capacity / 8 * 7) / OWNED_BYTES);
    }

    /** Counts a rejection, and returns the failure of the request. */
    public StreamException rejection() {
        rejections.incrementAndGet();
        return new StreamException.Throttled(
                "the proxy is overloaded: its memory for streams in use is exhausted; retry later, add a proxy, or raise its heap");
    }

    void register(Metrics metrics) {
        metrics.gauge("daybook.proxy.memory.limit.bytes", () -> capacity, "budget", NAME);
        metrics.gauge("daybook.proxy.memory.used.bytes", this::used, "budget", NAME);
        metrics.counter("daybook.proxy.memory.rejections", rejections::get, "budget", NAME);
    }
}
