package io.daybook.namespace;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.LoopFuture;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An asynchronous reader that holds a cursor. It starts at the cursor's committed offset, and {@link #commit} moves the
 * cursor to the reader's position. With {@linkplain ConsumerOptions#withAutoCommit auto-commit}, the records of one
 * read count as processed when the application calls {@code next} again.
 *
 * <p>If the cursor is taken over or deleted, reads fail with {@code CursorFenced} or {@code Deleted}, including a read
 * that is pending. Threads and other failures are as described in {@link StreamReader}.
 *
 * @see Namespace#openReader(String, String, ConsumerOptions)
 */
public final class CursorReader implements StreamReader {
    private static final Logger LOG = LoggerFactory.getLogger(CursorReader.class);

    private final LogStream stream;
    private final StreamCursor cursor;
    private final StreamReader reader;
    private final Committer committer;

    /** The offset after the last record that the application has received. */
    private volatile long offset;

    private CursorReader(LogStream stream, StreamCursor cursor, StreamReader reader, ConsumerOptions options) {
        this.stream = stream;
        this.cursor = cursor;
        this.reader = reader;
        this.committer = new Committer(cursor, options, SystemClock.INSTANCE);
        this.offset = reader.offset();
        committer.watch(reader::close);
    }

    /** Acquires a cursor of the stream that {@code opening} finds, and opens a reader at the cursor's offset. */
    static CompletableFuture<CursorReader> open(
            CompletableFuture<LogStream> opening, String cursorName, ConsumerOptions options) {
        Objects.requireNonNull(cursorName, "the cursor name must not be null");
        Objects.requireNonNull(options, "the consumer options must not be null");
        return Waiting.compose(
                opening,
                stream -> Waiting.compose(
                        stream.openCursor(cursorName, options.cursor()),
                        cursor -> openAt(stream, cursor, options),
                        CursorReader::close),
                CursorReader::close);
    }

    private static CompletableFuture<CursorReader> openAt(
            LogStream stream, StreamCursor cursor, ConsumerOptions options) {
        CompletableFuture<CursorReader> opened = Waiting.map(
                stream.openReader(StartPosition.offsetIn(stream.id(), cursor.offset()), options.reader()),
                reader -> new CursorReader(stream, cursor, reader, options),
                CursorReader::close);
        opened.whenComplete((reader, failure) -> {
            if (failure != null) {
                cursor.close();
            }
        });
        return opened;
    }

    /** Converts this reader to a blocking one. This object must not be used afterwards. */
    LogReader toBlocking() {
        return new LogReader(stream, reader, committer);
    }

    Committer committer() {
        return committer;
    }

    StreamCursor cursor() {
        return cursor;
    }

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        try {
            committer.check();
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
        committer.markProcessed(offset);
        return new NextRecords(reader.next(maxRecords, maxBytes, maxWait));
    }

    /**
     * Commits all records that this reader has returned. The next reader of the cursor starts after them. Commits that
     * follow each other quickly share one metadata write.
     *
     * @return a future that completes when the commit is durable. It fails with {@code CursorFenced} or {@code Deleted}
     *     if the cursor was taken over or deleted. If no later commit succeeds, the next read or {@link #release}
     *     reports the failure too.
     */
    public CompletableFuture<Void> commit() {
        return committer.commitInBackground(offset);
    }

    /**
     * Closes the reader, writes the pending commits and releases the cursor, so that the next consumer does not wait.
     *
     * @return a future that completes when the cursor is released. It fails if a commit has failed, and no read has
     *     reported that failure.
     */
    public CompletableFuture<Void> release() {
        reader.close();
        return committer.release();
    }

    /** Starts to {@linkplain #release release} the cursor, without waiting for the result. A failure is logged. */
    @Override
    public void close() {
        release().whenComplete((released, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cursor '{}' of stream {} was closed without its last commit: {}",
                        cursor.name(),
                        stream.name(),
                        failure.getMessage());
            }
        });
    }

    @Override
    public StreamId stream() {
        return reader.stream();
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public PositionToken position() {
        return reader.position();
    }

    /**
     * The future of one read. A cancellation or timeout by the caller is applied to the underlying read, so that records
     * are either delivered or not consumed.
     */
    private final class NextRecords extends LoopFuture<Records> {
        private final CompletableFuture<Records> read;

        NextRecords(CompletableFuture<Records> read) {
            this.read = read;
            read.whenComplete(this::onRead);
        }

        private void onRead(Records records, @Nullable Throwable thrown) {
            if (thrown == null) {
                if (!records.isEmpty() || !records.gaps().isEmpty()) {
                    offset = reader.offset();
                }
                super.complete(records);
                return;
            }
            // Losing the cursor closes the reader. Report the loss instead of the resulting Closed failure.
            Throwable failure = Futures.cause(thrown);
            StreamException loss = committer.loss();
            super.completeExceptionally(failure instanceof StreamException.Closed && loss != null ? loss : failure);
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            return read.cancel(mayInterruptIfRunning);
        }

        @Override
        public boolean complete(Records records) {
            return read.complete(records);
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            return read.completeExceptionally(failure);
        }
    }
}
