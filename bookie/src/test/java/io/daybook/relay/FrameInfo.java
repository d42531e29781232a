package io.daybook.relay;

import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Status;
import org.jspecify.annotations.Nullable;

/**
 * Describes one relayed frame. Fields that a response does not carry on the wire are copied from its request.
 *
 * @param direction the direction of the frame
 * @param v3 whether the frame uses the protobuf protocol (version 3)
 * @param operation the operation, or null if the frame cannot be decoded
 * @param ledger the ledger id, or 0 if there is none
 * @param entry the entry id (the first one for a batch or group), or {@link #NO_ENTRY}
 * @param adds the number of entries in a group add, or 1 for other operations
 * @param fencing whether the request fences the ledger
 * @param recovery whether the request is a recovery add
 * @param status the status of a response, or null for a request
 * @param bytes the size of the frame, including its length prefix
 */
public record FrameInfo(
        Direction direction,
        boolean v3,
        @Nullable Operation operation,
        long ledger,
        long entry,
        int adds,
        boolean fencing,
        boolean recovery,
        @Nullable Status status,
        int bytes) {
    public static final long NO_ENTRY = Long.MIN_VALUE;
}
