package io.daybook.bookie.entrylog;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Groups the entry records of one block into {@link EntryRun}s. Records must be added in the order of the block. */
final class RunCollector {
    private final List<Part> parts = new ArrayList<>();

    private long ledgerId;
    private long[] ids = new long[64];
    private int count;
    private int position;
    private int bytes;

    private record Part(long ledgerId, EntryIds ids, int position, int bytes) {}

    void add(long recordLedgerId, long entryId, int recordPosition, int recordBytes) {
        if (count > 0 && ledgerId != recordLedgerId) {
            finish();
        }
        if (count == 0) {
            ledgerId = recordLedgerId;
            position = recordPosition;
            bytes = 0;
        } else if (count == ids.length) {
            ids = Arrays.copyOf(ids, count * 2);
        }
        ids[count++] = entryId;
        bytes += recordBytes;
    }

    /** Returns whether the most recent record is an entry whose run the next entry can continue. */
    boolean hasOpenRun() {
        return count > 0;
    }

    /** Ends the current run, because the next entry is not adjacent to it. */
    void finish() {
        if (count > 0) {
            parts.add(new Part(ledgerId, EntryIds.of(ids, count), position, bytes));
            count = 0;
        }
    }

    /** Moves the collected runs to {@code runs}, once the location of their block is known. */
    void drainTo(long file, long blockOffset, int blockLength, List<EntryRun> runs) {
        finish();
        for (Part part : parts) {
            runs.add(new EntryRun(part.ledgerId, part.ids, file, blockOffset, blockLength, part.position, part.bytes));
        }
        parts.clear();
    }
}
