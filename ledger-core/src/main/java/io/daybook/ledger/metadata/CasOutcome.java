package io.daybook.ledger.metadata;

import io.daybook.ledger.LedgerMetadata;

/**
 * The result of a compare-and-set of a ledger's metadata. If the response was lost, the result was determined by
 * reading the metadata back (R7).
 */
public sealed interface CasOutcome {

    /** The write was applied, and the metadata is now {@code written}. */
    record Applied(Versioned<LedgerMetadata> written) implements CasOutcome {}

    /**
     * Another process has changed the metadata. The caller must check its precondition against {@code current}, and
     * then retry with that version or give up (R6, R10). After a lost response, {@code current} may also be a later
     * change on top of the caller's own write.
     */
    record Conflict(Versioned<LedgerMetadata> current) implements CasOutcome {}

    /** The ledger was deleted. */
    record Gone() implements CasOutcome {}
}
