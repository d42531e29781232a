package io.daybook.stream;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.Objects;

/**
 * The options of a writer. Most applications should use {@link #ORDERED}. To choose what happens if the stream has
 * another owner, start from {@link #DEFAULT}, {@link #waiting} or {@link #takingOver} and add {@link #withOrdered}.
 *
 * @param mode what to do if another process owns the stream
 * @param waitMax how long {@link Mode#WAIT} waits before it fails with {@link StreamException.Owned}
 * @param stopOnRefusal see {@link #withStopOnRefusal}
 * @param ordered see {@link #withOrdered}
 */
public record WriterOptions(Mode mode, Duration waitMax, boolean stopOnRefusal, boolean ordered) {

    /**
     * Options for a writer that is not ordered, and that fails to open if a live process owns the stream. They are not
     * those of {@code openWriter(name)}, which waits for 30 s.
     */
    public static final WriterOptions DEFAULT = new WriterOptions(Mode.FAIL_IF_OWNED, Duration.ZERO);

    /** Options for an {@linkplain #withOrdered ordered} writer that waits up to 30 s for another owner. */
    public static final WriterOptions ORDERED = waiting(Duration.ofSeconds(30)).withOrdered(true);

    /** @hidden */
    @Internal
    public WriterOptions {
        Objects.requireNonNull(mode, "the mode of a writer must not be null");
        Objects.requireNonNull(waitMax, "the time to wait for another owner must not be null");
    }

    /**
     * Creates options for a writer that is not ordered.
     *
     * @param mode what to do if another process owns the stream
     * @param waitMax how long {@link Mode#WAIT} waits
     */
    public WriterOptions(Mode mode, Duration waitMax) {
        this(mode, waitMax, false, false);
    }

    /**
     * Creates options for a writer that waits until the current owner releases the stream, or until the owner's
     * ZooKeeper session expires.
     *
     * @param waitMax how long to wait before failing with {@link StreamException.Owned}
     * @return the options
     */
    public static WriterOptions waiting(Duration waitMax) {
        return new WriterOptions(Mode.WAIT, waitMax);
    }

    /**
     * Returns options for a writer that fences the current writer of the stream, instead of waiting for it. Directly and
     * through a proxy, no append of the new writer succeeds after that of another writer.
     *
     * <p>The writer is not {@linkplain #withOrdered ordered}, so a failed append can leave a hole. For a write-ahead log,
     * use {@code Daybook.lead} instead.
     */
    public static WriterOptions takingOver() {
        return new WriterOptions(Mode.TAKE_OVER, Duration.ZERO);
    }

    /**
     * Turns the ordered mode on or off. An ordered writer differs in two ways:
     *
     * <ul>
     *   <li><b>No holes.</b> After an append has failed for any reason, all later appends fail too. If an append
     *       succeeds, all earlier appends have therefore succeeded. To continue after a failure, close the writer and
     *       open another.
     *   <li><b>Back-pressure.</b> While the writer's queue is full, an asynchronous append blocks the calling thread
     *       instead of failing with {@link StreamException.Throttled}. An I/O thread is never blocked, so an append
     *       in the callback of a future can still fail that way; wait for {@link StreamWriter#writable} there.
     * </ul>
     *
     * @param next true for the ordered mode
     * @return a copy of these options with that value
     */
    public WriterOptions withOrdered(boolean next) {
        return new WriterOptions(mode, waitMax, stopOnRefusal, next);
    }

    /**
     * Sets whether the writer stops at the first append that it refuses without sending it, because its queue is full
     * or the records are too large or malformed. A stopped writer completes the earlier appends and fails all later
     * ones with {@link StreamException.Closed}. Unlike {@link #withOrdered}, which includes this behavior, this option
     * never blocks the caller, and does not stop the writer when the condition of an append fails.
     *
     * @param next true to stop at the first refusal
     * @return a copy of these options with that value
     */
    public WriterOptions withStopOnRefusal(boolean next) {
        return new WriterOptions(mode, waitMax, next, ordered);
    }

    /**
     * What opening a writer does if a live process owns the stream. Through a proxy, only {@link #TAKE_OVER} opens an
     * exclusive writer, and writers with the other modes share the stream. {@link #WAIT} waits for a direct writer, and with
     * {@link #FAIL_IF_OWNED} the appends fail while there is one.
     */
    public enum Mode {
        /** Fail immediately with {@link StreamException.Owned}. */
        FAIL_IF_OWNED,
        /** Wait up to {@link WriterOptions#waitMax} for the stream to become free. */
        WAIT,
        /** Fence the owner, whose appends then fail with {@link StreamException.OwnershipLost}. */
        TAKE_OVER
    }
}
