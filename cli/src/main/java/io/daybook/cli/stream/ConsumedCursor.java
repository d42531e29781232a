package io.daybook.cli.stream;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Threads;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.stream.StreamCursor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The cursor of {@code stream read --cursor} or {@code stream tail --cursor}. An offset is committed only after the
 * records before it have been written to standard output. On SIGTERM or Ctrl-C, the batch that is being printed is
 * completed and committed, and the cursor is released.
 *
 * <p>Thread safety: one thread prints; the shutdown hook runs on another.
 */
final class ConsumedCursor implements AutoCloseable {
    /** How long a shutdown waits for a batch, whose output may be blocked by a full pipe. */
    private static final Duration PRINT_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    private final StreamCursor cursor;
    private final CompletableFuture<Void> cursorClosed;
    private final Semaphore printing = new Semaphore(1, true);

    private long printedOffset;
    private volatile boolean exiting;
    private volatile boolean closed;

    ConsumedCursor(StreamCursor cursor) {
        this.cursor = cursor;
        this.cursorClosed = cursor.closed();
        this.printedOffset = cursor.offset();
    }

    long offset() {
        return cursor.offset();
    }

    /** Makes SIGTERM and SIGINT call {@link #stop}. */
    void stopOnExit() {
        Threads.onExit(this::stop);
    }

    /** Waits for a read. Fails as soon as the cursor is taken over or deleted. */
    <T> T await(CompletableFuture<T> read) {
        CompletableFuture.anyOf(cursorClosed, read)
                .handle((first, failure) -> true)
                .join();
        checkHeld();
        return read.join();
    }

    /**
     * Prints a batch, and then starts to commit it.
     *
     * @param print writes and flushes the records, or throws
     * @param endOffset the offset after the last of them
     */
    void printAndCommit(Runnable print, long endOffset) {
        printing.acquireUninterruptibly();
        try {
            checkHeld();
            print.run();
            if (endOffset > printedOffset) {
                printedOffset = endOffset;
                // A failed commit needs no handling here. If the cursor was lost, the next checkHeld() throws.
                // Otherwise close() repeats the last commit.
                cursor.commit(endOffset);
            }
        } finally {
            printing.release();
        }
    }

    private void checkHeld() {
        if (exiting) {
            throw CommandFailure.quiet(ExitCode.INTERRUPTED, "interrupted");
        }
        try {
            cursorClosed.getNow(null);
        } catch (CompletionException lost) {
            // Rethrow as a CommandFailure, which ends the command. If the original exception were thrown, the caller
            // might treat it as transient and reconnect.
            if (Futures.cause(lost) instanceof DaybookException known) {
                throw new CommandFailure(FailureCodes.exitCode(known), String.valueOf(known.getMessage()), known);
            }
            throw lost;
        }
    }

    /** Prevents further output and releases the cursor. The shutdown hook calls this method on its own thread. */
    void stop() {
        if (closed) {
            return;
        }
        exiting = true;
        try {
            if (printing.tryAcquire(PRINT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                printing.release();
            }
            cursor.release()
                    .orTimeout(RELEASE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (InterruptedException | CompletionException failure) {
            System.err.printf(
                    "daybook: cannot release cursor %s (%s); the next consumer waits for its lease and may repeat records%n",
                    cursor.name(), Futures.cause(failure));
        }
    }

    /** Waits until everything that was printed is committed, and releases the cursor. */
    @Override
    public void close() {
        if (exiting) {
            // The shutdown hook releases the cursor. Wait for it, so that the connection stays open until the release
            // is done.
            cursorClosed.handle((released, failure) -> true).join();
            return;
        }
        try {
            if (cursor.offset() < printedOffset) {
                cursor.commit(printedOffset).join();
            }
            cursor.release().join();
        } finally {
            closed = true;
        }
    }
}
