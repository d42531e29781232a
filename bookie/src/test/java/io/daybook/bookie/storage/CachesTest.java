package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.DirectMemory;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

final class CachesTest {
    private static final UnpooledByteBufAllocator BUFFERS = new UnpooledByteBufAllocator(false);

    @Property(tries = 100)
    void entryTableAgreesWithTreeMap(@ForAll @Size(max = 3000) List<@LongRange(min = 0, max = 2000) Long> ids) {
        EntryTable table = new EntryTable();
        TreeMap<Long, Long> model = new TreeMap<>();
        long place = 0;
        for (long id : ids) {
            table.put(id, place);
            model.put(id, place++);
        }

        assertThat(table.size()).isEqualTo(model.size());
        assertThat(table.last()).isEqualTo(model.isEmpty() ? -1 : model.lastKey());
        for (long id = 0; id <= 2000; id++) {
            assertThat(table.find(id)).isEqualTo(model.getOrDefault(id, -1L));
            Long next = model.ceilingKey(id);
            assertThat(table.gapEnd(id)).isEqualTo(next == null ? Long.MAX_VALUE : next - 1);
        }
        List<Long> walked = new ArrayList<>();
        EntryTable.Cursor walk = table.new Cursor();
        while (walk.next()) {
            walked.add(walk.id());
            assertThat(walk.location()).isEqualTo(model.get(walk.id()));
        }
        assertThat(walked).containsExactlyElementsOf(model.keySet());
    }

    @Test
    void entryTableAcceptsAnyOrderInBoundedTime() {
        for (int way = 0; way < 2; way++) {
            EntryTable table = new EntryTable();
            for (int i = 0; i < 200_000; i++) {
                table.put(way == 0 ? i : 200_000 - i, i);
            }
            assertThat(table.size()).isEqualTo(200_000);
            assertThat(table.find(100_000)).isEqualTo(100_000);
        }
    }

    @Test
    void writeCacheStaysWithinBudgetAndReturnsAllMemory() {
        ChunkPool pool = new ChunkPool(256 << 10);
        for (int round = 0; round < 20; round++) {
            WriteCache cache = new WriteCache(pool);
            // Alternate between many small entries and a few that span chunks.
            int size = round % 2 == 0 ? 0 : 40_000;
            int entry = 0;
            while (cache.put(7, entry, Unpooled.wrappedBuffer(body(7, entry, 1, size)))) {
                entry++;
            }
            assertThat(entry).isGreaterThan(2);
            assertThat(pool.usedBytes()).isBetween(128L << 10, 257L << 10);
            cache.recycle();
            assertThat(pool.usedBytes()).isZero();
        }
    }

    @Property(tries = 50)
    void writeCacheKeepsEntriesOfAnySize(@ForAll @Size(max = 60) List<@IntRange(max = 70_000) Integer> sizes) {
        // Chunks have 16 KiB, so some entries span several.
        WriteCache cache = new WriteCache(new ChunkPool(256 << 10));
        List<byte[]> kept = new ArrayList<>();
        for (int size : sizes) {
            byte[] body = body(7, kept.size(), 1, size);
            if (cache.put(7, kept.size(), Unpooled.wrappedBuffer(body))) {
                kept.add(body);
            }
        }

        for (int entry = 0; entry < kept.size(); entry++) {
            ByteBuf copy = cache.copy(7, entry, BUFFERS);
            assertThat(copy).isEqualTo(Unpooled.wrappedBuffer(kept.get(entry)));
            ReferenceCountUtil.release(copy);
        }
    }

    @Test
    void largeEntriesFillAWriteCacheWithoutDiscardingDirectMemory() {
        ChunkPool pool = new ChunkPool(16 << 20);
        // With its header, the record is slightly larger than a chunk.
        ByteBuf body = Unpooled.wrappedBuffer(body(7, 0, 1, 1 << 20));
        long before = DirectMemory.used();
        for (int round = 0; round < 5; round++) {
            WriteCache cache = new WriteCache(pool);
            int entries = 0;
            while (cache.put(7, entries, body)) {
                entries++;
            }

            assertThat(entries).isEqualTo(14);
            assertThat(DirectMemory.used() - before).isLessThan(24 << 20);
            cache.recycle();
        }
    }

    @Test
    void writeCacheAcceptsOversizedEntryIfItHoldsOnlyNotes() {
        WriteCache cache = new WriteCache(new ChunkPool(64 << 10));
        cache.note(LedgerNote.fence(8));

        assertThat(cache.put(7, 0, Unpooled.wrappedBuffer(body(7, 0, 1, 100_000))))
                .isTrue();
        assertThat(cache.put(7, 1, Unpooled.wrappedBuffer(body(7, 1, 1, 0)))).isFalse();
    }

    @Test
    void readCacheEvictsOldestUnusedBlockAndReleasesItOnce() {
        ReadCache cache = new ReadCache(4000);
        List<ByteBuf> all = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            ByteBuf bytes = Unpooled.buffer(1000).writeZero(1000);
            all.add(bytes);
            cache.add(new FetchedBlock(7, new long[] {i}, new long[] {10}, bytes));
            assertThat(cache.bytes()).isLessThanOrEqualTo(4000);
            // The first block is read each time, so it must not be evicted.
            ByteBuf first = cache.copy(7, 0, BUFFERS);
            assertThat(first).isNotNull();
            first.release();
        }
        assertThat(cache.find(7, 1)).isNull();
        assertThat(cache.find(7, 9)).isNotNull();
        cache.invalidateEntry(7, 9);
        assertThat(cache.find(7, 9)).isNull();
        // This block is larger than the cache.
        cache.add(new FetchedBlock(7, new long[] {99}, new long[] {10}, add(all, 5000)));
        cache.clear();

        assertThat(cache.bytes()).isZero();
        assertThat(all).allMatch(bytes -> bytes.refCnt() == 0);
    }

    private static ByteBuf add(List<ByteBuf> all, int size) {
        ByteBuf bytes = Unpooled.buffer(size);
        all.add(bytes);
        return bytes;
    }
}
