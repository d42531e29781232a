package io.daybook.sim.ledger;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/** Bookies that get lost, and auto-recovery that makes them good: {@link RepairStory}. */
public final class RepairScenario implements Scenario {
    @Override
    public String name() {
        return "repair";
    }

    @Override
    public long runs(long asked) {
        return Math.max(1, asked / 10);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("repair plan");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        LedgerPlan drawn = LedgerPlan.drawn(random);
        while (drawn.deferred()
                || drawn.explicit()
                || !drawn.durableFences()
                || drawn.replication().writeQuorum() == 1) { // of which there is nothing to repair
            drawn = LedgerPlan.drawn(random);
        }
        LedgerPlan plan = drawn;
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new RepairStory(world, plan).tell());
    }
}
