/**
 * A deterministic simulator. It implements every interface to the outside world, and one seed determines all delays and
 * faults.
 *
 * <p>Start with {@link io.daybook.sim.SimWorld} (the event queue and virtual time) and {@link io.daybook.sim.SimNode}
 * (one machine). {@link io.daybook.sim.SimNetwork}, {@link io.daybook.sim.SimDisk} and
 * {@link io.daybook.sim.SimMetadata} inject faults. {@link io.daybook.sim.SimRunner} runs a
 * {@link io.daybook.sim.Scenario} with many seeds. docs/internals/testing.md explains how to use the simulator and
 * replay a failure.
 *
 * <p>This package uses no test library, because {@code ./daybook simulate} runs it, and it does not depend on the
 * ledger code.
 */
@NullMarked
package io.daybook.sim;

import org.jspecify.annotations.NullMarked;
