package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.sim.PlantedBug;
import io.daybook.sim.PlantedProgram;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Fails when a source change prevents a planted bug from being applied or compiled. */
final class PlantedBugsTest {

    @ParameterizedTest
    @MethodSource("bugs")
    void eachBugStillMatchesTheSource(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
    }

    static List<PlantedBug> bugs() {
        return PlantedBug.all();
    }
}
