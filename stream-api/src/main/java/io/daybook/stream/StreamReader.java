package io.daybook.stream;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * An asynchronous reader of one stream. It returns records in offset order, across segments and owners, and waits for
 * new records at the tail.
 *
 * <p><b>Threads.</b> All methods are thread-safe, but only one call of {@code next} may be pending at a time. Futures
 * complete on an I/O thread, so their callbacks must not block.
 *
 * <p><b>Failures.</b> Futures fail with a {@link StreamException}. If some records cannot be read, the reader first
 * returns all records before them, then fails with {@code OffsetTruncated}, {@code DataLost} or {@code Corrupt}, and
 * keeps its position.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface StreamReader extends AutoCloseable {

    /**
     * Reads up to 1,000 records or about 1 MiB, and waits without a timeout for the first record.
     *
     * @return a future with the records, which are empty at the end of a sealed stream
     */
    default CompletableFuture<Records> next() {
        return next(1_000, 1 << 20, Duration.ofDays(36_500));
    }

    /**
     * Reads the next records, and waits for the first one if the reader is at the tail.
     *
     * @param maxRecords the maximum number of records, at least 1
     * @param maxBytes the result ends with the record that brings its total size to this value or more; at least 1
     * @param maxWait how long to wait for the first record
     * @return a future with the records, which are empty after the timeout and at the end of a sealed stream. It fails
     *     with {@code Invalid} if an argument is out of range or another read is pending. Cancelling it consumes no
     *     records.
     */
    CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait);

    /**
     * Returns a publisher for one subscriber. Each element is the result of one {@link #next()}. The subscriber gets
     * {@code onComplete} at the end of a sealed stream, and the reader is closed when the subscription ends.
     *
     * <p>The subscriber is never called on an I/O thread, so it may be slow and may make blocking calls.
     */
    default Flow.Publisher<Records> publisher() {
        return new RecordsPublisher(this);
    }

    /** Returns the id of the stream. */
    StreamId stream();

    /** Returns the offset of the next record that this reader will return. */
    long offset();

    /**
     * Returns a lower bound for the head of the stream. A direct reader watches the stream's metadata, so its value
     * follows a truncation within milliseconds.
     *
     * @hidden
     */
    @Internal
    default long knownHead() {
        return 0;
    }

    /** Returns the position of this reader as a token that can be stored and passed to {@link StartPosition#token}. */
    PositionToken position();

    /** Closes the reader and frees its buffers, without blocking. A pending read fails with {@code Closed}. */
    @Override
    void close();
}
