package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.StoredLedger;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HostedLedgerTest {
    private static final long SEED = 7;
    private static final LedgerLookup.Facts SEALED =
            new LedgerLookup.Facts(false, true, LedgerBench.KEY, DigestType.CRC32C);
    private static final LedgerLookup.Facts ELSEWHERE =
            new LedgerLookup.Facts(true, false, LedgerBench.KEY, DigestType.CRC32C);

    private LedgerBench bench = LedgerBench.withFacts(SEED, LedgerBench.OPEN_HERE);

    @AfterEach
    void everyBufferWasReleased() {
        assertThat(bench.given).allSatisfy(entry -> assertThat(entry.refCnt()).isZero());
    }

    // ---- fences

    @Test
    void fencesALedgerItHasNeverSeen_X7() {
        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();
        LedgerBench.RecordedAdd late = bench.add(7, 0, "a");
        bench.settle();

        assertThat(fence.look.status).isEqualTo(Status.NO_SUCH_ENTRY);
        assertThat(fence.durable).isEqualTo(Status.OK);
        assertThat(late.status).isEqualTo(Status.FENCED);
        assertThat(bench.read(7, 0).status).isEqualTo(Status.NO_SUCH_ENTRY);
    }

    @Test
    void rejectsAddUnlessFencingReadSeesIt_X8() {
        for (int seed = 0; seed < 200; seed++) {
            bench = LedgerBench.withFacts(seed, LedgerBench.OPEN_HERE);
            bench.add(7, 0, "a");
            if (seed % 2 == 0) {
                bench.settle();
            }
            LedgerBench.RecordedAdd[] race = new LedgerBench.RecordedAdd[1];
            LedgerBench.Fence[] fence = new LedgerBench.Fence[1];
            boolean addFirst = seed % 3 == 0;
            bench.world.runFor(Duration.ofNanos(seed * 997L));
            if (addFirst) {
                race[0] = bench.add(7, 1, "b");
            }
            fence[0] = bench.fence(7, 1, LedgerBench.KEY);
            if (!addFirst) {
                race[0] = bench.add(7, 1, "b");
            }
            bench.settle();

            if (race[0].status == Status.OK) {
                assertThat(fence[0].look.status).as("seed %s", seed).isEqualTo(Status.OK);
            } else {
                assertThat(race[0].status).isEqualTo(Status.FENCED);
                assertThat(fence[0].look.status).as("seed %s", seed).isEqualTo(Status.NO_SUCH_ENTRY);
            }
        }
    }

    @Test
    void keepsFenceAfterEvictionAndReload_RG30() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.Fence fence = bench.fence(7, 1, LedgerBench.KEY);
        // A ledger whose fence is not yet durable must not be evicted.
        bench.evictIdle();
        LedgerBench.RecordedAdd late = bench.add(7, 1, "b");
        bench.settle();
        bench.evictIdle();
        LedgerBench.RecordedAdd later = bench.add(7, 1, "b");
        bench.settle();

        assertThat(fence.durable).isEqualTo(Status.OK);
        assertThat(late.status).isEqualTo(Status.FENCED);
        assertThat(later.status).isEqualTo(Status.FENCED);
    }

    @Test
    void keepsFenceAfterEvictionAndRestart_RG31() {
        bench.add(7, 0, "a");
        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();
        bench.evictIdle();
        LedgerBench.RecordedAdd afterEviction = bench.add(7, 1, "b");
        bench.settle();
        bench.crashAndRestart();
        LedgerBench.RecordedAdd afterRestart = bench.add(7, 1, "b");
        bench.settle();

        assertThat(fence.durable).isEqualTo(Status.OK);
        assertThat(afterEviction.status).isEqualTo(Status.FENCED);
        assertThat(afterRestart.status).isEqualTo(Status.FENCED);
    }

    @Test
    void fencingNeedsTheKey_RG32() {
        bench.add(7, 0, "a");
        bench.settle();

        LedgerBench.Fence stranger = bench.fence(7, -1, LedgerBench.OTHER_KEY);
        LedgerBench.RecordedAdd next = bench.add(7, 1, "b");
        bench.settle();

        assertThat(stranger.refused).isEqualTo(Status.UNAUTHORIZED);
        assertThat(next.status).isEqualTo(Status.OK);
    }

    @Test
    void delaysNegativeResponseUntilFenceIsDurable_X9() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.log.hold(true);
        LedgerBench.Fence fence = bench.fence(7, 1, LedgerBench.KEY);
        bench.settle();

        assertThat(fence.look.status).isEqualTo(Status.NO_SUCH_ENTRY);
        // No response has been sent, so a crash at this point may lose the fence.
        assertThat(fence.durable).isNull();
        bench.crashAndRestart();
        LedgerBench.RecordedAdd writer = bench.add(7, 1, "b");
        bench.settle();
        assertThat(writer.status).isEqualTo(Status.OK);
    }

    @Test
    void concurrentFencesShareOneRecord() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.log.hold(true);
        LedgerBench.Fence first = bench.fence(7, -1, LedgerBench.KEY);
        LedgerBench.Fence second = bench.fence(7, 0, LedgerBench.KEY);
        bench.settle();
        assertThat(second.durable).isNull();

        bench.log.hold(false);
        bench.settle();

        assertThat(first.durable).isEqualTo(Status.OK);
        assertThat(second.durable).isEqualTo(Status.OK);
        assertThat(bench.platter.records())
                .filteredOn(record -> record.kind() == Kind.FENCE)
                .hasSize(1);
    }

    @Test
    void acceptsRecoveryAddsButRejectsWriterRetriesAfterFence() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.fence(7, -1, LedgerBench.KEY);
        LedgerBench.RecordedAdd duplicate = bench.add(7, 0, "a");
        LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, 1, "b");
        bench.settle();

        assertThat(duplicate.status).isEqualTo(Status.FENCED);
        assertThat(recovery.status).isEqualTo(Status.OK);
    }

    @Test
    void recoveryAddsDoNotFence() {
        LedgerBench.RecordedAdd copied = bench.recoveryAdd(7, 0, "a");
        LedgerBench.RecordedAdd writer = bench.add(7, 1, "b");
        bench.settle();

        assertThat(List.of(copied.status, writer.status)).containsOnly(Status.OK);
    }

    // ---- metadata lookup on the first request

    @Test
    void looksUpALedgerOnceBeforeStoringAnything() {
        LedgerBench.RecordedAdd first = bench.add(7, 0, "a");
        LedgerBench.RecordedAdd second = bench.add(7, 1, "b");
        assertThat(bench.store.contains(7)).isFalse();
        bench.settle();
        bench.add(7, 2, "c");
        bench.settle();

        assertThat(List.of(first.status, second.status)).containsOnly(Status.OK);
        assertThat(bench.lookups).isEqualTo(1);
    }

    @Test
    void storesNothingForALedgerThatDoesNotExist() {
        bench = LedgerBench.withFacts(SEED, null);
        HostedLedger before = bench.current(7);
        LedgerBench.RecordedAdd add = bench.add(7, 0, "a");
        LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, 0, "a");
        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        LedgerBench.Outcome lac = bench.writeLac(7, 0);
        bench.settle();

        assertThat(List.of(add.status, recovery.status)).containsOnly(Status.FENCED);
        assertThat(fence.refused).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(lac.status).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(bench.read(7, 0).status).isNull();
        bench.settle();
        assertThat(bench.store.contains(7)).isFalse();
        assertThat(bench.platter.records()).isEmpty();
        assertThat(bench.current(7)).isNotSameAs(before);
    }

    @Test
    void acceptsWriterOnlyIfLedgerIsOpenAndBookieIsInEnsemble() {
        bench = LedgerBench.withFacts(SEED, SEALED);
        LedgerBench.RecordedAdd sealed = bench.add(7, 0, "a");
        bench.settle();
        bench = LedgerBench.withFacts(SEED, ELSEWHERE);
        LedgerBench.RecordedAdd elsewhere = bench.add(7, 0, "a");
        LedgerBench.RecordedAdd copied = bench.recoveryAdd(7, 0, "a");
        LedgerBench.RecordedAdd stranger = bench.add(bench.entry(7, 1, 0, "b"), 7, 1, LedgerBench.OTHER_KEY, true);
        bench.settle();

        assertThat(sealed.status).isEqualTo(Status.FENCED);
        assertThat(elsewhere.status).isEqualTo(Status.UNKNOWN_STATE);
        assertThat(copied.status).isEqualTo(Status.OK);
        assertThat(stranger.status).isEqualTo(Status.UNAUTHORIZED);
    }

    @Test
    void remembersTheDigestOfALedgerItLookedUpOnce() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.crashAndRestart();

        LedgerBench.RecordedAdd bad = bench.add(bench.entry(7, 3, 3, "a"), 7, 3, LedgerBench.KEY, false);
        bench.settle();

        assertThat(bad.status).isEqualTo(Status.BAD_REQUEST);
        assertThat(bench.lookups).isEqualTo(1);
    }

    // ---- suspect ledgers

    @Test
    void noEntryOfASuspectLedgerIsReportedAsAbsent() {
        bench.loop.enter(() -> bench.store.putState(7, new StoredLedger(null, false, true, null, -1, -1), bench.loop));
        bench.recoveryAdd(7, 1, "b");
        bench.settle();

        LedgerBench.RecordedRead present = bench.read(7, 1);
        LedgerBench.RecordedRead absent = bench.read(7, 0);
        LedgerBench.RecordedAdd writer = bench.add(7, 2, "c");
        LedgerBench.Fence fence = bench.fence(7, 0, LedgerBench.KEY);
        bench.settle();
        LedgerBench.RecordedAdd fencedWriter = bench.add(7, 2, "c");
        bench.settle();

        assertThat(present.status).isEqualTo(Status.OK);
        assertThat(absent.status).isEqualTo(Status.UNKNOWN_STATE);
        assertThat(writer.status).isEqualTo(Status.UNKNOWN_STATE);
        assertThat(fence.durable).isEqualTo(Status.OK);
        assertThat(fence.look.status).isEqualTo(Status.UNKNOWN_STATE);
        assertThat(fencedWriter.status).isEqualTo(Status.FENCED);
    }

    @Test
    void servesFencingReadOfLastEntryOfSuspectLedger() {
        bench.loop.enter(() -> bench.store.putState(7, new StoredLedger(null, false, true, null, -1, -1), bench.loop));

        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        LedgerBench.RecordedRead look = bench.read(7, -1);
        bench.settle();

        assertThat(fence.durable).isEqualTo(Status.OK);
        assertThat(fence.look.status).isEqualTo(Status.NO_SUCH_ENTRY);
        assertThat(look.status).isEqualTo(Status.UNKNOWN_STATE);
    }

    // ---- deletion

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rejectsRequestsForDeletedLedgerEvenAfterRestart_X20(boolean asksMetadata) {
        LedgerBench bench = asksMetadata ? this.bench : new LedgerBench(1);
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.RecordedPoll wait = bench.poll(7, -1, 5_000, this);
        LedgerBench.Outcome deleted = new LedgerBench.Outcome();
        bench.facts = null;
        bench.loop.enter(() -> bench.registry.ledger(7).markDeleted(deleted));
        bench.settle();
        assertThat(deleted.status).isEqualTo(Status.OK);
        assertThat(wait.due).isTrue();
        assertThat(bench.store.bodies(7)).isEmpty();

        for (int life = 0; life < 2; life++) {
            LedgerBench.RecordedAdd add = bench.add(7, 1, "b");
            LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, 1, "b");
            LedgerBench.RecordedRead look = bench.read(7, 0);
            LedgerBench.Fence fence = bench.fence(7, 0, LedgerBench.KEY);
            LedgerBench.Outcome lac = bench.writeLac(7, 0);
            bench.settle();

            assertThat(List.of(add.status, recovery.status)).containsOnly(Status.FENCED);
            assertThat(List.of(look.status, fence.refused, lac.status)).containsOnly(Status.NO_SUCH_LEDGER);
            bench.crashAndRestart();
        }
    }

    @Test
    void startsNewLedgerForReusedId() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.Outcome deleted = new LedgerBench.Outcome();
        bench.loop.enter(() -> bench.registry.ledger(7).markDeleted(deleted));
        bench.settle();

        LedgerBench.RecordedAdd first = bench.add(7, 0, "b");
        bench.settle();
        bench.crashAndRestart();
        LedgerBench.RecordedAdd second = bench.add(7, 1, "c");
        bench.settle();

        assertThat(List.of(first.status, second.status)).containsOnly(Status.OK);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removesSurplusCopyUnlessEntriesWereRestored_R68(boolean restored) {
        bench.add(7, 0, "a");
        bench.settle();
        bench.loop.enter(() -> bench.registry.ledger(7).markSurplus());
        bench.settle();
        if (restored) {
            bench.recoveryAdd(7, 1, "b");
        }
        bench.evictIdle();
        LedgerBench.Outcome dropped = new LedgerBench.Outcome();
        bench.loop.enter(() -> bench.registry.ledger(7).dropSurplus(dropped));
        bench.settle();
        LedgerBench.RecordedRead look = bench.read(7, 0);
        bench.settle();

        assertThat(dropped.status).isEqualTo(restored ? Status.BUSY : Status.OK);
        assertThat(look.status).isEqualTo(restored ? Status.OK : Status.NO_SUCH_LEDGER);
        // The copy may be stored here again.
        LedgerBench.RecordedAdd again = bench.recoveryAdd(7, 0, "a");
        bench.settle();
        assertThat(again.status).isEqualTo(Status.OK);
    }

    @Test
    void acknowledgesDeletionOnlyWhenDurable() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.log.hold(true);
        LedgerBench.Outcome first = new LedgerBench.Outcome();
        LedgerBench.Outcome second = new LedgerBench.Outcome();
        bench.loop.enter(() -> bench.registry.ledger(7).markDeleted(first));
        bench.loop.enter(() -> bench.registry.ledger(7).markDeleted(second));
        bench.settle();
        assertThat(first.status).isNull();

        bench.log.hold(false);
        bench.settle();

        assertThat(List.of(first.status, second.status)).containsOnly(Status.OK);
    }

    @Test
    void storesNothingForDeletionOfUnknownLedger() {
        HostedLedger before = bench.current(99);
        LedgerBench.Outcome deleted = new LedgerBench.Outcome();
        bench.loop.enter(() -> bench.registry.ledger(99).markDeleted(deleted));
        bench.settle();

        assertThat(deleted.status).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(bench.current(99)).isNotSameAs(before);
        assertThat(bench.platter.records()).isEmpty();
    }

    // ---- last add confirmed

    @Test
    void completesAPollWhenAnEntryRaisesTheLac() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.RecordedPoll wait = bench.poll(7, -1, 5_000, this);
        bench.settle();
        assertThat(wait.due).isFalse();

        bench.add(7, 1, "b");
        bench.settle();

        assertThat(wait.due).isTrue();
        assertThat(wait.maxLac).isZero();
        assertThat(wait.updateMillis).isNotEqualTo(PollCallback.NO_UPDATE);
    }

    @Test
    void completesAPollImmediatelyOnAnExplicitLac() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.RecordedPoll wait = bench.poll(7, -1, 5_000, this);
        // Long polls complete without waiting for the sync.
        bench.log.hold(true);
        LedgerBench.Outcome written = bench.writeLac(7, 0);
        bench.settle();
        assertThat(wait.due).isTrue();
        assertThat(written.status).isNull();

        bench.log.hold(false);
        bench.settle();

        assertThat(written.status).isEqualTo(Status.OK);
    }

    @Test
    void completesPollAtTimeout() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.RecordedPoll wait = bench.poll(7, -1, 100, this);
        bench.world.runFor(Duration.ofMillis(90));
        assertThat(wait.due).isFalse();

        bench.world.runFor(Duration.ofMillis(20));

        assertThat(wait.due).isTrue();
        assertThat(wait.updateMillis).isEqualTo(PollCallback.NO_UPDATE);
    }

    @Test
    void completesWaitingPollsOnFenceButParksLaterPolls_RG20() {
        bench.add(7, 0, "a");
        bench.settle();
        LedgerBench.RecordedPoll first = bench.poll(7, -1, 5_000, this);
        bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();
        assertThat(first.due).isTrue();

        LedgerBench.RecordedPoll second = bench.poll(7, -1, 5_000, this);
        bench.settle();
        bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();

        // A reader must not spin on a fenced ledger that is never closed.
        assertThat(second.due).isFalse();
    }

    @Test
    void pollsAreBoundedAndCancelledWithTheirConnection() {
        bench.add(7, 0, "a");
        bench.settle();
        Object asker = new Object();
        LedgerBench.RecordedPoll[] waits = new LedgerBench.RecordedPoll[4];
        for (int i = 0; i < waits.length; i++) {
            waits[i] = bench.poll(7, -1, 5_000, asker);
        }
        bench.settle();
        assertThat(waits[3].refused).isEqualTo(Status.BUSY);
        assertThat(waits[2].refused).isNull();

        bench.loop.enter(() -> bench.registry.abandon(asker));
        LedgerBench.RecordedPoll next = bench.poll(7, -1, 5_000, this);
        bench.add(7, 1, "b");
        bench.settle();

        assertThat(waits[0].due).isFalse();
        // The poll was accepted because a slot had become free.
        assertThat(next.due).isTrue();
    }

    @Test
    void doesNotParkPollIfConnectionClosedDuringLoad() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.crashAndRestart();

        LedgerBench.RecordedPoll wait = bench.poll(7, 0, 5_000, this);
        wait.disconnected = true;
        bench.loop.enter(() -> bench.registry.abandon(this));
        bench.settle();

        assertThat(wait.refused).isEqualTo(Status.BUSY);
    }

    @Test
    void keepsHighestLacAcrossRestart() {
        bench.writeLac(7, 5);
        bench.settle();
        LedgerBench.Outcome lower = bench.writeLac(7, 3);
        bench.settle();
        assertThat(lower.status).isEqualTo(Status.OK);

        bench.crashAndRestart();
        LedgerBench.RecordedPoll wait = bench.poll(7, 4, 0, this);
        bench.settle();

        assertThat(wait.maxLac).isEqualTo(5);
    }

    @Test
    void syncsALacEarlyOnlyIfItsWriterMayBeWaiting() {
        bench.add(7, 0, "a");
        bench.add(7, 1, "b");
        bench.add(7, 2, "c");
        bench.settle();
        Duration step = Duration.ofMillis(15);

        LedgerBench.Outcome first = bench.writeLac(7, 0);
        bench.world.runFor(step);
        assertThat(first.status).isEqualTo(Status.OK);

        LedgerBench.Outcome second = bench.writeLac(7, 1);
        bench.world.runFor(step);
        assertThat(second.status).isNull();
        bench.writeLac(7, 1);
        bench.world.runFor(step);
        assertThat(second.status).as("after a repetition").isEqualTo(Status.OK);

        LedgerBench.Outcome third = bench.writeLac(7, 2);
        bench.world.runFor(Duration.ofMillis(50));
        assertThat(third.status).isEqualTo(Status.OK);
    }

    @Test
    void journalsExplicitLacWithNextAdd() {
        bench.add(7, 0, "a");
        bench.settle();
        int before = bench.log.syncs();

        LedgerBench.Outcome lac = bench.writeLac(7, 0);
        LedgerBench.RecordedAdd next = bench.add(7, 1, "b");
        bench.settle();

        assertThat(lac.status).isEqualTo(Status.OK);
        assertThat(next.status).isEqualTo(Status.OK);
        assertThat(bench.log.syncs()).isEqualTo(before + 1);
    }

    // ---- life cycle

    @Test
    void evictsIdleLedgersAndReloadsThem() {
        bench.add(3, 0, "a");
        bench.settle();
        HostedLedger before = bench.current(3);
        for (long ledgerId = 10; ledgerId < 40; ledgerId++) {
            bench.add(ledgerId, 0, "a");
            bench.settle();
        }
        assertThat(bench.current(3)).isNotSameAs(before);

        LedgerBench.RecordedRead look = bench.read(3, 0);
        bench.settle();

        assertThat(look.payload).isEqualTo("a");
    }

    @Test
    void keepsNoStateAfterReadOfUnknownLedger() {
        HostedLedger before = bench.current(99);
        LedgerBench.RecordedRead look = bench.read(99, 0);
        bench.settle();

        assertThat(look.status).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(bench.current(99)).isNotSameAs(before);
        assertThat(bench.lookups).isZero();
    }
}
