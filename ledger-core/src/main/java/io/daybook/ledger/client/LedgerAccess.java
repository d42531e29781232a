package io.daybook.ledger.client;

import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;

/** Checks the password in a caller's {@link OpenOptions} against a ledger's metadata. */
final class LedgerAccess {
    private LedgerAccess() {}

    /**
     * Returns whether the caller's password is correct. If the metadata stores no password, the bookies check it
     * instead.
     */
    static boolean permits(LedgerMetadata metadata, OpenOptions options) {
        return !metadata.hasPassword() || metadata.password().equals(options.password());
    }

    /** Returns the password from which the digest and master key are derived, for a permitted caller. */
    static Password password(LedgerMetadata metadata, OpenOptions options) {
        return metadata.hasPassword() ? metadata.password() : options.password();
    }

    /** Returns the failure for a wrong password. */
    static LedgerException unauthorized(LedgerId ledger) {
        return new LedgerException.Unauthorized(
                Outcome.NOT_APPLIED,
                "wrong password for ledger %s: use the password it was created with".formatted(ledger));
    }
}
