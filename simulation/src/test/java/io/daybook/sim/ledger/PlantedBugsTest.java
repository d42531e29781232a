package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.sim.PlantedBug;
import io.daybook.sim.PlantedProgram;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whoever changes a line that a planted bug changes hears of it here. */
final class PlantedBugsTest {

    @ParameterizedTest
    @MethodSource("bugs")
    void eachStillFitsTheSource(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
    }

    static List<PlantedBug> bugs() {
        return PlantedBug.all();
    }
}
