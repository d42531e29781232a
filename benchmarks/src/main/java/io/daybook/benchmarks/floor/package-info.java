/**
 * The floor: a minimal durable, replicated append, which shows what the hardware allows.
 *
 * <p>{@link io.daybook.benchmarks.floor.FloorAdapter} sends each record to every
 * {@link io.daybook.benchmarks.floor.FloorServer}, and acknowledges it when a quorum has synced it. The floor has no
 * metadata, index or reads, and overwrites old records.
 */
@NullMarked
package io.daybook.benchmarks.floor;

import org.jspecify.annotations.NullMarked;
