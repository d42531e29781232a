package io.daybook.ledger.recover;

/**
 * The state-space reductions of a {@link StateSearch}. {@code ModelReductionTest} searches small models with and
 * without each of them.
 */
enum ModelReduction {
    /**
     * Skips events that cannot change anything, and ignores state that is never read again. Examples are responses that
     * a state machine drops, adds to a fenced bookie, write-backs of entries that a bookie already has, and the
     * responses for an entry that is already decided.
     *
     * <p>Such an event only changes data that no later event reads, so every behavior after it is also possible without
     * it.
     */
    SKIP_NO_OPS,

    /**
     * Merges states that differ only by a permutation ({@link ModelHash#ofClass}). This always applies to recoverers,
     * and to bookies if they all have the same role in the ledger.
     */
    SYMMETRY
}
