package io.daybook.proxy.owned;

import io.daybook.base.metrics.Metrics;
import io.daybook.stream.StreamException;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits the requests that wait for a name to be resolved or for a stream to be acquired, on all loops together.
 *
 * <p>Thread safety: guarded by this. Requests for a stream that is already owned do not take the lock.
 */
final class WaitingBudget {
    private static final long BYTES_MAX = 64 << 20;
    private static final int LOOKUPS_MAX = 100_000;

    private final LongAdder rejections = new LongAdder();
    private long bytes;
    private int lookups;

    WaitingBudget(Metrics metrics) {
        metrics.counter("daybook.proxy.refused", rejections::sum, "limit", "waiting");
    }

    /** Charges a waiting request, or returns false if it does not fit. */
    synchronized boolean tryReserve(long size) {
        if (bytes + charge(size) > BYTES_MAX) {
            return false;
        }
        bytes += charge(size);
        return true;
    }

    /** Charges a request that must be admitted, even above the limit. */
    synchronized void reserve(long size) {
        bytes += charge(size);
    }

    synchronized void release(long size) {
        bytes -= charge(size);
    }

    /** Caps the charge of a request, because a batch of a Kafka producer can be larger than the whole budget. */
    private static long charge(long size) {
        return Math.min(size, BYTES_MAX / 2);
    }

    /** Charges a request that waits for its name to be resolved, or returns false if it does not fit. */
    synchronized boolean tryReserveLookup(long size) {
        if (lookups == LOOKUPS_MAX || !tryReserve(size)) {
            return false;
        }
        lookups++;
        return true;
    }

    synchronized void releaseLookup(long size) {
        lookups--;
        release(size);
    }

    /** Counts a rejected request, and returns its failure. */
    StreamException reject(String stream) {
        rejections.increment();
        return new StreamException.Throttled(
                "too many requests are waiting for stream %s to become writable; retry shortly".formatted(stream));
    }
}
