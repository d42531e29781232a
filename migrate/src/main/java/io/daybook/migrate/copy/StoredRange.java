package io.daybook.migrate.copy;

import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.List;

/**
 * Reads a range of offsets that a stream is known to have. Copied records have no key, so compaction leaves holes only
 * among the records that an application has appended after them. Not thread-safe.
 */
final class StoredRange implements AutoCloseable {
    private static final int READ_RECORDS_MAX = 2048;
    private static final int READ_BYTES_MAX = 256 * 1024;
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

    private final StreamReader reader;
    private final long end;

    StoredRange(LogStream stream, long from, long end) {
        this.reader = stream.openReader(StartPosition.offset(from), ReaderOptions.skipping(Gap.Reason.REMOVED))
                .join();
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

    /** Returns the next records, or none at a hole. */
    List<ReadRecord> next() {
        int count = (int) Math.min(READ_RECORDS_MAX, end - reader.offset());
        Records read = reader.next(count, READ_BYTES_MAX, READ_TIMEOUT).join();
        if (read.isEmpty() && read.gaps().isEmpty()) {
            throw new StreamException.Unavailable(
                    StreamException.Outcome.NOT_APPLIED,
                    "the stream did not return offset %d in time; check 'daybook cluster status'"
                            .formatted(reader.offset()),
                    null);
        }
        for (Gap gap : read.gaps()) {
            // Even an accepted loss is no hole here: the copy would seem complete, or DLSNs would get wrong offsets.
            if (gap.reason() == Gap.Reason.LOST && gap.from() < end) {
                throw new StreamException.DataLost(
                        "the stream has lost its records at the offsets %d to %d; to copy the log again, rename or delete the stream"
                                .formatted(gap.from(), gap.to() - 1));
            }
        }
        return read.records().stream().filter(record -> record.offset() < end).toList();
    }

    @Override
    public void close() {
        reader.close();
    }
}
