package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.exec.Futures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous writer of one stream. A direct writer owns its stream, and at most one process owns a stream at a
 * time. Records get consecutive offsets in the order of the calls.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Futures complete on an I/O thread, so their callbacks must not block.
 * They complete in the order of the calls, except that an append that is rejected without being sent can fail earlier.
 *
 * <p><b>Failures.</b> Futures fail with a {@link StreamException}, whose {@linkplain StreamException#outcome outcome}
 * says whether the records may have been stored. After {@code OwnershipLost}, {@code Deleted} or {@code SealedStream},
 * all further calls fail.
 *
 * <p><b>Back-pressure.</b> The queue of unsent appends is bounded. An {@linkplain WriterOptions#withOrdered ordered}
 * writer blocks the caller while the queue is full, and accepts no append after a failed one. Other writers fail an
 * append with {@code Throttled} if the queue is full, and can store later appends, so the caller must check every
 * future.
 *
 * <p><b>Closing.</b> {@link #close} returns a future, so this interface cannot extend {@link AutoCloseable}. For
 * try-with-resources, use {@code LogWriter}, which also has asynchronous appends.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface StreamWriter {

    /**
     * Appends one record.
     *
     * @param record the record
     * @return a future that completes with the record's offset when an ack quorum of bookies has the record on disk
     */
    CompletableFuture<AppendResult> append(LogRecord record);

    /**
     * Appends records atomically: either all of them are stored, with consecutive offsets, or none is.
     *
     * @param records at least one record; together they must fit into {@link StreamConfig#batchSizeMax}
     * @param options the conditions of the append, and its producer
     * @return a future that completes with the offsets when an ack quorum of bookies has the records on disk
     */
    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options);

    /**
     * Waits for free space in the queue. Use this method for back-pressure in code that must not block.
     *
     * @return a future that completes when the queue is at most half full, or when the writer is closed or has failed
     */
    CompletableFuture<Void> writable();

    /**
     * Sends the queued appends immediately.
     *
     * @return a future that completes when all earlier appends have succeeded or failed. If an ordered writer has
     *     stopped at one of them, the future fails with {@code Closed}.
     */
    CompletableFuture<Void> flush();

    /**
     * Checks that this writer still owns the stream, and finds the exact tail. This takes one write to the bookies.
     * Every append that any writer had acknowledged before this call is below the returned offset.
     *
     * @return a future with the tail
     */
    default CompletableFuture<Long> barrier() {
        return unsupported("set barriers");
    }

    /**
     * Raises the fencing token of the stream. From then on, this writer and all later ones reject appends with a
     * smaller {@linkplain AppendOptions#withFence token}.
     *
     * @param value the new token, such as the term of an elected leader; not negative
     * @return a future that completes with the tail when the token is durable. It fails with {@code FenceRejected} if
     *     the stream has a larger token.
     */
    default CompletableFuture<Long> fence(long value) {
        return unsupported("raise fences");
    }

    /**
     * Finds the sequence number of a producer's last stored append, after all earlier calls have completed. A producer
     * that restarts continues with the next number.
     *
     * @param producer the {@linkplain ProducerSequence#producer id} of the producer
     * @return a future with the sequence number, or with −1 if the stream does not know the producer
     */
    default CompletableFuture<Long> lastSequence(long producer) {
        return unsupported("look up sequence numbers");
    }

    /**
     * Finds out whether an append with an unknown outcome was stored. Call this method on a writer that was opened
     * after the one that failed.
     *
     * @param attempt the {@link StreamException#attempt} of the failure
     * @return a future with the offsets of the records, or with an empty value if they are not stored and never will
     *     be. It fails with {@code OffsetTruncated} or {@code DataLost} if that part of the stream no longer exists.
     */
    default CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        return unsupported("resolve appends");
    }

    /**
     * Deletes the records before an offset, unless this writer has been replaced. {@link LogStream#truncate} has no
     * such condition.
     *
     * @param offset the first offset to keep; it may depend on earlier appends of this writer
     * @return a future that completes when the stream is truncated. It fails with {@code OwnershipLost} if another
     *     writer has taken over, with {@code FenceRejected} if the stream has a larger fencing token than this writer
     *     has used, and with {@code OffsetBeyondTail} if the offset is after the tail.
     */
    default CompletableFuture<Void> truncate(long offset) {
        return Futures.own(execute(new WriterCommand(WriterCommand.Kind.TRUNCATE, offset, AppendOptions.DEFAULT))
                .thenRun(() -> {}));
    }

    /**
     * Sets one {@linkplain StreamConfig#properties property} of the stream after the earlier appends, unless this writer
     * has been replaced. {@link LogStream#configure} has no such condition.
     *
     * @param key the key of the property
     * @param value the new value, or null to remove the property
     * @return a future that completes when the property is stored. It fails with {@code OwnershipLost} or {@code
     *     FenceRejected} as {@link #truncate} does. It fails with {@code Invalid} if the properties would be too large,
     *     or if this writer shares the stream through a proxy.
     */
    default CompletableFuture<Void> setProperty(String key, @Nullable String value) {
        WriterCommand.Property property = new WriterCommand.Property(key, value, 0);
        return Futures.own(
                execute(WriterCommand.of(property, AppendOptions.DEFAULT)).thenRun(() -> {}));
    }

    /**
     * Executes a command after the earlier appends, and completes with the tail.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Long> execute(WriterCommand command) {
        return unsupported("execute " + command.kind());
    }

    /**
     * Sets the listener of a proxy's writer, which runs on the stream's loop when a direct writer asks for the stream.
     *
     * @hidden
     */
    @Internal
    default void onReleaseRequested(Runnable listener) {}

    /**
     * Sets the listener of a proxy's writer, which runs on the stream's loop once the stream is being renamed or deleted.
     *
     * @hidden
     */
    @Internal
    default void onNameLost(Runnable listener) {}

    /**
     * Closes the current segment and starts a new one.
     *
     * @return a future that completes when appends go to the new segment, or up to 30 s later if the metadata store is
     *     slow to record that. It fails with {@code Unsupported} through a proxy.
     */
    CompletableFuture<Void> roll();

    /** Returns the id of the stream. */
    StreamId stream();

    /** Returns the ownership epoch of this writer. Each later owner of the stream has a larger epoch. */
    long epoch();

    /** Returns the offset that the next record will get if all pending appends succeed. */
    long assignedTail();

    /** Returns the offset after the last record that this writer knows to be committed. */
    long committedTail();

    /**
     * Sends the queued appends, closes the segment and releases the stream, so that the next writer neither waits nor
     * recovers. Later appends fail with {@code Closed}. This method is idempotent.
     *
     * @return a future that completes when the stream is released, but at most 30 s after all appends have a result;
     *     the release then continues in the background
     */
    CompletableFuture<Void> close();

    /**
     * Sends the queued appends, seals the stream and closes this writer. No record can ever be appended to a sealed
     * stream, and its readers stop after the last record.
     *
     * @return a future that completes when the stream is sealed. It fails with {@code Closed} if the writer was already
     *     closed or has stopped at a failed append, and with {@code OwnershipLost} or {@code FenceRejected} if it was
     *     replaced. The stream is then not sealed.
     */
    default CompletableFuture<Void> seal() {
        return unsupported("seal streams");
    }

    /**
     * Stops the writer immediately. Appends in flight fail with the outcome {@code UNKNOWN}, and the next writer
     * recovers the open segment.
     */
    void abort();

    /**
     * Returns a future that completes when the writer has stopped. It completes normally after {@link #close} or
     * {@link #abort}, and otherwise fails with the reason. The writer of a leader ({@code Namespace.lead}) fails it with
     * {@code OwnershipLost} soon after it was replaced, even if it does not append. It also stops when an append fails.
     */
    CompletableFuture<Void> closed();

    private static <T> CompletableFuture<T> unsupported(String what) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this StreamWriter implementation cannot " + what, null));
    }
}
