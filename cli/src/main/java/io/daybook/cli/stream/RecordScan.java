package io.daybook.cli.stream;

import io.daybook.base.exec.Futures;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading a range of a stream, up to its first damaged or lost record.
 *
 * @param records the number of records that were read
 * @param damage why the next record is unreadable, or null if the whole range was read
 */
record RecordScan(long records, @Nullable String damage) {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final int RECORDS_PER_READ = 10_000;
    private static final Set<StreamException.Code> DAMAGE_CODES =
            Set.of(StreamException.Code.CORRUPT, StreamException.Code.DATA_LOSS);

    /**
     * Reads the records from {@code start} to before offset {@code end}.
     *
     * @throws CommandFailure if a record is unavailable
     */
    static RecordScan of(LogStream stream, StartPosition start, long end) {
        long count = 0;
        try (StreamReader reader = stream.openReader(start, ReaderOptions.skipping(Gap.Reason.REMOVED))
                .join()) {
            while (reader.offset() < end) {
                Records batch;
                try {
                    batch = reader.next((int) Math.min(RECORDS_PER_READ, end - reader.offset()), 4 << 20, READ_TIMEOUT)
                            .join();
                } catch (CompletionException failure) {
                    if (Futures.cause(failure) instanceof StreamException broken
                            && DAMAGE_CODES.contains(broken.code())) {
                        return new RecordScan(count, String.valueOf(broken.getMessage()));
                    }
                    throw failure;
                }
                if (batch.isEmpty() && batch.gaps().isEmpty()) {
                    throw new CommandFailure(
                            ExitCode.UNAVAILABLE,
                            "offset %d could not be read in %d s; 'daybook cluster status' shows which bookies are down"
                                    .formatted(reader.offset(), READ_TIMEOUT.toSeconds()));
                }
                count += batch.records().stream()
                        .filter(record -> record.offset() < end)
                        .count();
            }
        }
        return new RecordScan(count, null);
    }
}
