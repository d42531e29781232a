package io.daybook.ledger.transport;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to bookies on behalf of one loop. All calls must be made on that loop, and results are delivered
 * there, never from inside the call.
 *
 * <p>Connections are opened on demand and reopened after a failure. Every request has a timeout. The outcome of a
 * failed request is unknown, unless {@link UnreachableException#sent()} is false.
 *
 * <p>Adds that do not fit into a connection's send queue wait in order, and their timeout starts when they are sent.
 * Callers must limit their own adds in flight.
 */
public interface Bookies {

    /**
     * Sends a request, and takes ownership of its buffers. The implementation chooses the request's tag.
     *
     * @return a promise of the response, whose buffers the caller must release; it fails with
     *     {@link UnreachableException} if no response arrives in time
     */
    <R extends Response> Promise<R> call(BookieId bookie, Request request, Class<R> responseType, Duration timeout);

    /**
     * Sends a request over v3 like {@link #call}, and also reports which connection carried the response. If a bookie
     * responds before it syncs, the caller needs that connection to make the write durable with {@link #force} (R106,
     * R107, X9).
     */
    <R extends Response> Promise<Traced<R>> callTraced(
            BookieId bookie, Request request, Class<R> responseType, Duration timeout);

    /**
     * Sends a group of adds; this is the hot path of writers. A bookie that does not advertise
     * {@link BookieServiceInfo#GROUP_ADD} receives one request per entry. Takes ownership of the group's buffers,
     * unless it throws. The implementation chooses the tag.
     */
    void add(BookieId bookie, Request.GroupAdd group, Duration timeout, AddListener listener);

    /**
     * Asks a bookie to sync all adds and fences that it has responded to. Fails without sending anything if the given
     * connection is gone, because a new connection may lead to a restarted process that never saw those requests (R107,
     * X9, X23).
     *
     * @param connection a connection number from {@link #callTraced}
     */
    Promise<Response.Force> force(BookieId bookie, long ledgerId, int connection, Duration timeout);

    /**
     * Returns the bytes of adds to {@code bookie} that are waiting to be sent or have no response yet. A timed-out add
     * counts until its late response arrives or the connection is lost, because its bytes may still be queued.
     */
    long outstandingBytes(BookieId bookie);

    /** Returns whether {@link #outstandingBytes} includes adds that have timed out. */
    default boolean hasTimedOutAdds(BookieId bookie) {
        return false;
    }

    /** Returns for how long {@code bookie} has sent nothing although a response was due, or 0 if none is due. */
    default long silentNanos(BookieId bookie) {
        return 0;
    }

    /** Forgets the connection failures of a bookie that has registered again, so that the next request reaches it. */
    default void onRegistered(BookieId bookie) {}

    /**
     * A response, with the connection that carried it.
     *
     * @param response the response, which the receiver must release
     * @param connection a number that is different for each connection to the bookie
     */
    record Traced<R extends Response>(R response, int connection) {}

    /** Receives the results of a group of adds. */
    interface AddListener {

        /**
         * Reports the result of the group's entries from index {@code from} (inclusive) to {@code to} (exclusive). The
         * status is only meaningful if {@code failure} is null. Each entry is reported exactly once, in ranges that
         * depend on the bookie.
         */
        void onAdds(BookieId bookie, int from, int to, Status status, @Nullable UnreachableException failure);
    }
}
