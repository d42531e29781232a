package io.daybook.migrate.copy;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourceLog;
import io.daybook.migrate.source.SourceRecord;
import io.daybook.migrate.source.SourceScan;
import io.daybook.migrate.source.SourceSegment;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The steps of the migration of one log. Each step can be repeated after a failure or a crash at any point. Methods
 * block. For use by one thread at a time.
 */
final class LogCopy {
    /** Half of the space of a stream's properties. */
    private static final int METADATA_CHARS_MAX = 2048;

    /** The most records that a verification repeats after a failure. */
    private static final int VERIFY_STEP_RECORDS = 100_000;

    private final CopyContext context;
    private final CopyVerifier verifier;
    private final CursorCopy cursors = new CursorCopy();
    private final String name;
    private final String streamName;
    private final String origin;

    private @Nullable TargetStream target;

    /** Where the last scan ended. It saves the next one from reading the last record and control entries again. */
    private @Nullable ScanEnd scanEnd;

    private boolean warnedOfTxids;
    private boolean warnedOfMetadata;
    private String state = "planned";
    private long estimatedRecords;
    private long headOffset;
    private long endOffset;
    private long verifiedOffset;
    private long copied;
    private long verified;
    private int subscribers;

    /** Valid while the log has that ledger: DistributedLog reuses the sequence number of an empty segment. */
    private record ScanEnd(long ledger, Dlsn position) {}

    private enum Pass {
        SINGLE,
        POLL,
        CUTOVER
    }

    LogCopy(CopyContext context, String name) {
        this.context = context;
        this.verifier = new CopyVerifier(context.source());
        this.name = name;
        this.streamName = context.prefix() + name;
        this.origin = context.source().uri() + "/" + name;
    }

    /** Checks the names and any existing stream, and estimates the work. Changes nothing. */
    SourceLog plan() {
        SourceLog log = describe();

        findStream().map(stream -> stream.describe().join()).ifPresent(info -> {
            CopyState stored = TargetStream.checkedState(info, origin);
            noteOffsets(
                    info, stored, stored.cutover() != null ? stored.cutover().offset() : info.tail());
        });
        return log;
    }

    /** Plans the copy, and checks that it could continue and that the next records are readable. Changes nothing. */
    void dryRun() {
        SourceLog log = plan();
        Optional<TargetStream> existing = findStream().map(stream -> new TargetStream(stream, origin));
        if (!isCutOver()) {
            existing.ifPresent(stream -> verifier.checkSameLog(log, stream));
            Dlsn next = existing.map(stream -> stream.end().dlsn()).orElse(Dlsn.INITIAL);
            try (SourceScan scan = context.source().scan(log, next.max(firstToCopy(log, next)))) {
                scan.next();
            }
        }
    }

    /**
     * Brings the stream up to date with the log.
     *
     * @param following whether another call follows soon, so that the writer of a live log should stay open
     */
    void copy(boolean following) {
        copy(describe(), following ? Pass.POLL : Pass.SINGLE);
    }

    /** Returns whether the log is known to have ended. */
    private boolean copy(SourceLog log, Pass pass) {
        TargetStream stream = openTarget(log);
        noteOffsets(stream);
        if (stream.state().cutover() != null) {
            stream.release();
            verifier.checkComplete(log, stream.info(), stream.end().dlsn());
            return log.ended();
        }
        long copiedBefore = copied;
        boolean ended = copyRecords(log, stream);
        stream.truncate(log.head());
        copyMetadata(log, stream);
        if (ended) {
            stream.seal();
        } else if (pass != Pass.POLL || (copied == copiedBefore && !log.hasOpenSegment())) {
            stream.release();
        }
        noteState(log, stream.info());
        noteOffsets(stream);
        cursors.update(log, stream, pass == Pass.CUTOVER, this::warn);
        return ended;
    }

    /** A stream learns its last txid only from a record, so the last record is copied even if it is truncated. */
    private Dlsn firstToCopy(SourceLog log, Dlsn copiedEnd) {
        Dlsn first = context.source().headOrLastRecord(log, copiedEnd);
        if (first.isBefore(log.head()) && log.hasGapAfter(first)) {
            warn("its last txid is unknown, because all records are truncated and a segment is missing");
            return log.head();
        }
        return first;
    }

    /** Returns whether the log has ended. */
    private boolean copyRecords(SourceLog log, TargetStream stream) {
        ScanEnd previous = scanEnd;
        Dlsn from = stream.end().dlsn();
        if (previous != null && log.segments().stream().anyMatch(segment -> segment.ledger() == previous.ledger())) {
            from = from.max(previous.position());
        } else {
            verifier.checkSameLog(log, stream);
        }
        Dlsn first = firstToCopy(log, from);
        // Truncating first means that the stream has no hole if the log was truncated beyond the copy.
        stream.truncate(first);
        try (SourceScan scan =
                context.source().scan(log, from.max(first).max(stream.end().dlsn()))) {
            for (List<SourceRecord> records = scan.next(); !records.isEmpty(); records = scan.next()) {
                int appended = stream.append(records, this::warnOfTxid);
                copied += appended;
                context.progress().accept(appended);
            }
            stream.flush();
            List<SourceSegment> segments = log.segments();
            scanEnd = segments.isEmpty() ? null : new ScanEnd(segments.getLast().ledger(), scan.position());
            return scan.ended() || log.ended();
        }
    }

    private void copyMetadata(SourceLog log, TargetStream stream) {
        boolean fits = log.metadata().length() <= METADATA_CHARS_MAX;
        if (!fits && !warnedOfMetadata) {
            warnedOfMetadata = true;
            warn("its application metadata exceeds 1,536 bytes, and is not copied");
        }
        String value = fits ? log.metadata() : "";
        if (!stream.info()
                .config()
                .properties()
                .getOrDefault(CopyState.METADATA, "")
                .equals(value)) {
            stream.configure(config -> config.withProperty(CopyState.METADATA, value));
        }
    }

    /** Compares the records that no run has compared yet, and stores how far the copy is verified. */
    void verifyNew() {
        if (unverifiedRecords() > 0) {
            SourceLog log = describe();
            TargetStream stream = openTarget(log);
            while (stream.state().cutover() == null
                    && stream.state().verified().offset() < stream.end().offset()) {
                CopyMark from = stream.state().verified();
                long limit = from.offset() + VERIFY_STEP_RECORDS;
                CopyMark to =
                        limit < stream.end().offset() ? DlsnSearch.end(stream.stream(), from, limit) : stream.end();
                if (!from.dlsn().isBefore(to.dlsn())) {
                    throw new CopyException(
                            "stream '%s' has other records after offset %d; to copy the log again, rename it"
                                    .formatted(streamName, from.offset()));
                }
                verifier.compare(log, stream.stream(), from, to.offset(), this::onVerified);
                stream.advance(CopyState.VERIFIED, to);
                noteOffsets(stream);
            }
            noteOffsets(stream);
        }
    }

    /** Compares all records that both sides still have, and checks that the copy is complete. Changes nothing. */
    void verifyAll() {
        LogStream stream = findStream()
                .orElseThrow(() ->
                        new CopyException("stream '%s' does not exist; copy the log first".formatted(streamName)));
        StreamInfo info = stream.describe().join();
        CopyState stored = TargetStream.checkedState(info, origin);
        SourceLog log = describe();
        CopyMark head = Objects.requireNonNullElse(DlsnSearch.head(stream, info), stored.verified());
        CopyMark end = stored.cutover() != null ? stored.cutover() : DlsnSearch.end(stream, head, info.tail());
        verified = 0;
        verifier.compare(log, stream, head, end.offset(), this::onVerified);
        verifier.checkComplete(log, info, end.dlsn());
        noteState(log, info);
        noteOffsets(info, stored, end.offset());
    }

    /** Completes the copy of a log that is no longer used, and marks the stream so that no run changes it again. */
    void cutOver() {
        SourceLog log = describe();
        cursors.clear();
        boolean ended = copy(log, Pass.CUTOVER);
        verifyNew();
        if (isCutOver()) {
            return;
        }
        TargetStream stream = openTarget(log);
        if (!ended) {
            checkNoWriter(log);
            if (!stream.info().sealed() && stream.info().owner() != null) {
                // A copier that follows the log, or a killed one, would make the application wait.
                stream.acquire();
                stream.release();
            }
        }
        if (!describe().equals(log)) {
            throw new SourceException(
                    SourceException.Kind.UNREADABLE,
                    "the log or a subscriber's position is still changing; stop its writers and readers");
        }
        stream.advance(CopyState.CUTOVER, stream.end());
        noteOffsets(stream);
    }

    private static void checkNoWriter(SourceLog log) {
        if (log.locked()) {
            throw new CopyException("a writer holds the log's lock; stop it, and repeat the cutover");
        }
        if (log.hasOpenSegment()) {
            throw new CopyException(
                    "its writer did not close the last segment, which can hide acknowledged records; recover the log as docs/migrate/distributedlog.md describes, and repeat the cutover");
        }
    }

    private SourceLog describe() {
        SourceLog log = context.source().describe(name);
        estimatedRecords = log.estimatedRecords();
        subscribers = log.subscribers().size();
        try {
            log.subscribers().keySet().forEach(StreamName::ofCursor);
        } catch (StreamException.Invalid invalid) {
            throw new CopyException(invalid.getMessage() + "; give the subscriber another id");
        }
        return log;
    }

    private Optional<LogStream> findStream() {
        try {
            return Optional.of(context.target().open(streamName).join());
        } catch (CompletionException e) {
            if (e.getCause() instanceof StreamException.NotFound) {
                return Optional.empty();
            }
            if (e.getCause() instanceof StreamException.Closed) {
                throw new CopyException(
                        "the client of Daybook has stopped; see its earlier error, and run the command again");
            }
            throw e.getCause() instanceof StreamException.Invalid name
                    ? new CopyException(name.getMessage() + "; rename the log")
                    : e;
        }
    }

    private TargetStream openTarget(SourceLog log) {
        if (target != null) {
            target.refresh();
            return target;
        }
        Namespace streams = context.target();
        LogStream stream = findStream()
                .orElseGet(() -> streams.create(
                                streamName,
                                CopyState.newConfig(streams.defaults().join(), origin, firstToCopy(log, Dlsn.INITIAL)))
                        .join());
        target = new TargetStream(stream, origin);
        return target;
    }

    /** Releases the stream, and discards what a failure may have made stale. The next step reads it from the stream again. */
    void reset() {
        if (target != null) {
            target.close();
            endOffset = Math.max(endOffset, target.acknowledgedOffset());
        }
        target = null;
        scanEnd = null;
        cursors.clear();
    }

    // ---- reporting

    private void noteState(SourceLog log, StreamInfo stream) {
        state = !stream.sealed() && (log.locked() || log.hasOpenSegment()) ? "live" : "copied";
    }

    private void noteOffsets(TargetStream stream) {
        noteOffsets(stream.info(), stream.state(), stream.end().offset());
    }

    private void noteOffsets(StreamInfo stream, CopyState stored, long end) {
        headOffset = Math.min(stream.head(), end);
        verifiedOffset = Math.min(stored.verified().offset(), end);
        endOffset = end;
        if (stored.cutover() != null) {
            state = "cutover";
        }
    }

    private void onVerified(long records) {
        verified += records;
        context.progress().accept(records);
    }

    private void warnOfTxid(SourceRecord record) {
        if (!warnedOfTxids) {
            warnedOfTxids = true;
            warn(
                    "the txid decreases at DLSN %s; such records get the largest earlier txid, and keep their own in the header 'txid'"
                            .formatted(record.dlsn()));
        }
    }

    void warn(String message) {
        context.messages().accept("warning: log '%s': %s".formatted(name, message));
    }

    boolean isCutOver() {
        return state.equals("cutover");
    }

    /** Returns a number that grows with the work that a failure cannot undo. */
    long storedProgress() {
        return endOffset + verifiedOffset;
    }

    long storedRecords() {
        return endOffset - headOffset;
    }

    long uncopiedRecords() {
        return Math.max(0, estimatedRecords - storedRecords());
    }

    long unverifiedRecords() {
        return endOffset - verifiedOffset;
    }

    LogStatus status(@Nullable String problem) {
        long records = problem == null && state.equals("planned") ? estimatedRecords : storedRecords();
        return new LogStatus(
                name,
                streamName,
                problem == null ? state : "failed",
                records,
                endOffset,
                copied,
                verified,
                subscribers,
                problem);
    }
}
