package io.daybook.bookie.repair;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Throttles the copying of entries by all repairs on one bookie, so that clients keep their share of disks and network.
 *
 * <p>The configured copy rate limits the bytes per second. If copies take longer than the fastest recent one, requests
 * are queuing somewhere, which has two effects. The window, which limits the number of copies in flight, shrinks. And
 * copying pauses in proportion to the delay, because even a small window would keep the bottleneck busy all the time.
 * The copies that start together after a pause share network writes and journal syncs, so each costs less.
 *
 * <p>Thread safety: confined to its loop.
 */
final class CopyThrottle {
    /** The number of copies in flight while the size of their entries is unknown. */
    static final int INITIAL_WINDOW = 4;

    /** The window shrinks so that about this many bytes are in flight. */
    static final long MAX_BYTES_IN_FLIGHT = 4 << 20;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_ENTRIES_IN_FLIGHT = 256;
    // The window allows this many copies to wait in queues. Without this margin, the window could not grow when
    // capacity becomes free.
    private static final int QUEUE_MARGIN = 32;
    // A window of copies takes at least this multiple of their average queuing delay. If a bottleneck serves one copy
    // at a time, that delay is half of its busy time, so it stays idle for about half of the time.
    private static final int QUEUING_DELAY_FACTOR = 4;
    // Longer delays count as this much, so that a timeout in one repair does not stall the others.
    private static final long QUEUING_DELAY_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    // Copying may run this far ahead of the configured rate. Otherwise every entry would need a timer.
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    // The minimum latency is measured in periods of this length. The throttle uses the minimum of the current and the
    // previous period.
    private static final long LATENCY_PERIOD_NANOS = 10 * SECOND_NANOS;

    private final Loop loop;
    private final double nanosPerByte;
    private final Deque<Runnable> waiters = new ArrayDeque<>();

    private double window = INITIAL_WINDOW;
    private int inFlight;
    private long rateLimitedUntilNanos;
    private boolean rateLimited;

    // The copies that have completed since the window was last resized.
    private int copied;
    private long copiedBytes;
    private long copiedNanos;

    private long periodEndNanos;
    private long minLatencyNanos = Long.MAX_VALUE;
    private long previousMinLatencyNanos = Long.MAX_VALUE;

    CopyThrottle(DataSize perSecond, Loop loop) {
        this.loop = loop;
        this.nanosPerByte = (double) SECOND_NANOS / perSecond.bytes();
        this.rateLimitedUntilNanos = loop.clock().nanos();
        this.periodEndNanos = rateLimitedUntilNanos + LATENCY_PERIOD_NANOS;
    }

    /**
     * Acquires a permit to copy one entry. The caller must return it with {@link #copied} or {@link #release}.
     *
     * @param onAvailable called when a permit is available again, if this call returns false
     * @return whether the permit was acquired
     */
    boolean tryAcquire(Runnable onAvailable) {
        if (hasCapacity()) {
            inFlight++;
            return true;
        }
        waiters.add(onAvailable);
        return false;
    }

    /**
     * Releases the permit of an entry that was copied.
     *
     * @param bytes the number of bytes written
     * @param nanos the time since the permit was acquired
     */
    void copied(long bytes, long nanos) {
        long now = loop.clock().nanos();
        copied++;
        copiedBytes += bytes;
        copiedNanos += nanos;
        if (now - periodEndNanos >= 0) {
            periodEndNanos = now + LATENCY_PERIOD_NANOS;
            previousMinLatencyNanos = minLatencyNanos;
            minLatencyNanos = nanos;
        }
        minLatencyNanos = Math.min(minLatencyNanos, nanos);
        long queuingNanos = Math.min(QUEUING_DELAY_MAX_NANOS, nanos - baseLatencyNanos());
        // Large entries keep the window below the margin. Their delay is mostly transfer time, so it counts less.
        double pauseNanos = QUEUING_DELAY_FACTOR * queuingNanos / Math.max(window, QUEUE_MARGIN);
        double costNanos = Math.max(bytes * nanosPerByte, pauseNanos);
        rateLimitedUntilNanos = Math.max(now, rateLimitedUntilNanos) + (long) costNanos;
        if (copied >= window) {
            resizeWindow();
        }
        // More entries of this size may follow, so do not wait for the average to rise.
        window = Math.max(1, Math.min(window, (double) MAX_BYTES_IN_FLIGHT / Math.max(1, bytes)));
        release(1);
    }

    /** Releases the permits of {@code entries} entries without recording their latency. */
    void release(int entries) {
        inFlight -= entries;
        wakeWaiters();
    }

    /**
     * Moves the window halfway to its target: the number of copies that would be in flight without queuing, plus a
     * margin.
     */
    private void resizeWindow() {
        double withoutQueuing = window * baseLatencyNanos() * copied / Math.max(1, copiedNanos);
        double limit =
                Math.min(MAX_ENTRIES_IN_FLIGHT, (double) MAX_BYTES_IN_FLIGHT * copied / Math.max(1, copiedBytes));
        window = Math.max(1, Math.min(limit, (window + withoutQueuing + QUEUE_MARGIN) / 2));
        copied = 0;
        copiedBytes = 0;
        copiedNanos = 0;
    }

    /** Returns the latency of a copy that waits in no queue. */
    private long baseLatencyNanos() {
        return Math.min(minLatencyNanos, previousMinLatencyNanos);
    }

    private boolean hasCapacity() {
        long delayNanos = rateLimitedUntilNanos - loop.clock().nanos();
        if (delayNanos > BURST_NANOS && !rateLimited) {
            rateLimited = true;
            loop.schedule(delayNanos, () -> {
                rateLimited = false;
                wakeWaiters();
            });
        }
        return !rateLimited && inFlight < window;
    }

    private void wakeWaiters() {
        while (!waiters.isEmpty() && hasCapacity()) {
            waiters.remove().run();
        }
    }
}
