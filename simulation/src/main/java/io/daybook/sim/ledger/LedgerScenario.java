package io.daybook.sim.ledger;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/**
 * The {@code takeover} scenario: a writer, recovering clients and a reader, on bookies with in-memory storage. See
 * {@link LedgerRun}.
 */
public final class LedgerScenario implements Scenario {
    @Override
    public String name() {
        return "takeover";
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("ledger plan");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        LedgerPlan plan = LedgerPlan.draw(random);
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new LedgerRun(world, plan, false).run());
    }
}
