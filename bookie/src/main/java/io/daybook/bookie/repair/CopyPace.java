package io.daybook.bookie.repair;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Throttles the copying of entries by all repairs on one bookie, so that clients keep their share of disks and network.
 *
 * <p>There are two limits. The configured copy rate limits the bytes per second. An adaptive window limits the number
 * of copies in flight: if the average copy takes longer than the fastest recent one, requests are queuing somewhere,
 * and the window shrinks.
 *
 * <p>Thread safety: confined to its loop.
 */
final class CopyPace {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long BYTES_MAX = 4 << 20;
    private static final int ENTRIES_MAX = 256;
    // The number of copies that the window allows to queue. Without this margin it could not grow when capacity becomes
    // free.
    private static final int QUEUED = 4;
    // Copying may run this far ahead of the configured rate. Otherwise every entry would need a timer.
    private static final long CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    // The length of a period in which the minimum latency is measured. The current and the previous period count.
    private static final long FASTEST_NANOS = 10 * SECOND_NANOS;

    private final Loop loop;
    private final double nanosPerByte;
    private final Deque<Runnable> waiting = new ArrayDeque<>();

    private double room = QUEUED;
    private int open;
    private long paidUntilNanos;
    private boolean resting;

    // The copies that have completed since the window was last resized.
    private int copied;
    private long copiedBytes;
    private long copiedNanos;

    private long fastestUntilNanos;
    private long fastestNanos = Long.MAX_VALUE;
    private long fastestBefore = Long.MAX_VALUE;

    CopyPace(DataSize perSecond, Loop loop) {
        this.loop = loop;
        this.nanosPerByte = (double) SECOND_NANOS / perSecond.bytes();
        this.paidUntilNanos = loop.clock().nanos();
        this.fastestUntilNanos = paidUntilNanos + FASTEST_NANOS;
    }

    /**
     * Acquires a permit to copy one entry. The caller must return it with {@link #copied} or {@link #left}.
     *
     * @param onAvailable called when a permit is available again, if this call returns false
     * @return whether the permit was acquired
     */
    boolean enter(Runnable later) {
        if (free()) {
            open++;
            return true;
        }
        waiting.add(later);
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
        paidUntilNanos = Math.max(now, paidUntilNanos) + (long) (bytes * nanosPerByte);
        copied++;
        copiedBytes += bytes;
        copiedNanos += nanos;
        if (now - fastestUntilNanos >= 0) {
            fastestUntilNanos = now + FASTEST_NANOS;
            fastestBefore = fastestNanos;
            fastestNanos = nanos;
        }
        fastestNanos = Math.min(fastestNanos, nanos);
        if (copied >= room) {
            reckon();
        }
        left(1);
    }

    /** Releases the permits of {@code entries} entries without recording their latency. */
    void left(int entries) {
        open -= entries;
        admit();
    }

    /**
     * Moves the window halfway to its target: the number of copies that would be in flight without queuing, plus a
     * margin.
     */
    private void reckon() {
        double unhindered = room * Math.min(fastestNanos, fastestBefore) * copied / Math.max(1, copiedNanos);
        double most = Math.min(ENTRIES_MAX, (double) BYTES_MAX * copied / Math.max(1, copiedBytes));
        room = Math.max(1, Math.min(most, (room + unhindered + QUEUED) / 2));
        copied = 0;
        copiedBytes = 0;
        copiedNanos = 0;
    }

    private boolean free() {
        long pause = paidUntilNanos - loop.clock().nanos();
        if (pause > CREDIT_NANOS && !resting) {
            resting = true;
            loop.schedule(pause, () -> {
                resting = false;
                admit();
            });
        }
        return !resting && open < room;
    }

    private void admit() {
        while (!waiting.isEmpty() && free()) {
            waiting.remove().run();
        }
    }
}
