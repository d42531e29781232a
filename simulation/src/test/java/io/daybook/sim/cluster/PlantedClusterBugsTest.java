package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.sim.PlantedBug;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the cluster scenario finds its planted bugs, like {@code simulate --mutants --layer cluster}. */
class PlantedClusterBugsTest {
    private static final int RUNS = 2_000;

    @ParameterizedTest
    @MethodSource("bugs")
    void eachBugMatchesTheSource(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @MethodSource("bugs")
    @Tag("soak")
    void eachBugIsFound(PlantedBug bug) {
        Scenario planted = SimRunner.scenario(bug.toString());

        boolean found = LongStream.rangeClosed(1, RUNS)
                .anyMatch(seed -> !planted.run(seed, new Options(0, false)).passed());

        assertThat(found).as("%s was found", bug).isTrue();
    }

    static List<PlantedBug> bugs() {
        return PlantedBug.all().stream()
                .filter(bug -> bug.scenario().equals("cluster"))
                .toList();
    }
}
