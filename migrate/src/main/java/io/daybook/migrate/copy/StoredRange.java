package io.daybook.migrate.copy;

import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.List;

/** Reads a range of offsets that a stream is known to have. Not thread-safe. */
final class StoredRange implements AutoCloseable {
    private static final int READ_RECORDS_MAX = 2048;
    private static final int READ_BYTES_MAX = 256 * 1024;
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

    private final StreamReader reader;
    private final long end;

    StoredRange(LogStream stream, long from, long end) {
        this.reader = stream.openReader(StartPosition.offset(from)).join();
        this.end = end;
    }

    /** Returns the first records of a range that is not empty. */
    static List<ReadRecord> first(LogStream stream, long from, long end) {
        try (StoredRange range = new StoredRange(stream, from, end)) {
            return range.next();
        }
    }

    boolean hasNext() {
        return reader.offset() < end;
    }

    /** Returns at least one record. */
    List<ReadRecord> next() {
        int count = (int) Math.min(READ_RECORDS_MAX, end - reader.offset());
        List<ReadRecord> records =
                reader.next(count, READ_BYTES_MAX, READ_TIMEOUT).join().records();
        if (records.isEmpty()) {
            throw new StreamException.Unavailable(
                    StreamException.Outcome.NOT_APPLIED,
                    "the stream did not return offset %d in time; check 'daybook cluster status'"
                            .formatted(reader.offset()),
                    null);
        }
        return records;
    }

    @Override
    public void close() {
        reader.close();
    }
}
