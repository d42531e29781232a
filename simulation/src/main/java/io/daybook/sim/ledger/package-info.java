/**
 * Simulation scenarios for the ledger layer. {@link io.daybook.sim.ledger.LedgerScenario} runs a writer, recovering
 * clients, a reader and bookies under random faults, and {@code LedgerChecker} checks the invariants of
 * docs/internals/protocol.md. {@link io.daybook.sim.ledger.RepairScenario} adds auto-recovery. The bugs that these
 * scenarios must find are in the simulator's {@code planted-bugs} resources.
 */
@NullMarked
package io.daybook.sim.ledger;

import org.jspecify.annotations.NullMarked;
