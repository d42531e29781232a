package io.daybook.sim.ledger;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/**
 * The {@code takeover-on-disk} scenario. It is the {@link LedgerScenario} with complete bookies, whose journal, entry
 * logs and index are on simulated disks. A third of the runs put the bookies under bulk load.
 */
public final class StorageScenario implements Scenario {
    @Override
    public String name() {
        return "takeover-on-disk";
    }

    @Override
    public long runs(long requested) {
        return Math.max(1, requested / 40);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("storage plan");
        boolean bulk = random.split("bulk load").below(3) == 1;
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        LedgerPlan plan = LedgerPlan.draw(random, bulk);
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new LedgerRun(world, plan, true).run());
    }
}
