package io.daybook.ledger.write;

import io.daybook.ledger.CloseReason;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.session.DecisionTrace;
import org.jspecify.annotations.Nullable;

/**
 * A writer's view of its ledger's metadata: the last committed version, and the update that is being written. At most
 * one compare-and-set is in flight, and every attempt checks again that the ledger is open (R6, R8). Not thread-safe.
 */
final class WriterMetadata {
    private final LedgerId ledger;
    private final Writes writes;
    private final DecisionTrace trace;

    private LedgerMetadata committed;
    // The first entry of the last fragment of the committed metadata.
    private long lastFragmentFrom;
    private int version;
    private @Nullable LedgerMetadata proposal;

    WriterMetadata(LedgerId ledger, LedgerMetadata created, int version, Writes writes, DecisionTrace trace) {
        this.ledger = ledger;
        this.committed = created;
        this.lastFragmentFrom = created.lastFragment().firstEntry();
        this.version = version;
        this.writes = writes;
        this.trace = trace;
    }

    /** Returns the metadata as it was last written or read. */
    LedgerMetadata committed() {
        return committed;
    }

    /** Returns the first entry of the last fragment of {@link #committed}. */
    long lastFragmentFrom() {
        return lastFragmentFrom;
    }

    /** Returns whether a write is in flight. */
    boolean writing() {
        return proposal != null;
    }

    /**
     * Starts writing {@code next}. Returns false, without writing, if the ledger is no longer open, because another
     * client then owns its metadata (R8, R9).
     */
    boolean attempt(LedgerMetadata next) {
        if (committed.state() != LedgerState.OPEN) {
            return false;
        }
        proposal = next;
        writes.compareAndSet(next, version);
        return true;
    }

    /** Records that the write in flight succeeded. */
    void applied(int newVersion) {
        LedgerMetadata written = proposal;
        if (written == null) {
            throw new IllegalStateException("no metadata write of ledger %s is in flight".formatted(ledger));
        }
        setCommitted(written, newVersion);
    }

    /**
     * Classifies a failed compare-and-set by the metadata that was {@code found}, and retries the write if the conflict
     * is harmless.
     */
    Conflict conflict(LedgerMetadata found, int foundVersion) {
        LedgerMetadata wanted = proposal;
        if (wanted == null) {
            throw new IllegalStateException("no metadata write of ledger %s is in flight".formatted(ledger));
        }
        boolean unchanged = found.lastFragment().equals(committed.lastFragment());
        boolean ours = !wanted.closed() && found.lastFragment().equals(wanted.lastFragment());
        if (found.state() == LedgerState.OPEN && unchanged) {
            // A repair changed only an earlier fragment, so the update still applies (R10).
            trace.note(
                    "the metadata changed to version %s with the same last fragment: retrying the update",
                    foundVersion);
            setCommitted(found, foundVersion);
            attempt(
                    wanted.closed()
                            ? found.withClosed(wanted.lastEntry(), wanted.length(), CloseReason.CLEAN)
                            : found.withLastFragment(wanted.lastFragment()));
            return Conflict.RETRYING;
        }
        if (found.state() == LedgerState.OPEN) {
            if (ours) {
                setCommitted(found, foundVersion);
            }
            return ours ? Conflict.APPLIED_EARLIER : Conflict.FOREIGN;
        }
        if (found.closed()) {
            setCommitted(found, foundVersion);
            return Conflict.SEALED;
        }
        return Conflict.IN_RECOVERY;
    }

    /** Returns the outcome of an entry in flight, which is unknown unless the ledger is closed (R58). */
    Outcome outcome(long entry) {
        if (!committed.closed()) {
            return Outcome.UNKNOWN;
        }
        return entry <= committed.lastEntry() ? Outcome.APPLIED : Outcome.NOT_APPLIED;
    }

    /** Stops waiting for the write in flight. */
    void stop() {
        proposal = null;
    }

    private void setCommitted(LedgerMetadata metadata, int newVersion) {
        proposal = null;
        committed = metadata;
        lastFragmentFrom = metadata.lastFragment().firstEntry();
        version = newVersion;
    }

    /** The meaning of a failed compare-and-set (R46b). */
    enum Conflict {
        /** The concurrent change was harmless, and the write is being retried. */
        RETRYING,
        /** An earlier attempt of this write had succeeded. */
        APPLIED_EARLIER,
        /** The ledger is closed. */
        SEALED,
        /** Another client is recovering the ledger. */
        IN_RECOVERY,
        /** The last fragment is neither the committed one nor the proposed one, which violates the protocol. */
        FOREIGN
    }

    /** Performs the metadata writes. */
    interface Writes {
        void compareAndSet(LedgerMetadata next, int version);
    }
}
