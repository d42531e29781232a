package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the cluster scenario with many seeds. {@code ./daybook simulate --scenario cluster --seed S} replays one seed.
 */
class ClusterSimulationTest {
    private static final long FIRST_SEED = 1;
    private static final int RUNS = 10;

    @Test
    @Tag("extended")
    void noInvariantBreaks() {
        assertPasses(FIRST_SEED, RUNS);
    }

    @Test
    void rechecksLedgerAfterBookieDidNotRespond() {
        assertPasses(9_000_156, 1);
    }

    @Test
    void rechecksBookieThatWasDownWhenAnotherWasMarkedForRepair() {
        assertPasses(1_798_397_772_000_031L, 1);
    }

    @Test
    void releasesWriterCachedUnderFormerStreamName() {
        assertPasses(11_000_389, 1);
    }

    @Test
    @Tag("extended")
    void runsDeterministically() {
        ClusterScenario scenario = new ClusterScenario();
        Options options = new Options(0, false);

        assertThat(scenario.run(FIRST_SEED, options).traceHash())
                .isEqualTo(scenario.run(FIRST_SEED, options).traceHash());
    }

    private static void assertPasses(long firstSeed, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, 2)
                .run(new ClusterScenario(), firstSeed, runs, new Options(0, false));

        assertThat(summary.failedSeeds()).isEmpty();
    }
}
