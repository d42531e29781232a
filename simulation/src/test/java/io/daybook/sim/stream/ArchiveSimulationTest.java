package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.suite.NumberProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs archiving under random schedules. {@code ./daybook simulate --scenario archive --seed S} replays one. */
class ArchiveSimulationTest {
    private static final int RUNS = NumberProperty.asInt("archive.runs", 12);

    @Test
    @Tag("extended")
    void keepsAllInvariants() {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new ArchiveScenario(), 1, RUNS, new Options(0, false));

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
