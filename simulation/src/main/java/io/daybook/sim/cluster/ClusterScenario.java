package io.daybook.sim.cluster;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/** The {@code cluster} scenario: the whole stack with faults and background maintenance. See {@link ClusterRun}. */
public final class ClusterScenario implements Scenario {
    @Override
    public String name() {
        return "cluster";
    }

    @Override
    public String layer() {
        return "cluster";
    }

    @Override
    public long runs(long requested) {
        return Math.max(1, requested / 100);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("cluster mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new ClusterRun(world).run());
    }
}
