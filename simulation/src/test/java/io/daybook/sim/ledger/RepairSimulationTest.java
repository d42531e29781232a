package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.netty.util.ResourceLeakDetector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the repair scenario with many seeds. {@link CorpusTest} checks that the scenario finds its planted bugs. */
final class RepairSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final Options WITHOUT_TRACE = new Options(0, false);
    private static final int RUNS = 200;
    private static final int LONG_RUNS = 5_000;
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
    void noInvariantBreaksWhileBookiesGetLost() {
        assertPasses(FIRST_SEED, RUNS);
    }

    @Test
    @Tag("soak")
    void noInvariantBreaksInFiveThousandSchedules() {
        assertPasses(FIRST_SEED + RUNS, LONG_RUNS);
    }

    @Test
    void distinguishesWriterFromEarlierRepairWithSameMetadata() {
        assertPasses(922, 1);
    }

    private static void assertPasses(long firstSeed, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, THREADS)
                .run(new RepairScenario(), firstSeed, runs, WITHOUT_TRACE);

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
