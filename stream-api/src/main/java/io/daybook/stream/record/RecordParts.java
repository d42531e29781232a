package io.daybook.stream.record;

import io.daybook.stream.ImmutableRecords;
import io.daybook.stream.LogRecord;
import java.util.AbstractList;
import java.util.List;

/**
 * The records of one batch of a Kafka producer, in parts that each fit into a batch of the stream. A direct writer
 * treats them differently from other appends:
 *
 * <ul>
 *   <li>The parts get consecutive offsets, but a failure can leave only the first parts stored. A retry with the same
 *       record numbers then stores the rest.
 *   <li>Only a repetition of one of the producer's last five appends counts as a retry, unless the producer
 *       keeps its numbers; see {@link Standing}.
 *   <li>The stream's record size limit does not apply, because the caller has limited the compressed size instead.
 * </ul>
 *
 * <p>Immutable and thread-safe.
 */
public final class RecordParts extends AbstractList<LogRecord> implements ImmutableRecords {
    private final List<EncodedRecords> parts;
    private final Standing standing;
    private final int count;
    private final long contentBytes;
    private final long plainBytes;

    /**
     * What the caller knows about an append from the producer's earlier requests.
     *
     * @param oldest whether the producer will not retry an earlier append. A stream that does not know the producer
     *     then accepts any sequence number.
     * @param keepsNumbers whether the producer never gives a stored record's number to another record. It may then
     *     divide an append before it retries.
     */
    public record Standing(boolean oldest, boolean keepsNumbers) {
        /** Nothing is known. */
        public static final Standing NONE = new Standing(false, false);

        /** The producer gets no response, and therefore repeats nothing. */
        public static final Standing NEVER_RETRIED = new Standing(true, false);
    }

    /**
     * Creates the records of one append. If the append has a producer, that producer must number its records.
     *
     * @param parts records without transaction ids
     */
    public RecordParts(List<EncodedRecords> parts, Standing standing) {
        this.parts = List.copyOf(parts);
        this.standing = standing;
        int records = 0;
        long content = 0;
        long plain = 0;
        for (EncodedRecords part : parts) {
            records += part.size();
            content += part.contentBytes();
            plain += part.plainLength();
        }
        this.count = records;
        this.contentBytes = content;
        this.plainBytes = plain;
    }

    /** Returns the parts in order. */
    public List<EncodedRecords> parts() {
        return parts;
    }

    /** Returns what the caller knows about the append. */
    public Standing standing() {
        return standing;
    }

    /** Returns the total size of all keys, headers and values. */
    public long contentBytes() {
        return contentBytes;
    }

    /** Returns the size of the encoded records without compression. */
    public long plainBytes() {
        return plainBytes;
    }

    @Override
    public int size() {
        return count;
    }

    @Override
    public LogRecord get(int index) {
        int rest = index;
        for (EncodedRecords part : parts) {
            if (rest < part.size()) {
                return part.get(rest);
            }
            rest -= part.size();
        }
        throw new IndexOutOfBoundsException(index);
    }
}
