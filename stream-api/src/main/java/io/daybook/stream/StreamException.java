package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of an operation on a stream. Each subclass is one reason for a failure. {@link #outcome} says whether the
 * operation may have taken effect, and {@link #advice} says whether to retry it, to reopen the writer or reader, or to
 * give up.
 *
 * <p>Daybook creates these exceptions; applications only catch them.
 */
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

    /** Returns the reason for the failure as an enum constant, for use in a {@code switch}. */
    public final Code code() {
        return code;
    }

    /** Returns whether the failed operation may have taken effect. Failed reads are always {@code NOT_APPLIED}. */
    public final Outcome outcome() {
        return outcome;
    }

    /**
     * Identifies the failed append, so that {@link StreamWriter#resolve} can find out whether it was stored.
     *
     * @return the append if it was sent to bookies and its outcome is unknown; otherwise null. It is always null
     *     through a proxy.
     */
    public final @Nullable AppendAttempt attempt() {
        return attempt;
    }

    /**
     * Attaches the append that failed. Daybook's writers call this method; applications do not need it.
     *
     * @param failed the append whose outcome is unknown
     * @return this exception
     */
    public final StreamException of(AppendAttempt failed) {
        attempt = failed;
        return this;
    }

    /**
     * Returns whether this failure means that a writer can never append again.
     *
     * @hidden
     */
    @Internal
    public final boolean endsWriter() {
        return this instanceof Deleted
                || this instanceof SealedStream
                || (this instanceof OwnershipLost lost && !lost.mayResume());
    }

    /**
     * Copies this failure, which must be OwnershipLost, Deleted or SealedStream, with another outcome.
     *
     * @hidden
     */
    @Internal
    public final StreamException withOutcome(Outcome next) {
        String message = String.valueOf(getMessage());
        if (this instanceof OwnershipLost lost) {
            return new OwnershipLost(next, lost.owner(), message, lost.mayResume());
        }
        return this instanceof Deleted ? new Deleted(next, message) : new SealedStream(next, message);
    }

    /** Whether a failed operation may have taken effect. */
    public enum Outcome {
        /** The operation had no effect and never will, so it is safe to retry. */
        NOT_APPLIED,
        /**
         * The operation may have taken effect. The records of an append may be in the stream now, or appear when the
         * next writer recovers the stream.
         */
        UNKNOWN
    }

    /** The reasons for a failure. Each constant corresponds to one subclass of {@link StreamException}. */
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

    /** Another writer has taken the stream over, and this writer is fenced. */
    public static final class OwnershipLost extends StreamException {
        private static final long serialVersionUID = 1;

        private final transient @Nullable StreamOwner owner;
        private final boolean mayResume;

        public OwnershipLost(Outcome outcome, @Nullable StreamOwner owner, String message) {
            this(outcome, owner, message, false);
        }

        /** @hidden */
        @Internal
        public OwnershipLost(Outcome outcome, @Nullable StreamOwner owner, String message, boolean mayResume) {
            super(Code.OWNERSHIP_LOST, Advice.REOPEN, outcome, message, null);
            this.owner = owner;
            this.mayResume = mayResume;
        }

        /**
         * Returns whether no other writer is known to have taken over, as after a recovery by the janitor. The writer
         * may then try to reopen the stream. This detail is not transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean mayResume() {
            return mayResume;
        }

        /** Returns the new owner of the stream, or null if it is not known. */
        public @Nullable StreamOwner owner() {
            return owner;
        }
    }

    /** A writer cannot be opened, because another live process owns the stream. */
    public static final class Owned extends StreamException {
        private static final long serialVersionUID = 1;

        private final transient StreamOwner owner;

        public Owned(StreamOwner owner, String message) {
            super(Code.OWNED, Advice.RETRY, Outcome.NOT_APPLIED, message, null);
            this.owner = owner;
        }

        /** Returns the current owner of the stream. */
        public StreamOwner owner() {
            return owner;
        }
    }

    /** No stream or cursor has the given name. */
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

    /** A stream with the given name already exists. */
    public static final class AlreadyExists extends StreamException {
        private static final long serialVersionUID = 1;

        public AlreadyExists(String message) {
            super(Code.ALREADY_EXISTS, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The stream or the cursor has been deleted. */
    public static final class Deleted extends StreamException {
        private static final long serialVersionUID = 1;

        public Deleted(Outcome outcome, String message) {
            super(Code.DELETED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The stream is sealed, so no record can ever be appended to it again. */
    public static final class SealedStream extends StreamException {
        private static final long serialVersionUID = 1;

        public SealedStream(String message) {
            this(Outcome.NOT_APPLIED, message);
        }

        public SealedStream(Outcome outcome, String message) {
            super(Code.SEALED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The writer, reader or connection was closed, or an ordered writer has stopped after a failed append. */
    public static final class Closed extends StreamException {
        private static final long serialVersionUID = 1;

        public Closed(Outcome outcome, String message) {
            super(Code.CLOSED, Advice.REOPEN, outcome, message, null);
        }
    }

    /** The request is not valid, for example because of a malformed name. The message names the violated rule. */
    public static final class Invalid extends StreamException {
        private static final long serialVersionUID = 1;

        private final Detail detail;

        private enum Detail {
            NONE,
            CURSOR_REWIND,
            CONCURRENT_CHANGE
        }

        public Invalid(String message) {
            this(message, Detail.NONE);
        }

        private Invalid(String message, Detail detail) {
            super(Code.INVALID, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.detail = detail;
        }

        /**
         * Creates the failure for a commit that would move a cursor backwards.
         *
         * @hidden
         */
        @Internal
        public static Invalid ofCursorRewind(String message) {
            return new Invalid(message, Detail.CURSOR_REWIND);
        }

        /**
         * Returns whether a commit would have moved a cursor backwards. This detail is not transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean isCursorRewind() {
            return detail == Detail.CURSOR_REWIND;
        }

        /**
         * Creates the failure for a change of configuration that conflicts with a concurrent change.
         *
         * @hidden
         */
        @Internal
        public static Invalid ofConcurrentChange(String message) {
            return new Invalid(message, Detail.CONCURRENT_CHANGE);
        }

        /**
         * Returns whether a change of configuration can be retried. This detail is not transmitted by a proxy.
         *
         * @hidden
         */
        @Internal
        public boolean isConcurrentChange() {
            return detail == Detail.CONCURRENT_CHANGE;
        }
    }

    /** A record or an append is larger than the stream's configuration allows. Nothing was sent. */
    public static final class TooLarge extends StreamException {
        private static final long serialVersionUID = 1;

        public TooLarge(String message) {
            super(Code.TOO_LARGE, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The writer's queue is full, or a proxy is overloaded. Wait for {@link StreamWriter#writable} and retry. */
    public static final class Throttled extends StreamException {
        private static final long serialVersionUID = 1;

        public Throttled(String message) {
            super(Code.THROTTLED, Advice.RETRY, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** A conditional append was rejected, because its first record would not get the expected offset. */
    public static final class ConditionFailed extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public ConditionFailed(long actual, String message) {
            super(Code.CONDITION_FAILED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** Returns the offset that the first record would have got. */
        public long actual() {
            return actual;
        }
    }

    /** The transaction id of a record is smaller than that of the previous record. */
    public static final class TxidOutOfOrder extends StreamException {
        private static final long serialVersionUID = 1;

        public TxidOutOfOrder(String message) {
            super(Code.TXID_OUT_OF_ORDER, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** A limit of the stream would be exceeded, such as the size of its metadata or the number of its producers. */
    public static final class LimitExceeded extends StreamException {
        private static final long serialVersionUID = 1;

        public LimitExceeded(String message) {
            super(Code.LIMIT_EXCEEDED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** Too few bookies, ZooKeeper servers or proxies respond. The operation may succeed later. */
    public static final class Unavailable extends StreamException {
        private static final long serialVersionUID = 1;

        private final boolean isFinal;

        public Unavailable(Outcome outcome, String message, @Nullable Throwable cause) {
            this(outcome, message, cause, false);
        }

        /** @hidden */
        @Internal
        public Unavailable(Outcome outcome, String message, @Nullable Throwable cause, boolean isFinal) {
            super(Code.UNAVAILABLE, Advice.RETRY, outcome, message, cause);
            this.isFinal = isFinal;
        }

        /**
         * Returns the failure of a request that had no effect.
         *
         * @hidden
         */
        @Internal
        public static Unavailable notApplied(String message) {
            return new Unavailable(Outcome.NOT_APPLIED, message, null);
        }

        /**
         * Returns whether the client reports this failure without retrying, because a retry would not help soon.
         *
         * @hidden
         */
        @Internal
        public boolean isFinal() {
            return isFinal;
        }
    }

    /** The requested offset is before the head of the stream, so its record has been deleted. */
    public static final class OffsetTruncated extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public OffsetTruncated(long actual, String message) {
            super(Code.OFFSET_TRUNCATED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** Returns the head of the stream, which is the oldest offset that can be read. */
        public long actual() {
            return actual;
        }
    }

    /** The requested offset is after the tail of the stream. */
    public static final class OffsetBeyondTail extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        public OffsetBeyondTail(long actual, String message) {
            super(Code.OFFSET_BEYOND_TAIL, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
        }

        /** Returns the tail of the stream, which is the offset after its last record. */
        public long actual() {
            return actual;
        }
    }

    /** Stored records or metadata are damaged. The damaged data was not delivered. */
    public static final class Corrupt extends StreamException {
        private static final long serialVersionUID = 1;

        public Corrupt(String message, @Nullable Throwable cause) {
            super(Code.CORRUPT, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** Records are permanently lost. */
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

    /** The records exist, but no bookie currently returns them. */
    public static final class ReadStalled extends StreamException {
        private static final long serialVersionUID = 1;

        public ReadStalled(String message, @Nullable Throwable cause) {
            super(Code.READ_STALLED, Advice.REOPEN, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** The fencing token of the request is smaller than that of the stream, so a newer leader has taken over. */
    public static final class FenceRejected extends StreamException {
        private static final long serialVersionUID = 1;

        private final long actual;

        private final boolean writerReplaced;

        public FenceRejected(long actual, String message) {
            this(actual, message, false);
        }

        /** @hidden */
        @Internal
        public FenceRejected(long actual, String message, boolean writerReplaced) {
            super(Code.FENCE_REJECTED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.actual = actual;
            this.writerReplaced = writerReplaced;
        }

        /**
         * Returns whether the cause is that the client's writer was replaced, rather than an outdated token. The client
         * reports {@link OwnershipLost}. Inside a proxy, that type means that the proxy itself has lost the stream.
         *
         * @hidden
         */
        @Internal
        public boolean writerReplaced() {
            return writerReplaced;
        }

        /** Returns the current fencing token of the stream. */
        public long actual() {
            return actual;
        }
    }

    /** The stream has an append of the same producer with a higher {@linkplain ProducerSequence#epoch epoch}. */
    public static final class ProducerFenced extends StreamException {
        private static final long serialVersionUID = 1;

        public ProducerFenced(String message) {
            super(Code.PRODUCER_FENCED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /**
     * The stream does not know the producer, and the append's sequence number is not 0. Either the stream has forgotten
     * an idle producer, or the producer's earlier appends went to another stream.
     */
    public static final class UnknownProducer extends StreamException {
        private static final long serialVersionUID = 1;

        public UnknownProducer(String message) {
            super(Code.UNKNOWN_PRODUCER, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /**
     * The sequence number of the append is larger than the producer's next one. An earlier append is missing, possibly
     * because it was rejected.
     */
    public static final class SequenceGap extends StreamException {
        private static final long serialVersionUID = 1;

        private final long expected;
        private final boolean lossAccepted;

        public SequenceGap(long expected, String message) {
            this(expected, message, false);
        }

        /** @hidden */
        @Internal
        public SequenceGap(long expected, String message, boolean lossAccepted) {
            super(Code.SEQUENCE_GAP, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
            this.expected = expected;
            this.lossAccepted = lossAccepted;
        }

        /**
         * Returns whether the missing appends may have been in a segment whose loss is accepted.
         *
         * @hidden
         */
        @Internal
        public boolean lossAccepted() {
            return lossAccepted;
        }

        /** Returns the sequence number that the stream expects next from the producer. */
        public long expected() {
            return expected;
        }
    }

    /** Another consumer has taken the cursor over. */
    public static final class CursorFenced extends StreamException {
        private static final long serialVersionUID = 1;

        public CursorFenced(String message) {
            super(Code.CURSOR_FENCED, Advice.REOPEN, Outcome.NOT_APPLIED, message, null);
        }
    }

    /**
     * The thread was interrupted in a blocking call. The thread's interrupt status is set again, and the call is
     * cancelled, but an append may still be stored.
     */
    public static final class Interrupted extends StreamException {
        private static final long serialVersionUID = 1;

        public Interrupted(String message, Throwable cause) {
            super(Code.INTERRUPTED, Advice.RETRY, Outcome.UNKNOWN, message, cause);
        }
    }

    /** This client or proxy does not support the operation, or the stream has the format of a newer release. */
    public static final class Unsupported extends StreamException {
        private static final long serialVersionUID = 1;

        public Unsupported(String message, @Nullable Throwable cause) {
            super(Code.UNSUPPORTED, Advice.GIVE_UP, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** The proxy requires a valid token or client certificate, and the request has none. */
    public static final class Unauthenticated extends StreamException {
        private static final long serialVersionUID = 1;

        public Unauthenticated(Outcome outcome, String message) {
            super(Code.UNAUTHENTICATED, Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The access rules do not permit the client to perform this operation on this stream. */
    public static final class Denied extends StreamException {
        private static final long serialVersionUID = 1;

        public Denied(Outcome outcome, String message) {
            super(Code.DENIED, Advice.GIVE_UP, outcome, message, null);
        }
    }
}
