package io.daybook.stream;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Objects;

/**
 * The position of a reader, in a form that an application can store with {@link #toString} and restore with
 * {@link #parse}. To resume reading there, pass it to {@link StartPosition#token}.
 *
 * <p>Besides the offset, a token has hints that say where the record is stored. A wrong hint is ignored, and
 * {@link #compareTo} compares only offsets.
 *
 * @param stream the id of the stream
 * @param offset the offset of the next record to read
 * @param segment a hint: the sequence number of the segment that contains the record
 * @param entry a hint: the entry id in the ledger of that segment
 */
public record PositionToken(StreamId stream, long offset, long segment, long entry)
        implements Comparable<PositionToken> {
    private static final byte VERSION = 1;

    public PositionToken {
        Objects.requireNonNull(stream, "the stream id must not be null");
        if (offset < 0 || segment < 0 || entry < 0) {
            throw new IllegalArgumentException("the offset, segment and entry of a position must not be negative");
        }
    }

    /**
     * Parses a token.
     *
     * @param text the result of {@link #toString}
     * @return the token
     * @throws IllegalArgumentException if {@code text} is not a token
     */
    public static PositionToken parse(String text) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
            if (bytes.remaining() >= 19 && bytes.get() == VERSION) {
                StreamId stream = new StreamId(bytes.getLong());
                PositionToken token = new PositionToken(stream, bytes.getLong(), readVarint(bytes), readVarint(bytes));
                if (!bytes.hasRemaining()) {
                    return token;
                }
            }
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            throw new IllegalArgumentException("'" + text + "' is not a position token", malformed);
        }
        throw new IllegalArgumentException("'" + text + "' is not a position token");
    }

    @Override
    public int compareTo(PositionToken other) {
        return Long.compare(offset, other.offset);
    }

    /** Returns this token as an opaque, URL-safe string. */
    @Override
    public String toString() {
        ByteBuffer bytes = ByteBuffer.allocate(17 + 20);
        bytes.put(VERSION).putLong(stream.value()).putLong(offset);
        writeVarint(bytes, segment);
        writeVarint(bytes, entry);
        byte[] used = new byte[bytes.position()];
        bytes.flip().get(used);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(used);
    }

    private static void writeVarint(ByteBuffer to, long number) {
        long rest = number;
        while ((rest & ~0x7FL) != 0) {
            to.put((byte) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        to.put((byte) rest);
    }

    private static long readVarint(ByteBuffer from) {
        long number = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte b = from.get();
            number |= (b & 0x7FL) << shift;
            if (b >= 0) {
                return number;
            }
        }
        throw new IllegalArgumentException("a varint is longer than ten bytes");
    }
}
