package io.daybook.bookie.entrylog;

import io.netty.buffer.ByteBuf;

/**
 * Encodes non-negative numbers in 1 to 9 bytes, with seven bits per byte, least significant bits first. All methods
 * borrow their buffers.
 */
public final class Varint {
    private Varint() {}

    public static void write(ByteBuf into, long number) {
        if (number < 0) {
            throw new IllegalArgumentException("a varint must not be negative, but is " + number);
        }
        long rest = number;
        while (rest > 0x7F) {
            into.writeByte((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        into.writeByte((int) rest);
    }

    /**
     * Reads a varint.
     *
     * @throws MalformedLogException if it is truncated or too long
     */
    public static long read(ByteBuf from) {
        long number = 0;
        for (int shift = 0; shift < 63; shift += 7) {
            if (!from.isReadable()) {
                throw new MalformedLogException("a varint is truncated");
            }
            byte next = from.readByte();
            number |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return number;
            }
        }
        throw new MalformedLogException("a varint has more than 9 bytes");
    }

    /** Reads a varint that must not exceed {@code max}. */
    public static int readInt(ByteBuf from, int max) {
        long number = read(from);
        if (number > max) {
            throw new MalformedLogException("a varint is %d, but the maximum is %d".formatted(number, max));
        }
        return (int) number;
    }
}
