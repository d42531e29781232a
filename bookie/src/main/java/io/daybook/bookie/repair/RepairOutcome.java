package io.daybook.bookie.repair;

import org.jspecify.annotations.Nullable;

/** The result of one attempt to repair a marked ledger. */
sealed interface RepairOutcome {

    /** The mark was removed: the ledger has all its copies, or was deleted. */
    record Done() implements RepairOutcome {}

    /** There is no mark: another bookie has finished the repair, or the mark is still being created. */
    record Unmarked() implements RepairOutcome {}

    /** Another bookie holds the lock. */
    record Busy() implements RepairOutcome {}

    /**
     * The remaining work has to wait until the writer seals the open fragment. This value is passed to the next
     * attempt.
     *
     * @param markVersion the version of the mark that this attempt worked on
     * @param metadataVersion the version of the ledger's metadata
     * @param lastEntry the highest entry on any bookie. The entries up to this one have been copied to the bookies that
     *     may have lost entries.
     * @param inGracePeriod whether the writer's grace period is running. If so, the next attempt fences and recovers
     *     the ledger, unless its metadata or entries have changed.
     */
    record Open(int markVersion, int metadataVersion, long lastEntry, boolean inGracePeriod) implements RepairOutcome {}

    /**
     * The attempt failed, and is repeated after a backoff.
     *
     * @param markVersion the version of the mark whose work is not possible now, or null if the attempt was aborted
     */
    record Blocked(String reason, @Nullable Integer markVersion) implements RepairOutcome {}
}
