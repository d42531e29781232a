package io.daybook.stream;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The right to append to one stream, held by at most one process at a time.
 *
 * <p><b>Threads.</b> Safe from any thread. Futures complete on {@linkplain io.daybook.base.exec.Loop the stream's loop}, in the order in which
 * requests were handed in, except that a request refused for its shape or for want of room fails at once; a stage that takes long belongs on the
 * application's own executor.
 *
 * <p><b>Failure.</b> Futures fail with {@link StreamException}, whose {@link StreamException#outcome()} says whether the records may still turn up.
 * A writer that lost its stream is finished: open another.
 *
 * <p><b>Limits.</b> Requests waiting to be sent are bounded in bytes; with the bound reached an append is refused with Throttled. Await
 * {@link #writable()} before handing in more, or let the request wait with {@link AppendOptions#mayWait()}.
 * Later appends can succeed after a refused one, so check every future, or open the writer with
 * {@link WriterOptions#withStopOnRefusal}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface StreamWriter {

    /** Appends one record; completes with its offset once it is durable. */
    CompletableFuture<AppendResult> append(LogRecord record);

    /** Appends records that become visible together, with consecutive offsets, or not at all. */
    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options);

    /** Completes when there is room for more: at once, when half of the queue has been sent, or when the writer has ended. */
    CompletableFuture<Void> writable();

    /** Completes when everything handed in before has been committed or has failed. */
    CompletableFuture<Void> flush();

    /**
     * Completes with the stream's tail when something that was sent after this call has been committed. So this writer still owned the stream when it was
     * called, and no append that anybody was told of before is missing below that offset.
     */
    default CompletableFuture<Long> barrier() {
        return unsupported("set barriers");
    }

    /**
     * Raises the stream's fence to {@code value}, such as the term of an elected leader: appends that name a smaller one with {@link AppendOptions#fence} are
     * refused from now on, also by later owners. Completes with the tail once that is durable; fails with FenceRejected if the stream has seen a larger one.
     */
    default CompletableFuture<Long> fence(long value) {
        return unsupported("raise fences");
    }

    /**
     * The {@link ProducerSequence#sequence} of the last append of {@code producer} that is in the stream, −1 if none is known; counts everything handed in
     * before.
     */
    default CompletableFuture<Long> lastSequence(long producer) {
        return unsupported("number appends");
    }

    /**
     * What became of an append that failed with outcome UNKNOWN, as its {@link StreamException#attempt()} names it: where its records are, or nothing if they are
     * not in the stream and never will be. Ask the writer that was opened after the one that failed. Fails with OffsetTruncated or DataLost if that part of the stream is gone.
     */
    default CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        return unsupported("tell what became of appends");
    }

    /** Starts a new segment; completes when appends go there. */
    CompletableFuture<Void> roll();

    StreamId stream();

    /** The number of this ownership; a later owner has a larger one. */
    long epoch();

    /** Offset the next request will get if all before it succeed. */
    long assignedTail();

    /** Offset after the last committed record. */
    long committedTail();

    /**
     * Sends what was handed in, ends the segment and gives the stream back, so that the next owner needs no recovery. Later appends are refused.
     * Closing twice gives the same future.
     */
    CompletableFuture<Void> close();

    /**
     * Ends the stream for good behind what was handed in: nobody can append to it again, and readers are told the end. The writer is closed, too. Fails with
     * Closed if it was before.
     */
    default CompletableFuture<Void> seal() {
        return unsupported("seal streams");
    }

    /** Stops at once; what is in flight fails with outcome UNKNOWN, the next owner recovers the end. */
    void abort();

    /** Completes when the writer has ended: normally after {@link #close()} or {@link #abort()}, else with the reason. */
    CompletableFuture<Void> closed();

    private static <T> CompletableFuture<T> unsupported(String what) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this kind of writer cannot " + what, null));
    }
}
