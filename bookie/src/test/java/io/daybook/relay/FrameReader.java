package io.daybook.relay;

import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.ResponseDecoder;
import io.netty.buffer.ByteBuf;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decodes the frames of one connection with the production codecs, and describes each as a {@link FrameInfo}. Confined
 * to the relay's event loop.
 */
final class FrameReader {
    private static final int V2_FIRST_BYTE_MAX = 7;
    private static final int LENGTH_SIZE = 4;

    private final RequestDecoder requests = new RequestDecoder();
    private final ResponseDecoder v2Responses = new ResponseDecoder(false);
    private final ResponseDecoder v3Responses = new ResponseDecoder(true);
    private final Map<Key, FrameInfo> pendingRequests = new PendingRequests();

    /**
     * Matches a response to its request. Depending on the protocol and operation, {@code a} is the transaction id, the
     * request id or the ledger id, and {@code b} is the entry id or 0.
     */
    private record Key(boolean v3, Operation operation, long a, long b) {}

    /**
     * The requests that have no response yet. When the map is full, the oldest request is evicted, and its response is
     * then described by the response's own fields alone.
     */
    private static final class PendingRequests extends LinkedHashMap<Key, FrameInfo> {
        private static final long serialVersionUID = 1;
        private static final int SIZE_MAX = 1 << 16;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Key, FrameInfo> eldest) {
            return size() > SIZE_MAX;
        }
    }

    /** Describes a frame, which must include its length prefix. Borrows the buffer. */
    FrameInfo read(Direction direction, ByteBuf frame) {
        int first = frame.getUnsignedByte(frame.readerIndex() + LENGTH_SIZE);
        boolean v3 = first > V2_FIRST_BYTE_MAX;
        ByteBuf content = frame.retainedDuplicate().skipBytes(LENGTH_SIZE);
        try {
            return direction == Direction.TO_BOOKIE
                    ? describeRequest(v3, requests.decode(content), frame.readableBytes())
                    : describeResponse(v3, (v3 ? v3Responses : v2Responses).decode(content), frame.readableBytes());
        } catch (MalformedFrameException unreadable) {
            return new FrameInfo(
                    direction, v3, null, 0, FrameInfo.NO_ENTRY, 1, false, false, null, frame.readableBytes());
        }
    }

    private FrameInfo describeRequest(boolean v3, Request request, int bytes) {
        long ledger = request.ledgerId();
        long entry = FrameInfo.NO_ENTRY;
        int adds = 1;
        boolean fencing = false;
        boolean recovery = false;
        long a = v3 ? request.tag().txnId() : request.ledgerId();
        long b = 0;
        if (request instanceof Request.Add add) {
            entry = add.entryId();
            recovery = add.recovery();
            b = v3 ? 0 : entry;
        } else if (request instanceof Request.GroupAdd group) {
            // In these tests, all entries of a group belong to one ledger.
            ledger = EntryGroup.firstLedger(group.entries());
            entry = firstEntry(group);
            adds = group.count();
        } else if (request instanceof Request.Read read) {
            entry = read.entryId();
            fencing = read.fence();
            b = v3 ? 0 : entry;
        } else if (request instanceof Request.BatchRead batch) {
            entry = batch.firstEntry();
            fencing = batch.fence();
            a = batch.requestId();
        } else if (request instanceof Request.StridedRead strided) {
            entry = strided.firstEntry();
        }
        FrameInfo info = new FrameInfo(
                Direction.TO_BOOKIE, v3, request.operation(), ledger, entry, adds, fencing, recovery, null, bytes);
        pendingRequests.put(new Key(v3, request.operation(), a, b), info);
        request.release();
        return info;
    }

    private static long firstEntry(Request.GroupAdd group) {
        EntryGroup walk = new EntryGroup(group.entries());
        long entry = walk.next() ? EntryHeader.entryId(group.entries()) : FrameInfo.NO_ENTRY;
        walk.rewind();
        return entry;
    }

    private FrameInfo describeResponse(boolean v3, Response response, int bytes) {
        long entry = FrameInfo.NO_ENTRY;
        long a = v3 ? response.tag().txnId() : response.ledgerId();
        long b = 0;
        int adds = 1;
        if (response instanceof Response.Add add) {
            entry = add.entryId();
            b = v3 ? 0 : entry;
        } else if (response instanceof Response.Read read) {
            entry = read.entryId();
            b = v3 ? 0 : entry;
        } else if (response instanceof Response.BatchRead batch) {
            entry = batch.firstEntry();
            a = batch.requestId();
        } else if (response instanceof Response.StridedRead strided) {
            entry = strided.firstEntry();
        } else if (response instanceof Response.GroupAdd group) {
            adds = group.outcomes().reported();
        }
        Key key = new Key(v3, response.operation(), a, b);
        FrameInfo requestInfo = pendingRequests.get(key);
        if (requestInfo != null && adds >= requestInfo.adds()) {
            // A group add stays in the map if this response covers only some of its entries. It may then never be
            // removed here, which is harmless because the map is bounded.
            pendingRequests.remove(key);
        }
        FrameInfo info = new FrameInfo(
                Direction.TO_CLIENT,
                v3,
                response.operation(),
                requestInfo == null ? response.ledgerId() : requestInfo.ledger(),
                requestInfo == null ? entry : requestInfo.entry(),
                adds,
                requestInfo != null && requestInfo.fencing(),
                requestInfo != null && requestInfo.recovery(),
                response.status(),
                bytes);
        response.release();
        return info;
    }
}
