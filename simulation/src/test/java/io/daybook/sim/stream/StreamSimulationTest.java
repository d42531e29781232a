package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.suite.NumberProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs streams under random schedules. {@code ./daybook simulate --layer stream --seed S} replays one schedule. */
class StreamSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final int RUNS = NumberProperty.asInt("stream.runs", 100);

    @Test
    @Tag("extended")
    void noInvariantBreaks() {
        assertInvariantsHold(FIRST_SEED, RUNS);
    }

    private static void assertInvariantsHold(long first, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new StreamScenario(), first, runs, new Options(0, false));

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
