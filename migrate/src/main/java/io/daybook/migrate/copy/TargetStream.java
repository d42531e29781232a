package io.daybook.migrate.copy;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceRecord;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream that receives one log. The writer is opened only when there is something to write, and every append is
 * conditional on its offset, so concurrent copiers cannot store a record twice. After a failure, close this object and
 * create another. Methods block. For use by one thread at a time.
 */
final class TargetStream implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TargetStream.class);

    private static final int APPENDS_IN_FLIGHT = 8;
    private static final Duration OWNER_TIMEOUT = Duration.ofSeconds(30);

    private final LogStream stream;
    private final String origin;
    private final Deque<CompletableFuture<AppendResult>> appends = new ArrayDeque<>();
    private StreamInfo info;
    private CopyState state;
    private CopyMark end;
    private @Nullable StreamWriter writer;
    private long lastTxid;
    private long acknowledgedOffset;

    TargetStream(LogStream stream, String origin) {
        this.stream = stream;
        this.origin = origin;
        this.info = stream.describe().join();
        this.state = checkedState(info, origin);
        this.end = state.head();
        findEnd(info.tail());
    }

    /** Returns the state of a stream that must be a copy of {@code origin}. */
    static CopyState checkedState(StreamInfo info, String origin) {
        String found = info.config().properties().get(CopyState.ORIGIN);
        if (!origin.equals(found)) {
            throw new CopyException("stream '%s' exists, and is %s; choose other stream names with --prefix"
                    .formatted(info.name(), found == null ? "not a copy of this log" : "a copy of " + found));
        }
        return CopyState.of(info);
    }

    /** Reads what other processes may have changed. */
    void refresh() {
        update(stream.describe().join());
        if (writer != null && (writer.closed().isDone() || writer.epoch() != info.epoch())) {
            close();
        }
        findEnd(info.tail());
    }

    private void update(StreamInfo next) {
        state = checkedState(next, origin);
        info = next;
    }

    private void findEnd(long tail) {
        CopyMark cutover = state.cutover();
        if (cutover != null) {
            end = cutover;
            return;
        }
        if (info.head() > state.head().offset()) {
            throw changedBeforeCutover("was truncated at offset " + info.head());
        }
        end = DlsnSearch.end(stream, end.max(state.head()), tail);
        if (end.offset() < tail) {
            throw changedBeforeCutover("has records of another writer from offset " + end.offset());
        }
    }

    private CopyException changedBeforeCutover(String change) {
        return new CopyException(
                "stream '%s' %s, although the log is not cut over; to copy the log again, rename the stream"
                        .formatted(info.name(), change));
    }

    LogStream stream() {
        return stream;
    }

    StreamInfo info() {
        return info;
    }

    CopyState state() {
        return state;
    }

    /** Returns the end of the copied records. It is a lower bound until {@link #acquire} is called. */
    CopyMark end() {
        return end;
    }

    /** Opens the writer. This recovers the last appends of a killed copier, so it can advance {@link #end}. */
    StreamWriter acquire() {
        StreamWriter current = writer;
        if (current != null) {
            return current;
        }
        checkNotCutOver();
        StreamOwner owner = info.owner();
        // Only another copier is fenced.
        WriterOptions options = owner != null && owner.address().startsWith(Migration.OWNER_NAME)
                ? WriterOptions.takingOver()
                : WriterOptions.waiting(OWNER_TIMEOUT);
        StreamWriter opened = stream.openWriter(options.withOrdered(true)).join();
        writer = opened;
        if (owner != null) {
            // Opening may have taken long.
            checkNotCutOver();
        }
        findEnd(opened.assignedTail());
        boolean unwritten = opened.assignedTail() == info.config().initialOffset();
        lastTxid = unwritten ? 0 : stream.txids().join().last().orElse(0);
        return opened;
    }

    private void checkNotCutOver() {
        refresh();
        if (state.cutover() != null) {
            throw new StreamException.Unavailable(
                    StreamException.Outcome.NOT_APPLIED, "another process has cut the log over", null);
        }
    }

    /**
     * Starts to append those of the records that the stream lacks.
     *
     * @param onRaisedTxid receives the records whose txids are below an earlier one
     * @return the number of appended records
     */
    int append(List<SourceRecord> records, Consumer<SourceRecord> onRaisedTxid) {
        // If the stream has more records than this object knows, another copier may have completed it.
        if (info.sealed() && end.offset() >= info.tail()) {
            throw changedBeforeCutover("was sealed at offset " + info.tail());
        }
        StreamWriter current = acquire();
        List<LogRecord> batch = new ArrayList<>(records.size());
        for (SourceRecord record : records) {
            if (!record.dlsn().isBefore(end.dlsn())) {
                if (record.txid() < lastTxid) {
                    onRaisedTxid.accept(record);
                }
                lastTxid = Math.max(lastTxid, record.txid());
                batch.add(CopiedRecords.convert(record, lastTxid));
            }
        }
        if (!batch.isEmpty()) {
            awaitAppends(APPENDS_IN_FLIGHT - 1);
            appends.add(current.append(batch, AppendOptions.DEFAULT.withExpectedOffset(end.offset())));
            end = new CopyMark(
                    end.offset() + batch.size(), records.getLast().dlsn().next());
        }
        return batch.size();
    }

    /** Returns an offset before which the records are known to be stored, even after a failure. */
    long acknowledgedOffset() {
        return acknowledgedOffset;
    }

    void flush() {
        awaitAppends(0);
    }

    private void awaitAppends(int remaining) {
        while (appends.size() > remaining) {
            acknowledgedOffset = appends.remove().join().lastOffset() + 1;
        }
    }

    /** Returns the offset of the first copied record that is not before {@code dlsn}, searching from {@code from}. */
    long offsetOf(Dlsn dlsn, long from) {
        if (!state.head().dlsn().isBefore(dlsn)) {
            return state.head().offset();
        }
        if (!dlsn.isBefore(end.dlsn())) {
            return end.offset();
        }
        if (dlsn.next().equals(end.dlsn())) {
            return end.offset() - 1;
        }
        return DlsnSearch.offsetOf(stream, dlsn, Math.max(from, state.head().offset()), end.offset());
    }

    /** Deletes the records before a position, which may be after all copied records. */
    void truncate(Dlsn head) {
        if (state.head().dlsn().isBefore(head)) {
            if (end.dlsn().isBefore(head) && !info.sealed()) {
                // The mark will be at the tail, which must therefore be exact.
                acquire().barrier().join();
            }
            advance(CopyState.HEAD, new CopyMark(offsetOf(head, 0), head));
            end = end.max(state.head());
        }
        if (info.head() < state.head().offset()) {
            if (!info.sealed() && info.tail() < state.head().offset()) {
                // The last appends of a killed copier must be recovered first.
                acquire();
            }
            update(stream.truncate(StartPosition.offset(state.head().offset())).join());
        }
    }

    void advance(String key, CopyMark mark) {
        configure(config -> CopyState.advance(config, key, mark));
    }

    void configure(UnaryOperator<StreamConfig> change) {
        update(stream.configure(change).join());
    }

    void seal() {
        if (!info.sealed()) {
            acquire().seal().join();
            writer = null;
            refresh();
        }
    }

    /** Closes the writer, so that the next one neither waits nor recovers. This object remains usable. */
    void release() {
        if (writer != null) {
            writer.close().join();
            writer = null;
        }
    }

    /** Releases the stream after a failure. The next writer recovers it if that fails too. */
    @Override
    public void close() {
        try {
            release();
        } catch (CompletionException failure) {
            LOG.debug("cannot release stream {}", info.name(), failure);
            writer = null;
        }
    }
}
