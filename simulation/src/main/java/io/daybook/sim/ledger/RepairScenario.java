package io.daybook.sim.ledger;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/**
 * The {@code repair} scenario: bookies are lost, and auto-recovery re-replicates their entries. See {@link RepairRun}.
 */
public final class RepairScenario implements Scenario {
    @Override
    public String name() {
        return "repair";
    }

    @Override
    public long runs(long requested) {
        return Math.max(1, requested / 10);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("repair plan");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        LedgerPlan drawn = LedgerPlan.draw(random);
        while (drawn.deferredSync()
                || drawn.explicitIds()
                || !drawn.durableFences()
                || drawn.replication().writeQuorum() == 1) {
            // Draw again. For example, a write quorum of 1 leaves no copy to repair from.
            drawn = LedgerPlan.draw(random);
        }
        LedgerPlan plan = drawn;
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new RepairRun(world, plan).run());
    }
}
