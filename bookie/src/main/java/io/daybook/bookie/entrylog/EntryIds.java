package io.daybook.bookie.entrylog;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A compact, immutable list of ascending entry ids. Consecutive ids are stored as the first id and a count. If ids are
 * missing in between, one varint gap is stored per id.
 */
public final class EntryIds {
    /** The maximum number of entries in a block: a block with several records never exceeds the target block size. */
    private static final int COUNT_MAX = EntryLogFormat.BLOCK_BYTES / EntryLogFormat.RECORD_HEADER_BYTES;

    private final long first;
    private final long last;
    private final int count;
    // For each id after the first, the varint (id - previous id - 1). Null if the ids are consecutive.
    private final byte @Nullable [] gaps;

    private EntryIds(long first, long last, int count, byte @Nullable [] gaps) {
        this.first = first;
        this.last = last;
        this.count = count;
        this.gaps = gaps;
    }

    /**
     * Creates a list from the first {@code count} ids, which must be non-empty, non-negative and strictly ascending.
     */
    public static EntryIds of(long[] ids, int count) {
        long first = ids[0];
        long last = ids[count - 1];
        if (last - first == count - 1) {
            return new EntryIds(first, last, count, null);
        }
        ByteBuf packed = Unpooled.buffer(count + 8);
        for (int i = 1; i < count; i++) {
            Varint.write(packed, ids[i] - ids[i - 1] - 1);
        }
        return new EntryIds(first, last, count, Arrays.copyOf(packed.array(), packed.writerIndex()));
    }

    public long first() {
        return first;
    }

    public long last() {
        return last;
    }

    public int count() {
        return count;
    }

    public boolean contains(long entryId) {
        return entryId >= first && entryId <= last && ceiling(entryId) == entryId;
    }

    /** Returns the smallest id that is at least {@code entryId}. Such an id must exist. */
    public long ceiling(long entryId) {
        if (gaps == null) {
            return Math.max(first, entryId);
        }
        ByteBuf packed = Unpooled.wrappedBuffer(gaps);
        long id = first;
        while (id < entryId) {
            id += Varint.read(packed) + 1;
        }
        return id;
    }

    /** Passes each id to {@code receiver}, in ascending order. */
    public void forEach(LongConsumer receiver) {
        long id = first;
        receiver.accept(id);
        ByteBuf packed = gaps == null ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(gaps);
        for (int i = 1; i < count; i++) {
            id += 1 + (gaps == null ? 0 : Varint.read(packed));
            receiver.accept(id);
        }
    }

    /** Encodes the list as varints: {@code first}, {@code count << 1 | hasGaps}, and then the gaps. */
    public void writeTo(ByteBuf into) {
        Varint.write(into, first);
        Varint.write(into, (long) count << 1 | (gaps == null ? 0 : 1));
        if (gaps != null) {
            into.writeBytes(gaps);
        }
    }

    public static EntryIds readFrom(ByteBuf from) {
        long first = Varint.read(from);
        int word = Varint.readInt(from, COUNT_MAX << 1 | 1);
        int count = word >>> 1;
        if (count == 0) {
            throw new MalformedLogException("a run has no entries");
        }
        if ((word & 1) == 0) {
            return checked(first, first + count - 1, count, null);
        }
        int start = from.readerIndex();
        long last = first;
        for (int i = 1; i < count; i++) {
            last += Varint.read(from) + 1;
        }
        byte[] gaps = new byte[from.readerIndex() - start];
        from.getBytes(start, gaps);
        return checked(first, last, count, gaps);
    }

    private static EntryIds checked(long first, long last, int count, byte @Nullable [] gaps) {
        if (last < first) {
            throw new MalformedLogException("the entry ids of a run overflow");
        }
        return new EntryIds(first, last, count, gaps);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EntryIds ids
                && ids.first == first
                && ids.last == last
                && ids.count == count
                && Arrays.equals(ids.gaps, gaps);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(first * 31 + last) * 31 + count;
    }

    @Override
    public String toString() {
        return count == 1 ? "" + first : "%d…%d (%d)".formatted(first, last, count);
    }
}
