package io.daybook.stream.writer;

import io.daybook.base.exec.HandOver;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Hands requests from any thread to the stream's loop, one wake-up for all that arrive before the loop gets to them, and bounds their bytes.
 *
 * <p><b>Threads.</b> {@link #offer}, {@link #writable} are safe from any thread; the rest belongs to the loop.
 */
final class RequestQueue {
    private final Loop loop;
    private final long bytesMax;
    private final QueueBudget budget;
    private final Runnable onArrival;

    private final HandOver<AppendRequest> arrived;
    private final AtomicLong bytes = new AtomicLong(); // handed in, not yet sent
    private final AtomicLong waitingBytes = new AtomicLong(); // of requests that wait for room

    private @Nullable ArrayDeque<AppendRequest> waiting; // for room; loop only, null until one has to
    private @Nullable ArrayDeque<Promise<Void>> writableWaiters; // loop only, null until somebody asks

    RequestQueue(Loop loop, long bytesMax, QueueBudget budget, Runnable onArrival) {
        this.loop = loop;
        this.bytesMax = bytesMax;
        this.budget = budget;
        this.onArrival = onArrival;
        this.arrived = new HandOver<>(loop);
    }

    /** Hands a request over; false if there is no room for it. Throws RejectedExecutionException once the loop has ended; {@link #take} has it then. */
    boolean offer(AppendRequest request, boolean force) {
        if (!reserve(request, force)) {
            return false;
        }
        if (arrived.put(request)) {
            loop.execute(onArrival);
        }
        return true;
    }

    /** Completes when at most half of the room is taken. */
    CompletableFuture<Void> writable() {
        if (roomy()) {
            return CompletableFuture.completedFuture(null);
        }
        Promise<Void> room = loop.promise();
        try {
            loop.execute(() -> {
                if (roomy()) {
                    room.complete(null);
                } else {
                    if (writableWaiters == null) {
                        writableWaiters = new ArrayDeque<>();
                    }
                    writableWaiters.add(room);
                }
            });
        } catch (RejectedExecutionException loopEnded) { // the writer has ended with it
            return CompletableFuture.completedFuture(null);
        }
        return room;
    }

    /** All that arrived, the oldest first. */
    HandOver.@Nullable Link<AppendRequest> take() {
        return arrived.takeAll();
    }

    /** Keeps a request that was taken and has no room yet; true if it must wait. */
    boolean park(AppendRequest request) {
        if (request.firstOffset != AppendRequest.WAITS_FOR_ROOM) {
            return false;
        }
        if (waiting == null) {
            waiting = new ArrayDeque<>();
        }
        if (waiting.isEmpty() && fits(request)) {
            admit(request);
            return false;
        }
        waiting.add(request);
        return true;
    }

    /** Whether requests wait for room. */
    boolean hasWaiting() {
        return waiting != null && !waiting.isEmpty();
    }

    /** The next request that has waited and fits now, or null. */
    @Nullable
    AppendRequest admitted() {
        AppendRequest request = waiting == null ? null : waiting.peek();
        if (waiting == null || request == null || !fits(request)) {
            return null;
        }
        waiting.remove();
        admit(request);
        return request;
    }

    /** A request waiting for room that will never get it, or null. */
    @Nullable
    AppendRequest expelled() {
        AppendRequest request = waiting == null ? null : waiting.poll();
        if (request != null) {
            add(waitingBytes, -request.size);
        }
        return request;
    }

    /** Gives room back and tells who waits for it. */
    void release(long size) {
        add(bytes, -size);
        if (writableWaiters != null && roomy()) {
            for (Promise<Void> waiter = writableWaiters.poll(); waiter != null; waiter = writableWaiters.poll()) {
                waiter.complete(null);
            }
        }
    }

    boolean roomy() {
        long now = bytes.get();
        return now <= bytesMax / 2 && budget.allowsMore(now);
    }

    private boolean reserve(AppendRequest request, boolean force) {
        int size = request.size;
        if (waitingBytes.get() == 0 && tryAdd(bytes, size)) { // nobody may be overtaken
            return true;
        }
        if (force && waitingBytes.get() == 0) {
            add(bytes, size);
            return true;
        }
        if (force) {
            add(waitingBytes, size);
        } else if (!request.options.mayWait() && size > 0 || !tryAdd(waitingBytes, size)) {
            return false;
        }
        request.firstOffset = AppendRequest.WAITS_FOR_ROOM;
        return true;
    }

    /** Adds {@code size} if there is room for it; requests without records find always some. */
    private boolean tryAdd(AtomicLong queued, int size) {
        while (true) {
            long before = queued.get();
            if (size > 0 && (before + size > bytesMax || !budget.allowsMore(before))) {
                return false;
            }
            if (queued.compareAndSet(before, before + size)) {
                budget.changed(before, before + size);
                return true;
            }
        }
    }

    private void add(AtomicLong queued, long size) {
        long after = queued.addAndGet(size);
        budget.changed(after - size, after);
    }

    private boolean fits(AppendRequest request) {
        long now = bytes.get();
        return now == 0 || now + request.size <= bytesMax && budget.allowsMore(now);
    }

    private void admit(AppendRequest request) {
        add(bytes, request.size);
        add(waitingBytes, -request.size);
        request.firstOffset = 0;
    }
}
