package io.daybook.ledger.transport;

import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;

/** Selects the version of the wire protocol for each kind of request. */
public enum WireChoice {
    /** Adds, reads and batch reads use v2, which is cheaper. Other requests use v3 on a separate connection. */
    V2_FOR_ADDS_AND_READS,
    /** All requests use v3, except batch reads, which exist only in v2. */
    V3;

    /** Returns whether {@code request} uses v3. */
    boolean v3(Request request) {
        if (request.operation() == Operation.BATCH_READ) {
            return false;
        }
        if (this == V3) {
            return true;
        }
        if (request instanceof Request.Add add) {
            return add.deferredSync();
        }
        return !(request instanceof Request.Read read) || read.longPoll();
    }
}
