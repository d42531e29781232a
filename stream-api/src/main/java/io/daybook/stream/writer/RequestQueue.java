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
 * Passes requests from application threads to the stream's loop, and limits the size of the requests that have not been
 * sent. The loop is woken only once for all requests that arrive before it runs.
 *
 * <p>If the queue is full, a request that {@linkplain io.daybook.stream.AppendOptions#mayWait may wait} goes to a
 * waiting list with the same size limit, and is admitted when there is space.
 *
 * <p>Thread safety: {@link #offer}, {@link #writable} and {@link #hasSpace} may be called from any thread. The other
 * methods must be called on the loop.
 */
final class RequestQueue {
    private final Loop loop;
    private final long bytesMax;
    private final QueueBudget budget;
    private final Runnable onArrival;

    private final HandOver<AppendRequest> arrived;
    // The size of the admitted requests that have not been sent.
    private final AtomicLong bytes = new AtomicLong();
    // The size of the requests that wait for space.
    private final AtomicLong waitingBytes = new AtomicLong();

    // The requests that wait for space. Allocated on first use.
    private @Nullable ArrayDeque<AppendRequest> waiting;
    // The pending results of writable(). Allocated on first use.
    private @Nullable ArrayDeque<Promise<Void>> writableWaiters;

    RequestQueue(Loop loop, long bytesMax, QueueBudget budget, Runnable onArrival) {
        this.loop = loop;
        this.bytesMax = bytesMax;
        this.budget = budget;
        this.onArrival = onArrival;
        this.arrived = new HandOver<>(loop);
    }

    /**
     * Submits a request, and returns false if there is no space for it.
     *
     * @param force accepts the request even beyond the size limit; an ordered writer sets it after it has waited for
     *     space
     * @throws RejectedExecutionException if the loop has shut down; {@link #take} then returns the request
     */
    boolean offer(AppendRequest request, boolean force) {
        if (!reserve(request, force)) {
            return false;
        }
        if (arrived.put(request)) {
            loop.execute(onArrival);
        }
        return true;
    }

    /** Returns a future that completes when the queue is at most half full. */
    CompletableFuture<Void> writable() {
        if (hasSpace()) {
            return CompletableFuture.completedFuture(null);
        }
        Promise<Void> space = loop.promise();
        try {
            loop.execute(() -> {
                if (hasSpace()) {
                    space.complete(null);
                } else {
                    if (writableWaiters == null) {
                        writableWaiters = new ArrayDeque<>();
                    }
                    writableWaiters.add(space);
                }
            });
        } catch (RejectedExecutionException loopEnded) {
            // The writer has stopped with its loop.
            return CompletableFuture.completedFuture(null);
        }
        return space;
    }

    /** Removes and returns the newly submitted requests, oldest first. */
    HandOver.@Nullable Link<AppendRequest> take() {
        return arrived.takeAll();
    }

    /**
     * Puts a request from {@link #take} on the waiting list if there is no space for it yet. Returns true in that case.
     */
    boolean park(AppendRequest request) {
        if (request.firstOffset != AppendRequest.WAITING_FOR_SPACE) {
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

    /** Returns whether any request waits for space. */
    boolean hasWaiting() {
        return waiting != null && !waiting.isEmpty();
    }

    /** Admits and returns the oldest waiting request if there is space for it now. Otherwise returns null. */
    @Nullable
    AppendRequest admitNext() {
        AppendRequest request = waiting == null ? null : waiting.peek();
        if (waiting == null || request == null || !fits(request)) {
            return null;
        }
        waiting.remove();
        admit(request);
        return request;
    }

    /** Removes and returns the oldest waiting request, or null. Used when the writer stops. */
    @Nullable
    AppendRequest removeWaiting() {
        AppendRequest request = waiting == null ? null : waiting.poll();
        if (request != null) {
            add(waitingBytes, -request.size);
        }
        return request;
    }

    /** Frees space, and completes the pending {@link #writable} futures if the queue is now at most half full. */
    void release(long size) {
        add(bytes, -size);
        if (writableWaiters != null && hasSpace()) {
            for (Promise<Void> waiter = writableWaiters.poll(); waiter != null; waiter = writableWaiters.poll()) {
                waiter.complete(null);
            }
        }
    }

    boolean hasSpace() {
        long now = bytes.get();
        return now <= bytesMax / 2 && budget.allowsMore(now);
    }

    private boolean reserve(AppendRequest request, boolean force) {
        int size = request.size;
        if (waitingBytes.get() == 0 && tryAdd(bytes, size)) {
            // The queue has space, and no waiting request would be overtaken.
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
        request.firstOffset = AppendRequest.WAITING_FOR_SPACE;
        return true;
    }

    /** Adds {@code size} to {@code queued} if the limits allow it. Requests without records always fit. */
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
