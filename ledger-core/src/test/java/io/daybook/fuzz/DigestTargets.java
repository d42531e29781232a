package io.daybook.fuzz;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/** The fuzz target for stored entries and explicit LAC packets. The first input byte selects the digest type. */
final class DigestTargets {
    private static final Password PASSWORD = Password.of("p");
    private static final DigestType[] TYPES = DigestType.values();

    private DigestTargets() {}

    static List<Target> all() {
        List<byte[]> entries = new ArrayList<>();
        for (DigestType type : TYPES) {
            ByteBuf payload = Unpooled.wrappedBuffer(new byte[] {1, 2, 3});
            ByteBuf entry = EntryDigest.of(type, PASSWORD).pack(7, 5, 4, 3, payload, ByteBufAllocator.DEFAULT);
            entries.add(bytes(type, entry));
            entries.add(bytes(type, EntryDigest.of(type, PASSWORD).packLac(7, 4, ByteBufAllocator.DEFAULT)));
        }
        return List.of(Target.of("entry", DigestTargets::unpack, DigestMismatchException.class, entries));
    }

    private static byte[] bytes(DigestType type, ByteBuf packed) {
        byte[] bytes = new byte[1 + packed.readableBytes()];
        bytes[0] = (byte) type.ordinal();
        packed.readBytes(bytes, 1, bytes.length - 1);
        packed.release();
        return bytes;
    }

    private static void unpack(byte[] input) {
        if (input.length == 0) {
            return;
        }
        EntryDigest digest = EntryDigest.of(TYPES[input[0] & 3], PASSWORD);
        try {
            digest.unpackLac(7, Unpooled.wrappedBuffer(input, 1, input.length - 1));
        } catch (DigestMismatchException noPacket) {
            // The input is not an LAC packet, but may still be a valid entry.
        }
        try (LedgerEntry entry = digest.unpack(7, -1, Unpooled.wrappedBuffer(input, 1, input.length - 1))) {
            if (entry.payload().readableBytes() != input.length - 1 - digest.overhead()) {
                throw new AssertionError("the payload length does not match the stored entry");
            }
        }
    }
}
