/**
 * The floor: a minimal durable, replicated append, which shows what the hardware allows.
 *
 * <p>{@link io.daybook.benchmarks.floor.FloorAdapter} sends each record to every
 * {@link io.daybook.benchmarks.floor.FloorServer}, and acknowledges it when a quorum has synced it. The floor has no
 * metadata, index or reads, and overwrites old records.
 *
 * <p>The read floor is the counterpart for a reader that catches up: a
 * {@link io.daybook.benchmarks.floor.FloorReadServer} sends a file, directly or through a relay, and
 * {@link io.daybook.benchmarks.floor.FloorReadAdapter} verifies its checksums.
 */
@NullMarked
package io.daybook.benchmarks.floor;

import org.jspecify.annotations.NullMarked;
