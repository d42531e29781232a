package io.daybook.namespace;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A writer of one stream, with blocking and asynchronous appends. Records get consecutive offsets in the order of the
 * calls. For high throughput, open an {@linkplain WriterOptions#ORDERED ordered} writer, call {@code appendAsync} for
 * each record, and wait for the last future.
 *
 * <p><b>Outages.</b> If appends fail because bookies, ZooKeeper or proxies are unavailable, the writer reopens the
 * stream, finds out which of them were stored, and sends the others once more. It never stores a record twice. If
 * that fails too, the appends fail with {@code Unavailable}, and a writer that is not ordered tries again at the next
 * append. If another writer has acquired the stream in the meantime, all calls fail with {@code OwnershipLost}.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Concurrent appends are batched, so they share writes to the bookies.
 * On an I/O thread, the blocking methods throw {@link IllegalStateException} and have no effect.
 */
public final class LogWriter implements AutoCloseable {
    private final RecoveringWriter writer;
    private volatile @Nullable StreamException lastThrown;

    LogWriter(RecoveringWriter writer) {
        this.writer = writer;
    }

    /**
     * Appends one record, and waits until it is durable.
     *
     * @param text the value of the record, which is encoded as UTF-8
     * @return the offset and timestamp of the record
     * @throws StreamException if the append fails; its outcome says whether the record may have been stored
     */
    public AppendResult append(String text) {
        return append(LogRecord.of(text));
    }

    /**
     * Appends one record, and waits until it is durable.
     *
     * @param value the value of the record, which is not copied
     * @return the offset and timestamp of the record
     * @throws StreamException if the append fails; its outcome says whether the record may have been stored
     */
    public AppendResult append(byte[] value) {
        return append(LogRecord.of(value));
    }

    /**
     * Appends one record, and waits until it is durable.
     *
     * @param record the record
     * @return the offset and timestamp of the record
     * @throws StreamException if the append fails; its outcome says whether the record may have been stored
     */
    public AppendResult append(LogRecord record) {
        return append(List.of(record), AppendOptions.DEFAULT);
    }

    /**
     * Appends records atomically, and waits until they are durable. Either all records are stored, with consecutive
     * offsets, or none is.
     *
     * @param records at least one record; together they must fit into {@link StreamConfig#batchSizeMax}
     * @param options the conditions of the append, and its producer
     * @return the offsets and timestamp of the records
     * @throws StreamException if the append fails; its outcome says whether the records may have been stored
     */
    public AppendResult append(List<LogRecord> records, AppendOptions options) {
        return call(() -> writer.append(records, options.withMayWait(true), true));
    }

    /**
     * Appends one record without waiting for the result. If the queue is full, an {@linkplain WriterOptions#withOrdered
     * ordered} writer blocks until it has space, and any other writer fails the append with {@code Throttled}.
     *
     * @param text the value of the record, which is encoded as UTF-8
     * @return a future that completes on an I/O thread when the record is durable, or fails with a {@link
     *     StreamException}
     */
    public CompletableFuture<AppendResult> appendAsync(String text) {
        return appendAsync(LogRecord.of(text));
    }

    /**
     * Appends one record without waiting for the result. If the queue is full, an {@linkplain WriterOptions#withOrdered
     * ordered} writer blocks until it has space, and any other writer fails the append with {@code Throttled}.
     *
     * @param value the value of the record, which is copied, so the caller may reuse the array
     * @return a future that completes on an I/O thread when the record is durable, or fails with a {@link
     *     StreamException}
     */
    public CompletableFuture<AppendResult> appendAsync(byte[] value) {
        return appendAsync(LogRecord.of(
                Objects.requireNonNull(value, "the value must not be null").clone()));
    }

    /**
     * Appends one record without waiting for the result. If the queue is full, an {@linkplain WriterOptions#withOrdered
     * ordered} writer blocks until it has space, and any other writer fails the append with {@code Throttled}.
     *
     * @param record the record, whose arrays are not copied and must not change until the future completes
     * @return a future that completes on an I/O thread when the record is durable, or fails with a {@link
     *     StreamException}
     */
    public CompletableFuture<AppendResult> appendAsync(LogRecord record) {
        return writer.append(record);
    }

    /**
     * Appends records atomically without waiting for the result. If the queue is full, an {@linkplain
     * WriterOptions#withOrdered ordered} writer blocks until it has space, and any other writer fails the append with
     * {@code Throttled}.
     *
     * @param records at least one record; together they must fit into {@link StreamConfig#batchSizeMax}
     * @param options the conditions of the append, and its producer
     * @return a future that completes on an I/O thread when the records are durable, or fails with a {@link
     *     StreamException}
     */
    public CompletableFuture<AppendResult> appendAsync(List<LogRecord> records, AppendOptions options) {
        return writer.append(records, options);
    }

    /**
     * Waits until all earlier appends have succeeded or failed. Their futures have the results.
     *
     * @throws StreamException if the writer has failed or was closed, or if an ordered writer has stopped at an append
     */
    public void flush() {
        call(() -> writer.flush());
    }

    /**
     * Checks that this writer still owns the stream, and finds the exact tail. This takes one write to the bookies.
     *
     * @return the tail; every append that any writer had acknowledged before this call is below it
     * @throws StreamException if the writer has failed or was closed
     */
    public long barrier() {
        return call(() -> writer.barrier());
    }

    /**
     * Raises the fencing token of the stream. From then on, this writer and all later ones reject appends with a
     * smaller {@linkplain AppendOptions#withFence token}.
     *
     * @param value the new token, such as the term of an elected leader; not negative
     * @return the tail of the stream
     * @throws StreamException {@code FenceRejected} if the stream has a larger token
     */
    public long fence(long value) {
        return call(() -> writer.fence(value));
    }

    /**
     * Finds the sequence number of a producer's last stored append. A producer that restarts continues with the next
     * number.
     *
     * @param producer the {@linkplain ProducerSequence#producer id} of the producer
     * @return the sequence number, or −1 if the stream does not know the producer
     * @throws StreamException if the writer has failed or was closed
     */
    public long lastSequence(long producer) {
        return call(() -> writer.lastSequence(producer));
    }

    /**
     * Finds out whether an append that failed with an unknown outcome was stored.
     *
     * @param attempt the {@link StreamException#attempt} of the failure
     * @return the offsets of the records, or an empty value if they are not stored and never will be
     * @throws StreamException {@code OffsetTruncated} or {@code DataLost} if that part of the stream no longer exists
     */
    public Optional<AppendResult> resolve(AppendAttempt attempt) {
        return call(() -> writer.resolve(attempt));
    }

    /**
     * Deletes the records before an offset, unless this writer has been replaced. {@link Daybook#truncate} has no such
     * condition.
     *
     * @param offset the first offset to keep
     * @throws StreamException {@code OwnershipLost} if another writer has taken over, {@code FenceRejected} if the stream
     *     has a larger fencing token than this writer has used, and {@code OffsetBeyondTail} if the offset is after the tail
     */
    public void truncate(long offset) {
        call(() -> writer.truncate(offset));
    }

    /**
     * Sets one {@linkplain StreamConfig#properties property} of the stream after the earlier appends, unless this writer
     * has been replaced. {@link Daybook#configure} has no such condition.
     *
     * @param key the key of the property
     * @param value the new value, or null to remove the property
     * @throws StreamException {@code OwnershipLost} or {@code FenceRejected} as for {@link #truncate}, and {@code Invalid}
     *     if the properties would be too large, or if this writer shares the stream through a proxy
     */
    public void setProperty(String key, @Nullable String value) {
        call(() -> writer.setProperty(key, value));
    }

    /**
     * Returns a future that completes on an I/O thread when this writer has stopped. It completes normally after {@link
     * #close} or {@link #abort}, and otherwise fails with the reason. The writer of a {@linkplain Daybook#lead leader}
     * fails it with {@code OwnershipLost} soon after it was replaced, even if it does not append. It also stops when
     * an append fails.
     */
    public CompletableFuture<Void> closed() {
        return writer.closed();
    }

    /**
     * Returns an output stream that appends its bytes as records. Read them with {@link LogReader#inputStream}.
     *
     * <p>{@code flush} and {@code close} wait until all bytes are durable. Closing the output stream does not close this
     * writer. After a failure, a prefix of the bytes is stored, and all further calls throw an {@code IOException}.
     * The records have the largest fencing token that this writer has used, and no application txids.
     *
     * @return an output stream, which is not thread-safe
     */
    public OutputStream outputStream() {
        return new RecordOutputStream(
                this, Waiting.call(writer.logStream()::describe).config());
    }

    /** Returns options with the largest fencing token that this writer has used. */
    AppendOptions fenced() {
        return writer.guard();
    }

    /**
     * Closes the current segment and starts a new one.
     *
     * @throws StreamException {@code Unsupported} through a proxy
     */
    public void roll() {
        call(() -> writer.roll());
    }

    /**
     * Completes the earlier appends, seals the stream and closes this writer. No record can ever be appended to a
     * sealed stream, and its readers stop after the last record.
     *
     * @throws StreamException if the writer has failed, was closed or replaced, or has stopped at a failed append; the
     *     stream is then not sealed, unless the outcome is {@code UNKNOWN}
     */
    public void seal() {
        call(() -> writer.seal());
    }

    /** Returns the id of the stream. */
    public StreamId stream() {
        return writer.stream();
    }

    /** Returns the ownership epoch of this writer. It increases when the writer reopens the stream. */
    public long epoch() {
        return writer.epoch();
    }

    /** Returns the offset that the next record will get if all pending appends succeed. */
    public long assignedTail() {
        return writer.assignedTail();
    }

    /** Returns the offset after the last record that this writer knows to be committed. */
    public long committedTail() {
        return writer.committedTail();
    }

    /** Returns the asynchronous form of this writer, which has the same guarantees. Closing either closes both. */
    public StreamWriter async() {
        return writer;
    }

    /**
     * Stops the writer immediately. Appends in flight fail with the outcome {@code UNKNOWN}, and the next writer
     * recovers the open segment.
     */
    public void abort() {
        writer.abort();
    }

    /**
     * Waits for the earlier appends and releases the stream, so that the next writer does not have to wait. The
     * failure of a single append is reported only by its future.
     *
     * <p>Once all appends have a result, this method waits at most 30 s. If ZooKeeper is unreachable for longer, it
     * returns normally, and the stream is released in the background.
     *
     * @throws StreamException if the writer has lost the stream or cannot close its segment
     */
    @Override
    public void close() {
        try {
            Waiting.call(writer::close);
        } catch (StreamException failure) {
            // Do not throw the same instance as an earlier call: try-with-resources cannot add an exception to itself
            // as a suppressed exception.
            if (!failure.equals(lastThrown)) {
                throw failure;
            }
        }
    }

    private <T> T call(Supplier<CompletableFuture<T>> operation) {
        try {
            return Waiting.call(operation);
        } catch (StreamException failure) {
            lastThrown = failure;
            throw failure;
        }
    }
}
