package io.daybook.bookie.storage;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.FileRanges;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.index.ReadRange;
import io.daybook.ledger.protocol.RunLayout;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one file that serve a read without being parsed. They are planned from the index alone, as whole runs.
 * The bytes between runs are left out, because they can belong to other ledgers.
 *
 * @param count the number of consecutive entries that may be served
 */
record UnverifiedRead(long file, List<FileRanges.Range> ranges, int count, RunLayout layout) {
    /** A smaller read is better served by a verified one, which can span files and sends no unwanted entries. */
    static final int BYTES_MIN = 128 << 10;
    // Whole runs can fill a request only partly, so this fraction of a small request is enough.
    private static final int REQUEST_DIVISOR = 4;

    /** Plans a read of the entries up to {@code last} from {@code range}, or returns null if it is not worthwhile. */
    static @Nullable UnverifiedRead plan(UnverifiedRecords.Query query, long last, ReadRange range) {
        long end = Math.min(last, range.lastEntry());
        EntryRun head = range.runs().get(0);
        List<FileRanges.Range> ranges = new ArrayList<>();
        long next = head.ids().first();
        long bytes = 0;
        // A read into memory also holds the short gaps between the runs. A long gap costs another read, so it counts
        // too.
        long gapBytes = 0;
        long worthwhileBytes = Math.min(BYTES_MIN, query.bytesMax() / REQUEST_DIVISOR);
        for (EntryRun run : range.runs()) {
            EntryIds ids = run.ids();
            if (next > end || ids.first() != next || ids.last() - ids.first() != ids.count() - 1) {
                break;
            }
            var records = new FileRanges.Range(run.blockOffset() + run.position(), run.bytes());
            if (!query.asFile() && !ranges.isEmpty()) {
                gapBytes += Math.min(
                        FileRanges.GAP_BYTES_MAX,
                        records.position() - ranges.getLast().end());
            }
            if (bytes > 0 && gapBytes + bytes + run.bytes() > query.bytesMax()) {
                // A verified read would fetch this run from the disk, although it cannot send all of it.
                worthwhileBytes = 0;
                break;
            }
            add(ranges, records);
            bytes += run.bytes();
            next = ids.last() + 1;
        }
        boolean singleEntry = next == head.ids().first() + 1;
        if (bytes < worthwhileBytes || bytes > (singleEntry ? query.entryBytesMax() : query.bytesMax())) {
            return null;
        }
        return new UnverifiedRead(
                range.file(),
                ranges,
                (int) (Math.min(end, next - 1) - query.first() + 1),
                new RunLayout((int) (query.first() - head.ids().first()), head.isAdopted()));
    }

    private static void add(List<FileRanges.Range> ranges, FileRanges.Range next) {
        FileRanges.Range previous = ranges.isEmpty() ? null : ranges.getLast();
        if (previous != null && previous.end() == next.position()) {
            ranges.set(ranges.size() - 1, new FileRanges.Range(previous.position(), previous.length() + next.length()));
        } else {
            ranges.add(next);
        }
    }

    /** Lends the ranges of the open file. */
    Promise<UnverifiedRecords> lend(DiskFile opened) {
        return opened.lend(ranges).thenApply(lent -> new UnverifiedRecords(count, layout, null, lent));
    }

    /** Reads the ranges into memory, and then fails unless the file is still {@code listed}, and so was not reused. */
    Promise<UnverifiedRecords> read(DiskFile opened, ByteBufAllocator buffers, BooleanSupplier listed) {
        List<FileRanges.Range> spans = FileRanges.spans(ranges);
        int length = spans.stream().mapToInt(FileRanges.Range::length).sum();
        ByteBuf bytes = buffers.buffer(length);
        Promise<Integer> reading =
                opened.read(spans.get(0).position(), spans.get(0).length(), bytes);
        for (FileRanges.Range span : spans.subList(1, spans.size())) {
            reading = reading.thenCompose(previous -> opened.read(span.position(), span.length(), bytes));
        }
        return reading.thenApply(last -> {
                    if (bytes.readableBytes() < length || !listed.getAsBoolean()) {
                        throw new BookieException.Damaged(opened.path() + " is truncated or deleted", null);
                    }
                    return new UnverifiedRecords(count, layout, withoutGaps(spans, bytes, buffers), null);
                })
                .whenComplete((records, failure) -> bytes.release());
    }

    /** Returns the ranges within {@code bytes}, which holds their spans one after another. Borrows {@code bytes}. */
    private ByteBuf withoutGaps(List<FileRanges.Range> spans, ByteBuf bytes, ByteBufAllocator buffers) {
        CompositeByteBuf records = buffers.compositeBuffer(Math.max(2, ranges.size()));
        int span = 0;
        int spanIndex = 0;
        for (FileRanges.Range range : ranges) {
            if (range.position() >= spans.get(span).end()) {
                spanIndex += spans.get(span++).length();
            }
            int index = spanIndex + (int) (range.position() - spans.get(span).position());
            records.addComponent(true, bytes.retainedSlice(index, range.length()));
        }
        return records;
    }
}
