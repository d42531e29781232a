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

/** Auto-recovery under random schedules; that its planted bugs are found {@link CorpusTest} sees. */
final class RepairSimulationTest {
    private static final long FIRST_SEED = 20_260_101;
    private static final Options QUICK = new Options(0, false);
    private static final int RUNS = 200;
    private static final int LONG_RUNS = 5_000;
    private static final int THREADS = 2;

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void crashesLoseBuffers() { // a node that dies does not release what it holds
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void leaksCountAgain() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void noInvariantBreaksWhileBookiesGetLost() {
        holds(FIRST_SEED, RUNS);
    }

    @Test
    @Tag("long")
    void norInFiveThousandSchedules() {
        holds(FIRST_SEED + RUNS, LONG_RUNS);
    }

    @Test
    void aWriterThatComesBackToTheRecordOfARepairIsNotTakenForThatRepair() {
        holds(922, 1);
    }

    private static void holds(long firstSeed, int runs) {
        Summary summary = new SimRunner(SystemClock.INSTANCE, System.out, THREADS)
                .run(new RepairScenario(), firstSeed, runs, QUICK);

        System.out.println(summary);
        assertThat(summary.failedSeeds()).isEmpty();
    }
}
