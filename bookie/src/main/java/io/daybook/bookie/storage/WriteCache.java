package io.daybook.bookie.storage;

import static io.daybook.bookie.entrylog.EntryLogFormat.RECORD_HEADER_BYTES;

import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.List;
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
    private final List<ByteBuf> pooledChunks = new ArrayList<>();
    // The buffers that locations refer to: the pooled chunks, plus a composite view of each oversized record.
    private final List<ByteBuf> chunks = new ArrayList<>();
    private final LongObjectMap<CachedLedger> ledgers = new LongObjectHashMap<>();

    // The number of free bytes at the end of the last chunk.
    private int chunkRemaining;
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

        /**
         * Returns whether this cache records a deletion of the ledger. All data from before this cache is then
         * obsolete.
         */
        boolean hasDeletion() {
            return note != null && note.deleted();
        }

        /** Returns whether the cache holds nothing for the ledger except its deletion. */
        boolean isDeleted() {
            return hasDeletion() && size() == 0 && note().withoutDeletion().isEmpty();
        }

        /** Returns the ledger's cached state, including its last entry id and LAC. */
        LedgerNote note() {
            return (note == null ? LedgerNote.empty(ledgerId) : note).withIds(last(), maxLac);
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
        long location = allocate(RECORD_HEADER_BYTES + length);
        if (location < 0) {
            return false;
        }
        CachedLedger ledger = ledger(ledgerId);
        ByteBuf records = chunk(location);
        EntryLogFormat.putEntryHeader(records, index(location), ledgerId, entryId, length);
        records.setBytes(index(location) + RECORD_HEADER_BYTES, body, body.readerIndex(), length);
        ledger.put(entryId, location);
        if (length >= LAC_OFFSET + 8) {
            ledger.maxLac = Math.max(ledger.maxLac, body.getLong(body.readerIndex() + LAC_OFFSET));
        }
        chargeHeap(EntryTable.BYTES_PER_ENTRY);
        return true;
    }

    /** Allocates space for a record of {@code size} bytes, and returns its location, or -1 if the cache is full. */
    private long allocate(int size) {
        if (size > chunkRemaining) {
            if (size > pool.chunkBytes()) {
                return allocateSpanning(size);
            }
            if (!pool.hasSpace(size)) {
                return -1;
            }
            chunks.add(nextChunk());
        }
        int at = pool.chunkBytes() - chunkRemaining;
        chunkRemaining -= size;
        return (long) (chunks.size() - 1) << 32 | at;
    }

    /** Allocates space for an oversized record, in the remainder of the last chunk and in new chunks. */
    private long allocateSpanning(int size) {
        if (!pool.hasSpace(size - chunkRemaining)) {
            return -1;
        }
        List<ByteBuf> parts = new ArrayList<>();
        if (chunkRemaining > 0) {
            parts.add(lastChunk().slice(pool.chunkBytes() - chunkRemaining, chunkRemaining));
        }
        for (int missing = size - chunkRemaining; missing > 0; missing -= pool.chunkBytes()) {
            int part = Math.min(missing, pool.chunkBytes());
            parts.add(nextChunk().slice(0, part));
            chunkRemaining -= part;
        }
        chunks.add(Unpooled.wrappedBuffer(parts.size(), parts.toArray(ByteBuf[]::new)));
        chunks.add(lastChunk());
        return (long) (chunks.size() - 2) << 32;
    }

    private ByteBuf nextChunk() {
        pooledChunks.add(pool.acquire());
        chunkRemaining = pool.chunkBytes();
        bytes += chunkRemaining;
        return lastChunk();
    }

    private ByteBuf lastChunk() {
        return pooledChunks.getLast();
    }

    /** Applies an update to a ledger's state. */
    void note(LedgerNote update) {
        CachedLedger ledger = ledger(update.ledgerId());
        if (update.deleted()) {
            ledger.clear();
            ledger.maxLac = -1;
        }
        int before = ledger.note == null ? 0 : ledger.note.heapBytes();
        ledger.note = ledger.note == null ? update : ledger.note.merge(update);
        chargeHeap(ledger.note.heapBytes() - before);
    }

    private void chargeHeap(long more) {
        heapBytes += more;
        pool.chargeHeap(more);
    }

    private CachedLedger ledger(long ledgerId) {
        if (ledgerId == recentId && recent != null) {
            return recent;
        }
        CachedLedger ledger = ledgers.get(ledgerId);
        if (ledger == null) {
            ledger = new CachedLedger(ledgerId);
            ledgers.put(ledgerId, ledger);
            chargeHeap(LEDGER_BYTES);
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
        long location = ledger == null ? -1 : ledger.find(entryId);
        if (location < 0) {
            return null;
        }
        ByteBuf records = chunk(location);
        int record = index(location);
        int length = EntryLogFormat.recordLength(records, record);
        return buffers.buffer(length).writeBytes(records, record + RECORD_HEADER_BYTES, length);
    }

    /** Passes an entry to {@code read}, which copies it. Returns false if the entry is not in this cache. */
    boolean copyTo(long ledgerId, long entryId, RecordRead read) {
        CachedLedger ledger = ledgers.get(ledgerId);
        long location = ledger == null ? -1 : ledger.find(entryId);
        if (location < 0) {
            return false;
        }
        ByteBuf records = chunk(location);
        int record = index(location);
        read.addCopy(records, record + RECORD_HEADER_BYTES, EntryLogFormat.recordLength(records, record));
        return true;
    }

    /** Returns the chunk that contains the record at a location. */
    ByteBuf chunk(long location) {
        return chunks.get((int) (location >>> 32));
    }

    /** Returns the index of the record within its chunk. */
    static int index(long location) {
        return (int) location;
    }

    /** Returns the memory to the pool, after which the cache must not be used. Must be called on the owner loop. */
    void recycle() {
        pool.releaseHeap(heapBytes);
        pooledChunks.forEach(pool::recycle);
        pooledChunks.clear();
        chunks.clear();
    }
}
