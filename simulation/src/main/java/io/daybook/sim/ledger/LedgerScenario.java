package io.daybook.sim.ledger;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/** Writer, recoverers, readers and the protocol core of the bookies, over stores in memory: {@link LedgerStory}. */
public final class LedgerScenario implements Scenario {
    @Override
    public String name() {
        return "takeover";
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("ledger plan");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        LedgerPlan plan = LedgerPlan.drawn(random);
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new LedgerStory(world, plan, false).tell());
    }
}
