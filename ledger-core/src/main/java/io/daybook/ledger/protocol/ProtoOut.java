package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;

/** Encodes protobuf fields. Each method that computes an encoded size has an overload that writes the field. */
final class ProtoOut {
    private ProtoOut() {}

    /** Returns the encoded size of a varint field. */
    static int number(int field, long value) {
        return varintSize((long) field << 3) + varintSize(value);
    }

    static void number(ByteBuf out, int field, long value) {
        varint(out, (long) field << 3 | ProtoCursor.VARINT);
        varint(out, value);
    }

    /** Returns the encoded size of a bytes or sub-message field with {@code size} bytes of content. */
    static int bytes(int field, int size) {
        return varintSize((long) field << 3) + varintSize(size) + size;
    }

    static void bytes(ByteBuf out, int field, byte[] value) {
        bytesHead(out, field, value.length);
        out.writeBytes(value);
    }

    /** Writes a bytes field. Borrows {@code value} and does not change its indices. */
    static void bytes(ByteBuf out, int field, ByteBuf value) {
        bytesHead(out, field, value.readableBytes());
        out.writeBytes(value, value.readerIndex(), value.readableBytes());
    }

    /** Writes the tag and length that precede the content of a bytes field. */
    static void bytesHead(ByteBuf out, int field, int size) {
        varint(out, (long) field << 3 | ProtoCursor.BYTES);
        varint(out, size);
    }

    static int varintSize(long value) {
        return value == 0 ? 1 : (70 - Long.numberOfLeadingZeros(value)) / 7;
    }

    static void varint(ByteBuf out, long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.writeByte(((int) rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        out.writeByte((int) rest);
    }
}
