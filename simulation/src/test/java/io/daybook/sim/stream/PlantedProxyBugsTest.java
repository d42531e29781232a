package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.sim.PlantedBug;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulator finds the bugs planted in the proxy. {@code ./daybook simulate --mutants --layer proxy}
 * checks all of them.
 */
class PlantedProxyBugsTest {
    private static final int RUNS = 2_000;

    @Test
    @Tag("soak")
    void findsAllPlantedBugs() {
        for (PlantedBug bug : bugs()) {
            Scenario planted = SimRunner.scenario(bug.toString());
            long seed = 1;
            while (seed <= RUNS && planted.run(seed, new Options(0, false)).passed()) {
                seed++;
            }
            assertThat(seed).as("schedules until %s was found", bug).isLessThanOrEqualTo(RUNS);
        }
    }

    /** Fails if a source line that a planted bug replaces has been changed. */
    @ParameterizedTest
    @MethodSource("bugs")
    void eachBugStillMatchesTheSource(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
    }

    static List<PlantedBug> bugs() {
        List<PlantedBug> bugs = PlantedBug.all().stream()
                .filter(bug -> bug.scenario().equals("proxies"))
                .toList();
        assertThat(bugs).hasSize(2);
        return bugs;
    }
}
