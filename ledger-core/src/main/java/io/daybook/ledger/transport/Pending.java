package io.daybook.ledger.transport;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Response;

/**
 * A request that is waiting for its response.
 *
 * <p>A response is matched by the operation and a key of two numbers. The key is the transaction id in v3. In v2 it is
 * the ledger id and entry id, or the request id of a batch read. The key is set when the request is sent. If an add had
 * to wait before it was sent, its timeout restarts at that moment.
 */
abstract sealed class Pending permits PendingAdd, PendingCall, PendingGroup {
    final Operation operation;
    final long ledgerId;

    final long timeoutNanos;
    long deadlineNanos;
    long keyA;
    long keyB;
    // Whether the request has timed out. The request stays registered, so that a late response cannot be matched to
    // another request. An add's bytes count as in flight until that response arrives.
    boolean abandoned;

    Pending(Operation operation, long ledgerId, long timeoutNanos) {
        this.operation = operation;
        this.ledgerId = ledgerId;
        this.timeoutNanos = timeoutNanos;
    }

    /** Starts the timeout at {@code nowNanos}. */
    void startTimeout(long nowNanos) {
        deadlineNanos = nowNanos + timeoutNanos;
    }

    long startNanos() {
        return deadlineNanos - timeoutNanos;
    }

    /** Returns whether this request reads entries without waiting for new ones. */
    boolean isImmediateRead() {
        return false;
    }

    /** Returns whether a healthy bookie may hold this request without responding. */
    boolean isLongPoll() {
        return operation == Operation.READ && !isImmediateRead();
    }

    void key(long a, long b) {
        keyA = a;
        keyB = b;
    }

    /** Returns the bytes of an add that have no response yet, or 0 for other requests. */
    abstract int addBytes();

    /**
     * Returns how many of {@link #addBytes} a matching {@code response} accounts for. The last response accounts for
     * all remaining bytes. Borrows the response.
     */
    int settledBy(Response response) {
        return addBytes();
    }

    /** Records the number of the connection that sends this request. Only that connection can carry the response. */
    void sentOver(int connection) {}

    /**
     * Returns whether {@code response}, which has this request's key, is a valid response to it. Borrows the response.
     */
    abstract boolean matches(Response response);

    /** Returns whether a matching {@code response} is the last one for this request. Borrows the response. */
    boolean isLast(Response response) {
        return true;
    }

    /** Delivers a response, which may be a partial one. Takes ownership of it. */
    abstract void complete(BookieId bookie, Response response);

    /** Reports that no response will arrive. */
    abstract void fail(BookieId bookie, UnreachableException failure);
}
