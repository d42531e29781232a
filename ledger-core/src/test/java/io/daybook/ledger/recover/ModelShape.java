package io.daybook.ledger.recover;

import io.daybook.ledger.Replication;

/**
 * The size and fault budget of a {@link ModelWorld}.
 *
 * @param bookies the number of registered bookies; those outside the first ensemble are spares
 * @param entries the number of entries, which the writer may submit at any point
 * @param ghost whether the writer has already sent all entries and crashed. Every entry that reaches an ack quorum then
 *     counts as acknowledged, which models a crash of the writer at any moment.
 * @param closes whether the writer may close the ledger
 * @param recoverers the number of recovering clients, which may start at any point
 * @param window the maximum number of entries that a recoverer reads ahead and writes back
 * @param failures the number of requests that may time out, before or after they are executed
 * @param onlyAddsFail whether only the writer's requests time out
 * @param crashes the number of crashes of the writer, a recoverer or a bookie; a bookie stays down until the final
 *     recovery
 */
record ModelShape(
        Replication replication,
        int bookies,
        int entries,
        boolean ghost,
        boolean closes,
        int recoverers,
        int window,
        int failures,
        boolean onlyAddsFail,
        int crashes) {

    /**
     * Returns whether the bookies are interchangeable: every bookie stores every entry, entries are read one at a time,
     * and no bookie is ever replaced.
     */
    boolean bookiesInterchangeable() {
        return ghost && window == 1 && bookies == replication.ensemble() && bookies == replication.writeQuorum();
    }

    /** Returns whether every request of a recoverer eventually gets a response. */
    boolean recoverersAlwaysGetResponses() {
        return crashes == 0 && (failures == 0 || onlyAddsFail);
    }
}
