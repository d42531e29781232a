package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.sim.WithoutLeakDetection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the takeover scenarios with many seeds. {@code ./daybook simulate --layer ledger --seed S} replays one seed. */
@ExtendWith(WithoutLeakDetection.class)
final class LedgerSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final Options WITHOUT_TRACE = new Options(0, false);
    private static final int THREADS = 2;

    @Test
    @Tag("extended")
    void noInvariantBreaks() {
        assertPasses(new LedgerScenario(), FIRST_SEED, 500);
    }

    @Test
    @Tag("extended")
    void noInvariantBreaksInSchedulesOnDisks() {
        assertPasses(new StorageScenario(), FIRST_SEED, 25);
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

    private static List<Long> hashes(Scenario scenario) {
        List<Long> hashes = new ArrayList<>();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 50; seed++) {
            ScenarioResult result = scenario.run(seed, WITHOUT_TRACE);
            hashes.add(result.traceHash());
        }
        return hashes;
    }
}
