package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * A cursor over the fields of a protobuf message in a frame. It accepts exactly the encodings that protobuf-java
 * accepts, and checks every length against the available bytes before using it. It borrows the frame and does not
 * change its indices.
 */
final class ProtoCursor {
    static final int VARINT = 0;
    static final int FIXED64 = 1;
    static final int BYTES = 2;
    static final int START_GROUP = 3;
    static final int END_GROUP = 4;
    static final int FIXED32 = 5;

    private static final int DEPTH_MAX = 100;

    private ByteBuf frame = Unpooled.EMPTY_BUFFER;
    private int at;
    private int end;

    /** Positions the cursor on the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
    void reset(ByteBuf frame, int from, int to) {
        this.frame = frame;
        at = from;
        end = to;
    }

    /** Drops the reference to the frame. */
    void clear() {
        reset(Unpooled.EMPTY_BUFFER, 0, 0);
    }

    boolean more() {
        return at < end;
    }

    /** Returns the index of the next byte. */
    int at() {
        return at;
    }

    /** Reads the tag of the next field, which is {@code number << 3 | wireType}. */
    int tag() {
        int tag = (int) varint();
        if (tag >>> 3 == 0) {
            throw new MalformedFrameException("a v3 frame has a field with number 0");
        }
        return tag;
    }

    long varint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            if (at >= end) {
                throw truncated();
            }
            byte b = frame.getByte(at++);
            value |= (long) (b & 0x7F) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new MalformedFrameException("a v3 frame has a number of more than ten bytes");
    }

    /**
     * Reads the length of a length-delimited field, and checks that the field's content is complete. Leaves the cursor
     * at the first byte of the content.
     */
    int size() {
        int size = (int) varint();
        if (size < 0 || size > end - at) {
            throw truncated();
        }
        return size;
    }

    /** Skips {@code count} bytes that are known to be available. */
    void advance(int count) {
        at += count;
    }

    /** Skips the value of an unknown field. */
    void skip(int tag) {
        skip(tag, 0);
    }

    private void skip(int tag, int depth) {
        switch (tag & 7) {
            case VARINT -> varint();
            case FIXED64 -> advanceChecked(8);
            case BYTES -> advance(size());
            case FIXED32 -> advanceChecked(4);
            case START_GROUP -> skipGroup(tag >>> 3, depth + 1);
            default -> throw new MalformedFrameException("a v3 frame has a field of wire type " + (tag & 7));
        }
    }

    private void skipGroup(int number, int depth) {
        if (depth > DEPTH_MAX) {
            throw new MalformedFrameException("a v3 frame nests groups deeper than " + DEPTH_MAX);
        }
        for (; ; ) {
            int tag = tag();
            if ((tag & 7) != END_GROUP) {
                skip(tag, depth);
            } else if (tag >>> 3 == number) {
                return;
            } else {
                throw new MalformedFrameException("a v3 frame ends a group that it did not start");
            }
        }
    }

    private void advanceChecked(int count) {
        if (count > end - at) {
            throw truncated();
        }
        at += count;
    }

    private static MalformedFrameException truncated() {
        return new MalformedFrameException("a v3 frame is cut short");
    }
}
