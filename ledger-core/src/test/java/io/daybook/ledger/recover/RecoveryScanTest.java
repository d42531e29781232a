package io.daybook.ledger.recover;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.CloseReason;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.recover.LedgerRecovery.TimerKind;
import io.daybook.ledger.session.RecoveryLimits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a recovery reads forward, and what it concludes from the responses. */
final class RecoveryScanTest {
    private final RecoveryHarness r = new RecoveryHarness();
    private final LedgerMetadata open = RecoveryHarness.open(Replication.DEFAULT, "b1", "b2", "b3");

    @AfterEach
    void everyCopyIsReleased() {
        r.recovery.fail(new LedgerException.RecoveryUndecided("the test is over", null));
        assertThat(r.allReleased()).isTrue();
    }

    // ---- single reads (R47)

    @Test
    void closesEmptyLedgerAsEmpty() {
        r.start(open).fencedAllEmpty();
        r.absentEverywhere(0);

        assertThat(r.lastWrite()).isEqualTo(open.withClosed(-1, 0, CloseReason.RECOVERED));
        r.commit();
        assertThat(r.sealed).isEqualTo(open.withClosed(-1, 0, CloseReason.RECOVERED));
    }

    @Test
    void recoversEntryFromOneCopyDespiteEarlierAbsences() {
        r.start(open).fencedAllEmpty();
        r.absent(0, 0);
        r.absent(1, 0);
        assertThat(r.writes).hasSize(1);
        assertThat(r.pauses).extracting(RecoveryHarness.Pause::kind).endsWith(TimerKind.ABSENCE);

        r.found(2, 0, -1);

        assertThat(r.adds).hasSize(3);
    }

    @Test
    void decidesAbsenceWhenGracePeriodExpires() {
        r.start(open).fencedAllEmpty();
        r.absent(0, 0);
        r.absent(1, 0);

        r.pauseOver(TimerKind.ABSENCE);

        assertThat(r.lastWrite().lastEntry()).isEqualTo(-1);
    }

    @Test
    void doesNotDecideAbsenceFromOneBookie() {
        r.start(open).fencedAllEmpty();
        r.absent(0, 0);
        r.readFailed(1, 0, Status.IO_ERROR);
        r.pauseOver(TimerKind.ABSENCE);
        assertThat(r.failure).isNull();

        r.readFailed(2, 0, Status.UNKNOWN_STATE);

        assertThat(r.failure)
                .isInstanceOf(LedgerException.RecoveryUndecided.class)
                .hasMessageContaining("entry 0");
        // The ledger stays IN_RECOVERY.
        assertThat(r.writes).hasSize(1);
    }

    @Test
    void entriesAreDecidedInOrderRegardlessOfResponseOrder() {
        r.start(open).fencedAllEmpty();
        r.found(0, 1, -1);
        r.found(1, 1, -1);
        // Entry 0 is not known to exist yet.
        assertThat(r.adds).isEmpty();
        r.found(2, 0, -1);

        assertThat(r.adds).extracting(RecoveryHarness.Add::entry).containsExactly(0L, 0L, 0L, 1L, 1L, 1L);
    }

    @Test
    void endsLedgerAtFirstGap() {
        r.start(open).fencedAllEmpty();
        r.found(0, 1, -1);
        r.absentEverywhere(0);

        assertThat(r.lastWrite().lastEntry()).isEqualTo(-1);
        assertThat(r.adds).isEmpty();
    }

    @Test
    void growsReadAheadWithEntriesFound() {
        r.start(open).fencedAllEmpty();
        assertThat(r.reads).hasSize(3 * 4);
        for (int entry = 0; entry < 8; entry++) {
            r.found(0, entry, -1);
        }
        assertThat(r.reads).hasSize(3 * (8 + 16));
    }

    @Test
    void readsAheadNoFurtherThanItsWindow() {
        r.start(open).fencedAllEmpty();
        for (int entry = 0; entry < RecoveryLimits.DEFAULT.windowEntries(); entry++) {
            r.found(0, entry, -1);
        }
        // All of these entries are waiting for their write-backs.
        assertThat(r.reads).hasSize(3 * RecoveryLimits.DEFAULT.windowEntries());

        r.ok("b1", 0);
        r.ok("b2", 0);

        assertThat(r.reads).hasSize(3 * (RecoveryLimits.DEFAULT.windowEntries() + 1));
    }

    // ---- bulk reads

    /** Claims the ledger, and lets each bookie respond to the fence with entry {@code last}, which carries no LAC. */
    private void fenceAllWithLastEntry(long last) {
        r.bulk = true;
        r.start(open);
        for (int slot = 0; slot < 3; slot++) {
            r.fenced(slot, last, -1);
        }
    }

    @Test
    void entriesKnownFromTheFenceAreReadInBulk() {
        fenceAllWithLastEntry(9);
        assertThat(r.bulks).extracting(RecoveryHarness.Bulk::toString).containsExactly("b1 e0-9");
        // Single reads are used only after the last entry that the fence step returned.
        assertThat(r.reads).hasSize(3 * 4);
        assertThat(r.reads).startsWith("b2 e10", "b3 e10", "b1 e10");

        r.delivered(10);
        r.absentEverywhere(10);
        for (int entry = 0; entry < 10; entry++) {
            r.ok("b1", entry);
            r.ok("b3", entry);
        }

        // A bulk read does not count as an acknowledgement either.
        assertThat(r.adds).hasSize(30);
        assertThat(r.lastWrite().lastEntry()).isEqualTo(9);
    }

    @Test
    void neverInfersAbsenceFromBulkRead() {
        fenceAllWithLastEntry(9);
        // Either the response is full or b1 lacks the next entry.
        r.delivered(3);
        assertThat(r.bulks).extracting(RecoveryHarness.Bulk::toString).endsWith("b1 e3-9");
        r.delivered(0);
        assertThat(r.bulks).extracting(RecoveryHarness.Bulk::toString).endsWith("b2 e3-9");
        r.delivered(0);
        r.delivered(0);
        assertThat(r.bulks).hasSize(4);
        assertThat(r.writes).hasSize(1);
        assertThat(r.reads).contains("b1 e3", "b2 e3", "b3 e3", "b1 e9", "b2 e9", "b3 e9");

        r.absentEverywhere(3);

        for (int entry = 0; entry < 3; entry++) {
            r.ok("b2", entry);
            r.ok("b3", entry);
        }
        assertThat(r.lastWrite().lastEntry()).isEqualTo(2);
    }

    @Test
    void bulkReadsRotateOverTheBookiesThatHaveTheEntries() {
        r.bulk = true;
        r.copyBytes = 60 << 10;
        r.start(open);
        r.fenced(0, 3, -1);
        r.fenced(1, 9, -1);
        r.fenced(2, 9, -1);

        assertThat(r.bulks).extracting(RecoveryHarness.Bulk::toString).containsExactly("b1 e0-3", "b2 e4-7", "b3 e8-9");
    }

    @Test
    void readsEntriesIndividuallyWithoutBulkReads() {
        r.start(open);
        for (int slot = 0; slot < 3; slot++) {
            r.fenced(slot, 9, -1);
        }

        // These are the ten entries known from the fence step, and four more.
        assertThat(r.reads).hasSize(3 * (10 + 4));
    }

    @Test
    void doesNotReadStripedLedgerInBulk() {
        r.bulk = true;
        r.start(RecoveryHarness.open(new Replication(4, 3, 2), "b1", "b2", "b3", "b4"));
        for (int slot = 0; slot < 4; slot++) {
            r.fenced(slot, 9, -1);
        }

        assertThat(r.bulks).isEmpty();
        assertThat(r.reads).hasSize(3 * (10 + 4));
    }

    @Test
    void releasesLateBulkResponse() {
        fenceAllWithLastEntry(9);
        RecoveryHarness.Bulk pending = r.bulks.get(0);
        r.found(0, 0, -1);

        r.recovery.fail(new LedgerException.RecoveryUndecided("given up", null));
        r.deliver(pending, 10);

        assertThat(r.allReleased()).isTrue();
    }
}
