package io.daybook.cli.support;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.error.DaybookException;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.TransportException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.tools.UnusableDirectoryException;
import io.daybook.ledger.LedgerException;
import io.daybook.stream.StreamException;
import java.util.Objects;
import java.util.stream.Stream;

/** Maps Daybook's exceptions to exit codes. */
public final class FailureCodes {
    private FailureCodes() {}

    public static int exitCode(DaybookException failure) {
        if (isDeniedByBookie(failure)) {
            return ExitCode.REFUSED;
        }
        if (failure instanceof LedgerException ledger) {
            return ofLedger(ledger);
        }
        if (failure instanceof StreamException stream) {
            return ofStream(stream);
        }
        if (failure instanceof ObjectStoreException store) {
            return switch (store.kind()) {
                case ABSENT -> ExitCode.NOT_FOUND;
                case DENIED, UNSUPPORTED -> ExitCode.REFUSED;
                case UNAVAILABLE -> ExitCode.UNAVAILABLE;
            };
        }
        if (failure instanceof ConfigProblems) {
            return ExitCode.USAGE;
        }
        if (failure instanceof UnusableDirectoryException directory) {
            return switch (directory.reason()) {
                case NOT_FOUND -> ExitCode.NOT_FOUND;
                case UNREADABLE -> ExitCode.FAILED;
                case BOOKKEEPER_DATA -> ExitCode.REFUSED;
                case IN_USE -> ExitCode.CONFLICT;
            };
        }
        if (failure instanceof BookieException) {
            return failure.getCause() instanceof MetaException meta ? ofMeta(meta) : ExitCode.FAILED;
        }
        if (failure instanceof MetaException meta) {
            return ofMeta(meta);
        }
        return failure instanceof TransportException ? ExitCode.UNAVAILABLE : ExitCode.FAILED;
    }

    /** Distinguishes an unreachable ZooKeeper from other failures, such as missing or incompatible cluster metadata. */
    private static int ofMeta(MetaException failure) {
        return switch (failure.kind()) {
            case UNAVAILABLE, AMBIGUOUS -> ExitCode.UNAVAILABLE;
            default -> ExitCode.FAILED;
        };
    }

    private static int ofLedger(LedgerException failure) {
        if (failure instanceof LedgerException.NoSuchLedger || failure instanceof LedgerException.NoSuchEntry) {
            return ExitCode.NOT_FOUND;
        }
        if (failure instanceof LedgerException.Fenced || failure instanceof LedgerException.SealedByOther) {
            return ExitCode.CONFLICT;
        }
        if (failure instanceof LedgerException.Unauthorized || failure instanceof LedgerException.TooLarge) {
            return ExitCode.REFUSED;
        }
        if (failure instanceof LedgerException.MetadataFailed) {
            return failure.getCause() instanceof MetaException meta ? ofMeta(meta) : ExitCode.UNAVAILABLE;
        }
        if (failure instanceof LedgerException.NotEnoughBookies
                || failure instanceof LedgerException.TimedOut
                || failure instanceof LedgerException.ReadFailed
                || failure instanceof LedgerException.RecoveryUndecided) {
            return ExitCode.UNAVAILABLE;
        }
        return ExitCode.FAILED;
    }

    private static int ofStream(StreamException failure) {
        return switch (failure.code()) {
            case NOT_FOUND, DELETED, OFFSET_TRUNCATED, OFFSET_BEYOND_TAIL -> ExitCode.NOT_FOUND;
            case OWNERSHIP_LOST,
                    OWNED,
                    ALREADY_EXISTS,
                    SEALED,
                    CONDITION_FAILED,
                    FENCE_REJECTED,
                    PRODUCER_FENCED,
                    CURSOR_FENCED -> ExitCode.CONFLICT;
            case THROTTLED, UNAVAILABLE, READ_STALLED -> ExitCode.UNAVAILABLE;
            case TOO_LARGE,
                    INVALID,
                    LIMIT_EXCEEDED,
                    TXID_OUT_OF_ORDER,
                    UNSUPPORTED,
                    UNKNOWN_PRODUCER,
                    SEQUENCE_GAP,
                    UNAUTHENTICATED,
                    DENIED -> ExitCode.REFUSED;
            case INTERRUPTED -> ExitCode.INTERRUPTED;
            case CLOSED, CORRUPT, DATA_LOSS -> ExitCode.FAILED;
        };
    }

    /** Returns whether a bookie denied access. Searches the causes, as the client wraps a denial as retriable. */
    public static boolean isDeniedByBookie(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(LedgerException.Unauthorized.class::isInstance);
    }
}
