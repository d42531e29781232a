package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.write.AppendProtocol.Mode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the deferred-sync state machine with hand-written event orders (R106–R110). */
final class DeferredAcksTest {
    private DeferredHarness w = harness(32, "b4", "b5");

    private static DeferredHarness harness(int changesMax, String... spares) {
        DeferredHarness harness = new DeferredHarness(changesMax, "b1", "b2", "b3");
        harness.spare(spares);
        return harness;
    }

    @BeforeEach
    void twoEntriesInMemory() {
        w.append();
        w.append();
        w.accept("b1", 11, 0, 1);
        w.accept("b2", 12, 0, 1);
    }

    @Test
    void r106CompletesAppendWithoutAdvancingLacOnUnsyncedAck() {
        assertThat(w.acknowledged).containsExactly("e0", "e1");
        assertThat(w.acks.lastAddAccepted()).isEqualTo(1);
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);
        assertThat(w.forces).isEmpty();
        assertThat(w.bodies).allMatch(body -> body.refCnt() == 1);
    }

    @Test
    void r106AcceptedEntriesAreReportedInOrder() {
        w.append();
        w.append();
        w.accept("b1", 11, 3);
        w.accept("b3", 13, 3);
        assertThat(w.acks.lastAddAccepted()).isEqualTo(1);

        w.accept("b1", 11, 2);
        w.accept("b2", 12, 2);
        assertThat(w.acknowledged).endsWith("e2", "e3");
    }

    @Test
    void r107DiscardsUnsyncedAcksAfterReconnect() {
        w.append();

        w.accept("b1", 21, 2);

        assertThat(w.protocol.mode()).isEqualTo(Mode.CHANGING);
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(0, ids("b4", "b2", "b3")));
        w.force("f");
        assertThat(w.forcesSent()).containsExactly("b2@12");
        w.synced("b2");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);
    }

    @Test
    void r107ToleratesReconnectWhenAllEntriesAreSynced() {
        w.force("f");
        w.synced("b1");
        w.synced("b2");
        w.append();

        w.accept("b1", 21, 2);
        w.accept("b2", 22, 2);

        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);
        assertThat(w.acknowledged).endsWith("e2");
    }

    @Test
    void r108ConfirmsEntriesOnceAckQuorumHasSynced() {
        w.force("f");
        assertThat(w.forcesSent()).containsExactly("b1@11", "b2@12");

        w.synced("b1");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);
        w.synced("b2");

        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(1);
        assertThat(w.forced).containsExactly("f at 1");
        assertThat(w.allReleased()).isTrue();
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    @Test
    void r108CountsForceOnlyForEntriesAcceptedBeforeIt() {
        w.force("f");
        w.append();
        w.accept("b1", 11, 2);
        w.accept("b2", 12, 2);

        w.synced("b1");
        w.synced("b2");

        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(1);
        assertThat(w.acks.lastAddAccepted()).isEqualTo(2);
        // No force has been requested for entry 2 yet.
        assertThat(w.forces).hasSize(2);
        w.force("g");
        assertThat(w.forces).hasSize(4);
        w.synced("b1");
        w.synced("b2");
        assertThat(w.forced).containsExactly("f at 1", "g at 2");
    }

    @Test
    void r108QueuesForceBehindForceInFlight() {
        w.force("f");
        w.append();
        w.accept("b1", 11, 2);
        w.accept("b2", 12, 2);
        w.force("g");
        assertThat(w.forces).hasSize(2);

        w.synced("b1");
        w.synced("b2");
        assertThat(w.forced).containsExactly("f at 1");
        assertThat(w.forces).hasSize(4);
        w.synced("b1");
        w.synced("b2");
        assertThat(w.forced).containsExactly("f at 1", "g at 2");
    }

    @Test
    void r108ForcesSlowBookieWhenItsAckArrives() {
        w.accept("b3", 13, 0);
        w.force("f");
        w.synced("b1");
        w.synced("b3");
        assertThat(w.protocol.lastAddConfirmed()).isZero();

        w.accept("b3", 13, 1);
        w.synced("b3");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(1);
    }

    @Test
    void sendsNoForceForConfirmedEntries() {
        w.force("f");
        w.synced("b1");
        w.synced("b2");
        int sent = w.forces.size();

        w.force("g");

        assertThat(w.forced).containsExactly("f at 1", "g at 1");
        assertThat(w.forces).hasSize(sent);
    }

    @Test
    void x23ReplacesBookieWhenConnectionIsLostBeforeForce() {
        w.force("f");
        w.synced("b2");
        w.loseForce("b1");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(0, ids("b4", "b2", "b3")));

        w.commit();
        assertThat(w.sentTo("b4")).containsExactly("e0", "e1");
        w.accept("b4", 14, 0, 1);
        w.synced("b4");
        w.synced("b4");
        assertThat(w.forced).containsExactly("f at 1");
    }

    @Test
    void r109StartsNewFragmentAfterLacAndResendsUnconfirmedEntries() {
        w.force("f");
        w.synced("b1");
        w.synced("b2");
        w.append();
        w.append();
        w.accept("b1", 11, 2, 3);
        w.accept("b2", 12, 2, 3);

        w.failAdd("b2", 3);
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(2, ids("b1", "b4", "b3")));
        w.commit();

        assertThat(w.sentTo("b4")).containsExactly("e2", "e3");
        w.force("g");
        w.synced("b1");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(1);
        w.accept("b4", 14, 2, 3);
        w.synced("b4");
        w.synced("b4");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(3);
        assertThat(w.acknowledged).containsExactly("e0", "e1", "e2", "e3");
    }

    @Test
    void r42IgnoresLateForceResponseOfReplacedBookie() {
        w.force("f");
        DeferredHarness.Force late = w.forces.get(0);
        w.failAdd("b1", 1);
        w.commit();
        w.accept("b4", 14, 0, 1);

        w.forceReply(late);
        w.synced("b2");

        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);
        w.synced("b4");
        w.synced("b4");
        assertThat(w.forced).containsExactly("f at 1");
    }

    @Test
    void theLacDoesNotAdvanceWhileAChangeIsCommitted() {
        w.force("f");
        w.failAdd("b3", 1);
        w.synced("b1");
        w.synced("b2");
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);

        w.commit();
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(1);
        assertThat(w.forced).containsExactly("f at 1");
    }

    @Test
    void r110CloseForcesFirst() {
        w.close(false);
        assertThat(w.writes).isEmpty();
        assertThat(w.forcesSent()).containsExactly("b1@11", "b2@12");

        w.synced("b1");
        w.synced("b2");
        assertThat(w.lastWrite().lastEntry()).isEqualTo(1);
        w.commit();
        assertThat(w.closed).isNotNull();
    }

    @Test
    void r110CloseAlsoForcesEntriesAcceptedAfterTheCall() {
        w.append();
        w.close(false);
        w.accept("b1", 11, 2);
        w.accept("b2", 12, 2);
        w.synced("b1");
        w.synced("b2");
        assertThat(w.writes).isEmpty();
        w.synced("b1");
        w.synced("b2");
        assertThat(w.lastWrite().lastEntry()).isEqualTo(2);
    }

    @Test
    void r110CloseNowForcesAcceptedEntries() {
        w.append();
        w.close(true);
        assertThat(w.writes).isEmpty();

        w.synced("b1");
        w.synced("b2");
        assertThat(w.lastWrite().lastEntry()).isEqualTo(1);
        w.commit();
        assertThat(w.failures)
                .singleElement()
                .satisfies(f -> assertThat(f.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }

    @Test
    void rg13LeavesLedgerOpenWhenForceOnCloseFails() {
        w.spares.clear();
        w.close(false);
        w.loseForce("b1");
        w.loseForce("b2");

        assertThat(w.writes).isEmpty();
        assertThat(w.ended).isNotNull();
        assertThat(w.ended.with(Outcome.UNKNOWN)).isInstanceOf(LedgerException.NotEnoughBookies.class);
        assertThat(w.allReleased()).isTrue();
    }

    @Test
    void rg13NeverClosesBelowAcceptedEntriesAfterTooManyChanges() {
        w = harness(0, "b4");
        twoEntriesInMemory();

        w.failAdd("b3", 0);

        assertThat(w.writes).isEmpty();
        assertThat(w.ended).isNotNull();
    }

    @Test
    void failsForceWithUnknownOutcomeWhenWriterEnds() {
        w.force("f");
        w.append();
        w.answer("b3", 0, Status.FENCED);

        // Entry 2 and the force fail. Entries 0 and 1 had already completed.
        assertThat(w.failures).hasSize(2);
        assertThat(w.failures).allMatch(f -> f instanceof LedgerException.Fenced && f.outcome() == Outcome.UNKNOWN);
        w.force("g");
        assertThat(w.failures).hasSize(3);
        assertThat(w.allReleased()).isTrue();
    }

    @Test
    void confirmsEntriesWhileWindowWrapsAround() {
        for (int round = 0; round < 20; round++) {
            // Wrap around the window's ring, both before and after it has grown.
            int burst = round % 3 == 0 ? 300 : 50;
            for (int i = 0; i < burst; i++) {
                long entry = w.append();
                w.accept("b1", 11, entry);
                w.accept("b2", 12, entry);
                w.accept("b3", 13, entry);
            }
            w.force("f");
            w.synced("b1");
            w.synced("b3");
            w.synced("b2");
            assertThat(w.protocol.lastAddConfirmed()).isEqualTo(w.protocol.nextEntry() - 1);
        }
        // b3 never accepted these entries.
        assertThat(w.protocol.repairHints()).allMatch(hint -> hint.lastEntry() <= 1);
        assertThat(w.allReleased()).isTrue();
    }
}
