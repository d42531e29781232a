package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Why an operation on a stream failed. */
public abstract sealed class StreamException extends DaybookException {
    private static final long serialVersionUID = 1;

    private final Code code;
    private final Outcome outcome;
    private transient @Nullable AppendAttempt attempt;

    private StreamException(Code code, Advice advice, Outcome outcome, String message, @Nullable Throwable cause) {
        super(advice, message, cause);
        this.code = code;
        this.outcome = outcome;
    }

    /** The reason as a word of the stream protocol. */
    public final Code code() {
        return code;
    }

    /** Whether a failed append may still turn up; NOT_APPLIED for calls without effect. */
    public final Outcome outcome() {
        return outcome;
    }

    /** The append that failed with outcome UNKNOWN, for {@link StreamWriter#resolve}; null if no writer could have sent it. */
    public final @Nullable AppendAttempt attempt() {
        return attempt;
    }

    /** This failure, of {@code failed}; for writers. */
    public final StreamException of(AppendAttempt failed) {
        attempt = failed;
        return this;
    }

    /** What is known of the effect of a failed call; there is nothing in between. */
    public enum Outcome {
        /** It is not in the stream and never will be. */
        NOT_APPLIED,
        /** It may be there, now or after the next recovery. */
        UNKNOWN
    }

    /** Reasons. */
    public enum Code {
        OWNERSHIP_LOST,
        OWNED,
        NOT_FOUND,
        ALREADY_EXISTS,
        DELETED,
        SEALED,
        CLOSED,
        INVALID,
        TOO_LARGE,
        THROTTLED,
        CONDITION_FAILED,
        TXID_OUT_OF_ORDER,
        LIMIT_EXCEEDED,
        UNAVAILABLE,
        OFFSET_TRUNCATED,
        OFFSET_BEYOND_TAIL,
        CORRUPT,
        DATA_LOSS,
        READ_STALLED,
        UNSUPPORTED,
        FENCE_REJECTED,
        PRODUCER_FENCED,
        UNKNOWN_PRODUCER,
        SEQUENCE_GAP,
        CURSOR_FENCED,
        INTERRUPTED,
        UNAUTHENTICATED,
        DENIED
    }

    /** A newer owner has taken the stream over; {@link #owner()} names it where it is known. */
    public static final class OwnershipLost extends StreamException {
        private static final long serialVersionUID = 1;

        private final transient @Nullable StreamOwner owner;

        public OwnershipLost(Outcome outcome, @Nullable StreamOwner owner, String message) {
            super(Code.OWNERSHIP_LOST, Advice.REOPEN, outcome, message, null);
            this.owner = owner;
        }

        /** Who owns it now. */
        public @Nullable StreamOwner owner() {
            return owner;
        }
    }

    /** Another live process owns the stream. */
    public static final class Owned extends StreamException {
        private static final long serialVersionUID = 1;

        private final transient StreamOwner owner;

        public Owned(StreamOwner owner, String message) {
            super(Code.OWNED, Advice.RETRY, Outcome.NOT_APPLIED, message, null);
            this.owner = owner;
        }

        /** Who owns it now. */
        public StreamOwner owner() {
            return owner;
        }
    }

    /** There is no stream of that name. */
    public static final class NotFound extends StreamException {
        private static final long serialVersionUID = 1;

        private final boolean cursor;

        public NotFound(String message) {
            this(message, false);
        }

        private NotFound(String message, boolean cursor) {
            super(Code.NOT_FOUND, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.cursor = cursor;
        }

        /**
         * Creates the failure for a cursor that does not exist.
         *
         * @hidden
         */
        @Internal
        public static NotFound ofCursor(String message) {
            return new NotFound(message, true);
        }

        /**
         * Returns whether the missing object is a cursor. This detail is not transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean isCursor() {
            return cursor;
        }
    }

    /** There is a stream of that name already. */
    public static final class AlreadyExists extends StreamException {
        private static final long serialVersionUID = 1;

        public AlreadyExists(String message) {
            super(Code.ALREADY_EXISTS, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The stream has been deleted. */
    public static final class Deleted extends StreamException {
        private static final long serialVersionUID = 1;

        public Deleted(Outcome outcome, String message) {
            super(Code.DELETED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The stream is sealed: nothing will ever be appended again. */
    public static final class SealedStream extends StreamException {
        private static final long serialVersionUID = 1;

        public SealedStream(String message) {
            this(Outcome.NOT_APPLIED, message);
        }

        public SealedStream(Outcome outcome, String message) {
            super(Code.SEALED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The writer, reader or namespace was closed. */
    public static final class Closed extends StreamException {
        private static final long serialVersionUID = 1;

        public Closed(Outcome outcome, String message) {
            super(Code.CLOSED, Advice.REOPEN, outcome, message, null);
        }
    }

    /** The request breaks a rule; the message says which. */
    public static final class Invalid extends StreamException {
        private static final long serialVersionUID = 1;

        private final boolean cursorRewind;

        public Invalid(String message) {
            this(message, false);
        }

        private Invalid(String message, boolean cursorRewind) {
            super(Code.INVALID, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.cursorRewind = cursorRewind;
        }

        /**
         * Creates the failure for a commit that would move a cursor backwards.
         *
         * @hidden
         */
        @Internal
        public static Invalid ofCursorRewind(String message) {
            return new Invalid(message, true);
        }

        /**
         * Returns whether a commit would have moved a cursor backwards. This detail is not transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean isCursorRewind() {
            return cursorRewind;
        }
    }

    /** A record or request is larger than the stream allows; nothing was sent. */
    public static final class TooLarge extends StreamException {
        private static final long serialVersionUID = 1;

        public TooLarge(String message) {
            super(Code.TOO_LARGE, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** Queues are full; wait until the writer is writable. */
    public static final class Throttled extends StreamException {
        private static final long serialVersionUID = 1;

        public Throttled(String message) {
            super(Code.THROTTLED, Advice.RETRY, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The request would not have got the offset it expected; {@link #actual()} is what it would have got. */
    public static final class ConditionFailed extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public ConditionFailed(long actual, String message) {
            super(Code.CONDITION_FAILED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** The offset that stands in the way. */
        public long actual() {
            return actual;
        }
    }

    /** An ordering number is smaller than one before it. */
    public static final class TxidOutOfOrder extends StreamException {
        private static final long serialVersionUID = 1;

        public TxidOutOfOrder(String message) {
            super(Code.TXID_OUT_OF_ORDER, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The stream's record would become too large. */
    public static final class LimitExceeded extends StreamException {
        private static final long serialVersionUID = 1;

        public LimitExceeded(String message) {
            super(Code.LIMIT_EXCEEDED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** Too few storage or metadata servers answer. */
    public static final class Unavailable extends StreamException {
        private static final long serialVersionUID = 1;

        public Unavailable(Outcome outcome, String message, @Nullable Throwable cause) {
            super(Code.UNAVAILABLE, Advice.RETRY, outcome, message, cause);
        }
    }

    /** The offset lies before the head, {@link #actual()}. */
    public static final class OffsetTruncated extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public OffsetTruncated(long actual, String message) {
            super(Code.OFFSET_TRUNCATED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** The offset that stands in the way. */
        public long actual() {
            return actual;
        }
    }

    /** The offset lies beyond the tail, {@link #actual()}. */
    public static final class OffsetBeyondTail extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public OffsetBeyondTail(long actual, String message) {
            super(Code.OFFSET_BEYOND_TAIL, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** The offset that stands in the way. */
        public long actual() {
            return actual;
        }
    }

    /** Stored bytes are not what a writer would have stored. Nothing of them was delivered. */
    public static final class Corrupt extends StreamException {
        private static final long serialVersionUID = 1;

        public Corrupt(String message, @Nullable Throwable cause) {
            super(Code.CORRUPT, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** Records are gone for good. */
    public static final class DataLost extends StreamException {
        private static final long serialVersionUID = 1;

        private final boolean rolledBack;

        public DataLost(String message) {
            this(message, false);
        }

        /** @hidden */
        @Internal
        public DataLost(String message, boolean rolledBack) {
            super(Code.DATA_LOSS, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.rolledBack = rolledBack;
        }

        /**
         * Returns whether the lost records precede the reader's position, and their offsets can be used again. Not
         * transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean rolledBack() {
            return rolledBack;
        }
    }

    /** Data is known to be there, but no storage server delivers it. */
    public static final class ReadStalled extends StreamException {
        private static final long serialVersionUID = 1;

        public ReadStalled(String message, @Nullable Throwable cause) {
            super(Code.READ_STALLED, Advice.REOPEN, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** The stream has seen a larger fence, {@link #actual()}: whoever raised it took over from this caller. */
    public static final class FenceRejected extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public FenceRejected(long actual, String message) {
            super(Code.FENCE_REJECTED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** The fence that stands in the way. */
        public long actual() {
            return actual;
        }
    }

    /** A later incarnation of the producer has appended. */
    public static final class ProducerFenced extends StreamException {
        private static final long serialVersionUID = 1;

        public ProducerFenced(String message) {
            super(Code.PRODUCER_FENCED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The stream knows nothing of a producer that does not begin with sequence 0: it was idle for too long, or wrote to another stream. */
    public static final class UnknownProducer extends StreamException {
        private static final long serialVersionUID = 1;

        public UnknownProducer(String message) {
            super(Code.UNKNOWN_PRODUCER, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** An append of a producer before this one is missing, perhaps since it was refused; {@link #expected()} is the number that comes next. */
    public static final class SequenceGap extends StreamException {
        private static final long serialVersionUID = 1;

        private final long expected;

        public SequenceGap(long expected, String message) {
            super(Code.SEQUENCE_GAP, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.expected = expected;
        }

        /** The producer's next number. */
        public long expected() {
            return expected;
        }
    }

    /** Another process holds the cursor now. */
    public static final class CursorFenced extends StreamException {
        private static final long serialVersionUID = 1;

        public CursorFenced(String message) {
            super(Code.CURSOR_FENCED, Advice.REOPEN, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The thread that waited was interrupted, and what it had asked for is given up; an append may be stored all the same. */
    public static final class Interrupted extends StreamException {
        private static final long serialVersionUID = 1;

        public Interrupted(String message, Throwable cause) {
            super(Code.INTERRUPTED, Advice.RETRY, Outcome.UNKNOWN, message, cause);
        }
    }

    /** Written by a newer version, or a kind of stream this version does not serve. */
    public static final class Unsupported extends StreamException {
        private static final long serialVersionUID = 1;

        public Unsupported(String message, @Nullable Throwable cause) {
            super(Code.UNSUPPORTED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** Whoever asks has not said who he is, or not so that it could be believed: the proxy wants a token or a certificate that is valid. */
    public static final class Unauthenticated extends StreamException {
        private static final long serialVersionUID = 1;

        public Unauthenticated(Outcome outcome, String message) {
            super(Code.UNAUTHENTICATED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The rules do not let him do that with this stream. */
    public static final class Denied extends StreamException {
        private static final long serialVersionUID = 1;

        public Denied(Outcome outcome, String message) {
            super(Code.DENIED, Advice.GIVE_UP, outcome, message, null);
        }
    }
}
