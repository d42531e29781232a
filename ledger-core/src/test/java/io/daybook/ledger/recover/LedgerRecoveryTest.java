package io.daybook.ledger.recover;

import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.CloseReason;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.recover.LedgerRecovery.TimerKind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the recovery state machine with hand-written event orders. X numbers refer to the counterexamples in
 * docs/internals/protocol.md.
 */
final class LedgerRecoveryTest {
    private final RecoveryHarness r = new RecoveryHarness();
    private final LedgerMetadata open = RecoveryHarness.open(Replication.DEFAULT, "b1", "b2", "b3");

    @AfterEach
    void everyCopyIsReleased() {
        r.recovery.fail(new LedgerException.RecoveryUndecided("the test is over", null));
        assertThat(r.allReleased()).isTrue();
    }

    // ---- claiming

    @Test
    void skipsRecoveryOfClosedLedger() {
        r.start(open.withClosed(4, 50));

        assertThat(r.sealed).isEqualTo(open.withClosed(4, 50));
        assertThat(r.fences).isEmpty();
    }

    @Test
    void claimsOpenLedgerButJoinsRecoveryInProgress() {
        r.recovery.onMetadata(open, 5);
        assertThat(r.lastWrite().state()).isEqualTo(LedgerState.IN_RECOVERY);
        assertThat(r.expectedVersion).isEqualTo(5);
        assertThat(r.fences).isEmpty();
        r.commit();
        assertThat(r.fences).containsExactly("b1", "b2", "b3");

        RecoveryHarness second = new RecoveryHarness();
        second.start(open.withState(LedgerState.IN_RECOVERY));
        assertThat(second.writes).isEmpty();
        assertThat(second.fences).containsExactly("b1", "b2", "b3");
    }

    @Test
    void fencesWritersNewFragmentAfterClaimConflict() {
        r.recovery.onMetadata(open, 5);

        r.recovery.onConflict(open.withLastFragment(new Fragment(3, ids("b4", "b2", "b3"))), 6);
        assertThat(r.expectedVersion).isEqualTo(6);
        r.commit();

        assertThat(r.fences).containsExactly("b4", "b2", "b3");
    }

    @Test
    void failsOnDeletedLedger() {
        r.recovery.onMetadata(open, 5);

        r.recovery.onDeleted();

        assertThat(r.failure).isInstanceOf(LedgerException.NoSuchLedger.class);
    }

    // ---- fencing (R47)

    @Test
    void readsForwardOnceEverySlotIsFenced() {
        r.start(open);
        r.fenced(0, 5, 4);
        r.fenced(1, 6, 3);
        assertThat(r.reads).isEmpty();
        r.fencedEmpty(2);

        // Reading starts after the highest LAC.
        assertThat(r.reads).startsWith("b3 e5", "b1 e5", "b2 e5");
    }

    @Test
    void waitsGracePeriodForRemainingFenceResponses() {
        r.start(open);
        r.fenced(0, 5, 4);
        r.fenced(1, 5, 4);
        assertThat(r.pauses).singleElement().satisfies(p -> {
            assertThat(p.kind()).isEqualTo(TimerKind.FENCE);
            assertThat(p.nanos()).isEqualTo(200_000_000);
        });

        r.pauseOver(TimerKind.FENCE);

        assertThat(r.reads).startsWith("b3 e5");
        // This response is too late to change the starting entry.
        r.fenced(2, 9, 8);
        assertThat(r.reads).startsWith("b3 e5");
    }

    @ParameterizedTest
    @EnumSource(
            value = Status.class,
            names = {"OK", "IO_ERROR", "UNKNOWN_STATE", "BUSY", "READ_ONLY", "BAD_REQUEST", "FENCED"})
    void doesNotCountIndefiniteResponseAsFenced(Status status) {
        r.start(open);
        r.fencedEmpty(0);
        r.fenceFailed(1, status);
        r.fenceFailed(2, status);

        assertThat(r.failure).isInstanceOf(LedgerException.RecoveryUndecided.class);
        assertThat(r.writes).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(
            value = Status.class,
            names = {"NO_SUCH_ENTRY", "NO_SUCH_LEDGER"})
    void countsDefiniteAbsenceAsFenced(Status status) {
        r.start(open);
        r.fenceFailed(0, status);
        r.fenceFailed(1, status);
        r.fenceFailed(2, Status.IO_ERROR);

        assertThat(r.failure).isNull();
        assertThat(r.reads).isNotEmpty();
    }

    @Test
    void failsImmediatelyOnWrongPasswordOrVersion() {
        r.start(open);
        r.fenceFailed(0, Status.UNAUTHORIZED);
        assertThat(r.failure).isInstanceOf(LedgerException.Unauthorized.class);

        RecoveryHarness second = new RecoveryHarness().start(open);
        second.fenceFailed(0, Status.BAD_VERSION);
        assertThat(second.failure).isInstanceOf(LedgerException.ProtocolBroken.class);

        RecoveryHarness third = new RecoveryHarness().start(open);
        third.fencedEmpty(0);
        third.fencedEmpty(1);
        third.fencedEmpty(2);
        third.readFailed(0, 0, Status.UNAUTHORIZED);
        assertThat(third.failure).isInstanceOf(LedgerException.Unauthorized.class);
    }

    @Test
    void requiresAllBookiesFencedWithAckQuorumOne() {
        LedgerMetadata fragile = RecoveryHarness.open(new Replication(3, 3, 1), "b1", "b2", "b3");
        r.start(fragile);
        r.fencedEmpty(0);
        r.fencedEmpty(1);
        assertThat(r.pauses).isEmpty();
        r.fenceFailed(2, Status.IO_ERROR);

        assertThat(r.failure).isInstanceOf(LedgerException.RecoveryUndecided.class);
    }

    // ---- the counterexamples

    @Test
    void x6EveryReadFences() {
        // The state machine has no read effect that does not fence. A response that is not definite leaves the entry
        // undecided instead of absent.
        r.start(open);
        r.fencedEmpty(0);
        r.fencedEmpty(1);
        r.fenceFailed(2, Status.IO_ERROR);
        r.absent(0, 0);
        r.readFailed(1, 0, Status.IO_ERROR);
        r.readFailed(2, 0, Status.IO_ERROR);

        assertThat(r.failure).isInstanceOf(LedgerException.RecoveryUndecided.class);
    }

    @Test
    void x10ReadsFromFencedBookiesEvenAfterReplacement() {
        r.spares.addAll(ids("b4"));
        r.start(open).fencedAllEmpty();
        r.found(2, 0, -1);
        r.failWriteBack("b1", 0);
        assertThat(r.adds).extracting(a -> a.bookie().value()).endsWith("b4");

        for (int entry = 1; entry < 10; entry++) {
            r.found(2, entry, -1);
        }

        assertThat(r.reads).noneMatch(read -> read.startsWith("b4"));
        // b4 is not written to the metadata before the close (R52).
        assertThat(r.writes).hasSize(1);
        r.absentEverywhere(10);
        for (int entry = 0; entry < 10; entry++) {
            r.ok("b4", entry);
            r.ok("b2", entry);
        }
        assertThat(r.lastWrite().fragments()).containsExactly(new Fragment(0, ids("b4", "b2", "b3")));
    }

    @Test
    void x11NeverStartsBelowTheLastFragment() {
        LedgerMetadata later = open.withLastFragment(new Fragment(2000, ids("b4", "b5", "b6")));
        r.start(later);
        for (int slot = 0; slot < 3; slot++) {
            r.fencedEmpty(slot);
        }

        assertThat(r.reads).allMatch(read -> Integer.parseInt(read.substring(4)) >= 2000);
        r.absentEverywhere(2000);
        // The length comes from the last entry of the previous fragment, and is read from that fragment's bookies.
        assertThat(r.lengthReads).containsExactly("b2 e1999", "b3 e1999", "b1 e1999");
        r.recovery.onLengthReply(r.attempt, -1);
        r.recovery.onLengthReply(r.attempt, 777);
        assertThat(r.lastWrite())
                .isEqualTo(open.withState(LedgerState.IN_RECOVERY).withClosed(1999, 777, CloseReason.RECOVERED));
    }

    @Test
    void x13RequiresWriteBackAckFromSourceBookieToo() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.absentEverywhere(1);

        assertThat(r.adds).extracting(a -> a.bookie().value()).containsExactly("b1", "b2", "b3");
        r.ok("b2", 0);
        assertThat(r.writes).hasSize(1);
        r.ok("b3", 0);
        assertThat(r.lastWrite().lastEntry()).isZero();
    }

    @Test
    void x14WritesBackEntryUnchanged() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        // The entry carries the writer's LAC, not the recovery's.
        r.found(1, 1, -1);
        r.ok("b1", 0);
        r.ok("b2", 0);

        assertThat(r.newest("b1", 1).body()).isSameAs(r.copies.get(1));
        assertThat(r.copies.get(1).getLong(16)).isEqualTo(-1);
    }

    // ---- write-backs and unpublished ensemble changes

    @Test
    void closesWithLastEntryLengthOnceWriteBackHasAckQuorum() {
        r.start(open);
        r.fenced(0, 4, 3);
        r.fenced(1, 4, 3);
        r.fenced(2, 3, 2);
        r.found(0, 4, 3);
        r.absentEverywhere(5);
        r.ok("b1", 4);
        assertThat(r.writes).hasSize(1);
        r.ok("b3", 4);

        assertThat(r.lastWrite().lastEntry()).isEqualTo(4);
        assertThat(r.lastWrite().length()).isEqualTo(50);
    }

    @Test
    void takesLengthFromFenceResponseWithoutWriteBack() {
        r.start(open);
        r.fenced(0, 4, 3);
        r.fenced(1, 5, 4);
        r.fenced(2, 4, 3);
        r.absentEverywhere(5);

        assertThat(r.lastWrite().lastEntry()).isEqualTo(4);
        assertThat(r.lastWrite().length()).isEqualTo(50);
        assertThat(r.lengthReads).isEmpty();
    }

    @Test
    void failsWithoutAnyCopyOfLastEntry() {
        r.start(open);
        r.fenced(0, 9, 4);
        r.fenced(1, 9, 4);
        r.fenced(2, 9, 4);
        r.absentEverywhere(5);
        for (int i = 0; i < 3; i++) {
            assertThat(r.failure).isNull();
            r.recovery.onLengthReply(r.attempt, -1);
        }

        assertThat(r.failure).isInstanceOf(LedgerException.RecoveryUndecided.class);
    }

    @Test
    void replacesFailedBookieLocallyFromFirstPendingEntry() {
        r.spares.addAll(ids("b4"));
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.found(0, 1, -1);
        r.absentEverywhere(2);
        r.ok("b1", 0);
        // The write-back of entry 0 is complete.
        r.ok("b2", 0);
        r.ok("b3", 1);
        // b3 fails, so its ack of entry 1 is discarded.
        r.answer("b3", 0, Status.READ_ONLY);
        r.ok("b1", 1);
        assertThat(r.writes).hasSize(1);
        r.ok("b4", 1);

        assertThat(r.lastWrite().fragments())
                .containsExactly(new Fragment(0, ids("b1", "b2", "b3")), new Fragment(1, ids("b1", "b2", "b4")));
    }

    @Test
    void ignoresLateResponseOfReplacedBookie() {
        r.spares.addAll(ids("b4"));
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.absentEverywhere(1);
        r.failWriteBack("b3", 0);
        r.ok("b3", 0);
        r.ok("b1", 0);

        assertThat(r.writes).hasSize(1);
    }

    @Test
    void needsTwoOfThreeBookiesWithoutSpare() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.found(0, 1, -1);
        r.absentEverywhere(2);
        r.failWriteBack("b3", 0);
        r.ok("b1", 0);
        r.ok("b2", 0);
        assertThat(r.failure).isNull();

        r.failWriteBack("b2", 1);

        assertThat(r.failure)
                .isInstanceOf(LedgerException.RecoveryUndecided.class)
                .hasMessageContaining("b2");
    }

    @Test
    void retriesBusyBookie() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.answer("b1", 0, Status.BUSY);
        int before = r.adds.size();

        r.pauseOver(TimerKind.BUSY);

        assertThat(r.adds).hasSize(before + 1);
        assertThat(r.suspects).isEmpty();
    }

    @Test
    void failsWhenBookieRejectsMasterKey() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);

        r.answer("b2", 0, Status.UNAUTHORIZED);

        assertThat(r.failure).isInstanceOf(LedgerException.Unauthorized.class);
    }

    // ---- closing (R48)

    @Test
    void adoptsCloseByAnotherClient() {
        r.start(open).fencedAllEmpty();
        r.absentEverywhere(0);

        r.recovery.onConflict(open.withClosed(3, 40), 9);

        assertThat(r.sealed).isEqualTo(open.withClosed(3, 40));
    }

    @Test
    void keepsRepairedFragmentWhenRetryingClose() {
        LedgerMetadata two =
                open.withLastFragment(new Fragment(10, ids("b4", "b2", "b3"))).withState(LedgerState.IN_RECOVERY);
        r.start(two);
        r.fenced(0, 10, 9);
        r.fenced(1, 10, 9);
        r.fenced(2, 10, 9);
        r.found(0, 10, 9);
        r.absentEverywhere(11);
        r.ok("b2", 10);
        r.ok("b3", 10);
        LedgerMetadata repaired =
                two.withFragments(java.util.List.of(new Fragment(0, ids("b9", "b2", "b3")), two.lastFragment()));

        r.recovery.onConflict(repaired, 12);

        assertThat(r.expectedVersion).isEqualTo(12);
        assertThat(r.lastWrite()).isEqualTo(repaired.withClosed(10, 110, CloseReason.RECOVERED));
        r.commit();
        assertThat(r.sealed).isNotNull();
    }

    @Test
    void restartsWhenLastFragmentChanges() {
        r.start(open).fencedAllEmpty();
        r.absentEverywhere(0);
        LedgerMetadata other =
                open.withLastFragment(new Fragment(0, ids("b7", "b2", "b3"))).withState(LedgerState.IN_RECOVERY);

        r.recovery.onConflict(other, 9);

        assertThat(r.fences).endsWith("b7", "b2", "b3");
        assertThat(r.attempt).isEqualTo(2);
        // A response from the first attempt is ignored.
        r.recovery.onFenceReply(1, 0, Status.NO_SUCH_ENTRY, null);
        r.fencedEmpty(1);
        assertThat(r.pauses).noneMatch(p -> p.attempt() == 2);
    }

    @Test
    void neverOverwritesReopenedMetadata() {
        r.start(open).fencedAllEmpty();
        r.absentEverywhere(0);

        r.recovery.onConflict(open, 9);

        assertThat(r.failure).isInstanceOf(LedgerException.RecoveryUndecided.class);
        assertThat(r.writes).hasSize(2);
    }

    @Test
    void tracesEachVerdict() {
        r.start(open).fencedAllEmpty();
        r.found(0, 0, -1);
        r.absentEverywhere(1);
        r.ok("b1", 0);
        r.ok("b2", 0);
        r.commit();

        assertThat(r.trace.toString())
                .contains(
                        "entry 0 is recovered",
                        "entry 1 is certainly absent (3 of 3 bookies lack it, 0 gave no definite response), the end is 0",
                        "closed at entry 0, 10 bytes");
    }
}
