package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.suite.NumberProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs group streams under random schedules. {@code ./daybook simulate --scenario groups --seed S} replays one. */
class GroupSimulationTest {
    private static final int RUNS = NumberProperty.asInt("group.runs", 40);

    @Test
    @Tag("extended")
    void keepsAllInvariants() {
        assertInvariantsHold(1, RUNS);
    }

    private static void assertInvariantsHold(long first, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new GroupScenario(), first, runs, new Options(0, false));

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
