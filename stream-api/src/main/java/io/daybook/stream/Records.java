package io.daybook.stream;

import java.util.Iterator;
import java.util.List;

/**
 * The result of one call of {@link StreamReader#next}: zero or more records, whose offsets are consecutive unless the
 * stream is compacted.
 *
 * @param records the records, in offset order
 * @param endOfStream true if the stream is sealed and has no further records
 * @param gaps the ranges that the reader skipped before the first record, as its {@link ReaderOptions} allow. A result
 *     can have gaps and no records.
 * @param batches with {@link ReaderOptions#stored}, the undecoded batches, which replace {@code records}. The first
 *     batch may begin before the reader's position; ignore the records before that position.
 */
public record Records(List<ReadRecord> records, boolean endOfStream, List<Gap> gaps, List<StoredBatch> batches)
        implements Iterable<ReadRecord> {

    /** The result of a read that timed out before a record arrived. */
    public static final Records NONE = new Records(List.of(), false);

    public Records {
        records = List.copyOf(records);
        gaps = List.copyOf(gaps);
        batches = List.copyOf(batches);
    }

    /**
     * Creates a result without undecoded batches.
     *
     * @param records the records, in offset order
     * @param endOfStream true if the stream is sealed and has no further records
     * @param gaps the ranges that were skipped before the first record
     */
    public Records(List<ReadRecord> records, boolean endOfStream, List<Gap> gaps) {
        this(records, endOfStream, gaps, List.of());
    }

    /**
     * Creates a result without gaps or undecoded batches.
     *
     * @param records the records, in offset order
     * @param endOfStream true if the stream is sealed and has no further records
     */
    public Records(List<ReadRecord> records, boolean endOfStream) {
        this(records, endOfStream, List.of());
    }

    /** Returns whether this result has neither records nor batches. */
    public boolean isEmpty() {
        return records.isEmpty() && batches.isEmpty();
    }

    /** Returns the number of decoded records. Records in {@link #batches} are not counted. */
    public int size() {
        return records.size();
    }

    /**
     * Returns the offset after the last record of this result.
     *
     * @param offset the position of the reader before this result
     * @return the offset at which the next read continues
     */
    public long endOffset(long offset) {
        if (!batches.isEmpty()) {
            return batches.getLast().endOffset();
        }
        if (!records.isEmpty()) {
            return records.getLast().offset() + 1;
        }
        return gaps.isEmpty() ? offset : gaps.getLast().to();
    }

    @Override
    public Iterator<ReadRecord> iterator() {
        return records.iterator();
    }
}
