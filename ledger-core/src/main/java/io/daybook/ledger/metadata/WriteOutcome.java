package io.daybook.ledger.metadata;

import io.daybook.base.seam.MetaStore;

/** The result of a conditional write of one node. */
public sealed interface WriteOutcome {

    /** The write was applied. {@code version} is the node's new version or, after a deletion, its last one. */
    record Applied(int version) implements WriteOutcome {}

    /**
     * The write was not applied, or has already been overwritten. The caller must decide again from {@code current}.
     */
    record Conflict(MetaStore.Node current) implements WriteOutcome {}

    /** The node does not exist. */
    record Gone() implements WriteOutcome {}

    WriteOutcome GONE = new Gone();
}
