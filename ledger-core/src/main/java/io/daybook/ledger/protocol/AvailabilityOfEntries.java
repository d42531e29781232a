package io.daybook.ledger.protocol;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongBinaryOperator;
import java.util.function.LongConsumer;

/**
 * The set of a ledger's entries that a bookie has, in the encoding of the list-entries response. Consecutive ids form
 * runs, and equally long runs at equal distances form a group. Immutable. The format is described in
 * docs/internals/formats/wire.md.
 */
public final class AvailabilityOfEntries {
    private static final int HEADER_SIZE = 64;
    private static final int GROUP_SIZE = 24;

    /** The empty set. */
    public static final AvailabilityOfEntries NONE = new AvailabilityOfEntries(ByteBuffer.allocate(0), 0);

    // The firstStart, lastStart, size and period of each group, in ascending order.
    private final ByteBuffer groups;
    private final int count;

    private AvailabilityOfEntries(ByteBuffer groups, int count) {
        this.groups = groups;
        this.count = count;
    }

    /**
     * Decodes a set. The result keeps a reference to {@code encoded}.
     *
     * @throws MalformedFrameException if the encoding is invalid
     */
    public static AvailabilityOfEntries decode(byte[] encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded).asReadOnlyBuffer();
        if (encoded.length < HEADER_SIZE) {
            throw new MalformedFrameException("a list of entries of %d bytes is cut short".formatted(encoded.length));
        }
        int version = in.getInt(0);
        int count = in.getInt(4);
        if (version > 0) {
            throw new MalformedFrameException("a list of entries has version %d, only 0 is known".formatted(version));
        }
        if (count < 0 || count > (encoded.length - HEADER_SIZE) / GROUP_SIZE) {
            throw new MalformedFrameException(
                    "a list of entries announces %d groups in %d bytes".formatted(count, encoded.length));
        }
        AvailabilityOfEntries list = new AvailabilityOfEntries(in.slice(HEADER_SIZE, count * GROUP_SIZE), count);
        long end = 0;
        for (int i = 0; i < count; i++) {
            list.check(i, end);
            end = list.lastStart(i) + list.size(i);
        }
        return list;
    }

    private void check(int group, long earliest) {
        long first = firstStart(group);
        long last = lastStart(group);
        int size = size(group);
        int period = period(group);
        boolean ok = first >= earliest
                && last >= first
                && size > 0
                && last <= Long.MAX_VALUE - size
                && (last == first || (period >= size && (last - first) % period == 0));
        if (!ok) {
            throw new MalformedFrameException("a list of entries has a group from %d to %d of size %d and period %d"
                    .formatted(first, last, size, period));
        }
    }

    /** Returns whether the set contains {@code entryId}. */
    public boolean contains(long entryId) {
        int group = groupAt(entryId);
        if (group < 0 || entryId - lastStart(group) >= size(group)) {
            return false;
        }
        long offset = entryId - firstStart(group);
        return (lastStart(group) == firstStart(group) ? offset : offset % period(group)) < size(group);
    }

    /** Returns the last group that starts at or before {@code entryId}, or -1 if there is none. */
    private int groupAt(long entryId) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (firstStart(middle) > entryId) {
                high = middle - 1;
            } else {
                low = middle + 1;
            }
        }
        return high;
    }

    /**
     * Counts the entries of interest in a range that are in this set. The cost is proportional to the number of runs,
     * not entries.
     *
     * @param first the first entry id of the range
     * @param end the exclusive end of the range
     * @param wanted returns the number of entries of interest between an inclusive start and an exclusive end
     */
    public long count(long first, long end, LongBinaryOperator wanted) {
        long total = 0;
        for (int i = Math.max(0, groupAt(first)); i < count && firstStart(i) < end; i++) {
            long runs = runs(i);
            long skipped = period(i) == 0 ? 0 : Math.max(0, (first - firstStart(i)) / period(i));
            for (long run = skipped; run < runs && firstStart(i) + run * period(i) < end; run++) {
                long start = firstStart(i) + run * period(i);
                long from = Math.max(first, start);
                long to = Math.min(end, start + size(i));
                total += from < to ? wanted.applyAsLong(from, to) : 0;
            }
        }
        return total;
    }

    /** Returns the number of entries. */
    public long size() {
        long total = 0;
        for (int i = 0; i < count; i++) {
            total += runs(i) * size(i);
        }
        return total;
    }

    /** Passes all entry ids to {@code each} in ascending order. */
    public void forEach(LongConsumer each) {
        for (int i = 0; i < count; i++) {
            long runs = runs(i);
            for (long run = 0; run < runs; run++) {
                long start = firstStart(i) + run * period(i);
                for (int k = 0; k < size(i); k++) {
                    each.accept(start + k);
                }
            }
        }
    }

    private long runs(int group) {
        long span = lastStart(group) - firstStart(group);
        return span == 0 ? 1 : span / period(group) + 1;
    }

    private long firstStart(int group) {
        return groups.getLong(group * GROUP_SIZE);
    }

    private long lastStart(int group) {
        return groups.getLong(group * GROUP_SIZE + 8);
    }

    private int size(int group) {
        return groups.getInt(group * GROUP_SIZE + 16);
    }

    private int period(int group) {
        return groups.getInt(group * GROUP_SIZE + 20);
    }

    /** Encodes entry ids that are added in ascending order. Repeating the last id has no effect. */
    public static final class Encoder {
        private final boolean grouping;
        private byte[] out = new byte[HEADER_SIZE + GROUP_SIZE];
        private int count;

        // This and the next three fields describe the current group.
        private long first;
        private long last;
        private int size;
        private int period;

        // The start of the current run, or -1 before the first entry.
        private long runStart = -1;
        private int runSize;

        /**
         * Creates an encoder.
         *
         * @param grouping whether equal runs at equal distances share a group; Apache BookKeeper can decode such groups
         *     but never produces them
         */
        public Encoder(boolean grouping) {
            this.grouping = grouping;
        }

        /** Adds an entry id, which must be 0 or more and not below any id added before. */
        public void add(long entryId) {
            long next = runStart + runSize;
            if (runStart < 0 && entryId >= 0) {
                runStart = entryId;
                runSize = 1;
            } else if (entryId == next && runSize < Integer.MAX_VALUE) {
                runSize++;
            } else if (entryId >= next) {
                endRun();
                runStart = entryId;
                runSize = 1;
            } else if (entryId != next - 1) {
                throw new IllegalArgumentException("entry %d comes after entry %d".formatted(entryId, next - 1));
            }
        }

        /** Returns the encoded set. No entry may be added afterwards. */
        public byte[] encode() {
            if (runStart >= 0) {
                endRun();
                endGroup();
            }
            byte[] encoded = Arrays.copyOf(out, HEADER_SIZE + count * GROUP_SIZE);
            ByteBuffer.wrap(encoded).putInt(4, count);
            return encoded;
        }

        private void endRun() {
            long distance = runStart - last;
            boolean joins =
                    grouping && size == runSize && (period == 0 ? distance <= Integer.MAX_VALUE : distance == period);
            if (joins) {
                period = (int) distance;
                last = runStart;
                return;
            }
            if (size > 0) {
                endGroup();
            }
            first = runStart;
            last = runStart;
            size = runSize;
            period = 0;
        }

        private void endGroup() {
            int at = HEADER_SIZE + count * GROUP_SIZE;
            if (at + GROUP_SIZE > out.length) {
                out = Arrays.copyOf(out, out.length * 2);
            }
            ByteBuffer.wrap(out)
                    .putLong(at, first)
                    .putLong(at + 8, last)
                    .putInt(at + 16, size)
                    .putInt(at + 20, period);
            count++;
        }
    }
}
