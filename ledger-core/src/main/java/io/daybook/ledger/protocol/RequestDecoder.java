package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;

/**
 * Decodes the frames of one inbound connection into requests, and detects v3 or v2 from a frame's first byte. A
 * connection may start with v3 and switch to v2 once, but never back.
 *
 * <p>Thread safety: confined to the connection's loop.
 */
public final class RequestDecoder {

    /** A v2 frame with a known version starts with a byte up to this value, and a protobuf message cannot. */
    private static final int V2_FIRST_BYTE_MAX = 7;

    private final V3Reader reader = new V3Reader();
    private final KeyCache keys = new KeyCache();
    private boolean v2;

    /**
     * Decodes a request, and takes ownership of {@code frame}. A payload in the request shares the frame's memory.
     *
     * @throws MalformedFrameException if the connection must be closed without a response
     */
    public Request decode(ByteBuf frame) {
        if (!frame.isReadable()) {
            frame.release();
            throw new MalformedFrameException("a frame is empty");
        }
        if (frame.getUnsignedByte(frame.readerIndex()) <= V2_FIRST_BYTE_MAX) {
            v2 = true;
            return WireV2.decodeRequest(frame, keys);
        }
        if (v2) {
            frame.release();
            throw new MalformedFrameException("a v3 frame arrived on a connection that had switched to v2");
        }
        return WireV3.decodeRequest(frame, reader);
    }
}
