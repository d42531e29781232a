package io.daybook.proxy.grpc;

import com.google.protobuf.MessageLite;

/** Counts the encoded size of a response, so that it stays within the limit that gRPC clients have by default. */
final class ResponseSize {
    private static final int CLIENT_LIMIT_BYTES = 4 << 20;

    /**
     * The space reserved for the message frame and the non-repeated fields. The longest such field is a name of 512
     * bytes.
     */
    private static final int RESERVED_BYTES = 1 << 10;

    /** The overhead of one element of a repeated field: a tag for a field number below 16, and a length below 2^28. */
    private static final int ELEMENT_OVERHEAD_BYTES = 5;

    private long bytes = RESERVED_BYTES;
    private boolean empty = true;

    /** Counts bytes that the response needs in any case. */
    void reserve(long more) {
        bytes += more;
    }

    /**
     * Counts an element of a repeated field, unless the response would then be too large. The first element is always
     * accepted, so that the client makes progress.
     */
    boolean tryAdd(int elementBytes) {
        long total = bytes + elementBytes + ELEMENT_OVERHEAD_BYTES;
        if (total > CLIENT_LIMIT_BYTES && !empty) {
            return false;
        }
        bytes = total;
        empty = false;
        return true;
    }

    boolean tryAdd(MessageLite element) {
        return tryAdd(element.getSerializedSize());
    }
}
