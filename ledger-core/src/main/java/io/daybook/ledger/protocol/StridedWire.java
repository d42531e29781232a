package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/**
 * The codec of strided reads, which are Daybook's extension to v3 with operation number 1000. The layout and an example
 * are in docs/internals/formats/wire.md.
 */
final class StridedWire {
    /** The field number of the sub-message in requests and responses. */
    static final int FIELD = 1000;

    private StridedWire() {}

    static ByteBuf encode(Request.StridedRead m, ByteBufAllocator allocator) {
        int subSize = ProtoOut.number(1, m.ledgerId())
                + ProtoOut.number(2, m.firstEntry())
                + ProtoOut.number(3, m.stride())
                + ProtoOut.number(4, m.countMax())
                + ProtoOut.number(5, m.bytesMax())
                + (m.unverified() ? ProtoOut.number(6, 1) : 0);
        ByteBuf out = WireV3.request(m.tag(), m.operation(), FIELD, subSize, subSize, allocator);
        ProtoOut.number(out, 1, m.ledgerId());
        ProtoOut.number(out, 2, m.firstEntry());
        ProtoOut.number(out, 3, m.stride());
        ProtoOut.number(out, 4, m.countMax());
        ProtoOut.number(out, 5, m.bytesMax());
        if (m.unverified()) {
            ProtoOut.number(out, 6, 1);
        }
        return out;
    }

    /** Encodes a whole response, and takes ownership of {@code m}. */
    static ByteBuf encode(Response.StridedRead m, ByteBufAllocator allocator) {
        ByteBuf records = m.records();
        ByteBuf out = head(m, records == null ? 0 : records.readableBytes(), allocator);
        if (records != null) {
            out.writeBytes(records, records.readerIndex(), records.readableBytes());
        }
        m.release();
        return out;
    }

    /**
     * Encodes the part of a response that precedes its records, which must be present. The caller sends the records
     * unchanged after it. Borrows {@code m}.
     */
    static ByteBuf encodeHead(Response.StridedRead m, ByteBufAllocator allocator) {
        return head(m, 0, allocator);
    }

    private static ByteBuf head(Response.StridedRead m, int extraCapacity, ByteBufAllocator allocator) {
        boolean hasRecords = m.records() != null || m.file() != null;
        RunLayout layout = m.unverified();
        int size = m.size();
        int before = ProtoOut.number(1, m.status().v3())
                + ProtoOut.number(2, m.ledgerId())
                + ProtoOut.number(3, m.firstEntry())
                + ProtoOut.number(4, m.count())
                + (layout == null
                        ? 0
                        : ProtoOut.number(6, layout.skipped()) + ProtoOut.number(7, layout.journal() ? 1 : 0));
        int subSize = before + (hasRecords ? ProtoOut.bytes(5, size) : 0);
        ByteBuf out = WireV3.response(
                m.tag(), m.operation(), m.status(), FIELD, subSize, subSize - size + extraCapacity, allocator);
        ProtoOut.number(out, 1, m.status().v3());
        ProtoOut.number(out, 2, m.ledgerId());
        ProtoOut.number(out, 3, m.firstEntry());
        ProtoOut.number(out, 4, m.count());
        if (layout != null) {
            ProtoOut.number(out, 6, layout.skipped());
            ProtoOut.number(out, 7, layout.journal() ? 1 : 0);
        }
        if (hasRecords) {
            // This field is last, so that the records can follow without being copied.
            ProtoOut.bytesHead(out, 5, size);
        }
        return out;
    }
}
