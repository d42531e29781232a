package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The codec of group adds, which are Daybook's extension to v3 with operation number 1001. The layout and an example
 * are in docs/internals/formats/wire.md.
 */
final class GroupWire {
    /** The field number of the sub-message in requests and responses. */
    static final int FIELD = 1001;

    /** A status code that means that another response reports these entries. */
    private static final int DEFERRED = 1;

    private GroupWire() {}

    /**
     * Encodes the part of a request that precedes its entries. The caller sends the entries unchanged after it. Borrows
     * {@code m}.
     */
    static ByteBuf encodeHead(Request.GroupAdd m, ByteBufAllocator allocator) {
        return head(m, 0, allocator);
    }

    /** Encodes a whole request, and takes ownership of {@code m}. */
    static ByteBuf encode(Request.GroupAdd m, ByteBufAllocator allocator) {
        ByteBuf entries = m.entries();
        ByteBuf out = head(m, entries.readableBytes(), allocator);
        out.writeBytes(entries, entries.readerIndex(), entries.readableBytes());
        m.release();
        return out;
    }

    private static ByteBuf head(Request.GroupAdd m, int extraCapacity, ByteBufAllocator allocator) {
        int size = m.entries().readableBytes();
        int subSize = ProtoOut.bytes(1, m.masterKey().length) + ProtoOut.number(2, m.count()) + ProtoOut.bytes(3, size);
        int tokensSize = m.creationTokens().size() * Request.GroupAdd.TOKEN_BYTES;
        subSize += tokensSize == 0 ? 0 : ProtoOut.bytes(4, tokensSize);
        ByteBuf out = WireV3.request(m.tag(), m.operation(), FIELD, subSize, subSize - size + extraCapacity, allocator);
        ProtoOut.bytes(out, 1, m.masterKey());
        ProtoOut.number(out, 2, m.count());
        if (tokensSize > 0) {
            ProtoOut.bytesHead(out, 4, tokensSize);
            m.creationTokens().forEach((ledger, token) -> out.writeLong(ledger).writeLong(token));
        }
        // This field is last, so that the entries can follow without being copied.
        ProtoOut.bytesHead(out, 3, size);
        return out;
    }

    /** Decodes the creation tokens of a request with {@code count} entries. Borrows {@code field}. */
    static Map<Long, Long> creationTokens(ByteBuf field, int count) {
        int size = field.readableBytes();
        if (size % Request.GroupAdd.TOKEN_BYTES != 0 || size > count * Request.GroupAdd.TOKEN_BYTES) {
            throw new MalformedFrameException(
                    "a group add of %d entries has %d bytes of creation tokens".formatted(count, size));
        }
        Map<Long, Long> tokens = new TreeMap<>();
        while (field.isReadable()) {
            tokens.put(field.readLong(), field.readLong());
        }
        return tokens;
    }

    static ByteBuf encode(Response.GroupAdd m, ByteBufAllocator allocator) {
        AddOutcomes outcomes = m.outcomes();
        int size = 0;
        int from = 0;
        for (int run = 0; run < outcomes.runs(); run++) {
            size += ProtoOut.varintSize(outcomes.end(run) - from) + ProtoOut.varintSize(number(outcomes.status(run)));
            from = outcomes.end(run);
        }
        int subSize = ProtoOut.number(1, m.status().v3()) + ProtoOut.bytes(2, size);
        ByteBuf out = WireV3.response(m.tag(), m.operation(), m.status(), FIELD, subSize, subSize, allocator);
        ProtoOut.number(out, 1, m.status().v3());
        ProtoOut.bytesHead(out, 2, size);
        from = 0;
        for (int run = 0; run < outcomes.runs(); run++) {
            ProtoOut.varint(out, outcomes.end(run) - from);
            ProtoOut.varint(out, number(outcomes.status(run)));
            from = outcomes.end(run);
        }
        return out;
    }

    private static int number(@Nullable Status status) {
        return status == null ? DEFERRED : status.v3();
    }

    private static @Nullable Status status(int number) {
        return number == DEFERRED ? null : number == Status.OK.v3() ? Status.OK : Status.ofV3(number);
    }

    /**
     * Decodes {@code size} bytes of outcomes at {@code cursor}. Each run is a pair of varints: its length and its
     * status.
     */
    static AddOutcomes outcomes(ProtoCursor cursor, int size) {
        // A pair takes at least two bytes.
        int runsMax = Math.min(size / 2, EntryGroup.ENTRIES_MAX);
        @Nullable Status[] statuses = new @Nullable Status[runsMax];
        int[] ends = new int[runsMax];
        int runs = 0;
        int end = 0;
        while (cursor.more()) {
            long count = cursor.varint();
            int number = (int) cursor.varint();
            if (count < 1 || count > EntryGroup.ENTRIES_MAX - end) {
                throw new MalformedFrameException("a group add response reports %d entries; a group has at most %d"
                        .formatted(count, EntryGroup.ENTRIES_MAX));
            }
            end += (int) count;
            ends[runs] = end;
            statuses[runs++] = status(number);
        }
        if (runs == 0) {
            throw new MalformedFrameException("a group add response reports no entries");
        }
        return AddOutcomes.ofRuns(Arrays.copyOf(statuses, runs), Arrays.copyOf(ends, runs));
    }
}
