package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.protocol.Status;

/** The conclusion that recovery draws about an entry from one response to a fencing read (R47). */
enum Evidence {
    /** The bookie returned a copy with a valid digest. */
    POSITIVE,
    /** The bookie definitely lacks the entry, and will no longer accept it from the old writer. */
    NEGATIVE,
    /** The response proves nothing: it is an error, a timeout, or a copy with an invalid digest. */
    UNKNOWN,
    /** The bookie denied access or does not support the protocol version, so the recovery fails. */
    FATAL;

    /** Classifies a response that contains no valid copy. Status OK without a copy proves nothing. */
    static Evidence withoutCopy(Status status) {
        return switch (status) {
            case NO_SUCH_ENTRY, NO_SUCH_LEDGER -> NEGATIVE;
            case UNAUTHORIZED, BAD_VERSION -> FATAL;
            default -> UNKNOWN;
        };
    }

    /** Returns the failure of a recovery that received a {@link #FATAL} response. */
    static LedgerException refusal(Status status, LedgerId ledger, BookieId bookie) {
        return status == Status.UNAUTHORIZED
                ? new LedgerException.Unauthorized(
                        Outcome.NOT_APPLIED,
                        "%s denied access to ledger %s; give this client the role 'recover' in bookie.access.rules, under the identity that the bookie logs, or use the password that the ledger was created with"
                                .formatted(bookie, ledger))
                : new LedgerException.ProtocolBroken(
                        Outcome.NOT_APPLIED,
                        "recovery of ledger %s stopped: %s responded with %s; its version is not compatible with this client"
                                .formatted(ledger, bookie, status),
                        null);
    }
}
