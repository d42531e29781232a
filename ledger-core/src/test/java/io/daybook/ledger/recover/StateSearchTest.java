package io.daybook.ledger.recover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.Replication;
import io.daybook.sim.PlantedProgram;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Model-checks small ledgers in every possible order of events. */
final class StateSearchTest {
    private static final Replication TWO = new Replication(2, 2, 2);
    private static final Replication THREE = new Replication(3, 3, 2);
    private static final long STATES_MAX = 100_000_000;

    /** One entry on two bookies, one of which may fail and be replaced during a recovery. */
    private static final ModelShape CHANGE = new ModelShape(TWO, 3, 1, false, false, 1, 1, 1, true, 0);

    /** Two entries on two bookies, one of which may fail and be replaced during a recovery. */
    private static final ModelShape TWO_ENTRIES = new ModelShape(TWO, 3, 2, false, false, 1, 1, 1, true, 0);

    /** One entry in flight to three bookies from a crashed writer, and one recoverer. */
    private static final ModelShape CRASHED_WRITER = crashedWriter(THREE, 1, 0);

    @Test
    @Tag("extended")
    void holdsInvariantsWithOneEntryAndEnsembleChange() {
        assertThat(search(CHANGE)).isNull();
    }

    @Test
    @Tag("soak")
    void holdsInvariantsWithTwoEntriesAndEnsembleChange() {
        assertThat(search(TWO_ENTRIES)).isNull();
    }

    @Test
    void holdsInvariantsWithCrashedWriterAndOneRecoverer() {
        assertThat(search(CRASHED_WRITER)).isNull();
    }

    @Test
    void holdsInvariantsWithCrashedWriterAndTwoRecoverers() {
        assertThat(search(crashedWriter(TWO, 2, 0))).isNull();
    }

    @Test
    @Tag("soak")
    void holdsInvariantsWithCrashedWriterThreeBookiesAndTwoRecoverers() {
        assertThat(search(crashedWriter(THREE, 2, 0))).isNull();
    }

    @Test
    @Tag("soak")
    void holdsInvariantsWithCrashedWriterTwoRecoverersAndSecondCrash() {
        assertThat(search(crashedWriter(THREE, 2, 1))).isNull();
    }

    @Test
    @Tag("soak")
    void holdsInvariantsWithLiveWriterAndTwoRecoverers() {
        assertThat(search(new ModelShape(THREE, 3, 1, false, false, 2, 1, 0, true, 0)))
                .isNull();
    }

    @Test
    void holdsInvariantsWithAStripedLedgerAndNoSpare() {
        assertThat(search(new ModelShape(new Replication(3, 2, 2), 3, 1, true, false, 1, 1, 1, false, 0)))
                .isNull();
    }

    // ---- planted bugs

    /** Searches the model, and fails if an invariant is violated. */
    private static void assertNoViolation(ModelShape shape) {
        String violated = search(shape);
        if (violated != null) {
            throw new AssertionError(violated);
        }
    }

    static final class DeadWriter implements Runnable {
        @Override
        public void run() {
            assertNoViolation(CRASHED_WRITER);
        }
    }

    static final class DeadWriterAndTwoRecoverers implements Runnable {
        @Override
        public void run() {
            assertNoViolation(crashedWriter(THREE, 2, 0));
        }
    }

    static final class SilentBookie implements Runnable {
        @Override
        public void run() {
            assertNoViolation(new ModelShape(TWO, 2, 1, false, false, 1, 1, 1, false, 0));
        }
    }

    static final class TwoEntries implements Runnable {
        @Override
        public void run() {
            assertNoViolation(TWO_ENTRIES);
        }
    }

    @Test
    void findsPlantedRecoveryBug() {
        assertFound("READS_DO_NOT_FENCE", DeadWriter.class, "(I1)");
        assertFound("ONE_NEGATIVE", DeadWriter.class, "(I1)");
        assertFound("UNKNOWN_IS_NEGATIVE", SilentBookie.class, "(I1)");
        assertFound("SEALS_BLINDLY", DeadWriterAndTwoRecoverers.class, "(I3");
    }

    @Test
    @Tag("soak")
    void findsPlantedBugThatKeepsAcksOfReplacedBookie() {
        assertFound("KEEPS_ACKS", TwoEntries.class, "(I");
    }

    private static void assertFound(String bug, Class<? extends Runnable> story, String invariant) {
        assertThatThrownBy(() -> PlantedProgram.play(bug, story)).as(bug).hasMessageContaining(invariant);
    }

    private static @Nullable String search(ModelShape shape) {
        StateSearch search = new StateSearch(shape, EnumSet.allOf(ModelReduction.class));
        String violated = search.run(STATES_MAX);
        System.out.printf("%s: %s%n", shape, search);
        return violated;
    }

    private static ModelShape crashedWriter(Replication replication, int recoverers, int crashes) {
        return new ModelShape(replication, replication.ensemble(), 1, true, false, recoverers, 1, 0, true, crashes);
    }
}
