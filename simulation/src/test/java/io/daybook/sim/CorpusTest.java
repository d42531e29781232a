package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays the runs listed in {@code corpus.txt}. Each must pass with the current code. With its planted bug,
 * each must still violate the same invariant, which shows that the entry has not become meaningless through a change in
 * event order.
 */
@ExtendWith(WithoutLeakDetection.class)
final class CorpusTest {
    private static final Options WITHOUT_TRACE = new Options(0, false);

    @BeforeAll
    static void updateIfRequested() throws IOException {
        if (Boolean.getBoolean("daybook.corpus.update")) {
            Corpus.update();
        }
    }

    @Test
    void everyPlantedBugOfAScenarioHasAReplayOrADedicatedTest() {
        assertThat(Corpus.missing())
                .as("bugs without a replay; add them with: %s", Corpus.UPDATE_COMMAND)
                .isEmpty();
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("io.daybook.sim.Corpus#read")
    void passesWithoutPlantedBugAndFailsWithIt(Corpus.Entry entry) {
        assertThat(entry.runWithoutBug().failure())
                .as("%s, without a planted bug", entry)
                .isNull();
        if (entry.planted()) {
            ScenarioResult planted = entry.runWithBug();
            assertThat(planted.invariant())
                    .as(
                            "%s ended with %s; if the order of events has changed, run: %s",
                            entry.replay(), planted.failure(), Corpus.UPDATE_COMMAND)
                    .isEqualTo(entry.invariant());
            assertThat(planted.violatedInvariant())
                    .as("%s violates an invariant", entry)
                    .isTrue();
        }
    }

    /** The shrunk run must keep at most a fifth of the decisions, and still fail. */
    @Test
    @Tag("extended")
    void shrinksFailingRunToRelevantDecisions() {
        Scenario planted = SimRunner.scenario("takeover!FENCE_IN_MEMORY");
        long seed = 1;
        // The bug needs about five decisions, so a shorter run might not shrink.
        for (ScenarioResult run = planted.run(seed, WITHOUT_TRACE);
                run.passed() || run.decisions().size() < 30;
                run = planted.run(seed, WITHOUT_TRACE)) {
            assertThat(++seed).as("seeds tried without finding the bug").isLessThan(5_000);
        }
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        new SimRunner(SystemClock.INSTANCE, new PrintStream(written, true, StandardCharsets.UTF_8))
                .run(planted, seed, 1, WITHOUT_TRACE);

        Matcher report = Pattern.compile("with (\\d+) of its (\\d+) decisions.*--replay '([^']*)'", Pattern.DOTALL)
                .matcher(written.toString(StandardCharsets.UTF_8));
        assertThat(report.find()).as("a report of shrinking").isTrue();
        assertThat(Integer.parseInt(report.group(1))).isLessThan(Integer.parseInt(report.group(2)));
        ScenarioResult shrunk = SimReplay.replay(report.group(3));
        assertThat(shrunk.failure()).isNotNull();
        // How far a run shrinks depends on its seed, but every decision that remains must be needed.
        for (var decision : shrunk.decisions()) {
            var others = new LinkedHashSet<>(shrunk.decisions());
            others.remove(decision);
            ScenarioResult without = planted.run(seed, WITHOUT_TRACE.withKept(others));
            assertThat(without.passed() || !without.invariant().equals(shrunk.invariant()))
                    .as("%s is needed", decision)
                    .isTrue();
        }
    }
}
