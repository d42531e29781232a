package io.daybook.ledger.transport;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;

/** A pending request whose response completes a promise. */
final class PendingCall<R extends Response> extends Pending {
    // Kept only for its ids. Its buffers now belong to the connection.
    private final Request request;
    private final Class<R> responseType;
    private final Promise<R> promise;
    private final int addBytes;
    private int connection;

    PendingCall(Request request, Class<R> responseType, Promise<R> promise, long timeoutNanos) {
        super(request.operation(), request.ledgerId(), timeoutNanos);
        this.request = request;
        this.responseType = responseType;
        this.promise = promise;
        this.addBytes = request instanceof Request.Add add ? add.body().readableBytes() : 0;
    }

    /** Returns the number of the connection that sent the request, or 0 if it was not sent. */
    int connection() {
        return connection;
    }

    @Override
    void sentOver(int number) {
        connection = number;
    }

    @Override
    boolean isImmediateRead() {
        return request instanceof Request.Read read
                ? !read.longPoll()
                : operation == Operation.BATCH_READ || operation == Operation.STRIDED_READ;
    }

    @Override
    int addBytes() {
        return addBytes;
    }

    @Override
    boolean matches(Response response) {
        if (response instanceof Response.Plain plain) {
            return responseType == Response.Plain.class || plain.status() != Status.OK;
        }
        return responseType.isInstance(response) && response.ledgerId() == ledgerId && matchesEntry(response);
    }

    private boolean matchesEntry(Response response) {
        if (response instanceof Response.Read read && request instanceof Request.Read sent) {
            return read.entryId() == sent.entryId()
                    || (sent.longPoll() && sent.piggyback() && read.entryId() == sent.previousLac() + 1);
        }
        if (response instanceof Response.Add add && request instanceof Request.Add sent) {
            return add.entryId() == sent.entryId();
        }
        return true;
    }

    @Override
    void complete(BookieId bookie, Response response) {
        Response typed = responseType.isInstance(response) ? response : Response.withStatus(request, response.status());
        if (!promise.complete(responseType.cast(typed))) {
            typed.release();
        }
    }

    @Override
    void fail(BookieId bookie, UnreachableException failure) {
        promise.completeExceptionally(failure);
    }
}
