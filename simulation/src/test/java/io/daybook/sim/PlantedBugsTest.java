package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.DaybookException;
import io.daybook.sim.Scenario.Options;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the planted bugs that have a dedicated test, and what counts as finding a bug. {@link CorpusTest} plants the others. */
@ExtendWith(WithoutLeakDetection.class)
final class PlantedBugsTest {
    private static final Path LEDGER_TESTS = Path.of("../ledger-core/src/test/java/io/daybook/ledger");
    private static final Map<String, String> UNIT_TESTS = Map.of(
            "CHANGES_OVER_RECOVERY", "write/WriterRulesTest.java",
            "COUNTS_LEAVING_ACKS", "write/WriterRulesTest.java",
            "GIVES_UP_AFTER_A_LOST_RACE", "write/WriterRegressionTest.java",
            "WAITS_FOR_ALL_FENCES", "recover/RecoveryRegressionTest.java");
    private static final Scenario PASSING = new Scripted(seed -> {});

    @ParameterizedTest
    @MethodSource("unitBugs")
    void eachBugWithoutAScenarioMatchesTheSourceAndHasATest(PlantedBug bug) {
        assertThatCode(() -> PlantedProgram.with(bug)).doesNotThrowAnyException();
        assertThat(UNIT_TESTS)
                .as("write a test with PlantedProgram.play, and list it here")
                .containsKey(bug.name());
        assertThat(LEDGER_TESTS.resolve(UNIT_TESTS.get(bug.name())))
                .content(StandardCharsets.UTF_8)
                .contains('"' + bug.name() + '"');
    }

    @ParameterizedTest
    @Tag("extended")
    @FieldSource("io.daybook.sim.DedicatedCheck#ALL")
    void eachDedicatedTestFailsOnlyWithItsBug(DedicatedCheck test) throws ClassNotFoundException {
        assertThat(test.run(getClass().getClassLoader()))
                .as("%s, without the bug", test)
                .isNull();

        assertThat(test.run(PlantedProgram.with(PlantedBug.named(test.bug()))))
                .as("%s", test)
                .isInstanceOfAny(AssertionError.class, DaybookException.class);
    }

    /** A dedicated test does not show that the scenario reaches the bug. The seeds are fixed, so a miss is a failure. */
    @Tag("soak")
    @ParameterizedTest
    @MethodSource("checksWithAScenario")
    void theScenarioAlsoFindsEachBugThatHasADedicatedTest(DedicatedCheck test) {
        PlantedBug bug = PlantedBug.named(test.bug());
        BugSearch search = new BugSearch(bug);
        long runs = SimRunner.scenario(bug.scenario()).runs(Corpus.SEARCH_RUNS_MAX);

        assertThat(search.run(1, runs, Runtime.getRuntime().availableProcessors()))
                .as(
                        "a run that finds %s, among %d; other failure: %s",
                        bug, search.runCount(), search.unrelatedFailure())
                .isNotNull();
        System.out.printf("Soak: %s was found with the seed %d%n", bug, search.runCount());
    }

    @Test
    void aCrashDoesNotCountAsFindingTheBug() {
        BugSearch search = new BugSearch(PASSING, new Scripted(seed -> {
            if (seed < 3) {
                throw new NullPointerException("unrelated");
            }
            throw new AssertionError("I1 is broken: an entry is lost");
        }));

        assertThat(search.run(1, 5, 1).seed()).isEqualTo(3);
        assertThat(search.unrelatedFailure()).contains("scripted/2 fails without violating an invariant");
    }

    @Test
    void aRunThatAlsoFailsWithoutTheBugDoesNotCount() {
        Scenario broken = new Scripted(seed -> {
            throw new AssertionError("I1 is broken: an entry is lost");
        });
        BugSearch search = new BugSearch(broken, broken);

        assertThat(search.run(1, 5, 1)).isNull();
        assertThat(search.unrelatedFailure()).contains("scripted/1 also fails without the bug");
    }

    @Test
    void aBugThatDoesNotCompileIsAnError() {
        assertThatThrownBy(() -> new BugSearch(inJanitor("return undefined;")))
                .hasMessageContaining("does not compile");
    }

    @Test
    void anExceptionThatTheJanitorOnlyLogsFailsTheScenario() {
        Scenario planted = SimRunner.scenario(inJanitor("throw new NullPointerException();"));

        assertThat(planted.run(1, new Options(0, false)).failure())
                .hasMessageContaining("caught an unexpected exception")
                .hasCauseInstanceOf(NullPointerException.class);
    }

    private static PlantedBug inJanitor(String statement) {
        List<String> original = List.of("return maintenance.maintain(stream).thenAccept(settled -> {});");
        return new PlantedBug(
                "streams", "JANITOR", "", "", List.of(new PlantedBug.Change("Janitor", original, List.of(statement))));
    }

    static Stream<PlantedBug> unitBugs() {
        return PlantedBug.all().stream()
                .filter(bug -> bug.scenario().equals("unit")
                        && DedicatedCheck.ALL.stream()
                                .noneMatch(test -> test.bug().equals(bug.name())));
    }

    static Stream<DedicatedCheck> checksWithAScenario() {
        return DedicatedCheck.ALL.stream()
                .filter(test -> !PlantedBug.named(test.bug()).scenario().equals("unit"));
    }

    private record Scripted(LongConsumer body) implements Scenario {
        @Override
        public String name() {
            return "scripted";
        }

        @Override
        public ScenarioResult run(long seed, Options options) {
            return ScenarioResult.of(new SimWorld(seed), options, () -> body.accept(seed));
        }
    }
}
