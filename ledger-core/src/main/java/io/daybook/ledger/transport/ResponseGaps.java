package io.daybook.ledger.transport;

import io.daybook.ledger.BookieId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Measures for how long each bookie has sent nothing although a response was due. All connections of a client share
 * the measurement, so that each loop need not wait for a hung bookie to learn of it.
 *
 * <p>Thread safety: may be called from any thread. A race can misjudge a gap until the next request or response, which
 * affects only grace periods and the order in which bookies are tried.
 */
public final class ResponseGaps {
    /** A bookie that is avoided gets no chance to respond, so its gap ends this long after the last request. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A connection that fails after a shorter gap was refused or closed by the bookie, and has not timed out. */
    private static final long TIMEOUT_MIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Only one request in this period is recorded, so that the others, and their responses, write nothing to the memory
     * that the loops share. A gap can therefore begin late, but never early.
     */
    private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Map<BookieId, Gap> gaps = new ConcurrentHashMap<>();

    Gap of(BookieId bookie) {
        return gaps.computeIfAbsent(bookie, absent -> new Gap());
    }

    /** The time since the first request that followed a bookie's last response. */
    static final class Gap {
        private volatile boolean open;
        private volatile long sinceNanos;
        private volatile long lastRequestNanos;

        void onRequest(long nowNanos) {
            if (Math.abs(nowNanos - lastRequestNanos) < RESOLUTION_NANOS) {
                return;
            }
            if (!isOpen(nowNanos)) {
                sinceNanos = nowNanos;
                lastRequestNanos = nowNanos;
                open = true;
            } else {
                lastRequestNanos = nowNanos;
            }
        }

        void onConnectionFailed(long nowNanos) {
            if (nanos(nowNanos) < TIMEOUT_MIN_NANOS) {
                end();
            }
        }

        void end() {
            if (open) {
                open = false;
            }
        }

        long nanos(long nowNanos) {
            return isOpen(nowNanos) ? Math.max(0, nowNanos - sinceNanos) : 0;
        }

        private boolean isOpen(long nowNanos) {
            return open && nowNanos - lastRequestNanos < EXPIRY_NANOS;
        }
    }
}
