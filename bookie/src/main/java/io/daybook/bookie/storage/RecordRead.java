package io.daybook.bookie.storage;

import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredRecords;
import io.daybook.ledger.protocol.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One multi-entry read. It collects entries at a fixed stride, from the caches where possible and otherwise by
 * sequential disk fetches. It owns the collected buffers until it completes.
 *
 * <p>Entries in a write cache are copied. Adjacent records from a fetched block are passed on as one slice without
 * copying, so the block stays in memory until the response is sent. To prevent a slow client from pinning much more
 * memory than it receives, a response that uses less than an eighth of a block copies the data instead.
 */
final class RecordRead {
    // A slice smaller than this is cheaper to copy than to share.
    private static final int COPIED_RECORD_BYTES = 4096;
    private static final int COPY_BUFFER_BYTES = 64 << 10;
    // The maximum number of slices in one response.
    private static final int PARTS_MAX = 1024;
    // A response shares a block only if it uses at least 1/8 of it.
    private static final int SHARE_RATIO_MAX = 8;

    private final CacheShard shard;
    private final ByteBufAllocator buffers;
    private final Request request;
    private final Promise<StoredRecords> result;
    private final List<ByteBuf> parts = new ArrayList<>();

    // The buffer that copied records are appended to. It is not in parts yet.
    private @Nullable ByteBuf copyBuffer;
    private long next;
    private int count;
    private long bytes;
    private boolean full;
    // The number of bytes that are shared with the current block.
    private int sharedBytes;

    /**
     * The parameters of a read.
     *
     * @param headBytes the per-entry overhead in the response, which counts towards {@code bytesMax}
     * @param ahead whether to read ahead for a sequential reader, which helps clients that request one batch at a time
     */
    record Request(long ledgerId, long first, int stride, int countMax, long bytesMax, int headBytes, boolean ahead) {}

    RecordRead(CacheShard shard, ByteBufAllocator buffers, Request request, Promise<StoredRecords> result) {
        this.shard = shard;
        this.buffers = buffers;
        this.request = request;
        this.result = result;
        this.next = request.first;
    }

    void resume() {
        while (wantsMore()) {
            if (shard.readFromWriteCache(request.ledgerId, next, this)) {
                continue;
            }
            FetchedBlock block = shard.block(request.ledgerId, next, request.ahead);
            if (block == null) {
                fetch();
                return;
            }
            addFromBlock(block, shard.lastBeforeCached(request.ledgerId, next));
        }
        finish();
    }

    private boolean wantsMore() {
        return !full && next >= 0 && count < request.countMax && (count == 0 || bytes < request.bytesMax);
    }

    private void fetch() {
        long steps = request.countMax - count - 1L;
        long last = steps > (Long.MAX_VALUE - next) / request.stride ? Long.MAX_VALUE : next + steps * request.stride;
        shard.fetchRecords(request.ledgerId, next, last, request.bytesMax - bytes, request.ahead, this::fetched);
    }

    private void fetched(
            @Nullable FetchedBlock block,
            boolean current,
            @Nullable ReadOutcome outcome,
            @Nullable BookieException failure) {
        if (block != null) {
            addFromBlock(block, current ? Math.max(next, shard.lastBeforeCached(request.ledgerId, next)) : next);
            resume();
        } else if (count > 0 || outcome instanceof ReadOutcome.Missing) {
            // Return the entries so far. The client's next request encounters the bad entry.
            finish();
        } else if (outcome instanceof ReadOutcome.Damaged damaged) {
            result.completeExceptionally(new BookieException.Damaged(
                    "entry %d of ledger %d cannot be read: %s".formatted(next, request.ledgerId, damaged.reason()),
                    null));
        } else if (failure != null) {
            result.completeExceptionally(failure);
        }
    }

    /** Counts an entry of {@code length} bytes and advances to the next id. Returns false if the entry does not fit. */
    private boolean accept(int length) {
        long size = (long) request.headBytes + length;
        if (count > 0 && bytes + size > request.bytesMax) {
            full = true;
            return false;
        }
        bytes += size;
        count++;
        // An overflow makes the id negative, which ends the read.
        next += request.stride;
        return true;
    }

    /** Adds a copy of an entry from a write cache. Borrows {@code chunk}. */
    void addCopy(ByteBuf chunk, int index, int length) {
        long id = next;
        if (accept(length)) {
            ByteBuf out = copyBufferFor(Records.HEADER_BYTES + length);
            Records.writeHead(out, request.ledgerId, id, length);
            out.writeBytes(chunk, index, length);
        }
    }

    /** Adds entries from {@code block}, which contains the next entry, up to at most entry {@code last}. */
    private void addFromBlock(FetchedBlock block, long last) {
        int partsBefore = parts.size();
        sharedBytes = 0;
        int at = block.indexOf(next);
        // The position of the first record of the current slice.
        int from = at;
        // The position after its last record.
        int end = at;
        while (next <= last && at >= 0 && wantsMore() && accept(block.length(at))) {
            if (at != end || (end > from && !block.adjacent(end - 1))) {
                addSlice(block, from, end - 1);
                from = at;
            }
            end = at + 1;
            at = request.stride == 1 ? block.after(at, next) : block.indexOf(next);
        }
        if (end > from) {
            addSlice(block, from, end - 1);
        }
        if (sharedBytes > 0 && sharedBytes < block.bytes().capacity() / SHARE_RATIO_MAX) {
            copyParts(partsBefore);
        }
    }

    /** Replaces the parts from index {@code from} on with copies, so that they no longer pin a block. */
    private void copyParts(int from) {
        finishCopyBuffer();
        List<ByteBuf> last = parts.subList(from, parts.size());
        List<ByteBuf> copied = List.copyOf(last);
        last.clear();
        for (ByteBuf part : copied) {
            copyBufferFor(part.readableBytes()).writeBytes(part);
            part.release();
        }
    }

    private void addSlice(FetchedBlock block, int from, int to) {
        int start = block.recordStart(from);
        int size = block.recordEnd(to) - start;
        if (size < COPIED_RECORD_BYTES || parts.size() >= PARTS_MAX) {
            copyBufferFor(size).writeBytes(block.bytes(), start, size);
        } else {
            finishCopyBuffer();
            parts.add(block.bytes().retainedSlice(start, size));
            sharedBytes += size;
        }
    }

    private ByteBuf copyBufferFor(int size) {
        ByteBuf current = copyBuffer;
        if (current == null || current.writableBytes() < size) {
            finishCopyBuffer();
            current = buffers.buffer(Math.max(size, count == 1 ? COPIED_RECORD_BYTES : COPY_BUFFER_BYTES));
            copyBuffer = current;
        }
        return current;
    }

    private void finishCopyBuffer() {
        if (copyBuffer != null) {
            parts.add(copyBuffer);
            copyBuffer = null;
        }
    }

    private void finish() {
        finishCopyBuffer();
        if (parts.isEmpty()) {
            result.complete(StoredRecords.NONE);
            return;
        }
        ByteBuf all = parts.get(0);
        if (parts.size() > 1) {
            CompositeByteBuf joined = buffers.compositeBuffer(parts.size());
            joined.addComponents(true, parts);
            all = joined;
        }
        result.complete(new StoredRecords(count, all));
    }
}
