package io.daybook.stream.record;

import io.netty.buffer.ByteBuf;

/**
 * Encodes unsigned LEB128 varints: seven bits per byte, least significant first, and at most ten bytes.
 * {@link RecordCursor} decodes them, and accepts only the shortest encoding.
 */
final class Uvarint {
    private Uvarint() {}

    static int size(long number) {
        return (70 - Long.numberOfLeadingZeros(number | 1)) / 7;
    }

    static void write(ByteBuf to, long number) {
        long rest = number;
        while ((rest & ~0x7FL) != 0) {
            to.writeByte((int) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        to.writeByte((int) rest);
    }
}
