package io.daybook.bookie.journal;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The queue of appends that wait for the journal, bounded in bytes. Any loop may add appends, and only the journal loop
 * removes them.
 *
 * <p>The queue also tracks whether the journal loop is awake, so that only the first append of a burst has to wake it.
 */
final class AppendQueue {
    private static final int CHUNK_ELEMENTS = 1024;
    // Fences and keys may exceed the limit by this many bytes (R31).
    private static final long RESERVE_BYTES = 1 << 20;

    private final MpscUnboundedArrayQueue<PendingAppend> waiting = new MpscUnboundedArrayQueue<>(CHUNK_ELEMENTS);
    // Appends that were put back, and precede all waiting ones. Used only on the journal loop.
    private final ArrayDeque<PendingAppend> returned = new ArrayDeque<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong rejectedCount = new AtomicLong();
    private final AtomicBoolean awake = new AtomicBoolean();
    private final long bytesMax;

    AppendQueue(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Adds an append, or returns false if the queue is full. May be called from any loop. */
    boolean offer(PendingAppend append) {
        int charge = append.charge();
        long limit = append.mayUseReserve() ? bytesMax + RESERVE_BYTES : bytesMax;
        long newTotal = bytes.addAndGet(charge);
        if (newTotal > limit && newTotal > charge) {
            // An empty queue accepts an append of any size. Otherwise an oversized append could never succeed.
            bytes.addAndGet(-charge);
            rejectedCount.incrementAndGet();
            return false;
        }
        waiting.offer(append);
        return true;
    }

    /** Returns true if the journal is asleep and the caller must wake it. May be called from any loop. */
    boolean mustWake() {
        return !awake.get() && awake.compareAndSet(false, true);
    }

    /** Returns the next append without removing it, or null if the queue is empty. */
    @Nullable
    PendingAppend peek() {
        return returned.isEmpty() ? waiting.peek() : returned.peek();
    }

    /** Removes the next append. Its bytes count towards the limit until {@link #releaseBytes} is called. */
    void remove() {
        if (returned.poll() == null) {
            waiting.poll();
        }
    }

    /** Returns removed appends to the head of the queue, in the given order, even if that exceeds the limit. */
    void putBack(List<PendingAppend> appends) {
        for (int i = appends.size() - 1; i >= 0; i--) {
            returned.addFirst(appends.get(i));
            bytes.addAndGet(appends.get(i).charge());
        }
    }

    /** Subtracts the bytes of removed appends from the size of the queue. */
    void releaseBytes(long charge) {
        bytes.addAndGet(-charge);
    }

    /**
     * Marks the journal as asleep. Returns false if an append has arrived meanwhile; the journal must then poll again.
     */
    boolean sleep() {
        awake.set(false);
        return waiting.isEmpty() || !mustWake();
    }

    /** Returns the number of queued bytes. May be called from any thread. */
    long bytes() {
        return bytes.get();
    }

    /** Returns the total number of appends rejected because the queue was full. May be called from any thread. */
    long rejectedCount() {
        return rejectedCount.get();
    }
}
