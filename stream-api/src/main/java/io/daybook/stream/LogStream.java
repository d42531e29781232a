package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * One stream, found by name once and known by its id from then on. Safe from any thread; futures fail with
 * {@link StreamException}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface LogStream {

    StreamId id();

    /** The name it was found by. */
    String name();

    /** The stream's record, and its committed tail. */
    CompletableFuture<StreamInfo> describe();

    /** The offset the next committed record will get: a lower bound that needs no owner. */
    CompletableFuture<Long> tail();

    /**
     * Becomes the owner. Recovers what the owner before left unfinished. Fails with Owned, Deleted, SealedStream, Unavailable, Corrupt.
     */
    CompletableFuture<StreamWriter> openWriter(WriterOptions options);

    /** Starts to read. Fails with OffsetTruncated, OffsetBeyondTail, Deleted, Unavailable. */
    CompletableFuture<StreamReader> openReader(StartPosition start);

    /** As the other, with a choice of what to do about records that are gone. */
    default CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return options.equals(ReaderOptions.DEFAULT)
                ? openReader(start)
                : CompletableFuture.failedFuture(
                        new StreamException.Unsupported("this kind of stream cannot skip what is gone", null));
    }

    /**
     * Acquires a cursor of this stream, and creates it at {@link CursorOptions#start} if it does not exist. Waits while
     * another consumer holds the cursor; cancel the future to stop waiting.
     */
    default CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this kind of stream cannot keep cursors", null));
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

    /** Lists the cursors of this stream, sorted by name. */
    default CompletableFuture<List<CursorInfo>> cursors() {
        return unsupported("list cursors");
    }

    /** Deletes a cursor of this stream, and completes with whether it existed. */
    default CompletableFuture<Boolean> deleteCursor(String cursor) {
        return unsupported("delete cursors");
    }

    /**
     * Deletes this stream and fences its writer, and completes with the stream as it was. Never deletes another stream
     * that has taken the name. Fails with NotFound or Deleted if this stream is no longer called {@link #name}.
     */
    default CompletableFuture<StreamInfo> delete() {
        return unsupported("be deleted");
    }

    /**
     * Renames this stream from {@link #name} to {@code next}. Fails with AlreadyExists if {@code next} is taken, and
     * with NotFound or Deleted if this stream has neither name.
     */
    default CompletableFuture<Void> rename(String next) {
        return unsupported("be renamed");
    }

    /** Changes the configuration of this stream. Retention and segment limits also apply to an open writer; other settings apply to writers that are opened later. */
    default CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        return unsupported("be configured");
    }

    /**
     * Deletes the records before a position. Fails with OffsetBeyondTail if the position is after the tail, and with
     * Invalid if it is a time and the local clock is ahead of the cluster's.
     */
    default CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return unsupported("be truncated");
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

    /** Takes ownership of this stream and seals it permanently. Fails as {@link #openWriter} does. */
    default CompletableFuture<StreamInfo> seal(WriterOptions options) {
        return openWriter(options).thenCompose(StreamWriter::seal).thenCompose(done -> describe());
    }

    /** Marks a segment whose bookies are permanently gone as lost, so that this stream can be written again. */
    default CompletableFuture<StreamInfo> forceClose(long sequence) {
        return unsupported("force-close segments");
    }

    private static <T> CompletableFuture<T> unsupported(String what) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this kind of stream cannot " + what, null));
    }
}
