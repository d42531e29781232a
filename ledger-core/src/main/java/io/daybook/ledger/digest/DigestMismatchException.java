package io.daybook.ledger.digest;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;

/**
 * The bytes that a bookie returned failed verification with the ledger's digest type and password. Another replica may
 * be intact.
 */
public final class DigestMismatchException extends DaybookException {
    private static final long serialVersionUID = 1;

    public DigestMismatchException(String message) {
        super(Advice.RETRY_ELSEWHERE, message, null);
    }
}
