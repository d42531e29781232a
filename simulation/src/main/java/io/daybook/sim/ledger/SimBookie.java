package io.daybook.sim.ledger;

import io.daybook.ledger.BookieId;
import io.daybook.sim.SimNode;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A bookie in a {@link LedgerRun}, with methods to inject faults. It starts again whenever its node restarts. */
interface SimBookie {
    SimNode node();

    BookieId id();

    /** Starts the bookie asynchronously. Call this once; restarts of the node call it automatically. */
    void start();

    /** Cuts the node's power. */
    void crash();

    /** Kills the process. The machine keeps running, so peers notice immediately. */
    void kill();

    /**
     * Loses synced data, usually together with a power failure. The bookie detects the loss when it starts again.
     *
     * @param extent 0 to lose everything; other values select a part, in a way that depends on the implementation
     */
    void loseData(int extent);

    /** Sets whether reads from the entry store fail. */
    void readsFail(boolean on);

    /** Sets whether the bookie rejects writes, as it does when its disk is full. */
    void readOnly(boolean on);

    /** Sets whether the journal rejects appends as if its queue were full. */
    void overloaded(boolean on);

    /** Sets whether the entries in responses arrive with a flipped bit. */
    void corruptResponses(boolean on);

    /** Fails the next sync, which stops the bookie (R32). */
    void failSync();

    /** Ends the faults that {@code SimWorld.heal} does not end. Call this first. */
    void clearFaults();

    /** Returns the encoded entries of a ledger by id, or null if they can only be obtained with read requests. */
    @Nullable
    Map<Long, byte[]> bodies(long ledgerId);
}
