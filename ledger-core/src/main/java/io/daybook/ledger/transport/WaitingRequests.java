package io.daybook.ledger.transport;

import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The queue of requests that wait for their connection to open or to have space in its send queue. It owns their
 * buffers until they are removed.
 *
 * <p>Adds are not limited here, because the writers' windows limit them. Not thread-safe.
 */
final class WaitingRequests {
    /** The approximate size of a request other than an add. */
    private static final int REQUEST_BYTES = 64;

    private final boolean v3;
    private final ArrayDeque<Waiting> queue = new ArrayDeque<>();

    /** The keys of the waiting requests. Used only for v2. */
    private final PendingTable keys = new PendingTable();

    /** The estimated size of the waiting requests other than adds. */
    private long bytes;

    record Waiting(Pending pending, Request request) {
        boolean isAdd() {
            return pending.addBytes() > 0;
        }
    }

    WaitingRequests(boolean v3) {
        this.v3 = v3;
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    boolean has(long ledgerId, long entryId, Operation operation) {
        return keys.has(ledgerId, entryId, operation);
    }

    /**
     * Appends a request. Returns false, without queuing it, if the requests other than adds would exceed
     * {@code bytesMax}.
     */
    boolean add(Pending pending, Request request, long bytesMax) {
        Waiting last = new Waiting(pending, request);
        if (!last.isAdd()) {
            if (bytes + REQUEST_BYTES > bytesMax) {
                return false;
            }
            bytes += REQUEST_BYTES;
        }
        queue.add(last);
        if (keyed(request)) {
            pending.key(request.ledgerId(), entryId(request));
            keys.put(pending);
        }
        return true;
    }

    /** Removes and returns the first request. The queue must not be empty. */
    Waiting take() {
        Waiting first = queue.remove();
        onRemoved(first);
        return first;
    }

    List<Waiting> takeAll() {
        List<Waiting> all = new ArrayList<>(queue);
        queue.clear();
        all.forEach(this::onRemoved);
        return all;
    }

    /**
     * Removes and returns the requests whose deadlines have passed.
     *
     * @param connected whether the connection is open. If so, waiting adds stay queued with a new deadline. An
     *     unresponsive bookie is still detected, because the adds that were already sent time out.
     */
    List<Waiting> takeExpired(boolean connected, long nowNanos) {
        List<Waiting> late = new ArrayList<>();
        queue.removeIf(waiting -> {
            if (waiting.pending.deadlineNanos - nowNanos > 0) {
                return false;
            }
            if (connected && waiting.isAdd()) {
                waiting.pending.startTimeout(nowNanos);
                return false;
            }
            return late.add(waiting);
        });
        late.forEach(this::onRemoved);
        return late;
    }

    /** Returns the earliest deadline, or {@code fallback} if none is earlier. */
    long earliestDeadline(long fallback) {
        long earliest = fallback;
        for (Waiting waiting : queue) {
            earliest = waiting.pending.deadlineNanos - earliest < 0 ? waiting.pending.deadlineNanos : earliest;
        }
        return earliest;
    }

    private void onRemoved(Waiting waiting) {
        bytes -= waiting.isAdd() ? 0 : REQUEST_BYTES;
        if (keyed(waiting.request)) {
            keys.remove(waiting.pending.keyA, waiting.pending.keyB, waiting.pending.operation);
        }
    }

    /** Returns whether the response to {@code request} is matched by ledger id and entry id. */
    private boolean keyed(Request request) {
        return !v3 && !(request instanceof Request.BatchRead);
    }

    /** Returns the entry id that a v2 response to {@code request} carries, or {@code Long.MIN_VALUE} if it has none. */
    static long entryId(Request request) {
        if (request instanceof Request.Add add) {
            return add.entryId();
        }
        return request instanceof Request.Read read ? read.entryId() : Long.MIN_VALUE;
    }
}
