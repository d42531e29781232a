package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.sim.PlantedBug;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the simulator finds the bugs planted in streams. {@code ./daybook simulate --mutants --layer stream}
 * checks all of them.
 */
class PlantedStreamBugsTest {
    private static final int RUNS = 400;
    private static final Options QUICK_OPTIONS = new Options(0, false);

    /**
     * Covers only some of the planted bugs. The others need more schedules than a build has time for, so the build
     * replays schedules that are known to find them.
     *
     * <p>The bugs are described in the resource directory {@code planted-bugs}. With {@code FORGETS_NEXT}, a segment
     * that was created in advance is not recovered. With {@code GOES_ON_EARLY}, the next segment is used before the end
     * marker is stored. With {@code TELLS_BY_OFFSET}, a writer mistakes a later owner's record at the same offset for
     * its own.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {"FORGETS_NEXT", "GOES_ON_EARLY", "FORGETS_PRODUCERS", "TRUNCATES_TOO_MUCH", "TELLS_BY_OFFSET"})
    void findsPlantedBug(String bug) {
        Scenario planted = SimRunner.scenario("streams!" + bug);
        for (long seed = 1; seed <= RUNS; seed++) {
            if (!planted.run(seed, QUICK_OPTIONS).passed()) {
                return;
            }
        }
        throw new AssertionError("%s was not found in %d schedules".formatted(bug, RUNS));
    }

    /** Fails if a source line that a planted bug replaces has been changed. */
    @ParameterizedTest
    @MethodSource("bugs")
    void eachBugStillMatchesTheSource(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
    }

    static List<PlantedBug> bugs() {
        List<PlantedBug> bugs = PlantedBug.all().stream()
                .filter(bug -> bug.scenario().equals("streams"))
                .toList();
        assertThat(bugs).hasSizeGreaterThanOrEqualTo(10);
        return bugs;
    }
}
