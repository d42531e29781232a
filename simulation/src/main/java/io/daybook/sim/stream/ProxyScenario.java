package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;

/**
 * The {@code proxies} scenario: proxies transfer a stream between each other while clients append through them. See
 * {@link ProxyRun}.
 */
public final class ProxyScenario implements Scenario {
    @Override
    public String name() {
        return "proxies";
    }

    @Override
    public String layer() {
        return "proxy";
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("proxy mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new ProxyRun(world).run());
    }
}
