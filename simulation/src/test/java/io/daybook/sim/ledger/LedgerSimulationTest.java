package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.netty.util.ResourceLeakDetector;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the takeover scenarios with many seeds. {@code ./daybook simulate --layer ledger --seed S} replays one seed. */
final class LedgerSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final Options WITHOUT_TRACE = new Options(0, false);
    private static final int PLANTED_RUNS = 2_000;
    private static final int THREADS = 2;

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void disableLeakDetection() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void noInvariantBreaks() {
        assertPasses(new LedgerScenario(), FIRST_SEED, 5_000);
    }

    @Test
    @Tag("soak")
    void noInvariantBreaksInManyMoreSchedules() {
        assertPasses(new LedgerScenario(), FIRST_SEED + 5_000, 45_000);
    }

    @Test
    void noInvariantBreaksInSchedulesOnDisks() {
        assertPasses(new StorageScenario(), FIRST_SEED, 250);
    }

    @Test
    @Tag("soak")
    void noInvariantBreaksInManyMoreSchedulesOnDisks() {
        assertPasses(new StorageScenario(), FIRST_SEED + 250, 2_000);
    }

    /** In this run, a recovery's only replacements are two bookies whose connections fail immediately. */
    @Test
    void limitsEnsembleChangesOfRecovery() {
        ScenarioResult result = new StorageScenario().run(20_260_149, WITHOUT_TRACE);

        assertThat(result.failure()).isNull();
        assertThat(result.events()).isLessThan(100_000);
    }

    private static void assertPasses(Scenario scenario, long first, int runs) {
        Summary summary =
                new SimRunner(SystemClock.INSTANCE, System.out, THREADS).run(scenario, first, runs, WITHOUT_TRACE);

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }

    @Test
    void producesSameTraceForSameSeed() {
        assertThat(hashes(new LedgerScenario()))
                .isEqualTo(hashes(new LedgerScenario()))
                .doesNotHaveDuplicates();
    }

    /** The remaining planted bugs need more runs than a build has time for. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ACKS_BEFORE_SYNC",
                "UNKNOWN_LEDGER_NOT_FENCED",
                "DUPLICATE_FROM_MEMORY",
                "FENCE_IN_MEMORY",
                "KEEPS_ACKS",
                "CLOSES_AT_LAST_PUSHED",
                "JUMPS_GAPS",
                "LIST_BEFORE_COMMIT",
                "CONFIRMS_DURING_CHANGE",
                "CLOSES_OVER_RECOVERY",
                "SEALS_EARLY",
                "SEALS_BLINDLY",
                "STARTS_BELOW",
                "COMMITS_EARLY",
                "CHANGES_AND_SEALS_OVER",
                "NOTHING_FENCES",
                "BLIND_WRITES"
            })
    void findsAPlantedBug(String bug) {
        assertFinds("takeover!" + bug);
    }

    /** These bugs need bulk files, so this test also fails if the scenario no longer reaches them. */
    @Tag("soak")
    @ParameterizedTest
    @ValueSource(strings = {"BULK_ACKS_BEFORE_SYNC", "BULK_FILE_RECYCLED", "ADOPTED_TAIL_NOT_SYNCED"})
    void findsAPlantedBugInBulkFiles(String bug) {
        assertFinds("takeover-on-disk!" + bug);
    }

    private static void assertFinds(String bug) {
        Scenario planted = SimRunner.scenario(bug);
        for (long seed = FIRST_SEED; seed < FIRST_SEED + PLANTED_RUNS; seed++) {
            if (!planted.run(seed, WITHOUT_TRACE).passed()) {
                return;
            }
        }
        throw new AssertionError("%s was not found in %d schedules".formatted(bug, PLANTED_RUNS));
    }

    private static List<Long> hashes(Scenario scenario) {
        List<Long> hashes = new ArrayList<>();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 50; seed++) {
            ScenarioResult result = scenario.run(seed, WITHOUT_TRACE);
            hashes.add(result.traceHash());
        }
        return hashes;
    }
}
