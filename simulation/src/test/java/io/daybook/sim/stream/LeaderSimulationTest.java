package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.suite.NumberProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs replicated state machines under random schedules. {@code ./daybook simulate --scenario leaders --seed S} replays one. */
class LeaderSimulationTest {
    private static final long FIRST_SEED = 20_270_101;
    private static final int RUNS = NumberProperty.asInt("leaders.runs", 60);

    @Test
    @Tag("extended")
    void noInvariantBreaks() {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new LeaderScenario(), FIRST_SEED, RUNS, new Options(0, false));

        assertThat(summary.failedSeeds()).isEmpty();
    }
}
