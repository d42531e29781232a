package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;

/** Decodes the frames of one client connection into responses. Confined to the connection's loop. */
public final class ResponseDecoder {
    private final boolean v3;
    private final V3Reader reader = new V3Reader();

    /** Creates a decoder for a v3 connection or, if {@code v3} is false, a v2 connection. */
    public ResponseDecoder(boolean v3) {
        this.v3 = v3;
    }

    /**
     * Decodes a response, and takes ownership of {@code frame}. A payload in the response shares the frame's memory.
     *
     * @throws MalformedFrameException if the connection must be closed
     */
    public Response decode(ByteBuf frame) {
        return v3 ? WireV3.decodeResponse(frame, reader) : WireV2.decodeResponse(frame);
    }
}
