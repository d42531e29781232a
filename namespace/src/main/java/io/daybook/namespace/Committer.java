package io.daybook.namespace;

import static io.daybook.namespace.Waiting.await;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the position of a {@link LogReader} or {@link CursorReader} to its cursor. If a background commit fails, the
 * failure is kept and thrown by the application's next call. An auto-commit that fails in an outage is repeated
 * instead, so that reads continue for {@link #OUTAGE_MAX}.
 *
 * <p>Thread safety: the application, the auto-commit timer, I/O threads and {@link Daybook#close} all use this object.
 * Commits are submitted under its lock, so that the cursor receives them in increasing order.
 */
final class Committer {
    private static final Logger LOG = LoggerFactory.getLogger(Committer.class);

    /** How long auto-commits may fail unreported. If only this consumer is cut off, another one has the cursor meanwhile. */
    private static final Duration OUTAGE_MAX = Duration.ofMinutes(2);

    private final StreamCursor cursor;
    private final ConsumerOptions options;
    private final Clock clock;

    /** All records before this offset have been processed. This field and the next two are guarded by {@code this}. */
    private long processedOffset;

    private long submittedOffset;

    /**
     * Completes when the next auto-commit is due. Cancelling this future removes its timer, which would otherwise keep
     * the client from being garbage-collected.
     */
    private @Nullable CompletableFuture<Boolean> autoCommitTimer;

    /** Completes when the outcome of the latest background commit has been recorded. It never fails. */
    private volatile CompletableFuture<Void> lastCommitRecorded = CompletableFuture.completedFuture(null);

    private volatile boolean connectionClosing;
    private volatile @Nullable StreamException loss;
    private volatile @Nullable Failure unreportedFailure;
    private volatile @Nullable Throwable lastReported;

    /** When the current series of repeated failures began. */
    private volatile long outageStartNanos;

    /** The repeated failure that a read has reported last. */
    private volatile @Nullable Failure reportedOutage;

    private record Failure(long offset, RuntimeException cause, boolean repeated, long nanos) {}

    Committer(StreamCursor cursor, ConsumerOptions options, Clock clock) {
        this.clock = clock;
        this.cursor = cursor;
        this.processedOffset = cursor.offset();
        this.submittedOffset = processedOffset;
        this.options = options;
    }

    /** Starts to watch the cursor. Calls {@code onLoss} when the cursor is taken over or deleted. */
    void watch(Runnable onLoss) {
        cursor.closed().whenComplete((released, failure) -> {
            if (failure != null
                    && Futures.cause(failure) instanceof StreamException reason
                    && !(reason instanceof StreamException.Unsupported)) {
                loss = reason;
                onLoss.run();
            }
        });
    }

    /**
     * Throws if the cursor was lost or a background commit has failed. A failed commit is reported only once, so
     * the application decides whether to continue.
     */
    void check() {
        StreamException lost = loss;
        if (lost != null) {
            throw markReported(lost);
        }
        Failure failure = unreportedFailure;
        if (failure == null) {
            return;
        }
        if (!failure.repeated()) {
            throwUnreported();
        } else if (failure.nanos() - outageStartNanos >= OUTAGE_MAX.toNanos()
                && failure.offset() > cursor.offset()
                && !failure.equals(reportedOutage)) {
            reportedOutage = failure;
            throw new StreamException.Unavailable(
                    StreamException.Outcome.UNKNOWN,
                    "commits of cursor '%s' have failed for %d minutes, so another consumer may hold it; close the reader, or read again to continue: %s"
                            .formatted(
                                    cursor.name(),
                                    OUTAGE_MAX.toMinutes(),
                                    failure.cause().getMessage()),
                    failure.cause());
        }
    }

    /** Notes that the application has processed the records before {@code offset}. */
    void markProcessed(long offset) {
        if (!options.autoCommit()) {
            return;
        }
        synchronized (this) {
            processedOffset = Math.max(processedOffset, offset);
            if (needsAutoCommit() && autoCommitTimer == null) {
                CompletableFuture<Boolean> timer = new CompletableFuture<>();
                autoCommitTimer = timer;
                timer.thenRun(this::flush);
                timer.completeOnTimeout(true, Deadline.nanos(options.autoCommitInterval()), TimeUnit.NANOSECONDS);
            }
        }
    }

    /** Starts the pending auto-commit and stops reads, because the connection is about to be closed. */
    void prepareClose() {
        connectionClosing = true;
        flush();
    }

    /** Returns why the cursor was lost, or null if it was not. */
    @Nullable
    StreamException loss() {
        return loss;
    }

    boolean isConnectionClosing() {
        return connectionClosing;
    }

    /** Starts the auto-commit that is pending, if there is one. */
    synchronized void flush() {
        if (autoCommitTimer != null) {
            autoCommitTimer.cancel(false);
            autoCommitTimer = null;
        }
        if (needsAutoCommit()) {
            commitInBackground(processedOffset, true);
        }
    }

    private synchronized boolean needsAutoCommit() {
        Failure failure = unreportedFailure;
        return processedOffset > submittedOffset
                || (processedOffset == submittedOffset && failure != null && failure.repeated());
    }

    /** Commits and waits for the result. Failures of earlier background commits are then no longer reported. */
    void commit(long offset) {
        try {
            await(submit(offset));
        } catch (RuntimeException failure) {
            throw markReported(failure);
        } finally {
            unreportedFailure = null;
        }
    }

    CompletableFuture<Void> commitInBackground(long offset) {
        return commitInBackground(offset, false);
    }

    private CompletableFuture<Void> commitInBackground(long offset, boolean automatic) {
        CompletableFuture<Void> commit = submit(offset);
        // Return a separate future, so that this object still sees the outcome if the caller cancels.
        CompletableFuture<Void> result = commit.newIncompleteFuture();
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        lastCommitRecorded = recorded;
        commit.whenComplete((done, failure) -> {
            if (failure == null) {
                Failure earlier = unreportedFailure;
                if (earlier != null && earlier.offset() <= offset) {
                    unreportedFailure = null;
                }
                recorded.complete(null);
                result.complete(null);
            } else {
                Throwable cause = Futures.cause(failure);
                onFailure(new Failure(
                        offset,
                        cause instanceof RuntimeException known ? known : new IllegalStateException(cause),
                        automatic && cause instanceof StreamException.Unavailable,
                        clock.nanos()));
                recorded.complete(null);
                result.completeExceptionally(cause);
            }
        });
        return result;
    }

    private void onFailure(Failure failure) {
        Failure earlier = unreportedFailure;
        // The cursor retries a write by itself, so an outage can end without a successful commit.
        if (failure.repeated() && (earlier == null || earlier.offset() <= cursor.offset())) {
            outageStartNanos = failure.nanos();
            LOG.warn(
                    "reading continues, and the auto-commit will be repeated: {}",
                    failure.cause().getMessage());
        }
        // A failure that the next read must report is not replaced by one that it must not.
        if (!failure.repeated() || earlier == null || earlier.repeated()) {
            unreportedFailure = failure;
        }
    }

    private synchronized CompletableFuture<Void> submit(long offset) {
        submittedOffset = Math.max(submittedOffset, offset);
        return cursor.commit(offset);
    }

    /** Completes the pending commits and releases the cursor. Throws if a commit failed and was not reported. */
    void close() {
        await(release());
    }

    /** Does the work of {@link #close} without blocking. */
    CompletableFuture<Void> release() {
        flush();
        CompletableFuture<Optional<Throwable>> releaseFailure = cursor.release()
                .handle((released, thrown) -> Optional.ofNullable(thrown).map(Futures::cause));
        // The release of a lost cursor completes immediately, possibly before the last commit has been refused.
        return Waiting.unwrapped(releaseFailure.thenCombine(lastCommitRecorded, (thrown, recorded) -> {
            Throwable failure = thrown.orElse(null);
            // A cursor that is no longer held needs no release. If a commit failed because the cursor was lost,
            // throwUnreported() reports that failure.
            boolean notHeld = failure instanceof StreamException.CursorFenced
                    || failure instanceof StreamException.Deleted
                    || failure instanceof StreamException.Closed;
            if (failure != null && !notHeld && !failure.equals(lastReported)) {
                throw markReported(
                        failure instanceof RuntimeException known ? known : new IllegalStateException(failure));
            }
            throwUnreported();
            return null;
        }));
    }

    /**
     * Throws the failure of a background commit, if there is one. Never throws the same instance twice in a row,
     * because try-with-resources would then try to add the exception to itself as a suppressed exception.
     */
    private void throwUnreported() {
        Failure failure = unreportedFailure;
        if (failure != null) {
            unreportedFailure = null;
            if (failure.offset() > cursor.offset() && !failure.cause().equals(lastReported)) {
                throw markReported(failure.cause());
            }
        }
    }

    private RuntimeException markReported(RuntimeException failure) {
        lastReported = failure;
        return failure;
    }
}
