package io.daybook.namespace;

import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Returns the values of consecutive records as one sequence of bytes. Not thread-safe. */
final class RecordInputStream extends InputStream {
    private final Iterator<ReadRecord> records;
    private final LongSupplier end;
    private byte[] value = new byte[0];
    private int position;
    private long nextOffset;
    private boolean closed;
    private @Nullable String missing;

    /**
     * @param firstOffset the offset of the first record; the records must follow it without a gap
     * @param end returns the offset that the records must have reached when there are no more
     */
    RecordInputStream(Iterator<ReadRecord> records, long firstOffset, LongSupplier end) {
        this.records = records;
        this.nextOffset = firstOffset;
        this.end = end;
    }

    @Override
    public int read() throws IOException {
        return fill() ? value[position++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] into, int offset, int count) throws IOException {
        Objects.checkFromIndexSize(offset, count, into.length);
        if (count == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int part = Math.min(count, available());
        System.arraycopy(value, position, into, offset, part);
        position += part;
        return part;
    }

    @Override
    public int available() {
        return value.length - position;
    }

    private boolean fill() throws IOException {
        if (closed) {
            throw new IOException("the input stream is closed");
        }
        if (missing != null) {
            throw new IOException(missing);
        }
        try {
            while (available() == 0 && records.hasNext()) {
                ReadRecord record = records.next();
                requireNoGapBefore(record.offset());
                nextOffset++;
                value = Objects.requireNonNullElse(record.content().value(), new byte[0]);
                position = 0;
            }
        } catch (StreamException failure) {
            throw new IOException(failure.getMessage(), failure);
        }
        if (available() == 0) {
            requireNoGapBefore(end.getAsLong());
        }
        return available() > 0;
    }

    private void requireNoGapBefore(long offset) throws IOException {
        if (offset > nextOffset) {
            missing = "the records from offset %d to %d are missing".formatted(nextOffset, offset - 1);
            throw new IOException(missing);
        }
    }

    @Override
    public void close() {
        closed = true;
    }
}
