package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/** The {@code failover} scenario: proxies fail and are evicted while they forward requests to each other. See {@link FailoverRun}. */
public final class FailoverScenario implements Scenario {
    @Override
    public String name() {
        return "failover";
    }

    @Override
    public String layer() {
        return "proxy";
    }

    @Override
    public long runs(long requested) {
        return Math.max(1, requested / 10);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("failover mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new FailoverRun(world).run());
    }
}
