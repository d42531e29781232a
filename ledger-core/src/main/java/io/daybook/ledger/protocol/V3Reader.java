package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fast path of the v3 decoder, which reads the frequent messages directly from a frame. It handles frames with
 * exactly one header and one sub-message, whose fields may be in any order and may include unknown fields. Any other
 * layout, such as a sub-message in two parts, is left to protobuf-java.
 *
 * <p>The reader has scratch state, so each connection needs its own instance.
 */
final class V3Reader {
    private static final int READ = 100;
    private static final int ADD = 101;
    private static final int WRITE_LAC = 103;
    private static final int READ_LAC = 104;
    private static final int FORCE = 107;
    private static final int SUB_FIELD_MAX = 108;
    private static final int GROUP_ADD = GroupWire.FIELD;
    private static final int STRIDED_READ = StridedWire.FIELD;

    private final ProtoCursor cursor = new ProtoCursor();
    private final KeyCache keys = new KeyCache();

    // The positions of the header and the sub-message in the current frame, the sub-message's field number, and the
    // status of a response.
    private int headerFrom;
    private int headerTo;
    private int subField;
    private int subFrom;
    private int subTo;
    private int outerStatus;

    // The header fields of the current frame.
    private int version;
    private @Nullable Operation operation;
    private long txnId;
    private int priority;

    // The fields of the current sub-message, indexed by field number. Bit n of seen is set if field n is present.
    private int seen;
    private final long[] numbers = new long[8];
    private final int[] from = new int[8];
    private final int[] size = new int[8];
    private long flag;

    /**
     * Decodes a request, or returns null and leaves the frame unchanged if the fast path does not apply. A body in the
     * request is the frame itself or a slice of it.
     */
    @Nullable
    Request request(ByteBuf frame) {
        if (!scan(frame, false) || version != 3) {
            return null;
        }
        Operation op = operation;
        Tag tag = new Tag(Tag.V3, txnId, priority);
        if (op == Operation.ADD && subField == ADD) {
            fields(frame, 0b0001_1000, 0b0010_0110);
            require(0b0001_1110);
            byte[] key = keys.read(frame, from[3], size[3]);
            boolean deferred = has(5) && (numbers[5] & 1) != 0;
            return new Request.Add(tag, numbers[1], numbers[2], key, body(frame, 4), flag == 1, deferred);
        }
        if (op == Operation.GROUP_ADD && subField == GROUP_ADD) {
            fields(frame, 0b0001_1010, 0b0000_0100);
            require(0b0000_1110);
            return group(tag, frame);
        }
        if (op == Operation.READ && subField == READ) {
            fields(frame, 0b0000_1000, 0b0011_0110);
            require(0b0000_0110);
            byte[] key = has(3) ? keys.read(frame, from[3], size[3]) : null;
            long timeout = has(5) ? Math.max(0, numbers[5]) : -1;
            long previous = has(4) ? numbers[4] : 0;
            return new Request.Read(tag, numbers[1], numbers[2], flag == 1, key, has(4), previous, timeout, flag == 2);
        }
        if (op == Operation.WRITE_LAC && subField == WRITE_LAC) {
            fields(frame, 0b0001_1000, 0b0000_0110);
            require(0b0001_1110);
            byte[] key = keys.read(frame, from[3], size[3]);
            return new Request.WriteLac(tag, numbers[1], numbers[2], key, body(frame, 4));
        }
        if (op == Operation.READ_LAC && subField == READ_LAC) {
            fields(frame, 0, 0b1000_0010);
            require(0b0000_0010);
            return new Request.ReadLac(tag, numbers[1], has(7) ? numbers[7] : -1);
        }
        if (op == Operation.FORCE && subField == FORCE) {
            fields(frame, 0, 0b0000_0010);
            require(0b0000_0010);
            return new Request.Force(tag, numbers[1]);
        }
        if (op == Operation.STRIDED_READ && subField == STRIDED_READ) {
            fields(frame, 0, 0b0111_1110);
            require(0b0011_1110);
            return strided(tag);
        }
        return null;
    }

    /** Decodes a group add and checks its declared entry count. The entries themselves are validated later. */
    private Request group(Tag tag, ByteBuf frame) {
        if (numbers[2] < 1 || numbers[2] > EntryGroup.ENTRIES_MAX) {
            throw new MalformedFrameException("a group add declares %d entries; from 1 to %d are allowed"
                    .formatted(numbers[2], EntryGroup.ENTRIES_MAX));
        }
        byte[] key = keys.read(frame, from[1], size[1]);
        int count = (int) numbers[2];
        Map<Long, Long> tokens = has(4) ? GroupWire.creationTokens(frame.slice(from[4], size[4]), count) : Map.of();
        return new Request.GroupAdd(tag, key, count, body(frame, 3), tokens);
    }

    /**
     * Decodes a strided read. Negative values and a stride or count of 0 are refused, and values that exceed an int are
     * clamped.
     */
    private Request strided(Tag tag) {
        if (numbers[2] < 0 || numbers[3] < 1 || numbers[4] < 1 || numbers[5] < 0) {
            return new Request.Refused(tag, Operation.STRIDED_READ, Status.BAD_REQUEST, numbers[1], numbers[2]);
        }
        int stride = (int) Math.min(Integer.MAX_VALUE, numbers[3]);
        int count = (int) Math.min(Integer.MAX_VALUE, numbers[4]);
        return new Request.StridedRead(
                tag, numbers[1], numbers[2], stride, count, numbers[5], has(6) && numbers[6] != 0);
    }

    /** Decodes a response, or returns null and leaves the frame unchanged if the fast path does not apply. */
    @Nullable
    Response response(ByteBuf frame) {
        if (!scan(frame, true)) {
            return null;
        }
        Operation op = operation;
        Tag tag = new Tag(Tag.V3, txnId, priority);
        if (op == Operation.ADD && subField == ADD) {
            fields(frame, 0, 0b0000_1110);
            require(0b0000_1110);
            return new Response.Add(tag, status(), numbers[2], numbers[3]);
        }
        if (op == Operation.GROUP_ADD && subField == GROUP_ADD) {
            fields(frame, 0b0000_0100, 0b0000_0010);
            require(0b0000_0110);
            cursor.reset(frame, from[2], from[2] + size[2]);
            return new Response.GroupAdd(tag, status(), GroupWire.outcomes(cursor, size[2]));
        }
        if (op == Operation.READ && subField == READ) {
            fields(frame, 0b0001_0000, 0b0110_1110);
            require(0b0000_1110);
            long maxLac = has(5) ? numbers[5] : Response.Read.ABSENT;
            long updated = has(6) ? numbers[6] : Response.Read.ABSENT;
            long ledgerId = numbers[2];
            long entryId = numbers[3];
            Status status = status();
            return new Response.Read(tag, status, ledgerId, entryId, has(4) ? body(frame, 4) : null, maxLac, updated);
        }
        if (op == Operation.WRITE_LAC && subField == WRITE_LAC) {
            fields(frame, 0, 0b0000_0110);
            require(0b0000_0110);
            return new Response.WriteLac(tag, status(), numbers[2]);
        }
        if (op == Operation.READ_LAC && subField == READ_LAC) {
            fields(frame, 0b0001_1000, 0b1000_0110);
            require(0b0000_0110);
            ByteBuf lac = has(3) ? frame.retainedSlice(from[3], size[3]) : null;
            ByteBuf last = has(4) ? frame.retainedSlice(from[4], size[4]) : null;
            return new Response.ReadLac(
                    tag, status(), numbers[2], lac, last, has(7) ? Boolean.valueOf(numbers[7] != 0) : null);
        }
        if (op == Operation.FORCE && subField == FORCE) {
            fields(frame, 0, 0b0000_0110);
            require(0b0000_0110);
            return new Response.Force(tag, status(), numbers[2]);
        }
        if (op == Operation.STRIDED_READ && subField == STRIDED_READ) {
            fields(frame, 0b0010_0000, 0b1101_1110);
            require(0b0001_1110);
            long first = numbers[3];
            int count = (int) numbers[4];
            RunLayout layout = has(6) ? new RunLayout((int) numbers[6], has(7) && numbers[7] != 0) : null;
            return new Response.StridedRead(
                    tag, status(), numbers[2], first, count, has(5) ? body(frame, 5) : null, layout, null);
        }
        return null;
    }

    /** Locates the header and the sub-message. Returns false if the frame does not have the simple layout. */
    private boolean scan(ByteBuf frame, boolean response) {
        headerFrom = -1;
        subField = 0;
        outerStatus = -1;
        cursor.reset(frame, frame.readerIndex(), frame.writerIndex());
        while (cursor.more()) {
            int tag = cursor.tag();
            int number = tag >>> 3;
            if (tag == (1 << 3 | ProtoCursor.BYTES)) {
                if (headerFrom >= 0) {
                    return false;
                }
                int length = cursor.size();
                headerFrom = cursor.at();
                headerTo = headerFrom + length;
                cursor.advance(length);
            } else if (response && tag == (2 << 3 | ProtoCursor.VARINT)) {
                outerStatus = (int) cursor.varint();
            } else if (isSubMessageField(number) && (tag & 7) == ProtoCursor.BYTES) {
                if (subField != 0) {
                    return false;
                }
                subField = number;
                int length = cursor.size();
                subFrom = cursor.at();
                subTo = subFrom + length;
                cursor.advance(length);
            } else {
                cursor.skip(tag);
            }
        }
        if (headerFrom < 0 || (response && outerStatus < 0)) {
            return false;
        }
        return header(frame);
    }

    private static boolean isSubMessageField(int number) {
        return (number >= READ && number <= SUB_FIELD_MAX) || number == STRIDED_READ || number == GROUP_ADD;
    }

    private boolean header(ByteBuf frame) {
        version = 0;
        operation = null;
        priority = 0;
        boolean hasTxnId = false;
        cursor.reset(frame, headerFrom, headerTo);
        while (cursor.more()) {
            int tag = cursor.tag();
            switch (tag) {
                case 1 << 3 -> {
                    int number = (int) cursor.varint();
                    version = number >= 1 && number <= 3 ? number : version;
                }
                case 2 << 3 -> {
                    Operation known = Operation.ofV3((int) cursor.varint());
                    operation = known != null ? known : operation;
                }
                case 3 << 3 -> {
                    txnId = cursor.varint();
                    hasTxnId = true;
                }
                case 4 << 3 -> priority = (int) cursor.varint();
                default -> cursor.skip(tag);
            }
        }
        return version != 0 && operation != null && hasTxnId;
    }

    /**
     * Reads the fields of the sub-message. The bit masks {@code bytes} and {@code varints} give the field numbers of
     * each type; other fields are skipped.
     */
    private void fields(ByteBuf frame, int bytes, int varints) {
        seen = 0;
        flag = 0;
        cursor.reset(frame, subFrom, subTo);
        while (cursor.more()) {
            int tag = cursor.tag();
            int number = tag >>> 3;
            int type = tag & 7;
            int bit = number < 8 ? 1 << number : 0;
            if (type == ProtoCursor.VARINT && (varints & bit) != 0) {
                numbers[number] = cursor.varint();
                seen |= bit;
            } else if (type == ProtoCursor.BYTES && (bytes & bit) != 0) {
                size[number] = cursor.size();
                from[number] = cursor.at();
                cursor.advance(size[number]);
                seen |= bit;
            } else if (tag == 100 << 3) {
                int value = (int) cursor.varint();
                flag = knownFlag(value) ? value : flag;
            } else {
                cursor.skip(tag);
            }
        }
        cursor.clear();
    }

    private boolean knownFlag(int value) {
        return value == 1 || (value == 2 && subField == READ);
    }

    private boolean has(int number) {
        return (seen & 1 << number) != 0;
    }

    private void require(int required) {
        if ((seen & required) != required) {
            throw new MalformedFrameException(
                    "a v3 message lacks a required field: has 0x%x, needs 0x%x".formatted(seen, required));
        }
    }

    private Status status() {
        int deciding = outerStatus != 0 ? outerStatus : (int) numbers[1];
        return deciding == 0 ? Status.OK : Status.ofV3(deciding);
    }

    /** Narrows the frame's indices to a bytes field, and returns the frame. */
    private ByteBuf body(ByteBuf frame, int number) {
        return frame.setIndex(from[number], from[number] + size[number]);
    }
}
