package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/**
 * The {@code streams} scenario: the owners, readers, producers and janitor of one stream, on in-memory ledgers. See
 * {@link StreamRun}.
 */
public final class StreamScenario implements Scenario {
    @Override
    public String name() {
        return "streams";
    }

    @Override
    public String layer() {
        return "stream";
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        return run(seed, options, 0);
    }

    static ScenarioResult run(long seed, Options options, int pipeliningProducers) {
        SimRandom random = new SimRandom(seed).split("stream mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new StreamRun(world, pipeliningProducers).run());
    }
}
