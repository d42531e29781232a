package io.daybook.ledger;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a ledger operation. The subclass says what happened, {@link #advice()} says what to do, and
 * {@link #outcome()} says whether the operation took effect.
 */
public abstract sealed class LedgerException extends DaybookException {
    private static final long serialVersionUID = 1;

    private final Outcome outcome;

    private LedgerException(Advice advice, Outcome outcome, String message, @Nullable Throwable cause) {
        super(advice, message, cause);
        this.outcome = outcome;
    }

    /** Returns whether the failed operation took effect. Operations without side effects report {@code NOT_APPLIED}. */
    public final Outcome outcome() {
        return outcome;
    }

    /** Whether the entry of a failed append is in the ledger. */
    public enum Outcome {
        /** The entry is not in the ledger and never will be. */
        NOT_APPLIED,
        /**
         * The entry may be in the ledger. Call {@link LedgerClient#resolve} to find out; appending it to another ledger
         * first can duplicate it.
         */
        UNKNOWN,
        /** The entry is in the closed ledger. */
        APPLIED
    }

    /** The writer can no longer append, because another client has recovered or deleted the ledger. */
    public static final class Fenced extends LedgerException {
        private static final long serialVersionUID = 1;

        public Fenced(Outcome outcome, String message) {
            super(Advice.REOPEN, outcome, message, null);
        }
    }

    /** The ledger does not exist. */
    public static final class NoSuchLedger extends LedgerException {
        private static final long serialVersionUID = 1;

        public NoSuchLedger(String message) {
            super(Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The entry is beyond the end of a closed ledger, or beyond the last add confirmed of an open one. */
    public static final class NoSuchEntry extends LedgerException {
        private static final long serialVersionUID = 1;

        public NoSuchEntry(String message) {
            super(Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** Too few bookies are usable. The message says which bookies were excluded and why. */
    public static final class NotEnoughBookies extends LedgerException {
        private static final long serialVersionUID = 1;

        public NotEnoughBookies(Outcome outcome, String message, @Nullable Throwable cause) {
            super(Advice.RETRY, outcome, message, cause);
        }
    }

    /** No response arrived before the timeout. */
    public static final class TimedOut extends LedgerException {
        private static final long serialVersionUID = 1;

        public TimedOut(Outcome outcome, String message) {
            super(Advice.RETRY, outcome, message, null);
        }
    }

    /** The password is wrong, or a bookie denied access to the ledger. */
    public static final class Unauthorized extends LedgerException {
        private static final long serialVersionUID = 1;

        public Unauthorized(Outcome outcome, String message) {
            super(Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** No replica could be read. A retry may succeed. */
    public static final class ReadFailed extends LedgerException {
        private static final long serialVersionUID = 1;

        public ReadFailed(String message, @Nullable Throwable cause) {
            super(Advice.RETRY, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /** A confirmed entry is lost: every bookie of its write set either definitely lacks it or has a corrupt copy. */
    public static final class DataLost extends LedgerException {
        private static final long serialVersionUID = 1;

        public DataLost(String message) {
            super(Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /**
     * Recovery could not determine the last entry, because too many bookies gave no definite response. Retry when more
     * bookies are up.
     */
    public static final class RecoveryUndecided extends LedgerException {
        private static final long serialVersionUID = 1;

        public RecoveryUndecided(String message, @Nullable Throwable cause) {
            super(Advice.RETRY, Outcome.NOT_APPLIED, message, cause);
        }
    }

    /**
     * Another client closed the ledger while this writer was still using it. The writer's metadata shows the final last
     * entry.
     */
    public static final class SealedByOther extends LedgerException {
        private static final long serialVersionUID = 1;

        public SealedByOther(Outcome outcome, String message) {
            super(Advice.REOPEN, outcome, message, null);
        }
    }

    /** The writer, reader or client was closed, or the writer has stopped after refusing an append. */
    public static final class HandleClosed extends LedgerException {
        private static final long serialVersionUID = 1;

        public HandleClosed(Outcome outcome, String message) {
            super(Advice.REOPEN, outcome, message, null);
        }
    }

    /** The writer has too many entries or bytes in flight. Wait until {@link LedgerWriter#writable()} is true. */
    public static final class WindowFull extends LedgerException {
        private static final long serialVersionUID = 1;

        public WindowFull(String message) {
            super(Advice.RETRY, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** A ledger with the chosen id exists, or has been deleted recently. */
    public static final class IdInUse extends LedgerException {
        private static final long serialVersionUID = 1;

        public IdInUse(String message) {
            super(Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** An append used an explicit entry id that was used before. The writer remains usable. */
    public static final class DuplicateEntry extends LedgerException {
        private static final long serialVersionUID = 1;

        public DuplicateEntry(String message) {
            super(Advice.GIVE_UP, Outcome.NOT_APPLIED, message, null);
        }
    }

    /** The payload exceeds the maximum entry size; see {@link LedgerClient#payloadBytesMax()}. */
    public static final class TooLarge extends LedgerException {
        private static final long serialVersionUID = 1;

        public TooLarge(String message) {
            this(Outcome.NOT_APPLIED, message);
        }

        /** Creates the exception for an entry that was sent before the bookies' limit was known. */
        public TooLarge(Outcome outcome, String message) {
            super(Advice.GIVE_UP, outcome, message, null);
        }
    }

    /** The metadata store is unavailable, or the stored metadata cannot be parsed. */
    public static final class MetadataFailed extends LedgerException {
        private static final long serialVersionUID = 1;

        public MetadataFailed(Outcome outcome, String message, @Nullable Throwable cause) {
            super(Advice.RETRY, outcome, message, cause);
        }
    }

    /**
     * A bookie rejected a request as malformed, or the client detected a violated protocol invariant. The writer or
     * reader has ended.
     */
    public static final class ProtocolBroken extends LedgerException {
        private static final long serialVersionUID = 1;

        public ProtocolBroken(Outcome outcome, String message, @Nullable Throwable cause) {
            super(Advice.GIVE_UP, outcome, message, cause);
        }
    }

    /** The calling thread was interrupted while it was blocked. Its interrupt status remains set. */
    public static final class Interrupted extends LedgerException {
        private static final long serialVersionUID = 1;

        public Interrupted(Outcome outcome, String message, InterruptedException cause) {
            super(Advice.GIVE_UP, outcome, message, cause);
        }
    }
}
