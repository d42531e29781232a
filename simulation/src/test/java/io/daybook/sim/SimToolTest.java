package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code daybook simulate} applies {@code --layer} and {@code --scenario}. */
class SimToolTest {
    private static final int USAGE = 2;
    private static final int NOT_FOUND = 3;
    private static final int PROBLEMS = 7;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void plantsOnlyTheBugsOfTheScenario() {
        assertThat(simulate("all", "repair", "mutants", 200, 1)).isZero();

        for (PlantedBug bug : PlantedBug.all()) {
            assertThat(out.toString().contains(bug.description()))
                    .as("%s was planted", bug)
                    .isEqualTo(bug.scenario().equals("repair"));
        }
    }

    @Test
    void failsIfTheNamedBugIsNotFound() {
        assertThat(simulate("ledger", "takeover!KEEPS_ACKS", "mutants")).isEqualTo(PROBLEMS);

        assertThat(out.toString()).contains(PlantedBug.named("KEEPS_ACKS").description(), "found 0 of 1 within ");
    }

    @ParameterizedTest
    @CsvSource({"all, unknown", "unknown, all", "stream, takeover"})
    void rejectsASelectionWithoutPlantedBugs(String layer, String scenario) {
        assertThat(simulate(layer, scenario, "mutants")).isEqualTo(NOT_FOUND);

        assertThat(err.toString()).contains("no planted bug matches --layer " + layer + " and --scenario " + scenario);
    }

    @Test
    void rejectsAScenarioOfAnotherLayer() {
        assertThat(simulate("stream", "takeover", "run")).isEqualTo(NOT_FOUND);

        assertThat(err.toString()).contains("the scenario takeover belongs to the layer ledger, not stream");
    }

    @ParameterizedTest
    @CsvSource({"run, 0, 1", "mutants, 0, 1", "run, 5, 9223372036854775806"})
    void rejectsARangeWithoutSeeds(String mode, long runs, long firstSeed) {
        assertThat(simulate("all", "takeover", mode, runs, firstSeed)).isEqualTo(USAGE);

        assertThat(err.toString()).contains("cannot run " + runs + " seeds");
    }

    /** With {@code --json}, standard output is reserved for the result. */
    @Test
    void printsAReplayToTheGivenWriter() {
        assertThat(new SimTool()
                        .run(new PrintWriter(out), new PrintWriter(err), "all", "all", "1", "replay", "takeover/1"))
                .isZero();

        assertThat(out.toString()).contains("seed 1 passed");
    }

    /** Runs one schedule on one thread, and returns the exit status. */
    private int simulate(String layer, String scenario, String mode) {
        return simulate(layer, scenario, mode, 1, 1);
    }

    private int simulate(String layer, String scenario, String mode, long runs, long firstSeed) {
        return new SimTool()
                .run(
                        new PrintWriter(out),
                        new PrintWriter(err),
                        layer,
                        scenario,
                        "1",
                        mode,
                        Long.toString(runs),
                        Long.toString(firstSeed));
    }
}
