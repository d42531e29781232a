package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import org.rocksdb.Options;

/** The {@code archive} scenario: the archiving of one stream, on in-memory ledgers. See {@link ArchivingRun}. */
public final class ArchiveScenario implements Scenario {
    @Override
    public String name() {
        return "archive";
    }

    @Override
    public String layer() {
        return "stream";
    }

    @Override
    public long runs(long requested) {
        return Math.max(1, requested / 10);
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        SimRandom random = new SimRandom(seed).split("archive mode");
        SimMode mode = SimMode.values()[random.below(SimMode.values().length)];
        SimWorld world = new SimWorld(seed, mode, SimFaults.none());
        return ScenarioResult.of(world, options, () -> new ArchivingRun(world).run());
    }
}
