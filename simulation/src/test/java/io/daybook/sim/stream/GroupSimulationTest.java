package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs group streams under random schedules. {@code ./daybook simulate --scenario groups --seed S} replays one. */
class GroupSimulationTest {
    private static final int RUNS = Integer.getInteger("group.runs", 40);

    @Test
    void keepsAllInvariants() {
        assertInvariantsHold(1, RUNS);
    }

    @Test
    @Tag("soak")
    void keepsAllInvariantsInManyMoreSchedules() {
        assertInvariantsHold(1 + RUNS, 3_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TRUNCATES_BEFORE_SNAPSHOT", "SNAPSHOT_HIDES_COMMITS"})
    void findsAPlantedBug(String bug) {
        Scenario planted = SimRunner.scenario("groups!" + bug);

        assertThat(LongStream.rangeClosed(1, 500)
                        .anyMatch(seed ->
                                !planted.run(seed, new Options(0, false)).passed()))
                .isTrue();
    }

    private static void assertInvariantsHold(long first, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new GroupScenario(), first, runs, new Options(0, false));

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
