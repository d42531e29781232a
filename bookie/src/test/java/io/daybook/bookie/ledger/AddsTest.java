package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests adds of a single entry. {@link AddGroupTest} covers groups of entries. */
final class AddsTest {
    private static final long SEED = 7;

    private LedgerBench bench = LedgerBench.withFacts(SEED, LedgerBench.OPEN_HERE);

    @AfterEach
    void everyBufferWasReleased() {
        assertThat(bench.given).allSatisfy(entry -> assertThat(entry.refCnt()).isZero());
    }

    @Test
    void acknowledgesAnAddOnlyWhenEntryAndKeyAreDurable() {
        bench.log.hold(true);
        LedgerBench.RecordedAdd call = bench.add(7, 0, "a");
        bench.settle();
        assertThat(call.status).isNull();

        bench.log.hold(false);
        bench.settle();

        assertThat(call.status).isEqualTo(Status.OK);
        assertThat(bench.platter.records())
                .extracting(MemoryDurableLog.Record::kind)
                .containsExactly(Kind.KEY, Kind.ENTRY);
    }

    @Test
    void acceptsEntriesInAnyOrderAndWithGaps() {
        LedgerBench.RecordedAdd fifth = bench.add(7, 5, "f");
        LedgerBench.RecordedAdd second = bench.add(7, 2, "c");
        bench.settle();

        LedgerBench.RecordedRead last = bench.read(7, -1);
        LedgerBench.RecordedRead hole = bench.read(7, 3);
        bench.settle();

        assertThat(List.of(fifth.status, second.status)).containsOnly(Status.OK);
        assertThat(last.payload).isEqualTo("f");
        assertThat(hole.status).isEqualTo(Status.NO_SUCH_ENTRY);
    }

    @Test
    void refusesAnAddWithAnotherKey() {
        bench.add(7, 0, "a");
        bench.settle();

        LedgerBench.RecordedAdd stranger = bench.add(bench.entry(7, 1, 0, "b"), 7, 1, LedgerBench.OTHER_KEY, false);
        bench.settle();

        assertThat(stranger.status).isEqualTo(Status.UNAUTHORIZED);
    }

    @Test
    void comparesTheKeyAfterARestartToo() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.crashAndRestart();

        LedgerBench.RecordedAdd stranger = bench.add(bench.entry(7, 1, 0, "b"), 7, 1, LedgerBench.OTHER_KEY, true);
        LedgerBench.RecordedAdd owner = bench.add(7, 1, "b");
        bench.settle();

        assertThat(stranger.status).isEqualTo(Status.UNAUTHORIZED);
        assertThat(owner.status).isEqualTo(Status.OK);
    }

    @Test
    void rejectsNormalAddWhoseLacIsNotBelowItsEntryId() {
        LedgerBench.RecordedAdd normal = bench.add(bench.entry(7, 3, 3, "a"), 7, 3, LedgerBench.KEY, false);
        LedgerBench.RecordedAdd recovery = bench.add(bench.entry(7, 3, 9, "a"), 7, 3, LedgerBench.KEY, true);
        bench.settle();

        assertThat(normal.status).isEqualTo(Status.BAD_REQUEST);
        assertThat(recovery.status).isEqualTo(Status.OK);
    }

    @Test
    void rejectsAnEntryWithAWrongChecksum() {
        ByteBuf damaged = bench.entry(7, 0, -1, "payload");
        damaged.setByte(damaged.writerIndex() - 1, 'X');

        LedgerBench.RecordedAdd call = bench.add(damaged, 7, 0, LedgerBench.KEY, false);
        bench.settle();

        assertThat(call.status).isEqualTo(Status.BAD_REQUEST);
        assertThat(bench.read(7, 0).status).isNotEqualTo(Status.OK);
    }

    @Test
    void skipsMostValidationWithoutAMetadataLookup() {
        bench = new LedgerBench(SEED);
        ByteBuf ids = Unpooled.buffer().writeLong(7).writeLong(0).writeLong(50);
        ByteBuf negative = Unpooled.buffer().writeLong(7).writeLong(-1).writeLong(-1);

        List<LedgerBench.RecordedAdd> calls = List.of(
                bench.add(ids, 7, 0, LedgerBench.KEY, false), bench.add(negative, 7, -1, LedgerBench.KEY, false));
        bench.settle();

        assertThat(calls).extracting(call -> call.status).containsExactly(Status.OK, Status.BAD_REQUEST);
    }

    @Test
    void acknowledgesDuplicateOnlyWhenStoredCopyIsDurable_X12() {
        bench.log.hold(true);
        LedgerBench.RecordedAdd first = bench.add(7, 3, "d");
        LedgerBench.RecordedAdd again = bench.add(7, 3, "d");
        bench.settle();
        // A copy that is only in memory is not durable.
        assertThat(again.status).isNull();

        bench.crashAndRestart();
        LedgerBench.RecordedRead look = bench.read(7, 3);
        bench.settle();

        assertThat(first.status).isNull();
        assertThat(look.status).isNotEqualTo(Status.OK);
    }

    @Test
    void acknowledgesDuplicateOfDurableEntry() {
        for (long entryId : new long[] {2, 3}) {
            // One entry is read from the cache, and the other from disk.
            bench.add(7, entryId, "d");
            bench.settle();
            LedgerBench.RecordedAdd again = bench.add(7, entryId, "d");
            LedgerBench.RecordedAdd repackaged =
                    bench.add(bench.entry(7, entryId, 9, "d"), 7, entryId, LedgerBench.KEY, true);
            bench.settle();

            assertThat(again.status).isEqualTo(Status.OK);
            assertThat(repackaged.status).isEqualTo(Status.OK);
        }
    }

    @Test
    void keepsStoredCopyWhenDuplicateHasDifferentPayload() {
        for (long entryId : new long[] {2, 3}) {
            bench.add(7, entryId, "old");
            bench.settle();
            LedgerBench.RecordedAdd other = bench.add(7, entryId, "new");
            LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, entryId, "new");
            bench.settle();
            LedgerBench.RecordedRead look = bench.read(7, entryId);
            bench.settle();

            assertThat(other.status).isEqualTo(Status.BAD_REQUEST);
            assertThat(recovery.status).isEqualTo(Status.BAD_REQUEST);
            assertThat(look.payload).isEqualTo("old");
        }
    }

    @Test
    void keepsTheFirstCopyAndAcknowledgesIfTheDigestTypeIsUnknown() {
        bench = new LedgerBench(SEED);
        bench.add(7, 3, "old");
        bench.settle();

        LedgerBench.RecordedAdd other = bench.add(7, 3, "newer");
        bench.settle();
        LedgerBench.RecordedRead look = bench.read(7, 3);
        bench.crashAndRestart();
        LedgerBench.RecordedRead afterwards = bench.read(7, 3);
        bench.settle();

        assertThat(other.status).isEqualTo(Status.OK);
        assertThat(look.payload).isEqualTo("old");
        assertThat(afterwards.payload).isEqualTo("old");
    }

    @Test
    void replacesACopyThatCannotBeRead() {
        bench.add(7, 2, "a");
        bench.settle();
        bench.store.damage(7, 2, "checksum");

        LedgerBench.RecordedRead damaged = bench.read(7, 2);
        LedgerBench.RecordedAdd again = bench.add(7, 2, "a");
        bench.settle();

        // Damage is never reported as an absent entry (R27).
        assertThat(damaged.status).isEqualTo(Status.IO_ERROR);
        assertThat(again.status).isEqualTo(Status.OK);
    }

    @Test
    void addsWaitForCacheSpaceInsteadOfBeingRejected() {
        bench.open(100);
        LedgerBench.RecordedAdd first = bench.add(7, 0, "0123456789012345678901234567890123456789");
        LedgerBench.RecordedAdd second = bench.add(7, 1, "0123456789012345678901234567890123456789");
        bench.settle();
        assertThat(first.status).isEqualTo(Status.OK);
        assertThat(second.status).isNull();

        bench.store.flushed();
        bench.settle();

        assertThat(second.status).isEqualTo(Status.OK);
    }

    @Test
    void keepsOrderOfAddsWhileCacheIsFull() {
        bench.open(60);
        bench.add(7, 0, "012345678901234");
        LedgerBench.RecordedAdd waiting = bench.add(7, 1, "012345678901234");
        bench.settle();

        // This frees space for one entry.
        bench.store.flushed();
        LedgerBench.RecordedAdd later = bench.add(7, 2, "012345678901234");
        bench.settle();

        assertThat(waiting.status).isEqualTo(Status.OK);
        assertThat(later.status).isNull();
        bench.store.flushed();
        bench.settle();
        assertThat(later.status).isEqualTo(Status.OK);
    }

    @Test
    void rejectsWaitingAddIfLedgerIsFencedMeanwhile() {
        bench.open(100);
        bench.add(7, 0, "0123456789012345678901234567890123456789");
        LedgerBench.RecordedAdd late = bench.add(7, 1, "0123456789012345678901234567890123456789");
        bench.settle();

        LedgerBench.Fence fence = bench.fence(7, 1, LedgerBench.KEY);
        bench.store.flushed();
        bench.settle();

        assertThat(fence.look.status).isEqualTo(Status.NO_SUCH_ENTRY);
        assertThat(late.status).isEqualTo(Status.FENCED);
    }

    @Test
    void timesOutAddThatWaitsForCacheSpace() {
        bench.open(60);
        bench.add(7, 0, "012345678901234");
        LedgerBench.RecordedAdd late = bench.add(7, 1, "012345678901234");

        bench.world.runFor(Duration.ofSeconds(5));

        assertThat(late.status).isEqualTo(Status.BUSY);
    }

    @ParameterizedTest
    @CsvSource({"false, 2", "true, 2", "false, 6", "true, 6"})
    void timesOutGapFillingAddThatWaitsForCacheSpace(boolean missesAtOnce, int laterEntry) {
        bench.open(60);
        bench.store.synchronousMisses(missesAtOnce);
        bench.add(7, 5, "012345678901234");
        LedgerBench.RecordedAdd first = bench.add(7, 1, "012345678901234");
        bench.world.runFor(Duration.ofSeconds(3));
        LedgerBench.RecordedAdd second = bench.add(7, laterEntry, "012345678901234");

        bench.world.runFor(Duration.ofSeconds(2));
        assertThat(first.status).isEqualTo(Status.BUSY);
        bench.store.flushed();
        bench.settle();

        assertThat(second.status).isEqualTo(Status.OK);
    }

    @Test
    void refusesEverythingOnceASyncHasFailed() {
        bench.add(7, 0, "a");
        bench.settle();
        bench.log.failNextSync("no space left on device");

        LedgerBench.RecordedAdd lost = bench.add(7, 1, "b");
        bench.settle();
        LedgerBench.RecordedAdd later = bench.add(7, 2, "c");
        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();

        assertThat(lost.status).isEqualTo(Status.IO_ERROR);
        assertThat(later.status).isEqualTo(Status.IO_ERROR);
        assertThat(fence.durable).isEqualTo(Status.IO_ERROR);
    }

    @Test
    void acceptsOnlyHighPriorityRecoveryAddsWhenReadOnly() {
        bench.gate.readOnly(true);

        LedgerBench.RecordedAdd normal = bench.add(7, 0, "a");
        LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, 0, "a");
        LedgerBench.Outcome lac = bench.writeLac(7, 0);
        LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
        bench.settle();

        assertThat(normal.status).isEqualTo(Status.READ_ONLY);
        assertThat(recovery.status).isEqualTo(Status.READ_ONLY);
        assertThat(lac.status).isEqualTo(Status.READ_ONLY);
        assertThat(fence.durable).isEqualTo(Status.OK);
    }
}
