package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimRunner.Summary;
import io.daybook.sim.WithoutLeakDetection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the repair scenario with many seeds. {@code CorpusTest} checks that the scenario finds its planted bugs. */
@ExtendWith(WithoutLeakDetection.class)
final class RepairSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final Options WITHOUT_TRACE = new Options(0, false);
    private static final int RUNS = 100;
    private static final int THREADS = 2;

    @Test
    @Tag("extended")
    void noInvariantBreaksWhileBookiesGetLost() {
        assertPasses(FIRST_SEED, RUNS);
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
