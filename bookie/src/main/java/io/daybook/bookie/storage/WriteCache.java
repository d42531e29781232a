package io.daybook.bookie.storage;

import static io.daybook.bookie.entrylog.EntryLogFormat.RECORD_HEADER_BYTES;

import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the entries and ledger state that were written since the last flush began. Entries are stored in large chunks
 * of direct memory, with one {@link EntryTable} per ledger that locates them.
 *
 * <p>Entries are stored in the entry log's record format, so that a flush can copy adjacent ones in bulk. A record that
 * is larger than a chunk spans several chunks. The memory comes from the loop's {@link ChunkPool}.
 *
 * <p>Thread safety: belongs to its owner loop until it is frozen for a flush. From then on it is immutable, and both
 * the owner loop and the flush loop read it, until the owner calls {@link #recycle}.
 */
final class WriteCache {
    /** The estimated heap usage per ledger. */
    private static final int LEDGER_BYTES = 300;

    private static final int LAC_OFFSET = 16;

    private final ChunkPool pool;
    // The chunks acquired from the pool.
    private final List<ByteBuf> taken = new ArrayList<>();
    // The buffers that locations refer to: the pooled chunks, plus a composite view of each oversized record.
    private final List<ByteBuf> chunks = new ArrayList<>();
    private final Map<Long, CachedLedger> ledgers = new LinkedHashMap<>();

    // The number of free bytes at the end of the last chunk.
    private int rest;
    private long bytes;
    private long heapBytes;

    // The most recently used ledger, which is usually also the target of the next add.
    private long recentId = -1;
    private @Nullable CachedLedger recent;

    WriteCache(ChunkPool pool) {
        this.pool = pool;
    }

    /** The cached entries and state of one ledger. */
    static final class CachedLedger extends EntryTable {
        private final long ledgerId;
        // The merged state updates. The last entry id and the LAC of the entries are tracked separately.
        private @Nullable LedgerNote note;
        private long maxLac = -1;

        CachedLedger(long ledgerId) {
            this.ledgerId = ledgerId;
        }

        /** Returns whether the ledger was deleted, which voids all data from before this cache. */
        boolean forgotten() {
            return note != null && note.forgotten();
        }

        /** Returns whether the cache holds nothing for the ledger except its deletion. */
        boolean isDeleted() {
            return forgotten() && size() == 0 && note().withoutForgotten().isEmpty();
        }

        /** Returns the ledger's cached state, including its last entry id and LAC. */
        LedgerNote note() {
            return (note == null ? LedgerNote.nothing(ledgerId) : note).withIds(last(), maxLac);
        }
    }

    boolean isEmpty() {
        return ledgers.isEmpty();
    }

    /** Returns the memory usage in bytes. */
    long bytes() {
        return bytes + heapBytes;
    }

    /** Copies an entry into the cache, or returns false if the cache is full. Borrows {@code body}. */
    boolean put(long ledgerId, long entryId, ByteBuf body) {
        int length = body.readableBytes();
        if (pool.full() && bytes() > 0) {
            return false;
        }
        long place = allocate(RECORD_HEADER_BYTES + length);
        if (place < 0) {
            return false;
        }
        CachedLedger ledger = ledger(ledgerId);
        ByteBuf records = chunk(place);
        EntryLogFormat.putEntryHeader(records, index(place), ledgerId, entryId, length);
        records.setBytes(index(place) + RECORD_HEADER_BYTES, body, body.readerIndex(), length);
        ledger.put(entryId, place);
        if (length >= LAC_OFFSET + 8) {
            ledger.maxLac = Math.max(ledger.maxLac, body.getLong(body.readerIndex() + LAC_OFFSET));
        }
        takeHeap(EntryTable.BYTES_PER_ENTRY);
        return true;
    }

    /** Allocates space for a record of {@code size} bytes, and returns its location, or -1 if the cache is full. */
    private long allocate(int size) {
        if (size > rest) {
            if (size > pool.chunkBytes()) {
                return placeAcross(size);
            }
            if (!pool.hasRoom(size)) {
                return -1;
            }
            chunks.add(nextChunk());
        }
        int at = pool.chunkBytes() - rest;
        rest -= size;
        return (long) (chunks.size() - 1) << 32 | at;
    }

    /** Allocates space for an oversized record, in the remainder of the last chunk and in new chunks. */
    private long placeAcross(int size) {
        if (!pool.hasRoom(size - rest)) {
            return -1;
        }
        List<ByteBuf> parts = new ArrayList<>();
        if (rest > 0) {
            parts.add(lastChunk().slice(pool.chunkBytes() - rest, rest));
        }
        for (int missing = size - rest; missing > 0; missing -= pool.chunkBytes()) {
            int part = Math.min(missing, pool.chunkBytes());
            parts.add(nextChunk().slice(0, part));
            rest -= part;
        }
        chunks.add(Unpooled.wrappedBuffer(parts.size(), parts.toArray(ByteBuf[]::new)));
        chunks.add(lastChunk());
        return (long) (chunks.size() - 2) << 32;
    }

    private ByteBuf nextChunk() {
        taken.add(pool.take());
        rest = pool.chunkBytes();
        bytes += rest;
        return lastChunk();
    }

    private ByteBuf lastChunk() {
        return taken.get(taken.size() - 1);
    }

    /** Applies an update to a ledger's state. */
    void note(LedgerNote news) {
        CachedLedger ledger = ledger(news.ledgerId());
        if (news.forgotten()) {
            ledger.clear();
            ledger.maxLac = -1;
        }
        int before = ledger.note == null ? 0 : ledger.note.heapBytes();
        ledger.note = ledger.note == null ? news : ledger.note.then(news);
        takeHeap(ledger.note.heapBytes() - before);
    }

    private void takeHeap(long more) {
        heapBytes += more;
        pool.takeHeap(more);
    }

    private CachedLedger ledger(long ledgerId) {
        if (ledgerId == recentId && recent != null) {
            return recent;
        }
        CachedLedger ledger = ledgers.get(ledgerId);
        if (ledger == null) {
            ledger = new CachedLedger(ledgerId);
            ledgers.put(ledgerId, ledger);
            takeHeap(LEDGER_BYTES);
        }
        recentId = ledgerId;
        recent = ledger;
        return ledger;
    }

    @Nullable
    CachedLedger find(long ledgerId) {
        return ledgers.get(ledgerId);
    }

    /** Returns the ids of all ledgers in this cache, in ascending order. */
    long[] ledgerIds() {
        return ledgers.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    }

    /** Returns a copy of an entry, or null if it is not in this cache. */
    @Nullable
    ByteBuf copy(long ledgerId, long entryId, ByteBufAllocator buffers) {
        CachedLedger ledger = ledgers.get(ledgerId);
        long place = ledger == null ? -1 : ledger.find(entryId);
        if (place < 0) {
            return null;
        }
        ByteBuf records = chunk(place);
        int record = index(place);
        int length = EntryLogFormat.recordLength(records, record);
        return buffers.buffer(length).writeBytes(records, record + RECORD_HEADER_BYTES, length);
    }

    /** Passes an entry to {@code read}, which copies it. Returns false if the entry is not in this cache. */
    boolean give(long ledgerId, long entryId, RecordRead read) {
        CachedLedger ledger = ledgers.get(ledgerId);
        long place = ledger == null ? -1 : ledger.find(entryId);
        if (place < 0) {
            return false;
        }
        ByteBuf records = chunk(place);
        int record = index(place);
        read.give(records, record + RECORD_HEADER_BYTES, EntryLogFormat.recordLength(records, record));
        return true;
    }

    /** Returns the chunk that contains the record at a location. */
    ByteBuf chunk(long place) {
        return chunks.get((int) (place >>> 32));
    }

    /** Returns the index of the record within its chunk. */
    static int index(long place) {
        return (int) place;
    }

    /** Returns the memory to the pool, after which the cache must not be used. Must be called on the owner loop. */
    void recycle() {
        pool.giveHeap(heapBytes);
        taken.forEach(pool::give);
        taken.clear();
        chunks.clear();
    }
}
