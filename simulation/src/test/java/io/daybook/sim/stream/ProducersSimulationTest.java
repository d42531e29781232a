package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.suite.NumberProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs producers that number their records under random schedules. */
class ProducersSimulationTest {
    private static final Options OPTIONS = new Options(0, false);
    private static final int RUNS = NumberProperty.asInt("producers.runs", 30);

    @Test
    @Tag("extended")
    void keepsAllInvariants() {
        assertInvariantsHold(1, RUNS);
    }

    private static void assertInvariantsHold(long first, int runs) {
        Summary summary =
                new SimRunner(SystemClock.INSTANCE, System.out, 2).run(new ProducersScenario(), first, runs, OPTIONS);

        assertThat(summary.failedSeeds()).isEmpty();
    }
}
