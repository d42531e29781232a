package io.daybook.benchmarks.commit;

import io.daybook.base.error.Check;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import java.util.Collections;

/** A consumer that commits its cursor after every record. It reads a temporary stream, which {@link #close} deletes. */
public final class CommitLoop implements AutoCloseable {
    private static final int RECORD_BYTES = 100;
    private static final int RECORDS_PER_APPEND = 1_000;

    private final Daybook daybook;
    private final String stream;
    private final int records;
    private int runs;

    private CommitLoop(Daybook daybook, String stream, int records) {
        this.daybook = daybook;
        this.stream = stream;
        this.records = records;
    }

    /** Creates {@code stream}, which must not exist, and fills it with {@code records} records. */
    public static CommitLoop create(Daybook daybook, String stream, int records) {
        daybook.create(stream, daybook.async().defaults().join());
        CommitLoop loop = new CommitLoop(daybook, stream, records);
        try (LogWriter writer = daybook.openWriter(stream)) {
            LogRecord record = LogRecord.of(new byte[RECORD_BYTES]);
            for (int left = records; left > 0; left -= RECORDS_PER_APPEND) {
                writer.append(Collections.nCopies(Math.min(left, RECORDS_PER_APPEND), record), AppendOptions.DEFAULT);
            }
        } catch (RuntimeException failure) {
            loop.close();
            throw failure;
        }
        return loop;
    }

    /** Consumes the stream with a new cursor, verifies the cursor's offset, and returns the commits per second. */
    public double commitsPerSecond() {
        String cursor = "run-" + ++runs;
        long nanos;
        long end;
        try (LogReader reader = daybook.openReader(stream, cursor)) {
            end = reader.offset() + records;
            Iterable<ReadRecord> all = reader.toTail();
            long started = SystemClock.INSTANCE.nanos();
            all.forEach(record -> reader.commit());
            nanos = SystemClock.INSTANCE.nanos() - started;
        }
        try (LogReader resumed = daybook.openReader(stream, StartPosition.cursor(cursor))) {
            Check.state(resumed.offset() == end, "cursor %s is at offset %s, not %s", cursor, resumed.offset(), end);
        }
        return records * 1e9 / nanos;
    }

    @Override
    public void close() {
        daybook.delete(stream);
    }
}
