package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.write.AppendProtocol.Mode;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.RegressionCheck;
import org.junit.jupiter.api.Test;

/**
 * Shows that each of the writer's rules is necessary. Every scenario runs with the rule and with a planted bug that
 * removes it. With the bug, the writer wrongly acknowledges an entry or closes the ledger.
 */
final class WriterRulesTest {

    private static void assertRuleIsNeeded(String bug, Class<? extends Runnable> schedule, String harm) {
        RegressionCheck.<String>of(name -> PlantedProgram.play(name, schedule))
                .passesWith("")
                .failsWith(bug, bug, harm);
    }

    /** A scenario with a writer on b1, b2 and b3. */
    private abstract static class Schedule implements Runnable {
        final AppendHarness w = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3").spare("b4", "b5", "b6");

        void nothingIsAcknowledged() {
            assertThat(w.acknowledged).as("acknowledged").isEmpty();
        }
    }

    @Test
    void mustDiscardAcksOfReplacedBookie() {
        // Counterexample X4.
        assertRuleIsNeeded("KEEPS_ACKS", ReplacedAfterItsAck.class, "acknowledged");
    }

    static final class ReplacedAfterItsAck extends Schedule {
        @Override
        public void run() {
            w.append();
            w.ok("b1", 0);
            w.failAdd("b1", 0);
            // b4 replaces b1.
            w.commit();
            w.ok("b2", 0);
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustIgnoreAckOfLeavingBookieWhileChangeIsOverdue() {
        assertRuleIsNeeded("COUNTS_LEAVING_ACKS", OverdueAfterItsAck.class, "acknowledged");
    }

    static final class OverdueAfterItsAck extends Schedule {
        @Override
        public void run() {
            w.append();
            w.append();
            w.ok("b1", 0);
            w.failAdd("b1", 1);
            w.protocol.onChangeOverdue();
            w.ok("b2", 0);
            // If the change was written, b3 and b4 can tell a recovery that entry 0 does not exist.
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustIgnoreLateAckOfReplacedBookie() {
        // Counterexample X5.
        assertRuleIsNeeded("COUNTS_LATE_ACKS", LateAck.class, "acknowledged");
    }

    static final class LateAck extends Schedule {
        @Override
        public void run() {
            w.append();
            AppendHarness.Send early = w.newest("b1", 0);
            w.failAdd("b1", 0);
            w.commit();
            w.reply(early, Status.OK, null);
            w.ok("b2", 0);
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustConfirmEntriesInOrder() {
        // Counterexample X1.
        assertRuleIsNeeded("JUMPS_GAPS", Gap.class, "acknowledged");
    }

    static final class Gap extends Schedule {
        @Override
        public void run() {
            w.append();
            w.append();
            w.ok("b1", 0);
            w.ok("b2", 1);
            w.ok("b3", 1);
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustFreezeLacDuringEnsembleChange() {
        // Counterexample X2.
        assertRuleIsNeeded("CONFIRMS_DURING_CHANGE", AcksDuringChange.class, "acknowledged");
    }

    static final class AcksDuringChange extends Schedule {
        @Override
        public void run() {
            w.append();
            // The new fragment starts at entry 0.
            w.failAdd("b1", 0);
            w.ok("b2", 0);
            w.ok("b3", 0);
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustCommitEnsembleBeforeUsingIt() {
        // Counterexample X3.
        assertRuleIsNeeded("LIST_BEFORE_COMMIT", AcksBeforeCommit.class, "acknowledged");
    }

    static final class AcksBeforeCommit extends Schedule {
        @Override
        public void run() {
            w.append();
            w.failAdd("b1", 0);
            if (w.protocol.ensemble().members().contains(id("b4"))) {
                w.ok("b4", 0);
            }
            w.ok("b2", 0);
            nothingIsAcknowledged();
        }
    }

    @Test
    void mustCloseAtLac() {
        assertRuleIsNeeded("CLOSES_AT_LAST_PUSHED", ClosedAtOnce.class, "last entry");
    }

    static final class ClosedAtOnce extends Schedule {
        @Override
        public void run() {
            w.append();
            w.append();
            w.ok("b1", 0, 1);
            w.ok("b2", 0);
            w.protocol.closeNow();
            w.commit();

            assertThat(w.protocol.metadata().lastEntry()).as("last entry").isZero();
            assertThat(w.protocol.metadata().length()).isEqualTo(10);
            assertThat(w.failures).singleElement().isInstanceOfSatisfying(LedgerException.HandleClosed.class, e -> {
                assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            });
            assertThat(w.closed).isNotNull();
            assertThat(w.allReleased()).isTrue();
        }
    }

    @Test
    void mustCheckLedgerStateBeforeClose() {
        assertRuleIsNeeded("CLOSES_OVER_RECOVERY", CloseMeetsRecovery.class, "writes");
        assertRuleIsNeeded("CLOSES_OVER_RECOVERY", CloseMeetsSeal.class, "writes");
    }

    static final class CloseMeetsRecovery extends Schedule {
        @Override
        public void run() {
            w.protocol.close();
            w.protocol.onConflict(w.created.withState(LedgerState.IN_RECOVERY), 1);
            assertThat(w.writes).as("writes").hasSize(1);
        }
    }

    static final class CloseMeetsSeal extends Schedule {
        @Override
        public void run() {
            w.append();
            w.protocol.closeNow();
            w.protocol.onConflict(w.created.withClosed(0, 10), 2);
            assertThat(w.writes).as("writes").hasSize(1);
            assertThat(w.failures)
                    .singleElement()
                    .satisfies(e -> assertThat(e.outcome()).isEqualTo(Outcome.APPLIED));
        }
    }

    @Test
    void mustCheckLedgerStateBeforeEnsembleChange() {
        assertRuleIsNeeded("CHANGES_OVER_RECOVERY", ChangeMeetsRecovery.class, "writes");
    }

    static final class ChangeMeetsRecovery extends Schedule {
        @Override
        public void run() {
            w.append();
            w.failAdd("b1", 0);
            w.protocol.onConflict(w.created.withState(LedgerState.IN_RECOVERY), 1);
            assertThat(w.writes).as("writes").hasSize(1);
            assertThat(w.protocol.mode()).isEqualTo(Mode.DEAD);
        }
    }
}
