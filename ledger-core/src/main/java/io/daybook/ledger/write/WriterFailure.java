package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.placement.FullDiskAdvice;
import io.daybook.ledger.protocol.Status;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a writer ended. Each failed append gets an exception with the same message but its own outcome (R58).
 * One exception is created per outcome and shared, because thousands of appends may fail together.
 */
public final class WriterFailure {
    private final Function<Outcome, LedgerException> factory;
    private final LedgerException unknown;
    private final LedgerException applied;
    private final LedgerException notApplied;

    private WriterFailure(Function<Outcome, LedgerException> why) {
        this.factory = why;
        this.unknown = why.apply(Outcome.UNKNOWN);
        this.applied = why.apply(Outcome.APPLIED);
        this.notApplied = why.apply(Outcome.NOT_APPLIED);
    }

    /** The ledger's metadata shows that another client is recovering it (R9). */
    static WriterFailure recovered(LedgerId ledger) {
        return new WriterFailure(outcome -> new LedgerException.Fenced(
                outcome,
                "ledger %s is being recovered by a newer owner; recover the ledger to find its last entry"
                        .formatted(ledger)));
    }

    static WriterFailure sealedByOther(LedgerId ledger, long lastEntry, long confirmed) {
        return new WriterFailure(outcome -> new LedgerException.SealedByOther(
                outcome,
                "ledger %s was closed at entry %s by a newer owner; this writer had confirmed up to entry %s"
                        .formatted(ledger, lastEntry, confirmed)));
    }

    /**
     * A recovery closed the ledger before an entry that this writer had acknowledged. This can happen if the metadata
     * was rolled back, so that the recovery used an outdated ensemble.
     */
    static WriterFailure closedTooEarly(LedgerId ledger, long lastEntry, long confirmed) {
        return new WriterFailure(outcome -> new LedgerException.ProtocolBroken(
                outcome,
                "ledger %s was closed at entry %s although entry %s was acknowledged; if the metadata was restored, see 'daybook cluster restore-report', and otherwise report this as a bug"
                        .formatted(ledger, lastEntry, confirmed),
                null));
    }

    static WriterFailure deleted(LedgerId ledger) {
        return new WriterFailure(outcome -> new LedgerException.Fenced(
                outcome, "ledger %s was deleted while it was being written".formatted(ledger)));
    }

    /** The stored last fragment is neither the committed one nor the one that this writer tried to write (R46b). */
    static WriterFailure foreignFragment(LedgerId ledger, Fragment found) {
        return new WriterFailure(outcome -> new LedgerException.ProtocolBroken(
                outcome,
                "ledger %s: another client changed its last fragment to %s; recover the ledger"
                        .formatted(ledger, found),
                null));
    }

    /** A metadata write failed permanently. */
    static WriterFailure metadataRefused(LedgerId ledger, String why, @Nullable Throwable cause) {
        return new WriterFailure(outcome -> new LedgerException.MetadataFailed(
                outcome, "ledger %s: %s; recover the ledger".formatted(ledger, why), cause));
    }

    /** A bookie responded with a {@linkplain #isFatal fatal status}. */
    static WriterFailure refused(LedgerId ledger, Status status, BookieId bookie, long entry) {
        return new WriterFailure(outcome -> ofStatus(status, outcome, ledger, bookie, entry));
    }

    private static LedgerException ofStatus(
            Status status, Outcome outcome, LedgerId ledger, BookieId bookie, long entry) {
        return switch (status) {
            case FENCED ->
                new LedgerException.Fenced(
                        outcome,
                        "append to ledger %s refused: %s reported at entry %s that a newer owner has fenced the ledger; recover the ledger to find its last entry"
                                .formatted(ledger, bookie, entry));
            case UNAUTHORIZED ->
                new LedgerException.Unauthorized(
                        outcome,
                        "%s denied access to ledger %s; give this client the role 'write' in bookie.access.rules, under the identity that the bookie logs, or use the password that the ledger was created with"
                                .formatted(bookie, ledger));
            default ->
                new LedgerException.ProtocolBroken(
                        outcome,
                        "append of entry %s to ledger %s refused: %s responded with %s; recover the ledger and report this as a bug"
                                .formatted(entry, ledger, bookie, status),
                        null);
        };
    }

    /** Returns whether a status from any single bookie ends the writer. */
    static boolean isFatal(Status status) {
        return status == Status.FENCED
                || status == Status.UNAUTHORIZED
                || status == Status.BAD_REQUEST
                || status == Status.BAD_VERSION;
    }

    /** Bookies that advertise no frame size limit closed their connections when they received the entry. */
    static WriterFailure tooLarge(LedgerId ledger, long entry, int bytes, String bookies) {
        return new WriterFailure(outcome -> new LedgerException.TooLarge(
                outcome,
                "entry %s of ledger %s has %s bytes, and the bookies %s closed the connection when they received it: it exceeds their frame size limit (nettyMaxFrameSizeBytes in Apache BookKeeper); split the entry and continue in a new ledger"
                        .formatted(entry, ledger, bytes, bookies)));
    }

    static WriterFailure tooFew(LedgerId ledger, long lastAddConfirmed, String failed, String replacements) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s cannot continue after entry %s: %s failed, and as for replacements, %s; recover the ledger when more bookies are up%s"
                        .formatted(
                                ledger,
                                lastAddConfirmed,
                                failed,
                                replacements,
                                FullDiskAdvice.suffixFor(failed + replacements)),
                null));
    }

    /** The writer closed the ledger itself after too many ensemble changes (R46d). */
    static WriterFailure tooManyChanges(LedgerId ledger, long lastAddConfirmed, int changes) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s was closed at entry %s after %s ensemble changes, which is the maximum; continue in a new ledger"
                        .formatted(ledger, lastAddConfirmed, changes),
                null));
    }

    /**
     * The writer made too many ensemble changes, but cannot close the ledger without dropping accepted entries that
     * were not forced (R110).
     */
    static WriterFailure tooManyChangesToSeal(LedgerId ledger, long lastAddConfirmed, int changes) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s stopped after %s ensemble changes, which is the maximum; the entries after %s were accepted but not forced; recover the ledger"
                        .formatted(ledger, changes, lastAddConfirmed),
                null));
    }

    static WriterFailure closedImmediately(LedgerId ledger, long lastEntry) {
        return new WriterFailure(outcome -> new LedgerException.HandleClosed(
                outcome,
                "ledger %s was closed at entry %s without waiting for the appends in flight"
                        .formatted(ledger, lastEntry)));
    }

    static WriterFailure abandoned(String why) {
        return new WriterFailure(outcome -> new LedgerException.HandleClosed(outcome, why));
    }

    /** An invariant was violated (R96). */
    static WriterFailure broken(LedgerId ledger, RuntimeException broken) {
        return new WriterFailure(outcome -> new LedgerException.ProtocolBroken(
                outcome,
                "ledger %s: internal error: %s; recover the ledger and report this as a bug"
                        .formatted(ledger, broken.getMessage()),
                broken));
    }

    LedgerException with(Outcome outcome) {
        return switch (outcome) {
            case UNKNOWN -> unknown;
            case APPLIED -> applied;
            case NOT_APPLIED -> notApplied;
        };
    }

    /**
     * Returns a new exception for a failed close. It must differ from the exception of a failed append, because a
     * try-with-resources statement cannot add an exception to itself as suppressed.
     */
    LedgerException forClose() {
        return factory.apply(Outcome.UNKNOWN);
    }
}
