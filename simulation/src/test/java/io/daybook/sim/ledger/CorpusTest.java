package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimReplay;
import io.daybook.sim.SimRunner;
import io.netty.util.ResourceLeakDetector;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays the past failures listed in {@code corpus.txt}. Each must pass with the current code. With its planted bug,
 * each must still violate the same invariant, which shows that the entry has not become meaningless through a change in
 * event order.
 */
final class CorpusTest {
    private static final Options WITHOUT_TRACE = new Options(0, false);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    /**
     * One line of the form {@code replay | invariant | description}. The replay string names the planted bug, if there
     * is one.
     */
    private record Entry(SimReplay replay, String invariant, String description) {

        static Entry parse(String line) {
            String[] fields = line.split("\\|", -1);
            assertThat(fields)
                    .as("replay | invariant | description in: %s", line)
                    .hasSize(3);
            return new Entry(SimReplay.parse(fields[0].strip()), fields[1].strip(), fields[2].strip());
        }

        boolean planted() {
            return replay.scenario().contains("!");
        }
    }

    @BeforeEach
    void disableLeakDetection() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @ParameterizedTest
    @MethodSource("entries")
    void passesWithoutPlantedBugAndFailsWithIt(Entry entry) {
        assertThat(runWithoutPlantedBug(entry).failure())
                .as(entry.description())
                .isNull();
        if (entry.planted()) {
            ScenarioResult planted = run(entry.replay(), entry.replay().scenario());
            assertThat(planted.invariant())
                    .as(
                            "%s; find a new replay string as described in docs/testing.md: %s",
                            entry.description(), planted.failure())
                    .isEqualTo(entry.invariant());
        }
    }

    /** The shrunk run must keep at most a fifth of the decisions, and still fail. */
    @Test
    void shrinksFailingRunToRelevantDecisions() {
        Scenario planted = SimRunner.scenario("takeover!FENCE_IN_MEMORY");
        long seed = 1;
        while (planted.run(seed, WITHOUT_TRACE).passed()) {
            assertThat(++seed).as("seeds tried without finding the bug").isLessThan(2_000);
        }
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        new SimRunner(SystemClock.INSTANCE, new PrintStream(written, true, StandardCharsets.UTF_8))
                .run(planted, seed, 1, WITHOUT_TRACE);

        Matcher report = Pattern.compile("with (\\d+) of its (\\d+) decisions.*--replay '([^']*)'", Pattern.DOTALL)
                .matcher(written.toString(StandardCharsets.UTF_8));
        assertThat(report.find()).as("a report of shrinking").isTrue();
        assertThat(5 * Integer.parseInt(report.group(1))).isLessThanOrEqualTo(Integer.parseInt(report.group(2)));
        assertThat(SimReplay.replay(report.group(3)).failure()).isNotNull();
    }

    private static ScenarioResult runWithoutPlantedBug(Entry entry) {
        return run(entry.replay(), entry.replay().scenario().replaceFirst("!.*", ""));
    }

    private static ScenarioResult run(SimReplay replay, String name) {
        Scenario scenario = SimRunner.scenario(name);
        Options options = new Options(WITHOUT_TRACE.traceLines(), WITHOUT_TRACE.diskFaults(), replay.kept());
        return scenario.run(replay.seed(), options);
    }

    static List<Entry> entries() throws IOException {
        try (InputStream file = Objects.requireNonNull(CorpusTest.class.getResourceAsStream("corpus.txt"))) {
            Stream<String> lines = new String(file.readAllBytes(), StandardCharsets.UTF_8).lines();
            return lines.filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(Entry::parse)
                    .toList();
        }
    }
}
