/**
 * Garbage collection on a bookie: finds the ledgers that were deleted or moved to other bookies, and frees their disk
 * space.
 *
 * <p>{@link io.daybook.bookie.gc.GarbageCollection} is the entry point. It runs
 * {@link io.daybook.bookie.gc.TombstoneSweep} for deletions by Daybook clients, and
 * {@link io.daybook.bookie.gc.AbsenceScan} for deletions by other clients. {@link io.daybook.bookie.gc.MovedCopies}
 * drops copies that were re-replicated elsewhere. {@link io.daybook.bookie.gc.RestoreWatch} stops all deletions after
 * the metadata was restored from a backup. The compaction of entry logs is implemented by the entry store.
 *
 * <p>All classes are confined to the bookie's control loop.
 */
@NullMarked
package io.daybook.bookie.gc;

import org.jspecify.annotations.NullMarked;
