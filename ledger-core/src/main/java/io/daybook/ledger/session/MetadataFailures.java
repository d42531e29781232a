package io.daybook.ledger.session;

import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import org.jspecify.annotations.Nullable;

/** Translates failures of the metadata store into {@link LedgerException}s. */
public final class MetadataFailures {
    private MetadataFailures() {}

    /**
     * Returns {@code failure} if it is a {@link LedgerException}, and otherwise wraps it in one that names the ledger.
     */
    public static LedgerException of(LedgerId ledger, @Nullable Throwable failure) {
        if (failure instanceof LedgerException known) {
            return known;
        }
        String why = failure == null ? "no response" : String.valueOf(failure.getMessage());
        return new LedgerException.MetadataFailed(
                Outcome.NOT_APPLIED, "metadata of ledger %s: %s; try again".formatted(ledger, why), failure);
    }
}
