package io.daybook.ledger.transport;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;

/** One entry of a group that was sent as a separate add, because its bookie does not support group adds. */
final class PendingAdd extends Pending {
    private final long entryId;
    private final int bytes;
    // The entry's index in the group.
    private final int index;
    private final Bookies.AddListener listener;

    PendingAdd(long ledgerId, long entryId, int bytes, long timeoutNanos, int index, Bookies.AddListener listener) {
        super(Operation.ADD, ledgerId, timeoutNanos);
        this.entryId = entryId;
        this.bytes = bytes;
        this.index = index;
        this.listener = listener;
    }

    @Override
    int addBytes() {
        return bytes;
    }

    @Override
    boolean matches(Response response) {
        return response instanceof Response.Add add
                ? add.ledgerId() == ledgerId && add.entryId() == entryId
                : response instanceof Response.Plain plain && plain.status() != Status.OK;
    }

    @Override
    void complete(BookieId bookie, Response response) {
        complete(bookie, response.status());
    }

    void complete(BookieId bookie, Status status) {
        listener.onAdds(bookie, index, index + 1, status, null);
    }

    @Override
    void fail(BookieId bookie, UnreachableException failure) {
        listener.onAdds(bookie, index, index + 1, Status.UNKNOWN_STATE, failure);
    }
}
