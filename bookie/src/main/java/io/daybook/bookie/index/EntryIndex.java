package io.daybook.bookie.index;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.entrylog.MalformedLogException;
import io.daybook.bookie.entrylog.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Maps entries to their locations in the entry logs, and stores the state of each ledger. If an entry was written more
 * than once, the copy in the file with the highest number is the current one.
 *
 * <p>Files are added ("published") one at a time, in ascending order. A crash can lose only the most recently published
 * files, so the index always covers a prefix of the files.
 *
 * <p><b>Rows.</b> The index has one row per file, one per ledger, and one per {@link EntryRun} (adjacent entries of one
 * ledger in one block). Runs in different files can overlap, because journal replay and ledger recovery write entries
 * again.
 *
 * <p>To bound the search among overlapping runs, the row of a run R stores a <em>floor</em>. Among all runs whose range
 * covers R's first entry, the floor is the lowest starting entry id. A lookup seeks to the last run that starts at or
 * before the wanted entry, and scans backwards to that run's floor. If no runs overlap, a lookup reads one row.
 *
 * <p><b>Threads.</b> May be used from any loop that may block, but only one loop may modify the index.
 *
 * <p><b>Failures.</b> Methods throw {@link BookieException.Damaged} if rows cannot be read or written. The cause is a
 * {@code DiskFullException} if the only problem is a full disk.
 */
public final class EntryIndex implements AutoCloseable {
    private static final byte FILE = 'F';
    static final byte LEDGER = 'L';
    private static final byte RUN = 'R';
    private static final int RUN_KEY_BYTES = 25;
    // The maximum size of a write batch, which bounds the memory needed to delete a large ledger.
    private static final int CHANGES_MAX = 10_000;

    // Adopted runs are separated by the padding of journal groups and by other records. Reading across a short gap is
    // cheaper than a second read.
    private static final int ADOPTED_GAP_BYTES_MAX = 16 << 10;

    private final Rows rows;

    EntryIndex(Rows rows) {
        this.rows = rows;
    }

    /**
     * Opens an index that is stored in RocksDB in its own directory. A damaged index is emptied. This method blocks.
     *
     * @param memory the limit for RocksDB's caches and buffers
     * @param openFiles the maximum number of files to keep open; RocksDB enforces a small minimum
     * @throws BookieException.Refused if the index cannot be opened for a reason other than damage
     */
    public static EntryIndex rocks(Path directory, DataSize memory, int openFiles) {
        return new EntryIndex(RocksRows.open(directory, memory, Math.min(openFiles, RocksRows.OPEN_FILES_MAX)));
    }

    /** Creates an in-memory index, for simulations. */
    public static EntryIndex heap() {
        return new EntryIndex(new HeapRows());
    }

    /** The decoded row of a run. */
    private record Row(EntryRun run, long floor) {}

    /**
     * The run that holds the current copy of an entry. The run's entries from {@code first} to {@code last} are also
     * known to be current. Its other entries may have newer copies in later files.
     */
    private record CurrentRun(EntryRun run, long first, long last) {}

    private static @Nullable CurrentRun findCurrentRun(Rows.Cursor cursor, long ledgerId, long entryId) {
        cursor.seekBack(runKey(ledgerId, entryId, Long.MAX_VALUE));
        if (!isRunOf(cursor, ledgerId)) {
            return null;
        }
        Row nearest = row(cursor);
        EntryRun best = null;
        // The runs that extend beyond the entry.
        List<EntryRun> runsBeyondEntry = new ArrayList<>();
        for (Row row = nearest; row.run().ids().first() >= nearest.floor(); row = row(cursor)) {
            EntryRun run = row.run();
            if (run.ids().last() > entryId) {
                runsBeyondEntry.add(run);
            }
            if ((best == null || run.file() > best.file()) && run.ids().contains(entryId)) {
                best = run;
            }
            cursor.previous();
            if (!isRunOf(cursor, ledgerId)) {
                break;
            }
        }
        if (best == null) {
            return null;
        }
        boolean noOverlap =
                best == nearest.run() && nearest.floor() == best.ids().first();
        long last = Long.MAX_VALUE;
        for (EntryRun run : runsBeyondEntry) {
            if (run.file() > best.file()) {
                last = Math.min(last, run.ids().ceiling(entryId) - 1);
            }
        }
        return new CurrentRun(best, noOverlap ? best.ids().first() : entryId, last);
    }

    /**
     * Finds the file range to read for an entry, or returns null if no file has the entry. The range covers the entry's
     * run and the runs that directly follow it in the same file, up to entry {@code lastWanted} or about
     * {@code bytesMax} bytes.
     */
    public @Nullable ReadRange find(long ledgerId, long entryId, long lastWanted, long bytesMax) {
        return find(ledgerId, entryId, lastWanted, bytesMax, false);
    }

    /**
     * Finds runs as {@link #find} does, for a caller that reads each run separately. Adopted runs may then be far apart,
     * and a long gap counts towards {@code bytesMax} only as much as a short one. The result includes the run that
     * exceeds {@code bytesMax}.
     */
    public @Nullable ReadRange findScattered(long ledgerId, long entryId, long lastWanted, long bytesMax) {
        return find(ledgerId, entryId, lastWanted, bytesMax, true);
    }

    private @Nullable ReadRange find(long ledgerId, long entryId, long lastWanted, long bytesMax, boolean scattered) {
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            CurrentRun start = findCurrentRun(cursor, ledgerId, entryId);
            if (start == null) {
                return null;
            }
            List<EntryRun> runs = new ArrayList<>();
            runs.add(start.run());
            EntryRun last = start.run();
            long file = last.file();

            long lastEntry = start.last();
            long bytes = last.blockLength();
            for (cursor.seek(runKey(ledgerId, entryId, Long.MAX_VALUE));
                    lastEntry > entryId && isRunOf(cursor, ledgerId);
                    cursor.next()) {
                EntryRun next = row(cursor).run();
                if (next.ids().first()
                        > Math.min(lastEntry, Math.max(lastWanted, last.ids().last()))) {
                    // This run and all later ones start after the wanted entries, and do not overlap the selected runs.
                    break;
                }
                if (next.file() > file) {
                    lastEntry = Math.max(entryId, next.ids().first() - 1);
                    break;
                } else if (next.file() == file) {
                    long gap = next.blockOffset() - last.blockEnd();
                    long added = Math.min(gap, ADOPTED_GAP_BYTES_MAX) + next.blockLength();
                    if (!follows(last, next, scattered ? Long.MAX_VALUE : ADOPTED_GAP_BYTES_MAX)
                            || bytes + (scattered ? 0 : added) > bytesMax) {
                        break;
                    }
                    bytes += added;
                    runs.add(next);
                    last = next;
                } else if (next.ids().first() > last.ids().last()) {
                    // The ledger continues in another file.
                    break;
                }
            }
            return new ReadRange(
                    runs, start.first(), Math.min(lastEntry, last.ids().last()));
        }
    }

    /** Returns whether one read can fetch {@code next} together with {@code previous}, a run of the same file. */
    private static boolean follows(EntryRun previous, EntryRun next, long gapMax) {
        long gap = next.blockOffset() - previous.blockEnd();
        return previous.isAdopted() == next.isAdopted() && gap >= 0 && gap <= (next.isAdopted() ? gapMax : 0);
    }

    /** Returns the ids of all entries of a ledger in ascending order, or an empty array. */
    public long[] entries(long ledgerId) {
        return entries(ledgerId, 0, Long.MAX_VALUE);
    }

    /** Returns the ids of a ledger's entries from {@code first} (not negative) to {@code last}, in ascending order. */
    public long[] entries(long ledgerId, long first, long last) {
        long[] ids = new long[64];
        int count = 0;
        boolean ascending = true;
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            cursor.seekBack(runKey(ledgerId, first, Long.MAX_VALUE));
            long floor = isRunOf(cursor, ledgerId) ? row(cursor).floor() : first;
            for (cursor.seek(runKey(ledgerId, floor, 0)); isRunOf(cursor, ledgerId); cursor.next()) {
                EntryIds run = row(cursor).run().ids();
                if (run.first() > last) {
                    break;
                }
                if (count + run.count() > ids.length) {
                    ids = Arrays.copyOf(ids, Math.max(ids.length * 2, count + run.count()));
                }
                long[] all = ids;
                int[] at = {count};
                run.forEach(id -> {
                    if (id >= first && id <= last) {
                        all[at[0]++] = id;
                    }
                });
                ascending &= count == 0 || at[0] == count || all[count] > all[count - 1];
                count = at[0];
            }
        }
        ids = Arrays.copyOf(ids, count);
        return ascending ? ids : Arrays.stream(ids).sorted().distinct().toArray();
    }

    /** Returns the merged state of a ledger, or null if the ledger is unknown or deleted. */
    public @Nullable LedgerNote ledger(long ledgerId) {
        LedgerRow row = ledgerRow(ledgerId);
        return row == null || row.isDeleted() ? null : row.note();
    }

    /**
     * Returns, in ascending order, up to {@code countMax} ledger ids above {@code after} whose state matches
     * {@code wanted}.
     */
    public long[] ledgers(long after, int countMax, Predicate<LedgerNote> wanted) {
        LongStream.Builder ids = LongStream.builder();
        int[] left = {countMax};
        scanLedgers(after, Integer.MAX_VALUE, note -> {
            if (wanted.test(note)) {
                ids.add(note.ledgerId());
                left[0]--;
            }
            return left[0] > 0;
        });
        return ids.build().toArray();
    }

    /**
     * Passes the state of each ledger above {@code after} to {@code visitor}, in ascending order, until the visitor
     * returns false. Deleted ledgers are skipped.
     *
     * @param rowsMax the maximum number of rows to visit, so that a scan of millions of rows does not hog the loop
     * @return the last ledger id visited, from which to resume, or -1 if there are no more ledgers
     */
    public long scanLedgers(long after, int rowsMax, Predicate<LedgerNote> visitor) {
        try (Rows.Cursor cursor = rowsOf(LEDGER)) {
            long last = -1;
            int left = rowsMax;
            for (cursor.seek(ledgerKey(after + 1));
                    left > 0 && cursor.valid() && cursor.key()[0] == LEDGER;
                    cursor.next()) {
                last = ByteBuffer.wrap(cursor.key()).getLong(1);
                LedgerRow row = LedgerRow.decode(last, cursor.value());
                left = row.isDeleted() || visitor.test(row.note()) ? left - 1 : 0;
            }
            return left > 0 ? -1 : last;
        }
    }

    /**
     * Returns the numbers of the first and last file that may hold data of a ledger, or null if there is none. A file
     * that only records the ledger's deletion does not extend this range.
     */
    public long @Nullable [] filesOf(long ledgerId) {
        LedgerRow row = ledgerRow(ledgerId);
        return row == null ? null : new long[] {row.firstFile(), row.lastFile()};
    }

    private @Nullable LedgerRow ledgerRow(long ledgerId) {
        byte[] value = rows.get(ledgerKey(ledgerId));
        return value == null ? null : LedgerRow.decode(ledgerId, value);
    }

    /** Returns the numbers of the files that are published and not retired, in ascending order. */
    public long[] files() {
        return uses().stream().mapToLong(FileUse::file).toArray();
    }

    /** Returns the highest number of a published file that could not be read completely, or 0 if there is none. */
    public long lastIncomplete() {
        return uses().stream()
                .filter(use -> use.state() == FileUse.State.INCOMPLETE)
                .mapToLong(FileUse::file)
                .max()
                .orElse(0);
    }

    /** Returns the usage of each file that is published and not retired, in ascending order. */
    public List<FileUse> uses() {
        return allUses().stream()
                .filter(use -> use.state() != FileUse.State.RETIRED)
                .toList();
    }

    /** Returns the numbers of the retired files, whose deletion may not have finished. */
    public long[] retired() {
        return allUses().stream()
                .filter(use -> use.state() == FileUse.State.RETIRED)
                .mapToLong(FileUse::file)
                .toArray();
    }

    private List<FileUse> allUses() {
        List<FileUse> uses = new ArrayList<>();
        try (Rows.Cursor cursor = rowsOf(FILE)) {
            for (cursor.seek(new byte[] {FILE}); cursor.valid() && cursor.key()[0] == FILE; cursor.next()) {
                uses.add(FileUse.decode(ByteBuffer.wrap(cursor.key()).getLong(1), cursor.value()));
            }
        }
        return uses;
    }

    /** Adds the bytes that a ledger occupies in each file to {@code bytes}, which is keyed by file number. */
    public void addUses(long ledgerId, Map<Long, Long> bytes) {
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            for (cursor.seek(runKey(ledgerId, 0, 0)); isRunOf(cursor, ledgerId); cursor.next()) {
                EntryRun run = row(cursor).run();
                bytes.merge(run.file(), (long) run.bytes(), Long::sum);
            }
        }
    }

    /** Returns whether the rows have the format of an earlier version, in which case the index must be rebuilt. */
    public boolean outdated() {
        try (Rows.Cursor cursor = rowsOf(FILE)) {
            cursor.seek(new byte[] {FILE});
            return cursor.valid() && cursor.key()[0] == FILE && cursor.value().length == 1;
        }
    }

    /** Returns the ids of the entries in {@code run} that are current, which means that no later file has a copy. */
    public long[] current(EntryRun run) {
        long[] ids = new long[run.ids().count()];
        if (rows.get(runKey(run.ledgerId(), run.ids().first(), run.file())) == null) {
            // The run was removed, for example because its ledger was deleted.
            return new long[0];
        }
        int[] count = {0};
        try (Rows.Cursor cursor = runsOf(run.ledgerId())) {
            @Nullable CurrentRun[] last = {null};
            run.ids().forEach(id -> {
                CurrentRun currentRun = last[0];
                if (currentRun == null
                        || id > currentRun.last()
                        || !currentRun.run().ids().contains(id)) {
                    currentRun = findCurrentRun(cursor, run.ledgerId(), id);
                    last[0] = currentRun;
                }
                if (currentRun != null && currentRun.run().file() == run.file()) {
                    ids[count[0]++] = id;
                }
            });
        }
        return Arrays.copyOf(ids, count[0]);
    }

    /** Returns whether the current copy of any entry of the ledger is in one of {@code files}. */
    public boolean needs(long ledgerId, Set<Long> files) {
        LedgerRow ledger = ledgerRow(ledgerId);
        if (ledger == null
                || files.stream().noneMatch(file -> file >= ledger.firstFile() && file <= ledger.lastFile())) {
            return false;
        }
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            for (cursor.seek(runKey(ledgerId, 0, 0)); isRunOf(cursor, ledgerId); cursor.next()) {
                EntryRun run = row(cursor).run();
                if (files.contains(run.file()) && current(run).length > 0) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Durably removes the runs of files that have no current entries left. The files are reported by {@link #retired}
     * until {@link #dropped} is called.
     */
    public void retire(List<FileContents> files) {
        BatchedChanges batch = new BatchedChanges();
        for (FileContents contents : files) {
            for (EntryRun run : contents.runs()) {
                batch.add(new Rows.Change(runKey(run.ledgerId(), run.ids().first(), run.file()), null));
            }
            batch.add(new Rows.Change(
                    fileKey(contents.file()), new FileUse(contents.file(), FileUse.State.RETIRED, 0, 0).encode()));
        }
        batch.write();
        rows.sync();
    }

    /**
     * Removes the row of a retired file after the file has been deleted.
     *
     * @param deletedLedgers the deleted ledgers whose data is in no remaining file; their rows are removed too
     */
    public void dropped(long file, List<Long> deletedLedgers) {
        BatchedChanges batch = new BatchedChanges();
        deletedLedgers.forEach(ledgerId -> batch.add(new Rows.Change(ledgerKey(ledgerId), null)));
        batch.add(new Rows.Change(fileKey(file), null));
        batch.write();
    }

    /**
     * Adds the contents of a file, whose number must be higher than that of any file published before. The update is
     * atomic, except that the runs of deleted ledgers are removed first, in separate batches.
     */
    public void publish(FileContents contents) {
        List<Rows.Change> changes = new ArrayList<>();
        BatchedChanges removals = new BatchedChanges();
        TreeMap<Long, LedgerNote> ledgers = new TreeMap<>();
        for (LedgerNote note : contents.notes()) {
            ledgers.merge(note.ledgerId(), note, LedgerNote::merge);
        }
        for (EntryRun run : contents.runs()) {
            // A damaged file may contain a ledger's entries but have lost its note.
            ledgers.merge(
                    run.ledgerId(),
                    LedgerNote.empty(run.ledgerId()).withIds(run.ids().last(), -1),
                    LedgerNote::merge);
        }
        TreeMap<Long, Long> previousLastEntries = new TreeMap<>();
        for (LedgerNote note : ledgers.values()) {
            LedgerRow before = ledgerRow(note.ledgerId());
            if (note.deleted()) {
                removals.removeRuns(note.ledgerId());
            }
            LedgerRow after = LedgerRow.join(before, note, contents.file());
            previousLastEntries.put(
                    note.ledgerId(),
                    before == null || before.isDeleted() || note.deleted()
                            ? -1
                            : before.note().lastEntry());
            changes.add(new Rows.Change(ledgerKey(note.ledgerId()), after == null ? null : after.encode()));
        }
        removals.write();
        for (EntryRun run : contents.runs()) {
            Long before = previousLastEntries.get(run.ledgerId());
            long floor = run.ids().first();
            if (before == null || floor <= before) {
                try (Rows.Cursor cursor = runsOf(run.ledgerId())) {
                    floor = adjustFloors(cursor, run, changes);
                }
            }
            changes.add(
                    new Rows.Change(runKey(run.ledgerId(), run.ids().first(), run.file()), value(new Row(run, floor))));
        }
        changes.add(new Rows.Change(
                fileKey(contents.file()), FileUse.published(contents).encode()));
        rows.write(changes);
    }

    /** Lowers the floors of the existing runs that start inside {@code run}, and returns the floor of {@code run}. */
    private static long adjustFloors(Rows.Cursor cursor, EntryRun run, List<Rows.Change> changes) {
        long ledgerId = run.ledgerId();
        long first = run.ids().first();
        long floor = first;
        long before = Long.MIN_VALUE;
        for (cursor.seekBack(runKey(ledgerId, first, Long.MAX_VALUE)); isRunOf(cursor, ledgerId); cursor.previous()) {
            Row row = row(cursor);
            if (before == Long.MIN_VALUE) {
                before = row.floor();
            } else if (row.run().ids().first() < before) {
                break;
            }
            if (row.run().ids().last() >= first) {
                floor = Math.min(floor, row.run().ids().first());
            }
        }
        for (cursor.seek(runKey(ledgerId, first, Long.MAX_VALUE)); isRunOf(cursor, ledgerId); cursor.next()) {
            Row row = row(cursor);
            if (row.run().ids().first() > run.ids().last()) {
                break;
            }
            if (row.floor() > first) {
                changes.add(new Rows.Change(cursor.key(), value(new Row(row.run(), first))));
            }
        }
        return floor;
    }

    /** Writes changes in batches of bounded size. They need not be atomic, because they are repeated after a crash. */
    private final class BatchedChanges {
        private final List<Rows.Change> changes = new ArrayList<>();
        // The bytes freed in each file, by file number.
        private final TreeMap<Long, Long> freed = new TreeMap<>();

        void add(Rows.Change change) {
            changes.add(change);
            if (changes.size() >= CHANGES_MAX) {
                write();
            }
        }

        void removeRuns(long ledgerId) {
            try (Rows.Cursor cursor = runsOf(ledgerId)) {
                for (cursor.seek(runKey(ledgerId, 0, 0)); isRunOf(cursor, ledgerId); cursor.next()) {
                    EntryRun run = row(cursor).run();
                    freed.merge(run.file(), (long) run.bytes(), Long::sum);
                    add(new Rows.Change(cursor.key(), null));
                }
            }
        }

        void write() {
            freed.forEach((file, bytes) -> {
                byte[] value = rows.get(fileKey(file));
                if (value != null) {
                    changes.add(new Rows.Change(
                            fileKey(file),
                            FileUse.decode(file, value).without(bytes).encode()));
                }
            });
            freed.clear();
            if (!changes.isEmpty()) {
                rows.write(changes);
                changes.clear();
            }
        }
    }

    /** Makes all published files durable in the index. */
    public void sync() {
        rows.sync();
    }

    /** Removes all rows. */
    public void clear() {
        rows.clear();
    }

    @Override
    public void close() {
        rows.close();
    }

    // ---- row encoding

    private Rows.Cursor rowsOf(byte kind) {
        return rows.cursor(new byte[] {kind}, new byte[] {(byte) (kind + 1)});
    }

    private Rows.Cursor runsOf(long ledgerId) {
        // Keys are compared as unsigned bytes, so -1 is the highest value.
        return rows.cursor(runKey(ledgerId, 0, 0), runKey(ledgerId, -1, -1));
    }

    private static byte[] fileKey(long number) {
        return ByteBuffer.allocate(9).put(FILE).putLong(number).array();
    }

    private static byte[] ledgerKey(long ledgerId) {
        return ByteBuffer.allocate(9).put(LEDGER).putLong(ledgerId).array();
    }

    private static byte[] runKey(long ledgerId, long first, long file) {
        return ByteBuffer.allocate(RUN_KEY_BYTES)
                .put(RUN)
                .putLong(ledgerId)
                .putLong(first)
                .putLong(file)
                .array();
    }

    private static boolean isRunOf(Rows.Cursor cursor, long ledgerId) {
        if (!cursor.valid()) {
            return false;
        }
        byte[] key = cursor.key();
        return key[0] == RUN && ByteBuffer.wrap(key).getLong(1) == ledgerId;
    }

    /**
     * Encodes a run as {@code first-floor blockOffset blockLength position bytes ids [journalMask]}. Ledger and file are in the key.
     */
    private static byte[] value(Row row) {
        EntryRun run = row.run();
        ByteBuf value = Unpooled.buffer(32);
        Varint.write(value, run.ids().first() - row.floor());
        Varint.write(value, run.blockOffset());
        Varint.write(value, run.blockLength());
        Varint.write(value, run.position());
        Varint.write(value, run.bytes());
        run.ids().writeTo(value);
        if (run.journalMask() != null) {
            value.writeInt(run.journalMask());
        }
        return Arrays.copyOf(value.array(), value.writerIndex());
    }

    private static Row row(Rows.Cursor cursor) {
        ByteBuffer key = ByteBuffer.wrap(cursor.key());
        ByteBuf value = Unpooled.wrappedBuffer(cursor.value());
        try {
            long belowFirst = Varint.read(value);
            long blockOffset = Varint.read(value);
            int blockLength = Varint.readInt(value, Integer.MAX_VALUE);
            int position = Varint.readInt(value, Integer.MAX_VALUE);
            int bytes = Varint.readInt(value, Integer.MAX_VALUE);
            EntryIds ids = EntryIds.readFrom(value);
            Integer mask = value.isReadable(Integer.BYTES) ? Integer.valueOf(value.readInt()) : null;
            EntryRun run =
                    new EntryRun(key.getLong(1), ids, key.getLong(17), blockOffset, blockLength, position, bytes, mask);
            if (ids.first() != key.getLong(9)) {
                throw new MalformedLogException("its first entry id does not match its key");
            }
            return new Row(run, ids.first() - belowFirst);
        } catch (MalformedLogException failure) {
            throw new BookieException.Damaged("a row of the index is malformed: " + failure.getMessage(), failure);
        }
    }
}
