package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.id;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.CloseReason;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.write.AppendProtocol.Mode;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the writer's state machine handles metadata conflicts, refusals, closing and repair hints. X numbers refer
 * to the counterexamples in docs/internals/protocol.md.
 */
final class AppendProtocolEndTest {
    private final AppendHarness w = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3").spare("b4", "b5", "b6");

    // ---- conflicts (R46b, R9, R10)

    @Test
    void retriesEnsembleChangeAfterRepairOfEarlierFragment() {
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);
        w.append();
        w.failAdd("b1", 1);
        // There are now fragments at entries 0 and 1.
        w.commit();
        w.append();
        w.failAdd("b2", 2);
        LedgerMetadata repaired = w.protocol
                .metadata()
                .withFragments(List.of(
                        new Fragment(0, ids("b9", "b2", "b3")),
                        w.protocol.metadata().lastFragment()));

        w.protocol.onConflict(repaired, 9);

        assertThat(w.expectedVersion).isEqualTo(9);
        assertThat(w.lastWrite().fragments().get(0)).isEqualTo(new Fragment(0, ids("b9", "b2", "b3")));
        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(1, ids("b4", "b5", "b3")));
        w.commit();
        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);
    }

    @Test
    void splitsTheHintsOfEntriesThatWereConfirmedDuringASeal() {
        w.spares.clear();
        for (long entry = 0; entry < 4; entry++) {
            if (entry == 2) {
                w.protocol.sealFragment();
            }
            w.append();
            w.ok("b1", entry);
            w.ok("b2", entry);
            w.answer("b3", entry, Status.BUSY);
            w.protocol.markRefusedCopiesMissing();
        }
        assertThat(w.protocol.lastAddConfirmed()).isEqualTo(3);

        w.commit();

        assertThat(w.protocol.repairHints())
                .containsExactly(new RepairHint(0, 2, id("b3"), 0, 1), new RepairHint(2, 2, id("b3"), 2, 3));
        assertThat(w.protocol.lastFragmentIsRepairable()).isTrue();
    }

    @Test
    void x24TreatsConflictWithOwnWriteAsSuccess() {
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onConflict(w.lastWrite(), 1);

        assertThat(w.protocol.mode()).isEqualTo(Mode.RUN);
        assertThat(w.sentTo("b4")).containsExactly("e0");
    }

    @Test
    void stopsWhenEnsembleChangeFindsRecovery() {
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onConflict(w.created.withState(LedgerState.IN_RECOVERY), 1);

        assertThat(w.failures)
                .singleElement()
                .isInstanceOfSatisfying(
                        LedgerException.Fenced.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void reportsEachOutcomeWhenEnsembleChangeFindsLedgerClosed() {
        w.append();
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onConflict(w.created.withClosed(0, 10), 2);

        assertThat(w.failures)
                .extracting(LedgerException::outcome)
                .containsExactly(Outcome.APPLIED, Outcome.NOT_APPLIED);
        assertThat(w.failures).allMatch(e -> e instanceof LedgerException.SealedByOther);
        assertThat(w.protocol.metadata().lastEntry()).isZero();
    }

    @Test
    void reportsProtocolViolationForForeignLastFragment() {
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onConflict(w.created.withLastFragment(new Fragment(0, ids("x", "y", "z"))), 1);

        assertThat(w.failures).singleElement().isInstanceOf(LedgerException.ProtocolBroken.class);
    }

    @Test
    void stopsWhenLedgerIsDeleted() {
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onDeleted();

        assertThat(w.failures).singleElement().isInstanceOf(LedgerException.Fenced.class);
    }

    @Test
    void stopsWhenMetadataWriteFails() {
        w.append();
        w.failAdd("b1", 0);

        w.protocol.onMetadataRefused("closed", null);

        assertThat(w.failures)
                .singleElement()
                .isInstanceOfSatisfying(
                        LedgerException.MetadataFailed.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    // ---- refusals

    @ParameterizedTest
    @EnumSource(
            value = Status.class,
            names = {"FENCED", "UNAUTHORIZED", "BAD_REQUEST", "BAD_VERSION"})
    void stopsImmediatelyOnFatalResponse(Status status) {
        w.append();
        w.append();

        w.answer("b2", 0, status);

        assertThat(w.failures)
                .hasSize(2)
                .allSatisfy(e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        int sent = w.sends.size();
        w.ok("b1", 0);
        w.ok("b3", 0);
        assertThat(w.acknowledged).isEmpty();
        assertThat(w.sends).hasSize(sent);
        assertThat(w.allReleased()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(
            value = Status.class,
            names = {"IO_ERROR", "READ_ONLY", "UNKNOWN_STATE", "NO_SUCH_LEDGER", "NO_SUCH_ENTRY"})
    void replacesBookieOnNonFatalError(Status status) {
        w.append();

        w.answer("b2", 0, status);

        assertThat(w.lastWrite().lastFragment().bookies()).isEqualTo(ids("b1", "b4", "b3"));
    }

    @Test
    void retriesBusyBookieWithBackoffThenReplacesIt() {
        w.append();
        for (int round = 0; round < 7; round++) {
            w.answer("b1", 0, Status.BUSY);
            assertThat(w.pauses).hasSize(round + 1);
            w.protocol.onSlotRetry(0, 0);
            assertThat(w.sentTo("b1")).hasSize(round + 2);
        }
        assertThat(w.pauses).isSorted();
        assertThat(w.writes).isEmpty();

        w.answer("b1", 0, Status.BUSY);

        assertThat(w.lastWrite().lastFragment().bookies()).isEqualTo(ids("b4", "b2", "b3"));
    }

    @Test
    void usesOneBackoffForAllEntriesOfBusyBookie() {
        w.append();
        w.append();
        w.answer("b1", 0, Status.BUSY);
        w.answer("b1", 1, Status.BUSY);
        assertThat(w.pauses).hasSize(1);

        w.protocol.onSlotRetry(0, 0);

        assertThat(w.sentTo("b1")).containsExactly("e0", "e1", "e0", "e1");
    }

    @Test
    void onlyAnIdleWriterReplacesAnUnregisteredMember() {
        w.append();
        w.protocol.onMemberGone(id("b1"));
        assertThat(w.writes).isEmpty();
        w.ok("b1", 0);
        w.ok("b2", 0);

        w.protocol.onMemberGone(id("b1"));

        assertThat(w.lastWrite().lastFragment()).isEqualTo(new Fragment(1, ids("b4", "b2", "b3")));
    }

    // ---- closing (R57)

    @Test
    void closesAtTheLastConfirmedEntryOnceNothingIsPending() {
        w.append();
        w.append();
        w.protocol.close();
        assertThat(w.writes).isEmpty();
        w.ok("b1", 0, 1);
        w.ok("b2", 0, 1);

        assertThat(w.lastWrite().lastEntry()).isEqualTo(1);
        assertThat(w.lastWrite().length()).isEqualTo(20);
        w.commit();
        assertThat(w.closed).isEqualTo(w.lastWrite());
    }

    @Test
    void closesAnEmptyLedgerAtMinusOneAndDropsATrailingEmptyFragment() {
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);
        w.protocol.onMemberGone(id("b1"));
        // This leaves an empty fragment at entry 1.
        w.commit();
        w.protocol.close();
        assertThat(w.lastWrite().fragments()).hasSize(1);

        AppendHarness empty = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3");
        empty.protocol.close();
        empty.commit();
        assertThat(empty.closed).isEqualTo(empty.created.withClosed(-1, 0, CloseReason.CLEAN));
    }

    @Test
    void acceptsConcurrentCloseOnlyAtSameLastEntry() {
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);
        w.protocol.close();
        w.protocol.onConflict(w.created.withClosed(0, 10), 3);
        assertThat(w.closed).isNotNull();

        AppendHarness other = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3");
        other.protocol.close();
        other.protocol.onConflict(other.created.withClosed(0, 10), 3);
        assertThat(other.closed).isNull();
        assertThat(other.ended).isNotNull();
        assertThat(other.protocol.metadata().lastEntry()).isZero();
    }

    @Test
    void doesNotOverwriteRecoveryOnClose() {
        w.protocol.close();

        w.protocol.onConflict(w.created.withState(LedgerState.IN_RECOVERY), 1);

        assertThat(w.writes).hasSize(1);
        assertThat(w.ended).isNotNull();
    }

    @Test
    void reportsViolationIfLedgerWasClosedBelowAcknowledgedEntry() {
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);
        w.protocol.close();

        w.protocol.onConflict(w.created.withClosed(-1, 0), 1);

        assertThat(w.closed).isNull();
        assertThat(Objects.requireNonNull(w.ended).with(Outcome.UNKNOWN))
                .isInstanceOf(LedgerException.ProtocolBroken.class)
                .hasMessageContaining("although entry 0 was acknowledged");
    }

    @Test
    void waitsForEnsembleChangeBeforeClosing() {
        w.append();
        w.protocol.close();
        w.failAdd("b1", 0);
        w.ok("b2", 0);
        w.ok("b3", 0);
        assertThat(w.writes).hasSize(1);

        w.commit();

        assertThat(w.lastWrite().state()).isEqualTo(LedgerState.CLOSED);
        assertThat(w.lastWrite().lastEntry()).isZero();
    }

    @Test
    void abandoningLeavesOutcomesUnknown() {
        w.append();

        w.protocol.abandon("left");

        assertThat(w.failures)
                .singleElement()
                .isInstanceOfSatisfying(
                        LedgerException.HandleClosed.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        assertThat(w.allReleased()).isTrue();
    }

    // ---- repair hints (R45) and the decision trace (R98)

    @Test
    void recordsHintOnlyForCopyThatNeverArrives() {
        for (int i = 0; i < 10; i++) {
            long entry = w.append();
            w.ok("b1", entry);
            w.ok("b2", entry);
        }
        // All of these are already confirmed.
        w.ok("b3", 0, 1, 2, 3, 5, 6, 7, 8, 9);

        w.protocol.close();
        w.commit();
        w.failAdd("b3", 4);

        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 4, 4));
        assertThat(w.protocol.copiesSettled()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recordsHintForCopyThatASlowBookieRefusesBecauseOfTheClose(boolean closeCompletesFirst) {
        w.append();
        w.ok("b1", 0);
        w.ok("b2", 0);
        w.protocol.close();

        if (closeCompletesFirst) {
            w.commit();
        }
        w.reply(w.newest("b3", 0), Status.FENCED, null);
        if (!closeCompletesFirst) {
            w.commit();
        }

        assertThat(w.protocol.repairHints()).containsExactly(new RepairHint(0, 2, id("b3"), 0, 0));
    }

    @Test
    void tracesWriterDecisions() {
        w.append();
        w.failAdd("b1", 0);
        w.commit();
        w.ok("b2", 0);
        w.ok("b3", 0);
        w.protocol.close();
        w.commit();

        assertThat(w.trace.toString())
                .contains("slot 0: b1 timed out")
                .contains("change from entry 0: [b1, b2, b3] to [b4, b2, b3]")
                .contains("committed [b4, b2, b3] from entry 0")
                .contains("closed at entry 0, 10 bytes");
    }
}
