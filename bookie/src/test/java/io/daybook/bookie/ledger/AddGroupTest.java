package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class AddGroupTest {
    private LedgerBench bench = new LedgerBench(11);
    private final List<ByteBuf> groups = new ArrayList<>();

    @AfterEach
    void buffersAreReturned() {
        bench.settle();
        groups.forEach(group -> assertThat(group.refCnt()).isZero());
    }

    private Group group(byte[] key, ByteBuf... entries) {
        ByteBuf bytes = ByteBufAllocator.DEFAULT.directBuffer();
        for (ByteBuf entry : entries) {
            bytes.writeInt(entry.readableBytes()).writeBytes(entry);
            entry.release();
        }
        groups.add(bytes);
        Group group = new Group(bytes, null, entries.length, key);
        bench.loop.enter(() -> bench.registry.add(5, group));
        return group;
    }

    private Group group(int from, int to) {
        ByteBuf[] entries = new ByteBuf[to - from];
        for (int i = from; i < to; i++) {
            entries[i - from] = bench.entry(5, i, i - 1, "p" + i % 10);
        }
        return group(LedgerBench.KEY, entries);
    }

    @Test
    void entriesAreReadableImmediatelyAndAcknowledgedTogetherWhenDurable() {
        bench.log.hold(true);

        Group group = group(0, 5);
        bench.settle();
        LedgerBench.RecordedRead look = bench.read(5, 3);
        bench.settle();
        boolean early = group.outcomes.get(0) != null;
        bench.log.hold(false);
        bench.settle();

        assertThat(early).isFalse();
        assertThat(look.payload).isEqualTo("p3");
        assertThat(group.outcomes).hasSize(5).containsOnly(Status.OK);
        for (int i = 0; i < 5; i++) {
            assertThat(bench.platter.holds(5, i)).isTrue();
        }
    }

    @Test
    void onlyTheCorruptEntryIsRejected() {
        ByteBuf damaged = bench.entry(5, 1, 0, "p1");
        damaged.setByte(damaged.writerIndex() - 1, 'q');

        Group group = group(LedgerBench.KEY, bench.entry(5, 0, -1, "p0"), damaged, bench.entry(5, 2, 1, "p2"));
        bench.settle();
        // The bookie knows a ledger's digest type only if the first request looks up its metadata.
        bench = LedgerBench.withFacts(12, LedgerBench.OPEN_HERE);
        ByteBuf again = bench.entry(5, 1, 0, "p1");
        again.setByte(again.writerIndex() - 1, 'q');
        Group checked = group(LedgerBench.KEY, bench.entry(5, 0, -1, "p0"), again, bench.entry(5, 2, 1, "p2"));
        bench.settle();

        assertThat(group.outcomes).hasSize(3).containsOnly(Status.OK);
        assertThat(checked.outcomes).containsExactly(Status.OK, Status.BAD_REQUEST, Status.OK);
        assertThat(bench.platter.holds(5, 2)).isTrue();
        assertThat(bench.platter.holds(5, 1)).isFalse();
    }

    @Test
    void duplicatesAreComparedIndividually() {
        bench = LedgerBench.withFacts(13, LedgerBench.OPEN_HERE);
        bench.add(5, 1, "p1");
        bench.add(5, 2, "other");
        bench.settle();

        Group group = group(0, 4);
        bench.settle();

        assertThat(group.outcomes).containsExactly(Status.OK, Status.OK, Status.BAD_REQUEST, Status.OK);
    }

    @Test
    void entriesOutOfOrderAreAccepted() {
        Group group = group(
                LedgerBench.KEY, bench.entry(5, 4, 0, "p4"), bench.entry(5, 1, 0, "p1"), bench.entry(5, 3, 0, "p3"));
        bench.settle();
        LedgerBench.RecordedRead one = bench.read(5, 1);
        LedgerBench.RecordedRead four = bench.read(5, 4);
        bench.settle();

        assertThat(group.outcomes).hasSize(3).containsOnly(Status.OK);
        assertThat(one.payload).isEqualTo("p1");
        assertThat(four.payload).isEqualTo("p4");
    }

    @Test
    void rejectsWholeGroupAfterFenceOrWithWrongKey() {
        bench.add(5, 0, "p0");
        bench.settle();
        Group stranger = group(LedgerBench.OTHER_KEY, bench.entry(5, 1, 0, "p1"), bench.entry(5, 2, 0, "p2"));
        bench.fence(5, -1, LedgerBench.KEY);

        Group late = group(1, 4);
        bench.settle();

        assertThat(stranger.outcomes).hasSize(2).containsOnly(Status.UNAUTHORIZED);
        assertThat(late.outcomes).hasSize(3).containsOnly(Status.FENCED);
        assertThat(bench.platter.holds(5, 1)).isFalse();
    }

    @Test
    void rejectsWholeGroupWhenReadOnly() {
        bench.gate.readOnly(true);

        Group group = group(0, 3);
        bench.settle();

        assertThat(group.outcomes).hasSize(3).containsOnly(Status.READ_ONLY);
    }

    @Test
    void oneMetadataLookupServesTheWholeGroup() {
        bench = LedgerBench.withFacts(14, new LedgerLookup.Facts(true, false, LedgerBench.KEY, null));

        Group group = group(0, 3);
        bench.settle();

        assertThat(bench.lookups).isEqualTo(1);
        assertThat(group.outcomes).hasSize(3).containsOnly(Status.UNKNOWN_STATE);
    }

    @Test
    void entriesWaitForCacheSpaceUntilTheyTimeOut() {
        // The cache has space for only some of the entries.
        bench.open(200);

        Group group = group(0, 10);
        bench.world.runFor(Duration.ofSeconds(6));

        int taken = group.outcomes.indexOf(Status.BUSY);
        assertThat(taken).isBetween(1, 9);
        assertThat(group.outcomes.subList(0, taken)).containsOnly(Status.OK);
        assertThat(group.outcomes.subList(taken, 10)).containsOnly(Status.BUSY);
        assertThat(bench.platter.holds(5, taken - 1)).isTrue();
        assertThat(bench.platter.holds(5, taken)).isFalse();
    }

    @Test
    void failsEveryEntryOnJournalFailure() {
        bench.add(5, 0, "p0");
        bench.settle();
        bench.log.failNextSync("no space left on device");

        Group group = group(1, 4);
        bench.settle();

        assertThat(group.outcomes).hasSize(3).containsOnly(Status.IO_ERROR);
    }

    @Test
    void entriesLostInACrashWereNotAcknowledged() {
        bench.add(5, 0, "p0");
        bench.settle();
        bench.log.hold(true);
        Group group = group(1, 4);
        bench.settle();
        // A killed process does not release its buffers.
        groups.clear();

        bench.crashAndRestart();
        LedgerBench.RecordedRead look = bench.read(5, 1);
        bench.settle();

        assertThat(group.outcomes).containsOnlyNulls();
        assertThat(look.status).isEqualTo(Status.NO_SUCH_ENTRY);
    }

    @Test
    void groupsOfOneFrameAreCheckedIndividually() {
        bench = LedgerBench.withFacts(15, new LedgerLookup.Facts(true, true, LedgerBench.KEY, DigestType.CRC32C));
        bench.add(5, 0, "p0");
        bench.add(7, 0, "p0");
        bench.settle();
        ByteBuf damaged = bench.entry(7, 1, 0, "p1");
        damaged.setByte(damaged.writerIndex() - 1, 'q');

        bench.log.hold(true);
        // Ledger 6 is new and has to wait for a metadata lookup. The entries of ledger 7 are added individually.
        List<Group> parts = frame(
                bench.entry(5, 1, 0, "p1"),
                bench.entry(6, 0, -1, "p0"),
                damaged,
                bench.entry(5, 2, 1, "p2"),
                bench.entry(7, 2, 1, "p2"));
        bench.settle();
        LedgerBench.RecordedRead look = bench.read(5, 2);
        bench.settle();
        boolean early = parts.stream().anyMatch(part -> part != parts.get(2) && part.outcomes.get(0) != null);
        bench.log.hold(false);
        bench.settle();

        assertThat(early).isFalse();
        assertThat(look.payload).isEqualTo("p2");
        assertThat(parts)
                .extracting(part -> part.outcomes.get(0))
                .containsExactly(Status.OK, Status.OK, Status.BAD_REQUEST, Status.OK, Status.OK);
        assertThat(bench.platter.holds(5, 1)).isTrue();
        assertThat(bench.platter.holds(6, 0)).isTrue();
        assertThat(bench.platter.holds(7, 1)).isFalse();
        assertThat(bench.platter.holds(5, 2)).isTrue();
        assertThat(bench.platter.holds(7, 2)).isTrue();
    }

    @Test
    void failsEveryGroupOfFrameOnJournalFailure() {
        bench.add(5, 0, "p0");
        bench.add(7, 0, "p0");
        bench.settle();
        bench.log.failNextSync("no space left on device");

        List<Group> parts = frame(bench.entry(5, 1, 0, "p1"), bench.entry(7, 1, 0, "p1"));
        bench.settle();

        assertThat(parts).extracting(part -> part.outcomes.get(0)).containsExactly(Status.IO_ERROR, Status.IO_ERROR);
    }

    /** Adds each entry as a separate group of one shared frame, as the bookie does. */
    private List<Group> frame(ByteBuf... entries) {
        ByteBuf frame = ByteBufAllocator.DEFAULT.directBuffer();
        List<Group> parts = new ArrayList<>();
        groups.add(frame);
        bench.loop.enter(() -> {
            for (ByteBuf entry : entries) {
                frame.writeInt(entry.readableBytes()).writeBytes(entry, entry.readerIndex(), entry.readableBytes());
            }
            int end = frame.writerIndex();
            FrameAppend shared = bench.registry.share(frame);
            int from = 0;
            for (ByteBuf entry : entries) {
                int to = from + EntryGroup.LENGTH_SIZE + entry.readableBytes();
                Group part = new Group(frame.setIndex(from, to), shared, 1, LedgerBench.KEY);
                bench.registry.add(entry.getLong(entry.readerIndex()), part);
                part.retainEntries();
                parts.add(part);
                from = to;
            }
            shared.append();
            frame.setIndex(0, end).release();
            for (ByteBuf entry : entries) {
                entry.release();
            }
        });
        return parts;
    }

    /** An add group that records its results. */
    private static final class Group extends AddGroup {
        // The status of each entry, or null while it is pending.
        final List<@Nullable Status> outcomes;

        Group(ByteBuf entries, @Nullable FrameAppend shared, int count, byte[] key) {
            super(entries, count, shared, key, false);
            outcomes = new ArrayList<>(Collections.nCopies(count, null));
        }

        @Override
        protected void onResult(int from, int number, Status response) {
            for (int i = from; i < from + number; i++) {
                assertThat(outcomes.set(i, response)).as("an earlier answer").isNull();
            }
        }
    }
}
