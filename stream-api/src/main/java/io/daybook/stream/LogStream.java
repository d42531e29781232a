package io.daybook.stream;

import java.util.concurrent.CompletableFuture;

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

    /** Takes a cursor of this stream; makes it at the oldest record if there is none. */
    default CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this kind of stream cannot keep cursors", null));
    }
}
