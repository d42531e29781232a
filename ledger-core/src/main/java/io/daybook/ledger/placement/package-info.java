/**
 * Ensemble placement. A {@link io.daybook.ledger.placement.PlacementPolicy} chooses the bookies of a fragment.
 * {@link io.daybook.ledger.placement.RandomPlacement} ignores the topology, and
 * {@link io.daybook.ledger.placement.SpreadPlacement} spreads write sets over the racks or zones of a
 * {@link io.daybook.ledger.placement.Topology}, using {@code SpreadSearch}.
 * {@link io.daybook.ledger.placement.Quarantine} tracks the bookies that failed recently.
 *
 * <p>Policies work on a {@link io.daybook.ledger.placement.Candidates} snapshot and perform no I/O. They give a
 * readable reason for every bookie that they exclude, so that an error message can explain a failed placement.
 */
@NullMarked
package io.daybook.ledger.placement;

import org.jspecify.annotations.NullMarked;
