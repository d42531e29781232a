package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.EntryLogFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Entries of one ledger that were read from an entry log and verified. An entry that is not in this object may still
 * exist elsewhere. The object owns its buffer, and belongs to the loop that received it.
 */
final class FetchedBlock {
    private final long ledgerId;
    // The entry ids in ascending order.
    private final long[] ids;
    // For each entry, (index of its body in the buffer << 32 | length).
    private final long[] locations;
    private final ByteBuf bytes;
    // The reference bit for the read cache's second-chance eviction.
    private boolean used;

    /** Takes ownership of {@code bytes}. */
    FetchedBlock(long ledgerId, long[] ids, long[] locations, ByteBuf bytes) {
        this.ledgerId = ledgerId;
        this.ids = ids;
        this.locations = locations;
        this.bytes = bytes;
    }

    long ledgerId() {
        return ledgerId;
    }

    long first() {
        return ids[0];
    }

    long last() {
        return ids[ids.length - 1];
    }

    /** Returns the id of the middle entry. A read of this entry triggers read-ahead. */
    long middle() {
        return ids[ids.length / 2];
    }

    /** Returns the approximate memory usage in bytes. */
    long size() {
        return bytes.capacity() + ids.length * 16L + 100;
    }

    boolean contains(long entryId) {
        return Arrays.binarySearch(ids, entryId) >= 0;
    }

    /** Returns the position of an entry in this block, or a negative number if it is absent. */
    int indexOf(long entryId) {
        return Arrays.binarySearch(ids, entryId);
    }

    /** Returns {@code at + 1} if that is the position of {@code entryId}, and otherwise -1. */
    int after(int at, long entryId) {
        return at + 1 < ids.length && ids[at + 1] == entryId ? at + 1 : -1;
    }

    /** Returns the length of the entry at a position. */
    int length(int at) {
        return (int) locations[at];
    }

    /** Returns the index in {@link #bytes} of the record header of the entry at a position. */
    int recordStart(int at) {
        return (int) (locations[at] >>> 32) - EntryLogFormat.RECORD_HEADER_BYTES;
    }

    /** Returns the index in {@link #bytes} just after the entry at a position. */
    int recordEnd(int at) {
        return (int) (locations[at] >>> 32) + length(at);
    }

    /** Returns whether the next record directly follows the one at position {@code at}, which must not be the last. */
    boolean adjacent(int at) {
        return recordEnd(at) == recordStart(at + 1);
    }

    /** Returns the whole buffer, which must not be modified. A caller that keeps a slice must retain it. */
    ByteBuf bytes() {
        return bytes;
    }

    void markUsed() {
        used = true;
    }

    /** Returns a copy of an entry, or null if it is not in this block. */
    @Nullable
    ByteBuf copy(long entryId, ByteBufAllocator buffers) {
        int at = Arrays.binarySearch(ids, entryId);
        if (at < 0) {
            return null;
        }
        used = true;
        int length = (int) locations[at];
        return buffers.buffer(length).writeBytes(bytes, (int) (locations[at] >>> 32), length);
    }

    /** Clears the reference bit, and returns its previous value. */
    boolean getAndClearUsed() {
        boolean was = used;
        used = false;
        return was;
    }

    void release() {
        bytes.release();
    }
}
