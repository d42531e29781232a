package io.daybook.bookie.journal;

import io.daybook.bookie.DurableLog.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the runs of one group while its records are added, and measures how much of the group is bulk data.
 *
 * <p>An <em>extent</em> is a maximal sequence of adjacent entries of one ledger. Long extents can be read efficiently
 * without being sorted by a flush. An extent consists of one or more runs, which are the unit of reading and indexing.
 *
 * <p>Thread safety: confined to the journal loop.
 */
final class GroupRuns {
    // The size of an entry log block, so that a read of one entry costs the same in both formats.
    private static final int RUN_BYTES_MAX = 64 << 10;
    private static final int LONG_EXTENT_BYTES = 32 << 10;

    private final int longExtentBytes;
    private final List<JournalRun> runs = new ArrayList<>();

    // The file offset of the group, or -1 if the group is only measured.
    private long groupOffset = -1;
    private int bulkBytes;

    // The ledger of the most recent entry, which may be in an earlier group.
    private long ledgerId = -1;
    private int extentBytes;

    // The current run, which is empty if count is 0.
    private int count;
    private int position;
    private int length;
    private long firstEntry;
    private long lastEntry;
    private int generation;
    // Whether the entry before the current run belongs to the same ledger.
    private boolean continuesLedger;

    /** Creates an instance for groups of up to {@code groupBytesMax} bytes. */
    GroupRuns(int groupBytesMax) {
        this.longExtentBytes = Math.min(LONG_EXTENT_BYTES, groupBytesMax / 16);
    }

    /** Starts a group that will be written to {@code file} next. Runs are collected only for a bulk file. */
    void startGroup(JournalFile file) {
        groupOffset = file.isBulk() ? file.position().offset() : -1;
        bulkBytes = 0;
        runs.clear();
    }

    /** Accounts for a record of {@code bytes} bytes, including its header, at index {@code at} of the group. */
    void add(PendingAppend append, long ledger, long entry, int at, int bytes) {
        if (append.kind != Kind.ENTRY) {
            endExtent();
            return;
        }
        if (ledger != ledgerId) {
            endExtent();
        } else if (entry <= lastEntry || append.generation != generation || length + bytes > RUN_BYTES_MAX) {
            endRun();
        }
        if (count == 0) {
            continuesLedger = ledger == ledgerId;
            ledgerId = ledger;
            firstEntry = entry;
            generation = append.generation;
            position = at;
        }
        lastEntry = entry;
        count++;
        length += bytes;
        extentBytes += bytes;
    }

    /** Ends the current extent. Must also be called after the last record of a group. */
    void endExtent() {
        endRun();
        if (extentBytes >= longExtentBytes) {
            bulkBytes += extentBytes;
        }
        extentBytes = 0;
    }

    private void endRun() {
        // A flush copies the entries of short runs, and thereby sorts them. A short run that continues its ledger is
        // kept, because copying it would interrupt a sequential read.
        if (count > 0 && groupOffset >= 0 && (continuesLedger || length >= longExtentBytes / 2)) {
            runs.add(
                    new JournalRun(ledgerId, firstEntry, lastEntry, count, groupOffset + position, length, generation));
        }
        count = 0;
        length = 0;
    }

    /** Returns the number of bytes of the group that are in long extents. */
    int bulkBytes() {
        return bulkBytes;
    }

    /** Returns the runs of the group. The list is valid until the next group starts. */
    List<JournalRun> runs() {
        return runs;
    }
}
