package io.daybook.namespace;

import static io.daybook.namespace.Waiting.await;

import io.daybook.base.exec.Blocking;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one stream in offset order, with blocking calls. Iterating over the reader follows the stream: the loop waits
 * at the tail, and ends only at the end of a sealed stream. {@link #toTail} ends at the current tail.
 *
 * <p><b>Cursors.</b> A reader that was opened with a cursor can {@link #commit} its position. With
 * {@linkplain ConsumerOptions#withAutoCommit auto-commit}, a record counts as processed when the application asks for
 * the next one, with {@link #next} or an iterator's {@code hasNext}. If the cursor is taken over or deleted, reads fail
 * with CursorFenced or Deleted, including a read that is waiting.
 *
 * <p><b>Threads.</b> Use a reader from one thread at a time. Another thread can stop it with {@link Daybook#close}.
 */
public final class LogReader implements Iterable<ReadRecord>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogReader.class);
    private static final int LOSSES_MAX = 1_000;
    private static final int RECORDS_MAX = 1_000;
    private static final int BYTES_MAX = 1 << 20;
    private static final Duration END_PAUSE_MAX = Duration.ofMillis(100);
    private static final Duration FOREVER = Duration.ofDays(36_500);

    private final LogStream stream;
    private final StreamReader reader;
    private final @Nullable Committer committer;
    private final ArrayDeque<Gap> losses = new ArrayDeque<>(0);

    /** The records that have been fetched but not yet returned. If {@link #peeked} is set, it precedes them. */
    private Iterator<ReadRecord> buffered = Collections.emptyIterator();

    private @Nullable ReadRecord peeked;
    private long offset;
    private long passEnd;
    // Whether offsets were skipped since passEnd was read.
    private boolean skippedOffsets;
    private boolean endOfStream;
    private boolean endReported;
    private volatile boolean closed;

    LogReader(LogStream stream, StreamReader reader, @Nullable Committer committer) {
        this.stream = stream;
        this.reader = reader;
        this.committer = committer;
        this.offset = reader.offset();
    }

    /**
     * Waits without a timeout for the next record.
     *
     * @return the record, or null at the end of a sealed stream
     * @throws StreamException if the record cannot be read, the cursor was lost, or the reader was closed
     */
    public @Nullable ReadRecord next() {
        return next(FOREVER);
    }

    /**
     * Waits for the next record.
     *
     * @param maxWait how long to wait at the tail
     * @return the record, or null after the timeout and at the end of a sealed stream, which {@link #isAtEnd} tells
     *     apart. The end is reported immediately once. Later calls wait, but at most 100 ms, so that a polling loop
     *     does not spin.
     * @throws StreamException if the record cannot be read, the cursor was lost, or the reader was closed
     */
    public @Nullable ReadRecord next(Duration maxWait) {
        ReadRecord next = peek(maxWait, Long.MAX_VALUE);
        if (next == null && isAtEnd()) {
            if (endReported) {
                pause(maxWait.compareTo(END_PAUSE_MAX) < 0 ? maxWait : END_PAUSE_MAX);
            }
            endReported = true;
        }
        peeked = null;
        offset = next == null ? offset : next.offset() + 1;
        return next;
    }

    private static void pause(Duration time) {
        Waiting.await(new CompletableFuture<Boolean>().completeOnTimeout(true, time.toNanos(), TimeUnit.NANOSECONDS));
    }

    /** Returns whether this reader has found the end of a sealed stream, and has returned all records before it. */
    public boolean isAtEnd() {
        return endOfStream && peeked == null && !buffered.hasNext();
    }

    /** Returns the next record without consuming it, or null if there is none before offset {@code end}. */
    private @Nullable ReadRecord peek(Duration maxWait, long end) {
        Blocking.checkMayBlock();
        onRequestForMore();
        while (peeked == null && !buffered.hasNext() && !endOfStream && offset < end) {
            Records records = fetch(maxWait);
            endOfStream = records.endOfStream();
            buffered = records.iterator();
            records.gaps().stream()
                    .filter(gap -> gap.reason() == Gap.Reason.LOST)
                    .forEach(this::onLoss);
            if (records.isEmpty()) {
                if (records.gaps().isEmpty()) {
                    return null;
                }
                skippedOffsets = true;
                offset = reader.offset();
                onRequestForMore();
            }
        }
        if (peeked == null && buffered.hasNext()) {
            peeked = buffered.next();
            skippedOffsets |= peeked.offset() > offset;
        }
        if (peeked != null && offset < end && peeked.offset() >= end) {
            // The offsets up to the end have no records.
            offset = end;
            onRequestForMore();
        }
        return peeked == null || peeked.offset() >= end ? null : peeked;
    }

    private void onLoss(Gap gap) {
        LOG.warn(
                "skipped the offsets {} to {} of stream {}, whose records are lost",
                gap.from(),
                gap.to() - 1,
                stream.name());
        if (losses.size() == LOSSES_MAX) {
            losses.removeFirst();
        }
        losses.add(gap);
    }

    /**
     * Returns the ranges of lost records that this reader has skipped, oldest first. A range is listed before the
     * record after it is returned. Only the newest 1,000 ranges are kept.
     *
     * @see Gap.Reason#LOST
     */
    public List<Gap> losses() {
        return List.copyOf(losses);
    }

    private void onRequestForMore() {
        if (committer == null) {
            return;
        }
        // A reader that no longer holds its cursor must not return buffered records, because the next consumer receives
        // those records too.
        if (closed || committer.isConnectionClosing()) {
            throw new StreamException.Closed(
                    StreamException.Outcome.NOT_APPLIED,
                    "the reader of stream '%s' was closed".formatted(stream.name()));
        }
        committer.check();
        committer.markProcessed(offset);
    }

    private Records fetch(Duration maxWait) {
        try {
            return await(reader.next(RECORDS_MAX, BYTES_MAX, maxWait));
        } catch (StreamException.Closed readerClosed) {
            // Losing the cursor closes the reader. Report the loss instead of the resulting Closed failure.
            if (committer != null) {
                committer.check();
            }
            throw readerClosed;
        }
    }

    /** Returns the offset after the last record that was returned, or after the offsets that were skipped since. */
    public long offset() {
        return offset;
    }

    /** Returns the id of the stream. */
    public StreamId stream() {
        return reader.stream();
    }

    /** Returns the position of this reader as a token that can be stored and passed to {@link StartPosition#token}. */
    public PositionToken position() {
        PositionToken fetched = reader.position();
        return fetched.offset() == offset ? fetched : new PositionToken(fetched.stream(), offset, 0, 0);
    }

    /** Returns an iterator that waits for new records at the tail. */
    @Override
    public Iterator<ReadRecord> iterator() {
        return new RecordIterator(Long.MAX_VALUE, false);
    }

    /**
     * Finds the current tail of the stream, which can miss the latest appends of another process; see {@link
     * #toExactTail}. If compaction removes records during the iteration because of newer ones
     * beyond that tail, the iteration includes those, so that no key is missing.
     *
     * @return the records from the reader's position up to that tail; iterating over them advances this reader
     * @throws StreamException if the tail cannot be determined
     */
    public Iterable<ReadRecord> toTail() {
        long tail = Waiting.call(stream::tail);
        return () -> new RecordIterator(tail, true);
    }

    /**
     * Finds a tail that includes every append that was acknowledged before this call, in any process. Otherwise this
     * method works like {@link #toTail}.
     *
     * @return the records from the reader's position up to that tail; iterating over them advances this reader
     * @throws StreamException {@code Unavailable} if the tail cannot be {@linkplain LogStream#exactTail confirmed}
     */
    public Iterable<ReadRecord> toExactTail() {
        long tail = Waiting.call(stream::exactTail);
        return () -> new RecordIterator(tail, true);
    }

    /**
     * Returns the values of the records from this reader's position up to the current tail, as one sequence of bytes.
     * Reading advances this reader. Closing the input stream does not close this reader.
     *
     * @return an input stream, which throws an {@code IOException} if a record is missing or cannot be read
     * @throws StreamException if the tail cannot be determined
     * @see LogWriter#outputStream
     */
    public InputStream inputStream() {
        return inputStream(Waiting.call(stream::tail));
    }

    /**
     * Returns the values of the records from this reader's position up to an offset, as one sequence of bytes.
     * Reading advances this reader, and waits for records that do not exist yet.
     *
     * @param end the offset after the last record; {@code Long.MAX_VALUE} follows the stream until it is sealed
     * @return an input stream, which throws an {@code IOException} if a record is missing or cannot be read
     */
    public InputStream inputStream(long end) {
        return new RecordInputStream(
                new RecordIterator(end, false), offset, () -> isAtEnd() ? Math.min(end, reader.offset()) : end);
    }

    /**
     * Commits all records that have been returned, and waits until the commit is durable. That takes one metadata
     * write. The next reader of the cursor starts after these records.
     *
     * @throws StreamException CursorFenced or Deleted if the cursor was taken over or deleted
     * @throws IllegalStateException if the reader was opened without a cursor
     */
    public void commit() {
        Blocking.checkMayBlock();
        committer().commit(offset);
    }

    /**
     * Commits all records that have been returned, without waiting. Commits that follow each other quickly share a
     * metadata write, and {@link #close} waits for them. If the commit fails and no later commit has succeeded, the
     * next read or {@code close} throws the failure, so the application may ignore the returned future.
     *
     * @return a future that completes on an I/O thread when the commit is durable
     * @throws IllegalStateException if the reader was opened without a cursor
     */
    public CompletableFuture<Void> commitAsync() {
        return committer().commitInBackground(offset);
    }

    private Committer committer() {
        if (committer == null) {
            throw new IllegalStateException(
                    "cannot commit: the reader of stream '%s' has no cursor; open it with openReader(stream, cursor)"
                            .formatted(stream.name()));
        }
        return committer;
    }

    /** Returns the underlying asynchronous reader. It is ahead of this reader by the records that are buffered here. */
    public StreamReader async() {
        return reader;
    }

    /**
     * Closes the reader, waits for pending commits and releases the cursor. Auto-commit does not commit the last record
     * that was returned unless the application has asked for more, because its processing may have failed.
     *
     * @throws StreamException if a background commit has failed, and no earlier call has thrown that failure
     */
    @Override
    public void close() {
        if (committer != null) {
            Blocking.checkMayBlock();
        }
        closed = true;
        reader.close();
        if (committer != null) {
            committer.close();
        }
    }

    /** Returns the offset up to which newer records may have caused the holes that this reader has skipped. */
    private long latestPassEnd() {
        if (skippedOffsets) {
            CompactionStatus compaction = Waiting.call(stream::describe).compaction();
            passEnd = compaction == null ? 0 : compaction.passEnd();
            skippedOffsets = false;
        }
        return passEnd;
    }

    private final class RecordIterator implements Iterator<ReadRecord> {
        private long end;
        private boolean extensible;

        RecordIterator(long end, boolean extensible) {
            this.extensible = extensible;
            this.end = end;
        }

        @Override
        public boolean hasNext() {
            while (peek(FOREVER, end) == null) {
                if (!extensible || latestPassEnd() <= end) {
                    extensible = false;
                    return false;
                }
                end = passEnd;
            }
            return true;
        }

        @Override
        public ReadRecord next() {
            ReadRecord next = hasNext() ? LogReader.this.next() : null;
            if (next == null) {
                throw new NoSuchElementException("the stream ends at offset " + offset);
            }
            return next;
        }
    }
}
