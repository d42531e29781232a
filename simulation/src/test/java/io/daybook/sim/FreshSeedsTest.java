package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.sim.Scenario.Options;
import io.daybook.suite.Soak;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulator's searches in the soak suite. Together they take 45 percent of its duration. */
@Tag("soak")
@ExtendWith(WithoutLeakDetection.class)
final class FreshSeedsTest {
    private static final Map<String, Integer> PERCENT = Map.ofEntries(
            Map.entry("takeover", 4),
            Map.entry("takeover-on-disk", 4),
            Map.entry("repair", 3),
            Map.entry("streams", 3),
            Map.entry("archive", 2),
            Map.entry("compaction", 2),
            Map.entry("producers", 2),
            Map.entry("proxies", 3),
            Map.entry("leaders", 3),
            Map.entry("groups", 3),
            Map.entry("failover", 2),
            Map.entry("cluster", 9));
    private static final int PLANTED_BUGS_PERCENT = 5;
    private static final int RUNS_PER_BUG = 200;

    @ParameterizedTest
    @MethodSource("scenarios")
    void noInvariantBreaks(String name) {
        assertThat(PERCENT).as("the shares of the scenarios").containsKey(name);
        Scenario scenario = SimRunner.scenario(name);

        Soak.repeat("scenario " + name, PERCENT.get(name), seed -> {
            Throwable failure = scenario.run(seed, new Options(0, false)).failure();
            if (failure != null) {
                throw new AssertionError(
                        "./daybook simulate --replay %s/%s: %s".formatted(name, seed, failure), failure);
            }
        });
    }

    /**
     * Each seed selects a bug and starts a short search, which may miss the bug by chance. A miss is therefore only
     * reported.
     */
    @Test
    void searchesForPlantedBugs() {
        List<PlantedBug> bugs = PlantedBug.all().stream()
                .filter(bug -> !bug.scenario().equals("unit"))
                .toList();

        Soak.repeat("planted bugs", PLANTED_BUGS_PERCENT, seed -> {
            PlantedBug bug = bugs.get(new SimRandom(seed).below(bugs.size()));
            Scenario original = SimRunner.scenario(bug.scenario());
            BugSearch search = new BugSearch(bug);
            ScenarioResult finding = search.run(seed, original.runs(RUNS_PER_BUG), 1);
            System.out.printf("%s: %s in %d runs%n", bug, finding == null ? "not found" : "found", search.runCount());
            if (finding == null) {
                // A search ends early at a run that also fails without the bug.
                long lastSeed = seed + search.runCount() - 1;
                assertThat(original.run(lastSeed, new Options(0, false)).failure())
                        .as("%s", search.unrelatedFailure())
                        .isNull();
            }
        });
    }

    static Stream<String> scenarios() {
        return SimRunner.scenarios().stream().map(Scenario::name);
    }
}
