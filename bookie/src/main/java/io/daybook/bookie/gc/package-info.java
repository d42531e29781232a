/**
 * Finds out which ledgers of this bookie were deleted, or moved to others, and has their room freed.
 *
 * <p>Read {@link io.daybook.bookie.gc.GarbageCollection}, then {@link io.daybook.bookie.gc.TombstoneSweep} (deletions by Daybook's clients) and {@link
 * io.daybook.bookie.gc.AbsenceScan} (by others), and {@link io.daybook.bookie.gc.MovedCopies}. {@link io.daybook.bookie.gc.RestoreWatch} stops all three after the metadata was restored from a backup.
 * How files are emptied is up to the entry store. All of it belongs to the bookie's control loop.
 */
@NullMarked
package io.daybook.bookie.gc;

import org.jspecify.annotations.NullMarked;
