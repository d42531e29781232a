package io.daybook.bookie;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores a bookie's entries and the state of each ledger, first in the write cache and then in entry logs and the
 * index.
 *
 * <p>A write to the store is not durable until the next flush. The caller therefore also appends the write to the
 * {@link DurableLog}, which is replayed into the store after a crash. Writing an entry again replaces the stored copy.
 *
 * <p>Thread safety: all calls for a ledger must come from the loop that owns the ledger. Promises complete on that
 * loop.
 */
public interface EntryStore {

    /** Loads the state of a ledger, or completes with null if the store does not know the ledger. */
    Promise<@Nullable StoredLedger> load(long ledgerId, Loop owner);

    /**
     * Stores the state of a ledger, which {@link #load} sees immediately. Its {@code lastEntry} and {@code maxLac} need
     * not be accurate, because the store derives them from the entries.
     */
    void putState(long ledgerId, StoredLedger state, Loop owner);

    /**
     * Copies an entry into the write cache, where it is readable immediately. Borrows {@code body}.
     *
     * @return false, without storing anything, if the cache is full until a flush completes
     */
    boolean put(long ledgerId, long entryId, ByteBuf body, Loop owner);

    /** Returns an entry if it is in memory, and otherwise null. The caller must release the buffer. */
    @Nullable
    ByteBuf cached(long ledgerId, long entryId, Loop owner);

    /** Reads an entry from memory or disk. */
    Promise<ReadOutcome> read(long ledgerId, long entryId, Loop owner);

    /**
     * Reads consecutive entries from {@code firstEntry} up to the first gap. Returns at most {@code countMax} entries
     * and about {@code bytesMax} bytes, but the first entry regardless of its size. The list is empty if the first
     * entry is missing. Fails with {@link BookieException.Damaged} if the first entry cannot be read. The caller must
     * release the buffers.
     */
    Promise<List<ByteBuf>> readBatch(long ledgerId, long firstEntry, int countMax, long bytesMax, Loop owner);

    /**
     * Reads the entries {@code firstEntry}, {@code firstEntry + stride} and so on, under the rules of
     * {@link #readBatch}. Returns them in their stored format, without copying if possible. {@code bytesMax} includes
     * the header of each stored record. The caller must release the result.
     */
    Promise<StoredRecords> readRecords(
            long ledgerId, long firstEntry, int stride, int countMax, long bytesMax, Loop owner);

    /**
     * Reads consecutive entries through the page cache, without parsing or verifying them. Completes with null, and never
     * fails, if they are few, not flushed, missing or unreadable; the caller then uses {@link #readRecords}.
     */
    default Promise<@Nullable UnverifiedRecords> readUnverified(UnverifiedRecords.Query query, Loop owner) {
        return owner.completed(null);
    }

    /** Lists the ids of a ledger's entries in ascending order, or completes with null if the ledger is unknown. */
    Promise<long @Nullable []> entries(long ledgerId, Loop owner);

    /**
     * Lists the ids of a ledger's entries from {@code first} to {@code last} inclusive, in ascending order, or
     * completes with null if the ledger is unknown.
     */
    default Promise<long @Nullable []> entries(long ledgerId, long first, long last, Loop owner) {
        return entries(ledgerId, owner)
                .thenApply(all -> all == null
                        ? null
                        : Arrays.stream(all)
                                .filter(id -> id >= first && id <= last)
                                .toArray());
    }

    /** Removes a ledger from memory immediately, and from disk with the next flush. */
    void remove(long ledgerId, Loop owner);
}
