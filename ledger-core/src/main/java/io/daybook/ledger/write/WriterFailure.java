package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.protocol.Status;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Why a writer ended, before it is known of which append it is told: each append gets the same sentence with its own outcome (R58).
 * The exceptions are made once per outcome, since thousands of appends may share them.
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

    /** Somebody else's recovery was met in the record (R9). */
    static WriterFailure recovered(LedgerId ledger) {
        return new WriterFailure(outcome -> new LedgerException.Fenced(
                outcome,
                "ledger %s is being recovered by a newer owner; open it with recovery to learn its end"
                        .formatted(ledger)));
    }

    static WriterFailure sealedByOther(LedgerId ledger, long lastEntry, long ours) {
        return new WriterFailure(outcome -> new LedgerException.SealedByOther(
                outcome,
                "ledger %s was sealed at entry %s by a newer owner, this writer stood at %s"
                        .formatted(ledger, lastEntry, ours)));
    }

    static WriterFailure deleted(LedgerId ledger) {
        return new WriterFailure(outcome -> new LedgerException.Fenced(
                outcome, "ledger %s was deleted while it was being written".formatted(ledger)));
    }

    /** Another last fragment than ours or the one we tried to write (R46b). */
    static WriterFailure foreignFragment(LedgerId ledger, Fragment found) {
        return new WriterFailure(outcome -> new LedgerException.ProtocolBroken(
                outcome,
                "ledger %s: somebody else changed its last fragment to %s; open it with recovery"
                        .formatted(ledger, found),
                null));
    }

    /** The metadata store will not write any more. */
    static WriterFailure metadataRefused(LedgerId ledger, String why, @Nullable Throwable cause) {
        return new WriterFailure(outcome -> new LedgerException.MetadataFailed(
                outcome, "ledger %s: %s; open it with recovery".formatted(ledger, why), cause));
    }

    /** A bookie gave an answer that ends every writer. */
    static WriterFailure refused(LedgerId ledger, Status status, BookieId bookie, long entry) {
        return new WriterFailure(outcome -> ofStatus(status, outcome, ledger, bookie, entry));
    }

    private static LedgerException ofStatus(
            Status status, Outcome outcome, LedgerId ledger, BookieId bookie, long entry) {
        return switch (status) {
            case FENCED ->
                new LedgerException.Fenced(
                        outcome,
                        "append to ledger %s refused: %s says at entry %s that a newer owner has fenced it; open it with recovery to learn its end"
                                .formatted(ledger, bookie, entry));
            case UNAUTHORIZED ->
                new LedgerException.Unauthorized(
                        outcome,
                        "%s refuses access to ledger %s: give the password it was created with"
                                .formatted(bookie, ledger));
            default ->
                new LedgerException.ProtocolBroken(
                        outcome,
                        "append of entry %s to ledger %s refused: %s answered %s; open the ledger with recovery and report this"
                                .formatted(entry, ledger, bookie, status),
                        null);
        };
    }

    /** Whether a status ends the writer, whoever says it. */
    static boolean isFatal(Status status) {
        return status == Status.FENCED
                || status == Status.UNAUTHORIZED
                || status == Status.BAD_REQUEST
                || status == Status.BAD_VERSION;
    }

    /** Bookies that announce no limit closed their connections when it came. */
    static WriterFailure tooLarge(LedgerId ledger, long entry, int bytes, String bookies) {
        return new WriterFailure(outcome -> new LedgerException.TooLarge(
                outcome,
                "entry %s of ledger %s has %s bytes, and the bookies %s closed the connection that brought it: it is larger than they take (nettyMaxFrameSizeBytes of stock bookies); split it, and go on in a new ledger"
                        .formatted(entry, ledger, bytes, bookies)));
    }

    static WriterFailure tooFew(LedgerId ledger, long lastAddConfirmed, String failed, String replacements) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s cannot go on after entry %s: %s failed, and of replacements %s; open it with recovery when more bookies are up"
                        .formatted(ledger, lastAddConfirmed, failed, replacements),
                null));
    }

    /** The writer sealed its ledger itself (R46d). */
    static WriterFailure tooManyChanges(LedgerId ledger, long lastAddConfirmed, int changes) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s was sealed at entry %s after %s changes of bookies, the most allowed; go on in a new ledger"
                        .formatted(ledger, lastAddConfirmed, changes),
                null));
    }

    /** As {@link #tooManyChanges}, but there are entries that were accepted and not forced: not to be cut off (R110). */
    static WriterFailure tooManyChangesToSeal(LedgerId ledger, long lastAddConfirmed, int changes) {
        return new WriterFailure(outcome -> new LedgerException.NotEnoughBookies(
                outcome,
                "ledger %s stopped after %s changes of bookies, the most allowed, with entries after %s accepted and not forced; open it with recovery"
                        .formatted(ledger, changes, lastAddConfirmed),
                null));
    }

    static WriterFailure closedAtOnce(LedgerId ledger, long lastEntry) {
        return new WriterFailure(outcome -> new LedgerException.HandleClosed(
                outcome,
                "ledger %s was closed at entry %s, without waiting for what was in flight"
                        .formatted(ledger, lastEntry)));
    }

    static WriterFailure abandoned(String why) {
        return new WriterFailure(outcome -> new LedgerException.HandleClosed(outcome, why));
    }

    /** An invariant does not hold (R96). */
    static WriterFailure broken(LedgerId ledger, RuntimeException broken) {
        return new WriterFailure(outcome -> new LedgerException.ProtocolBroken(
                outcome,
                "ledger %s: a rule was found broken, %s; open it with recovery and report this"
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
