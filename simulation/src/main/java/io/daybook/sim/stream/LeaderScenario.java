package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/** The {@code leaders} scenario: the replicas of a state machine take its log from each other. Half of the seeds are a {@link ReplicaRun}, and the others a {@link LeaderRun}. */
public final class LeaderScenario implements Scenario {
    @Override
    public String name() {
        return "leaders";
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
        SimRandom random = new SimRandom(seed).split("leader mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(
                world, options, random.flip() ? () -> new ReplicaRun(world).run() : () -> new LeaderRun(world).run());
    }
}
