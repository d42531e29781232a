package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import java.util.ArrayDeque;

/** Lets so many bytes a second pass, and two seconds' worth at once. What comes faster waits in its order, for a second at most. Belongs to the loop. */
final class RateLimit {
    private static final double NANOS = 1e9;
    private static final long BURST_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 1_000_000_000;
    private static final int REQUEST_BYTES = 256; // what a request costs beside its content

    private final long bytesPerSecond;
    private final Loop loop;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private long paidNanos; // when the rate will have caught up with what has passed

    /** @param bytesPerSecond 0: any */
    RateLimit(long bytesPerSecond, Loop loop) {
        this.bytesPerSecond = bytesPerSecond;
        this.loop = loop;
        this.paidNanos = loop.clock().nanos();
    }

    /** Does {@code step} now or soon. False, and nothing is done, if it would have to wait for too long. */
    boolean pass(long bytes, Runnable step) {
        if (bytesPerSecond == 0) {
            step.run();
            return true;
        }
        long now = loop.clock().nanos();
        long wait = Math.max(paidNanos, now) - now - BURST_NANOS;
        if (wait > WAIT_NANOS_MAX) {
            return false;
        }
        paidNanos = Math.max(paidNanos, now) + cost(bytes);
        if (wait <= 0 && waiting.isEmpty()) {
            step.run();
        } else {
            waiting.add(step);
            loop.schedule(Math.max(0, wait), () -> waiting.remove().run());
        }
        return true;
    }

    /** What has passed here went no further. */
    void giveBack(long bytes) {
        if (bytesPerSecond > 0) {
            paidNanos -= cost(bytes);
        }
    }

    private long cost(long bytes) {
        return (long) ((bytes + REQUEST_BYTES) * NANOS / bytesPerSecond);
    }

    /** Whether a new one would do the same. */
    boolean isIdle() {
        return waiting.isEmpty() && paidNanos <= loop.clock().nanos();
    }
}
