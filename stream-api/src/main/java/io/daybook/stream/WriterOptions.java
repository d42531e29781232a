package io.daybook.stream;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.Objects;

/**
 * Options for opening a writer. Start from {@link #DEFAULT}, {@link #waiting} or {@link #takingOver}.
 *
 * @param mode what to do if another process owns the stream
 * @param waitMax how long mode WAIT waits before it fails with Owned
 * @param stopOnRefusal see {@link #withStopOnRefusal}
 */
public record WriterOptions(Mode mode, Duration waitMax, boolean stopOnRefusal) {

    /** Fails if a live process owns the stream. */
    public static final WriterOptions DEFAULT = new WriterOptions(Mode.FAIL_IF_OWNED, Duration.ZERO);

    /** @hidden */
    @Internal
    public WriterOptions {
        Objects.requireNonNull(mode, "the mode of a writer must not be null");
        Objects.requireNonNull(waitMax, "the time to wait for another owner must not be null");
    }

    /** Creates options for a writer that continues after it has refused an append. */
    public WriterOptions(Mode mode, Duration waitMax) {
        this(mode, waitMax, false);
    }

    /** Waits up to {@code waitMax} until the owner releases the stream or its session expires. */
    public static WriterOptions waiting(Duration waitMax) {
        return new WriterOptions(Mode.WAIT, waitMax);
    }

    /** Fences the current owner of the stream. */
    public static WriterOptions takingOver() {
        return new WriterOptions(Mode.TAKE_OVER, Duration.ZERO);
    }

    /**
     * Returns these options for a writer that does, or does not, stop at the first append that it refuses immediately
     * because its queue is full or the records are too large or malformed. A stopped writer completes the earlier
     * appends and fails all later ones with Closed, so a refusal leaves no hole in the stream.
     */
    public WriterOptions withStopOnRefusal(boolean next) {
        return new WriterOptions(mode, waitMax, next);
    }

    /** What to do about a live owner. */
    public enum Mode {
        FAIL_IF_OWNED,
        WAIT,
        TAKE_OVER
    }
}
