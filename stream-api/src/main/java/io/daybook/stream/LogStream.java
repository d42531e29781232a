package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * An asynchronous handle for one stream. The handle refers to the stream by its id, so it never operates on another
 * stream that later gets the same name. It holds no resources and need not be closed.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Futures complete on an I/O thread, so their callbacks must not block.
 *
 * <p><b>Failures.</b> Futures fail with a {@link StreamException}. In addition to the failures that a method lists, it
 * can fail with {@code Deleted} if the stream was deleted, and with {@code Unavailable} during an outage.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface LogStream {

    /** Returns the id of the stream, which never changes. */
    StreamId id();

    /** Returns the name that the stream had when this handle was opened. */
    String name();

    /**
     * Reads the configuration, owner, head, tail and segments of the stream.
     *
     * @return a future with the description
     */
    CompletableFuture<StreamInfo> describe();

    /**
     * Finds the tail of the stream, which is the offset after the last committed record. The stream needs no owner for
     * this. The result is a lower bound; see {@link #exactTail}.
     *
     * @return a future with the tail
     */
    CompletableFuture<Long> tail();

    /**
     * Finds a tail that includes every append that was acknowledged before this call, in any process. All records
     * before it are committed. The writer is not disturbed.
     *
     * @return a future with the tail. It fails with {@code Unavailable} if the tail cannot be confirmed within 30 s, as
     *     when the writer has crashed during an append and no other writer has recovered the stream yet.
     */
    default CompletableFuture<Long> exactTail() {
        return unsupported("confirm the tail");
    }

    /**
     * Makes this client the exclusive leader; see {@code Namespace.lead}. Cancelling the future ends the wait.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<LeaderSession> campaign(LeaderOptions options) {
        return unsupported("elect leaders");
    }

    /**
     * Finds the first and the last transaction id of the stream. Like {@link #tail}, the result can miss the latest
     * appends of a writer in another process. It is exact after this client has taken the stream over.
     *
     * @return a future with the txids
     */
    default CompletableFuture<TxidRange> txids() {
        return unsupported("find txids");
    }

    /**
     * Acquires ownership of the stream and opens a writer. If the previous owner did not close its segment, that
     * segment is recovered first.
     *
     * @param options what to do if the stream has another owner, and whether the writer is ordered
     * @return a future with the writer. It fails with {@code Owned} if another process keeps the stream, with
     *     {@code SealedStream} if the stream is sealed, and with {@code Corrupt} if the last segment is damaged.
     */
    CompletableFuture<StreamWriter> openWriter(WriterOptions options);

    /**
     * Opens a writer in the role that {@code claim} describes, such as the shared writer of a proxy.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<StreamWriter> openWriter(WriterOptions options, WriterClaim claim) {
        return claim.equals(WriterClaim.NEW) || claim.kind() == WriterClaim.Kind.SHARED
                ? openWriter(options)
                : unsupported("tell whether a writer was replaced");
    }

    /**
     * Opens a reader that fails if it reaches missing records.
     *
     * @param start the position of the first record to read
     * @return a future with the reader. It fails with {@code OffsetTruncated} if the position is before the head, and
     *     with {@code OffsetBeyondTail} if it is after the tail.
     */
    CompletableFuture<StreamReader> openReader(StartPosition start);

    /**
     * Opens a reader with options.
     *
     * @param start the position of the first record to read
     * @param options which missing records the reader skips
     * @return a future with the reader. It fails with {@code OffsetTruncated} if the position is before the head and
     *     the options do not skip truncated records, and with {@code OffsetBeyondTail} if it is after the tail.
     */
    default CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return options.equals(ReaderOptions.DEFAULT)
                ? openReader(start)
                : CompletableFuture.failedFuture(new StreamException.Unsupported(
                        "this LogStream implementation cannot skip missing records", null));
    }

    /**
     * Acquires a cursor of this stream, and creates it at {@link CursorOptions#start} if it does not exist. Waits while
     * another consumer holds the cursor.
     *
     * @param cursor the name of the cursor
     * @param options the lease, and whether to take the cursor from a live holder
     * @return a future with the cursor; cancel it to stop waiting
     */
    default CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this LogStream implementation cannot open cursors", null));
    }

    /**
     * Acquires a cursor again on behalf of the client of a proxy, without waiting, and fences the object that held it
     * for that client. The {@linkplain StreamCursor#leaseEpoch lease epoch} stays the same, so the call is idempotent.
     * Fails with CursorFenced if another consumer has acquired the cursor since, and with Deleted if it does not exist.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<StreamCursor> resumeCursor(String cursor, CursorOptions options, long leaseEpoch) {
        return unsupported("serve a proxy");
    }

    /**
     * Returns the current {@linkplain StreamCursor#leaseEpoch lease epoch} of a cursor, or 0 if it does not exist.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Long> cursorEpoch(String cursor) {
        return unsupported("serve a proxy");
    }

    /**
     * Takes a cursor over for the client of a proxy, provided that its {@link #cursorEpoch} is {@code expectedEpoch}.
     * Fails with CursorFenced otherwise, so a delayed request cannot fence a later holder.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<StreamCursor> takeOverCursor(String cursor, CursorOptions options, long expectedEpoch) {
        return unsupported("serve a proxy");
    }

    /**
     * Moves a cursor for the client of a proxy without holding it, and creates it if it does not exist. The caller must
     * have checked that the stream has reached {@code offset}. Fails with Invalid if the cursor would move back without
     * {@code reset}, and with CursorFenced if it has a live holder and {@code takeOver} is false.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<CursorInfo> moveCursor(String cursor, long offset, boolean reset, boolean takeOver) {
        return unsupported("serve a proxy");
    }

    /**
     * Lists the cursors of this stream.
     *
     * @return a future with the cursors, sorted by name
     */
    default CompletableFuture<List<CursorInfo>> cursors() {
        return unsupported("list cursors");
    }

    /**
     * Finds one cursor, at a cost that does not depend on the number of cursors.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Optional<CursorInfo>> findCursor(String cursor) {
        return cursors()
                .thenApply(all ->
                        all.stream().filter(each -> each.name().equals(cursor)).findFirst());
    }

    /**
     * Deletes a cursor of this stream.
     *
     * @param cursor the name of the cursor
     * @return a future with true if the cursor existed
     */
    default CompletableFuture<Boolean> deleteCursor(String cursor) {
        return unsupported("delete cursors");
    }

    /**
     * Deletes this stream and fences its writer. Never deletes another stream that has taken the name.
     *
     * @return a future with the last description of the stream. It fails with {@code NotFound} or {@code Deleted} if
     *     this stream is no longer called {@link #name}.
     */
    default CompletableFuture<StreamInfo> delete() {
        return unsupported("be deleted");
    }

    /**
     * Renames this stream. Open writers, readers and cursors are not affected.
     *
     * @param next the new name
     * @return a future that fails with {@code AlreadyExists} if the new name is taken, and with {@code NotFound} or
     *     {@code Deleted} if this stream is called neither {@link #name} nor {@code next}
     */
    default CompletableFuture<Void> rename(String next) {
        return unsupported("be renamed");
    }

    /**
     * Changes the configuration of this stream. An open writer applies the change within seconds, and
     * starts a new segment if the replication or the digest type has changed.
     *
     * @param change computes the new configuration from the current one; it runs once, on an I/O thread
     * @return a future with the description after the change. It fails with {@code Invalid} and has no effect if
     *     another request has changed the configuration meanwhile; the caller may then retry.
     */
    default CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        return unsupported("be configured");
    }

    /**
     * Deletes the records before a position.
     *
     * @param before the position of the first record to keep
     * @return a future with the description after the truncation. It fails with {@code OffsetBeyondTail} if the
     *     position is after the tail, and with {@code Invalid} if it is a time and the local clock is ahead of the
     *     cluster's.
     */
    default CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return unsupported("be truncated");
    }

    /**
     * Requests the compaction of the records up to the current tail, regardless of the dirty ratio. The minimum lag
     * still applies. A janitor does the work, and {@link #describe} shows its {@linkplain CompactionStatus progress}.
     *
     * @return a future with the description after the request. It fails with {@code Invalid} if compaction is off, and
     *     with {@code Unavailable} if no janitor runs.
     */
    default CompletableFuture<StreamInfo> requestCompaction() {
        return unsupported("be compacted");
    }

    /**
     * Finds the offset to which a truncation by time may move the head, on behalf of the client of a proxy.
     *
     * @param callerMillis the current time on the client's clock, if known; fails with Invalid if that clock is ahead
     * @hidden
     */
    @Internal
    default CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return unsupported("serve a proxy");
    }

    /**
     * Acquires ownership of this stream and seals it, so that no record can ever be appended again.
     *
     * @param options what to do if the stream has another owner
     * @return a future with the description of the sealed stream. It fails as {@link #openWriter} does.
     */
    default CompletableFuture<StreamInfo> seal(WriterOptions options) {
        return openWriter(options).thenCompose(StreamWriter::seal).thenCompose(done -> describe());
    }

    /**
     * Marks a segment whose bookies are permanently gone as lost, so that this stream can be written again. The records
     * of that segment are lost.
     *
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment
     * @return a future with the description after the change. It fails with {@link StreamException.Denied} if a bookie
     *     of the segment denies access, and with {@link StreamException.Invalid} if the archive has an intact copy.
     */
    default CompletableFuture<StreamInfo> forceClose(long sequence) {
        return unsupported("force-close segments");
    }

    /**
     * Marks a segment as lost, as {@link #forceClose} does, and accepts that loss. Kafka consumers and readers that
     * skip {@link Gap.Reason#REMOVED} then pass the segment, and its offsets no longer count as records or as lag.
     * This cannot be undone.
     *
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment, which may be lost
     *     already
     * @return a future with the description after the change. It fails as {@link #forceClose} does.
     */
    default CompletableFuture<StreamInfo> acceptLoss(long sequence) {
        return unsupported("accept losses");
    }

    /**
     * {@linkplain #acceptLoss Accepts the loss} of all segments that are in the state {@code LOST}. It abandons no
     * further segment.
     *
     * @return a future with the description after the change
     */
    default CompletableFuture<StreamInfo> acceptLosses() {
        return unsupported("accept losses");
    }

    private static <T> CompletableFuture<T> unsupported(String what) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this LogStream implementation cannot " + what, null));
    }
}
