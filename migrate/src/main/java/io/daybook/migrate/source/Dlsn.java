package io.daybook.migrate.source;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The position of a record in a log of DistributedLog: a segment's sequence number, an entry, and a slot in it. */
public record Dlsn(long segment, long entry, long slot) implements Comparable<Dlsn> {
    /** The first position of a log that was never truncated. */
    public static final Dlsn INITIAL = startOf(1);

    private static final Comparator<Dlsn> ORDER = Comparator.comparingLong(Dlsn::segment)
            .thenComparingLong(Dlsn::entry)
            .thenComparingLong(Dlsn::slot);
    private static final List<Pattern> TEXT_FORMS = List.of(
            Pattern.compile("(\\d+):(-1|\\d+):(-1|\\d+)"),
            Pattern.compile("DLSN\\{logSegmentSequenceNo=(\\d+), ?entryId=(-1|\\d+), ?slotId=(-1|\\d+)}"));
    private static final int VERSION_0_BYTES = 200;
    private static final int VERSION_1_BYTES = 25;

    public static Dlsn startOf(long segment) {
        return new Dlsn(segment, 0, 0);
    }

    /**
     * Parses {@code SEGMENT:ENTRY:SLOT}, or the result of DistributedLog's {@code toString} or {@code serialize}.
     *
     * @throws IllegalArgumentException if the text has none of these forms
     */
    public static Dlsn parse(String text) {
        try {
            for (Pattern form : TEXT_FORMS) {
                Matcher parts = form.matcher(text.strip());
                if (parts.matches()) {
                    return new Dlsn(
                            Long.parseLong(parts.group(1)),
                            Long.parseLong(parts.group(2)),
                            Long.parseLong(parts.group(3)));
                }
            }
            return deserialize(Base64.getDecoder().decode(text.replaceAll("\\s", "")));
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "'%s' is not a DLSN; use SEGMENT:ENTRY:SLOT, or the result of DLSN.serialize() or DLSN.toString()"
                            .formatted(text),
                    malformed);
        }
    }

    private static Dlsn deserialize(byte[] bytes) {
        if ((bytes.length == VERSION_0_BYTES && bytes[0] == 0) || (bytes.length == VERSION_1_BYTES && bytes[0] == 1)) {
            ByteBuffer fields = ByteBuffer.wrap(bytes).position(1);
            return new Dlsn(fields.getLong(), fields.getLong(), fields.getLong());
        }
        throw new IllegalArgumentException("unknown version or length");
    }

    /** Returns the smallest position after this one. There need not be a record at that position. */
    public Dlsn next() {
        return new Dlsn(segment, entry, slot + 1);
    }

    public Dlsn startOfEntry() {
        return new Dlsn(segment, entry, 0);
    }

    public boolean isBefore(Dlsn other) {
        return compareTo(other) < 0;
    }

    public Dlsn max(Dlsn other) {
        return isBefore(other) ? other : this;
    }

    public Dlsn min(Dlsn other) {
        return isBefore(other) ? this : other;
    }

    @Override
    public int compareTo(Dlsn other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return segment + ":" + entry + ":" + slot;
    }
}
