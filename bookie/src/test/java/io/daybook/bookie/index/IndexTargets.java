package io.daybook.bookie.index;

import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.fuzz.Target;
import java.util.ArrayList;
import java.util.List;

/** Fuzz targets for index rows. The first byte of an input selects the row that the remaining bytes replace. */
public final class IndexTargets {
    private static final int LEDGER = 7;

    private IndexTargets() {}

    public static List<Target> all() {
        List<byte[]> samples = new ArrayList<>();
        List<byte[]> keys = new ArrayList<>();
        HeapRows rows = rows();
        try (Rows.Cursor cursor = rows.cursor()) {
            for (cursor.seek(new byte[1]); cursor.valid(); cursor.next()) {
                byte[] sample = new byte[1 + cursor.value().length];
                sample[0] = (byte) keys.size();
                System.arraycopy(cursor.value(), 0, sample, 1, sample.length - 1);
                samples.add(sample);
                keys.add(cursor.key());
            }
        }
        return List.of(Target.of("index-rows", input -> read(keys, input), BookieException.Damaged.class, samples)
                .allocatingUpTo(64 << 20));
    }

    private static HeapRows rows() {
        HeapRows rows = new HeapRows();
        EntryIndex index = new EntryIndex(rows);
        for (int file = 1; file <= 3; file++) {
            EntryRun whole =
                    new EntryRun(LEDGER, EntryIds.of(new long[] {5L * file, 5L * file + 1}, 2), file, 0, 128, 40, 60);
            EntryRun holed = new EntryRun(
                    LEDGER, EntryIds.of(new long[] {5L * file + 2, 5L * file + 9}, 2), file, 128, 128, 40, 60);
            index.publish(new FileContents(
                    file, true, List.of(LedgerNote.key(LEDGER, new byte[] {1, 2})), List.of(whole, holed)));
        }
        return rows;
    }

    private static void read(List<byte[]> keys, byte[] input) {
        if (input.length == 0) {
            return;
        }
        byte[] value = new byte[input.length - 1];
        System.arraycopy(input, 1, value, 0, value.length);
        HeapRows rows = rows();
        rows.write(List.of(new Rows.Change(keys.get((input[0] & 0xFF) % keys.size()), value)));
        EntryIndex index = new EntryIndex(rows);
        index.files();
        index.lastIncomplete();
        index.ledger(LEDGER);
        for (long entry = 4; entry < 20; entry++) {
            index.find(LEDGER, entry, 100, 1 << 20);
        }
        index.entries(LEDGER);
    }
}
