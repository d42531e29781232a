package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.id;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.write.AppendProtocol.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the writer's state machine with hand-written event orders. X numbers refer to the counterexamples in
 * docs/internals/protocol.md.
 */
final class AppendProtocolTest {
    private final AppendHarness w = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3").spare("b4", "b5", "b6");

    // ---- acknowledging

    @Test
    void sendsEachEntryToItsWriteSetAndAcknowledgesAtTheAckQuorum() {
        AppendHarness striped = new AppendHarness(new Replication(4, 2, 2), "b1", "b2", "b3", "b4");
        striped.append();
        striped.append();
        striped.append();
        striped.append();

        assertThat(striped.sentTo("b1")).containsExactly("e0", "e3");
        assertThat(striped.sentTo("b2")).containsExactly("e0", "e1");
        striped.ok("b1", 0);
        assertThat(striped.acknowledged).isEmpty();
        striped.ok("b2", 0);
        assertThat(striped.acknowledged).containsExactly("e0");
    }

    @Test
    void x1AcknowledgesEntriesInOrder() {
        w.append();
        w.append();

        w.ok("b1", 0);
        w.ok("b2", 1);
        w.ok("b3", 1);
        assertThat(w.acknowledged).isEmpty();
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(-1);

        w.ok("b3", 0);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
        assertThat(w.allReleased()).isTrue();
    }

    @Test
    void countsDuplicateAckOnce() {
        w.append();

        w.ok("b1", 0);
        w.ok("b1", 0);

        assertThat(w.acknowledged).isEmpty();
    }

    @Test
    void assignsNextIdToAppendFromAckCallback() {
        w.onAcknowledged = () -> {
            if (w.protocol.nextEntry() < 3) {
                w.append();
            }
        };
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);

        assertThat(w.protocol.nextEntry()).isEqualTo(2);
        w.ok("b1", 1);
        w.ok("b3", 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    // ---- ensemble change (R46)

    @Test
    void x2TheLacDoesNotAdvanceWhileAChangeIsBeingCommitted() {
        for (int i = 0; i < 7; i++) {
            w.append();
        }
        w.ok("b2", 0, 1, 2, 3, 4);
        w.ok("b3", 0, 1, 2, 3, 4);
        w.failAdd("b1", 5);
        assertThat(w.protocol.mode()).isEqualTo(Mode.CHANGING);
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(5, ids("b4", "b2", "b3")));

        w.ok("b2", 5, 6);
        w.ok("b3", 5, 6);
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(4);

        w.commit();
        assertThat(w.acknowledged).endsWith("e5", "e6");
        assertThat(w.sentTo("b4")).containsExactly("e5", "e6");
    }

    @Test
    void x3SendsOnlyToCommittedEnsemble() {
        w.append();
        w.failAdd("b1", 0);
        w.failAdd("b2", 0);
        w.failAdd("b3", 0);
        w.append();

        assertThat(w.writes).hasSize(1);
        assertThat(w.sends).noneMatch(s -> ids("b4", "b5", "b6").contains(s.bookie()));
        assertThat(w.acknowledged).isEmpty();

        // The replacement of b1 is committed. The other two follow.
        w.commit();
        assertThat(w.sentTo("b4")).containsExactly("e0", "e1");
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(0, ids("b4", "b5", "b6")));
        w.ok("b4", 0, 1);
        assertThat(w.acknowledged).isEmpty();
        w.commit();
        w.ok("b6", 0, 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    @Test
    void x4DiscardsAckOfReplacedBookie() {
        w.append();
        w.append();
        w.ok("b1", 1);
        // Entry 1 has two acks, but must wait for entry 0.
        w.ok("b2", 1);
        w.failAdd("b1", 0);
        w.commit();

        w.ok("b2", 0);
        w.ok("b3", 0);
        assertThat(w.acknowledged).containsExactly("e0");
        // Entry 1 is now on only one listed bookie.
        assertThat(w.protocol.lastAddConfirmed()).isZero();

        w.ok("b4", 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    @Test
    void x5DropsLateResponseOfReplacedBookie() {
        w.append();
        w.append();
        AppendHarness.Send early = w.newest("b1", 1);
        w.ok("b2", 0);
        w.failAdd("b1", 0);
        w.commit();

        w.reply(early, Status.OK, null);
        w.reply(w.newest("b1", 0), Status.FENCED, null);
        w.ok("b2", 1);

        assertThat(w.acknowledged).isEmpty();
        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);
        w.ok("b4", 0, 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    @Test
    void ignoresStaleResponsesAfterBookieRetakesSlot() {
        w.append();
        AppendHarness.Send first = w.newest("b1", 0);
        w.failAdd("b1", 0);
        // b4 replaces b1.
        w.commit();
        w.suspects.clear();
        w.spares.clear();
        w.spare("b1");
        w.failAdd("b4", 0);
        // b1 replaces b4.
        w.commit();

        assertThat(w.protocol.ensemble().members()).isEqualTo(ids("b1", "b2", "b3"));
        w.reply(first, Status.OK, null);
        w.reply(first, Status.IO_ERROR, null);
        w.ok("b2", 0);
        assertThat(w.acknowledged).isEmpty();
        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);
        w.ok("b1", 0);
        assertThat(w.acknowledged).containsExactly("e0");
    }

    @Test
    void defersSecondFailureToNextEnsembleChange() {
        w.append();
        w.failAdd("b1", 0);
        w.failAdd("b2", 0);
        assertThat(w.writes).hasSize(1);

        w.commit();

        assertThat(w.writes).hasSize(2);
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(0, ids("b4", "b5", "b3")));
    }

    @Test
    void replacesEmptyFragmentAndOtherwiseAddsFragment() {
        w.append();
        w.failAdd("b1", 0);
        w.commit();
        assertThat(w.protocol.metadata().fragments()).containsExactly(new Fragment(0, ids("b4", "b2", "b3")));
        w.ok("b2", 0);
        w.ok("b3", 0);
        w.append();
        w.failAdd("b2", 1);
        w.commit();

        assertThat(w.protocol.metadata().fragments())
                .containsExactly(new Fragment(0, ids("b4", "b2", "b3")), new Fragment(1, ids("b4", "b5", "b3")));
    }

    @Test
    void confirmedEntriesAreNotSentAgain() {
        for (int i = 0; i < 3; i++) {
            w.append();
        }
        w.ok("b2", 0, 1);
        w.ok("b3", 0, 1);
        w.failAdd("b1", 0);
        w.commit();

        assertThat(w.sentTo("b4")).containsExactly("e2");
        w.failAdd("b1", 1);
        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 0, id("b1"), 0, 1));
    }

    @Test
    void acceptsPartialReplacementIfEveryWriteSetKeepsQuorum() {
        AppendHarness wide = new AppendHarness(new Replication(4, 3, 1), "b1", "b2", "b3", "b4").spare("b5");
        wide.append();
        wide.failAdd("b1", 0);
        wide.failAdd("b2", 0);
        wide.commit();
        assertThat(wide.protocol.ensemble().members()).isEqualTo(ids("b5", "b2", "b3", "b4"));
        assertThat(wide.protocol.mode()).isEqualTo(Mode.RUN);
        assertThat(wide.changeRetries).isEqualTo(1);

        wide.spare("b6");
        wide.protocol.onChangeRetry();
        wide.commit();

        assertThat(wide.protocol.ensemble().members()).isEqualTo(ids("b5", "b6", "b3", "b4"));
    }

    @Test
    void replacesSlotsNeededForAckQuorumFirst() {
        AppendHarness wide = new AppendHarness(new Replication(6, 3, 2), "b1", "b2", "b3", "b4", "b5", "b6");
        wide.append();
        wide.append();
        wide.append();
        wide.append();
        // No write set contains the slots of both b1 and b4.
        wide.failAdd("b1", 0);
        wide.failAdd("b4", 3);
        assertThat(wide.protocol.mode()).isEqualTo(Mode.RUN);
        wide.spare("b7");
        wide.failAdd("b2", 1);

        assertThat(wide.lastWrite().lastFragment().bookies()).isEqualTo(ids("b1", "b7", "b3", "b4", "b5", "b6"));
    }

    @Test
    void continuesWithoutFailedSlotAndRetriesReplacement() {
        w.spares.clear();
        w.append();
        w.failAdd("b1", 0);

        assertThat(w.writes).isEmpty();
        assertThat(w.changeRetries).isEqualTo(1);
        w.append();
        assertThat(w.sentTo("b1")).containsExactly("e0");
        w.ok("b2", 0, 1);
        w.ok("b3", 0, 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");

        w.protocol.onChangeRetry();
        assertThat(w.pauses).hasSize(2);
        assertThat(w.pauses.get(1)).isGreaterThan(w.pauses.get(0));
        w.spare("b9");
        w.protocol.onChangeRetry();
        w.commit();
        assertThat(w.protocol.metadata().lastFragment()).isEqualTo(new Fragment(2, ids("b9", "b2", "b3")));
    }

    @Test
    void resendsPendingEntriesToReturnedBookie() {
        AppendHarness alone = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3");
        alone.append();
        AppendHarness.Send early = alone.newest("b1", 0);
        alone.ok("b1", 0);
        alone.failAdd("b1", 0);
        alone.protocol.onBookiesReturned();
        assertThat(alone.sentTo("b1")).containsExactly("e0");

        alone.back.addAll(ids("b1"));
        alone.protocol.onBookiesReturned();
        assertThat(alone.sentTo("b1")).containsExactly("e0", "e0");

        alone.reply(early, Status.OK, null);
        alone.ok("b2", 0);
        // Its acks from before the failure do not count.
        assertThat(alone.acknowledged).isEmpty();
        alone.failAdd("b3", 0);
        alone.ok("b1", 0);
        assertThat(alone.acknowledged).containsExactly("e0");
    }

    @Test
    void stopsWithUnknownOutcomesWhenTooFewBookiesRemain() {
        w.spares.clear();
        w.append();
        w.append();
        w.failAdd("b1", 0);
        w.failAdd("b2", 0);

        assertThat(w.failures).hasSize(2).allSatisfy(e -> {
            assertThat(e).isInstanceOf(LedgerException.NotEnoughBookies.class);
            assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
        });
        assertThat(w.protocol.accepts()).isFalse();
        assertThat(w.allReleased()).isTrue();
        assertThatThrownBy(w::append).isInstanceOf(BrokenInvariantException.class);
    }

    @Test
    void closesLedgerAfterTooManyEnsembleChanges() {
        AppendHarness few = new AppendHarness(Replication.DEFAULT, 1, "b1", "b2", "b3").spare("b4", "b5");
        few.append();
        few.append();
        few.failAdd("b1", 0);
        few.commit();
        few.ok("b2", 0);
        few.ok("b4", 0);
        few.failAdd("b2", 1);

        assertThat(few.lastWrite().state()).isEqualTo(LedgerState.CLOSED);
        assertThat(few.lastWrite().lastEntry()).isZero();
        few.commit();
        assertThat(few.failures)
                .singleElement()
                .satisfies(e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThat(few.ended).isNotNull();
    }

    // ---- lagging bookies

    @Test
    void replacesLaggingBookie() {
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);

        w.append();
        w.append();

        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(0, ids("b1", "b2", "b4")));
        assertThat(w.suspects).containsExactly(id("b3"));
    }

    @Test
    void equallySlowBookiesAreNotReplaced() {
        for (String bookie : List.of("b1", "b2", "b3")) {
            w.outstanding.put(id(bookie), 1000L);
        }

        w.append();
        w.append();

        assertThat(w.writes).isEmpty();
    }

    @Test
    void skipsIrreplaceableLaggingBookieAndRecordsHints() {
        w.spares.clear();
        w.append();
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);
        w.append();
        for (int i = 0; i < 3; i++) {
            w.append();
        }
        w.ok("b1", 0, 1, 2, 3, 4);
        w.ok("b2", 0, 1, 2, 3, 4);

        assertThat(w.sentTo("b3")).containsExactly("e0", "e1");
        assertThat(w.acknowledged).hasSize(5);
        assertThat(w.allReleased()).isTrue();
        w.protocol.close();
        w.commit();
        // The ack is late, but the copy exists.
        w.ok("b3", 0);
        assertThat(w.protocol.copiesSettled()).isFalse();
        w.failAdd("b3", 1);
        assertThat(w.protocol.copiesSettled()).isTrue();
        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 1, 4));
    }

    @Test
    void doesNotGrowTheWindowForAddsInFlightToFailedBookie() {
        w.spares.clear();
        w.append();
        w.append();
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);
        w.append();
        w.ok("b1", 0, 1, 2);
        w.ok("b2", 0, 1, 2);
        int capacity = w.protocol.window.capacity();

        for (int i = 0; i < 100; i++) {
            long entry = w.append();
            w.ok("b1", entry);
            w.ok("b2", entry);
        }

        assertThat(w.sentTo("b3")).containsExactly("e0", "e1", "e2");
        assertThat(w.protocol.window.capacity()).isEqualTo(capacity);
        w.ok("b3", 0, 1);
        w.failAdd("b3", 2);
        w.protocol.close();
        w.commit();
        assertThat(w.protocol.copiesSettled()).isTrue();
        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 2, 102));
    }

    @Test
    void failedBookieHasBacklogUntilItIsLevelWithTheOthers() {
        w.spares.clear();
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);
        w.append();
        assertThat(w.protocol.failed(2)).isTrue();

        w.outstanding.put(id("b3"), AppendHarness.BUDGET / 2);
        assertThat(w.protocol.hasBacklog(id("b3"))).isTrue();
        w.outstanding.put(id("b1"), AppendHarness.BUDGET / 2);
        assertThat(w.protocol.hasBacklog(id("b3"))).isFalse();
    }

    @Test
    void takesLaggardBackOnceWhenItIsNeededForTheAckQuorum() {
        w.spares.clear();
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);
        w.append();
        w.ok("b1", 0);

        w.failAdd("b2", 0);

        assertThat(w.protocol.failed(2)).isFalse();
        assertThat(w.sentTo("b3")).containsExactly("e0", "e0");
        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);

        w.failAdd("b3", 0);

        assertThat(w.protocol.mode()).isEqualTo(Mode.DEAD);
    }

    @Test
    void takesOnlyTheLaggardBackWhoseWriteSetNeedsIt() {
        AppendHarness wide = new AppendHarness(new Replication(7, 3, 2), "b1", "b2", "b3", "b4", "b5", "b6", "b7");
        wide.outstanding.put(id("b1"), AppendHarness.BUDGET + 1);
        wide.outstanding.put(id("b4"), AppendHarness.BUDGET + 1);
        for (int i = 0; i < 3; i++) {
            wide.append();
        }
        assertThat(wide.protocol.failed(3)).isTrue();

        wide.failAdd("b5", 2);

        assertThat(wide.protocol.failed(0)).isTrue();
        assertThat(wide.protocol.failed(3)).isFalse();
    }

    @Test
    void takesLaggardBackWhileItsReplacementIsPostponed() {
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);
        w.append();
        w.protocol.onMetadataUnavailable("unreachable", null);
        w.ok("b1", 0);
        assertThat(w.protocol.failed(2)).isTrue();

        w.failAdd("b2", 0);
        w.protocol.onMetadataUnavailable("unreachable", null);
        w.ok("b3", 0);

        assertThat(w.acknowledged).containsExactly("e0");
    }

    @Test
    void keepsLaggingBookieNeededForAckQuorum() {
        w.spares.clear();
        w.append();
        w.failAdd("b1", 0);
        w.outstanding.put(id("b3"), AppendHarness.BUDGET + 1);

        w.append();

        assertThat(w.ended).isNull();
        assertThat(w.protocol.failed(2)).isFalse();
    }

    @Test
    void recordsHintsOnlyForFailedAddsOfReplacedBookie() {
        for (int i = 0; i < 5; i++) {
            w.append();
        }
        w.ok("b1", 0, 1, 2, 3);
        w.ok("b2", 0, 1, 2, 3);
        w.failAdd("b3", 4);
        // b4 replaces b3 from entry 4.
        w.commit();
        assertThat(w.protocol.repairHints()).isEmpty();

        w.ok("b3", 0, 1);
        w.failAdd("b3", 2);
        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 2, 2));
        w.protocol.abandon("left");
        assertThat(w.protocol.copiesSettled()).isFalse();
        w.protocol.markInFlightCopiesMissing();

        assertThat(w.protocol.copiesSettled()).isTrue();
        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 2, 3));
    }
}
