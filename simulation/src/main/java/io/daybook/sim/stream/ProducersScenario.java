package io.daybook.sim.stream;

import io.daybook.sim.Scenario;
import io.daybook.sim.ScenarioResult;

/**
 * The {@code producers} scenario: the {@link StreamScenario} with additional producers that number their records and
 * pipeline their appends, as Kafka's producers do. See {@link PipeliningProducer}.
 */
public final class ProducersScenario implements Scenario {
    @Override
    public String name() {
        return "producers";
    }

    @Override
    public String layer() {
        return "stream";
    }

    @Override
    public ScenarioResult run(long seed, Options options) {
        return StreamScenario.run(seed, options, 2);
    }
}
