package io.daybook.stream.archive;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveBlock;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.TailState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * Reads and searches the entries of one copy through the {@link BlockCache}, and holds no memory itself. Confined to
 * the archive's loop.
 */
public final class ArchivedEntries {
    private final BlockCache cache;
    private final StreamId stream;
    private final String copy;
    private volatile long attemptedEnd;

    public ArchivedEntries(Archive archive, StreamId stream, String copy) {
        this.cache = archive.cache();
        this.stream = stream;
        this.copy = copy;
    }

    /**
     * Reads entries up to the end of their block, but at least one. They are not pooled, so they need not be closed.
     */
    public Promise<LedgerEntries> read(long first, int countMax, long bytesMax) {
        attemptedEnd = Long.MAX_VALUE;
        return cache.index(stream, copy).thenCompose(index -> {
            int number = firstBlock(index, block -> endEntry(block) <= first);
            if (number == index.getBlocksCount()) {
                throw new StreamException.DataLost(
                        "copy %s in the archive ends before entry %d".formatted(copy, first));
            }
            ArchiveBlock block = index.getBlocks(number);
            attemptedEnd = endEntry(block);
            return cache.block(index, number).thenApply(content -> {
                List<LedgerEntry> entries = new ArrayList<>();
                ByteBuffer buffer = ByteBuffer.wrap(content);
                long ledgerLength = block.getLedgerLength();
                long bytes = 0;
                for (long entry = block.getFirstEntry(); buffer.hasRemaining() && entries.size() < countMax; entry++) {
                    int length = buffer.getInt();
                    int start = buffer.position();
                    buffer.position(start + length);
                    ledgerLength += length;
                    if (entry >= first) {
                        bytes += length;
                        if (bytes > bytesMax && !entries.isEmpty()) {
                            break;
                        }
                        entries.add(new LedgerEntry(
                                index.getSegment().getLedgerId(),
                                entry,
                                entry - 1,
                                ledgerLength,
                                Unpooled.wrappedBuffer(Arrays.copyOfRange(content, start, start + length))));
                    }
                }
                return new LedgerEntries(entries);
            });
        });
    }

    /**
     * After a read has found damage, returns the first entry that may not be affected. May be called from any thread.
     */
    public long endOfDamage() {
        return attemptedEnd;
    }

    /**
     * Returns the first entry after which the state of the stream no longer satisfies {@code precedes}, or one past the
     * last entry.
     */
    public Promise<Long> search(Predicate<TailState> precedes) {
        return cache.index(stream, copy).thenCompose(index -> {
            int number = Math.min(
                    index.getBlocksCount() - 1,
                    firstBlock(
                            index,
                            block -> precedes.test(new TailState(
                                    block.getEndOffset(),
                                    block.getTimestamp(),
                                    block.getTxid(),
                                    0,
                                    block.getMaxEventTime()))));
            return cache.block(index, number).thenApply(content -> {
                ByteBuf buffer = Unpooled.wrappedBuffer(content);
                long entry = index.getBlocks(number).getFirstEntry();
                while (buffer.isReadable()
                        && precedes.test(
                                TailState.after(RecordFormat.readHeader(buffer.readSlice(buffer.readInt()))))) {
                    entry++;
                }
                return entry;
            });
        });
    }

    private static long endEntry(ArchiveBlock block) {
        return block.getFirstEntry() + block.getEntries();
    }

    private static int firstBlock(ArchiveIndex index, Predicate<ArchiveBlock> precedes) {
        int low = 0;
        int high = index.getBlocksCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (precedes.test(index.getBlocks(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
