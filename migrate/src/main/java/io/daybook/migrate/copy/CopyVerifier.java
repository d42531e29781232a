package io.daybook.migrate.copy;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourceLog;
import io.daybook.migrate.source.SourceNamespace;
import io.daybook.migrate.source.SourceRecord;
import io.daybook.migrate.source.SourceScan;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamInfo;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Compares streams with their logs, and changes neither. Methods block. Thread-safe. */
final class CopyVerifier {
    private final SourceNamespace source;

    CopyVerifier(SourceNamespace source) {
        this.source = source;
    }

    /**
     * Checks that the stream has exactly the log's records from a mark up to the offset {@code end}, apart from those
     * that the log has truncated.
     *
     * @param progress receives the number of records after each step
     */
    void compare(SourceLog log, LogStream stream, CopyMark from, long end, LongConsumer progress) {
        CopyMark start = from.dlsn().isBefore(log.head())
                ? new CopyMark(DlsnSearch.offsetOf(stream, log.head(), from.offset(), end), log.head())
                : from;
        if (start.offset() >= end) {
            return;
        }
        try (StoredRange copies = new StoredRange(stream, start.offset(), end);
                SourceScan scan = source.scan(log, start.dlsn())) {
            Iterator<SourceRecord> originals = Collections.emptyIterator();
            while (copies.hasNext()) {
                List<ReadRecord> records = copies.next();
                for (ReadRecord copy : records) {
                    if (!originals.hasNext()) {
                        originals = scan.next().iterator();
                    }
                    checkEqual(originals.hasNext() ? originals.next() : null, copy, stream);
                }
                progress.accept(records.size());
            }
        }
    }

    private static void checkEqual(@Nullable SourceRecord original, ReadRecord copy, LogStream stream) {
        if (original == null) {
            // This can be temporary, because bookies differ in what they have confirmed of an open segment.
            throw new SourceException(
                    SourceException.Kind.UNREADABLE,
                    "the log ends before DLSN %s, which stream '%s' has; if the log was created again, rename or delete the stream"
                            .formatted(CopiedRecords.dlsnOf(copy), stream.name()));
        }
        if (!CopiedRecords.matches(original, copy)) {
            throw new CopyException(
                    "the record at DLSN %s differs from offset %d of stream '%s'; to copy the log again, rename or delete the stream"
                            .formatted(original.dlsn(), copy.offset(), stream.name()));
        }
    }

    /** Checks that the stream continues this log, and not an earlier one of the same name. */
    void checkSameLog(SourceLog log, TargetStream target) {
        CopyMark head = target.state().head();
        CopyMark end = target.end();
        if (log.head().isBefore(head.dlsn().startOfEntry())) {
            throw new SourceException(
                    SourceException.Kind.UNREADABLE,
                    "the log starts at DLSN %s, but stream '%s' only at %s; if the log was created again, rename or delete the stream"
                            .formatted(log.head(), target.info().name(), head.dlsn()));
        }
        if (end.offset() > head.offset()) {
            Dlsn last = new Dlsn(
                    end.dlsn().segment(), end.dlsn().entry(), end.dlsn().slot() - 1);
            compare(log, target.stream(), new CopyMark(end.offset() - 1, last), end.offset(), records -> {});
        }
    }

    /** Checks that the log has no record from {@code end} on, and no end-of-stream marker that the stream lacks. */
    void checkComplete(SourceLog log, StreamInfo stream, Dlsn end) {
        String advice = CopyState.of(stream).cutover() == null
                ? "run the copy again"
                : "the log was written after the cutover; unless you have gone back to it, stop its writer, and copy it again with another --prefix";

        // The last record is read even if it is truncated, because it shows that the log was written.
        try (SourceScan scan = source.scan(log, end.max(source.headOrLastRecord(log, end)))) {
            List<SourceRecord> missing = scan.next();
            if (!missing.isEmpty()) {
                throw new CopyException("stream '%s' lacks the records from DLSN %s on; %s"
                        .formatted(stream.name(), missing.get(0).dlsn(), advice));
            }
            if ((scan.ended() || log.ended()) && !stream.sealed()) {
                throw new CopyException(
                        "the log has ended, but stream '%s' is not sealed; %s".formatted(stream.name(), advice));
            }
        }
    }
}
