package io.daybook.sim.ledger;

/** The steps of the ledger protocol that can trigger a fault, either immediately or after a short delay. */
enum ProtocolStep {
    ADD_ARRIVES,
    ADD_ANSWERED,
    FENCE_ARRIVES,
    FENCE_ANSWERED,
    FENCING_READ_ARRIVES,
    FENCING_READ_ANSWERED,
    WRITE_BACK_ARRIVES,
    WRITE_BACK_ANSWERED,
    /** A client sends a write of the ledger's metadata. */
    METADATA_SENT,
    /** The ledger's metadata changes. */
    METADATA_CHANGED;

    /** Is notified of the protocol steps of a run. */
    @FunctionalInterface
    interface Listener {

        /**
         * Called when a step occurs.
         *
         * @param bookie the bookie where the step occurs, or the empty string for a metadata step
         */
        void reached(ProtocolStep step, String bookie, String client);
    }
}
