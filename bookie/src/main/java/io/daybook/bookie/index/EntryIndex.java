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
 * Tells where entries stand in the entry-log files, and what is known of each ledger. Where an entry was written twice, the file with the larger number counts.
 *
 * <p>It is filled file by file. After a crash the files published last may be unknown again, never others: what is known is always that of the first files.
 *
 * <p><b>Threads.</b> Safe from loops that may block; one of them publishes and clears. Throws {@link BookieException.Damaged} if rows cannot be
 * read or changed; its cause is a DiskFullException where only room is missing.
 *
 * <p><b>Rows.</b> There is one per file, one per ledger, one per run.
 * <p>Runs of different files can overlap, since entries are written again by a replay or a recovery. Each run's row therefore tells its <em>floor</em>:
 * the smallest first entry of all runs that reach over its own first entry. A look-up goes to the last run that starts at or before the entry,
 * and back to that run's floor, which without overlap is the same row.
 */
public final class EntryIndex implements AutoCloseable {
    private static final byte FILE = 'F';
    static final byte LEDGER = 'L';
    private static final byte RUN = 'R';
    private static final int RUN_KEY_BYTES = 25;
    private static final int CHANGES_MAX = 10_000; // of one step, so that a large ledger needs no large one

    private final Rows rows;

    EntryIndex(Rows rows) {
        this.rows = rows;
    }

    /**
     * In RocksDB, in a folder of its own; blocks. A damaged one is emptied; fails with {@link BookieException.Refused} if it cannot be used for another reason.
     *
     * @param memory bounds what it caches and buffers
     * @param openFiles most files that it keeps open, as far as that is more than the few without which it does not work
     */
    public static EntryIndex rocks(Path folder, DataSize memory, int openFiles) {
        return new EntryIndex(RocksRows.open(folder, memory, Math.min(openFiles, RocksRows.OPEN_FILES_MAX)));
    }

    /** On the heap, for simulations. */
    public static EntryIndex heap() {
        return new EntryIndex(new HeapRows());
    }

    /** A run as its row tells it. */
    private record Row(EntryRun run, long floor) {}

    /** The run that counts for an entry; only its entries from {@code first} to {@code last} are known to count as well. */
    private record Winner(EntryRun run, long first, long last) {}

    private static @Nullable Winner newest(Rows.Cursor cursor, long ledgerId, long entryId) {
        cursor.seekBack(runKey(ledgerId, entryId, Long.MAX_VALUE));
        if (!isRunOf(cursor, ledgerId)) {
            return null;
        }
        Row nearest = row(cursor);
        EntryRun best = null;
        List<EntryRun> reaching = new ArrayList<>(); // beyond the entry
        for (Row row = nearest; row.run().ids().first() >= nearest.floor(); row = row(cursor)) {
            EntryRun run = row.run();
            if (run.ids().last() > entryId) {
                reaching.add(run);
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
        boolean alone = best == nearest.run() && nearest.floor() == best.ids().first();
        long last = Long.MAX_VALUE;
        for (EntryRun run : reaching) {
            if (run.file() > best.file()) {
                last = Math.min(last, run.ids().from(entryId) - 1);
            }
        }
        return new Winner(best, alone ? best.ids().first() : entryId, last);
    }

    /**
     * The run that holds an entry, and the runs that follow it directly in the same file, up to about {@code bytesMax} of file and as long as they hold entries
     * up to {@code lastWanted}; null if no file has the entry.
     */
    public @Nullable ReadRange find(long ledgerId, long entryId, long lastWanted, long bytesMax) {
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            Winner start = newest(cursor, ledgerId, entryId);
            if (start == null) {
                return null;
            }
            List<EntryRun> runs = new ArrayList<>();
            runs.add(start.run());
            EntryRun last = start.run();
            long file = last.file();
            long length = last.blockLength();
            long lastEntry = start.last();
            for (cursor.seek(runKey(ledgerId, entryId, Long.MAX_VALUE));
                    lastEntry > entryId && isRunOf(cursor, ledgerId);
                    cursor.next()) {
                EntryRun next = row(cursor).run();
                if (next.ids().first()
                        > Math.min(lastEntry, Math.max(lastWanted, last.ids().last()))) {
                    break; // nor can a later one overlap what is taken
                }
                if (next.file() > file) {
                    lastEntry = Math.max(entryId, next.ids().first() - 1);
                    break;
                } else if (next.file() == file) {
                    length += next.blockLength();
                    if (next.blockOffset() != last.blockEnd() || length > bytesMax) {
                        break;
                    }
                    runs.add(next);
                    last = next;
                } else if (next.ids().first() > last.ids().last()) {
                    break; // the ledger goes on in another file
                }
            }
            return new ReadRange(
                    runs, start.first(), Math.min(lastEntry, last.ids().last()));
        }
    }

    /** Ids of all entries of a ledger, ascending; empty if there is none. */
    public long[] entries(long ledgerId) {
        return entries(ledgerId, 0, Long.MAX_VALUE);
    }

    /** Those from {@code first}, 0 or more, to {@code last}. */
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

    /** All notes of a ledger joined, or null if there is none. */
    public @Nullable LedgerNote ledger(long ledgerId) {
        LedgerRow row = ledgerRow(ledgerId);
        return row == null || row.isDeleted() ? null : row.note();
    }

    /** Ids of up to {@code countMax} ledgers above {@code after} of which something is known that {@code wanted} accepts, ascending. */
    public long[] ledgers(long after, int countMax, Predicate<LedgerNote> wanted) {
        LongStream.Builder ids = LongStream.builder();
        int[] left = {countMax};
        view(after, Integer.MAX_VALUE, note -> {
            if (wanted.test(note)) {
                ids.add(note.ledgerId());
                left[0]--;
            }
            return left[0] > 0;
        });
        return ids.build().toArray();
    }

    /**
     * Shows what is known of ledgers above {@code after}, ascending, until {@code more} answers false.
     *
     * @param rowsMax most rows to look at: there may be millions, and others wait for the loop
     * @return where to go on; −1 if there are no more
     */
    public long view(long after, int rowsMax, Predicate<LedgerNote> more) {
        try (Rows.Cursor cursor = rowsOf(LEDGER)) {
            long last = -1;
            int left = rowsMax;
            for (cursor.seek(ledgerKey(after + 1));
                    left > 0 && cursor.valid() && cursor.key()[0] == LEDGER;
                    cursor.next()) {
                last = ByteBuffer.wrap(cursor.key()).getLong(1);
                LedgerRow row = LedgerRow.decode(last, cursor.value());
                left = row.isDeleted() || more.test(row.note()) ? left - 1 : 0;
            }
            return left > 0 ? -1 : last;
        }
    }

    /**
     * The first and last file that may hold something of a ledger, or null if none does. A file that says of the ledger that it was deleted is not among them for
     * that alone.
     */
    public long @Nullable [] filesOf(long ledgerId) {
        LedgerRow row = ledgerRow(ledgerId);
        return row == null ? null : new long[] {row.firstFile(), row.lastFile()};
    }

    private @Nullable LedgerRow ledgerRow(long ledgerId) {
        byte[] value = rows.get(ledgerKey(ledgerId));
        return value == null ? null : LedgerRow.decode(ledgerId, value);
    }

    /** Numbers of the files that were published and not retired, ascending. */
    public long[] files() {
        return uses().stream().mapToLong(FileUse::file).toArray();
    }

    /** Highest number of a published file whose contents are not completely known; 0 if there is none. */
    public long lastIncomplete() {
        return uses().stream()
                .filter(use -> use.state() == FileUse.State.INCOMPLETE)
                .mapToLong(FileUse::file)
                .max()
                .orElse(0);
    }

    /** What is left of each file that was published and not retired, ascending. */
    public List<FileUse> uses() {
        return allUses().stream()
                .filter(use -> use.state() != FileUse.State.RETIRED)
                .toList();
    }

    /** Numbers of the files that were retired and may still be there. */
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

    /** Adds what a ledger has in each file to {@code bytes}: so much less of the file is live once the ledger is deleted. */
    public void addUses(long ledgerId, Map<Long, Long> bytes) {
        try (Rows.Cursor cursor = runsOf(ledgerId)) {
            for (cursor.seek(runKey(ledgerId, 0, 0)); isRunOf(cursor, ledgerId); cursor.next()) {
                EntryRun run = row(cursor).run();
                bytes.merge(run.file(), (long) run.bytes(), Long::sum);
            }
        }
    }

    /** Whether the rows are of an earlier version of Daybook, which knew less: they have to be made again. */
    public boolean outdated() {
        try (Rows.Cursor cursor = rowsOf(FILE)) {
            cursor.seek(new byte[] {FILE});
            return cursor.valid() && cursor.key()[0] == FILE && cursor.value().length == 1;
        }
    }

    /** Ids of those entries of {@code run} for which its file is the newest that has them: all others are of no use there. */
    public long[] current(EntryRun run) {
        long[] ids = new long[run.ids().count()];
        if (rows.get(runKey(run.ledgerId(), run.ids().first(), run.file())) == null) {
            return new long[0]; // as after a deletion
        }
        int[] count = {0};
        try (Rows.Cursor cursor = runsOf(run.ledgerId())) {
            @Nullable Winner[] last = {null};
            run.ids().forEach(id -> {
                Winner winner = last[0];
                if (winner == null || id > winner.last() || !winner.run().ids().contains(id)) {
                    winner = newest(cursor, run.ledgerId(), id);
                    last[0] = winner;
                }
                if (winner != null && winner.run().file() == run.file()) {
                    ids[count[0]++] = id;
                }
            });
        }
        return Arrays.copyOf(ids, count[0]);
    }

    /** Whether a ledger has an entry of which one of {@code files} has the newest copy. */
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

    /** Takes files out of which nothing counts any more; durable when this returns. Until {@link #dropped} they are known as {@link #retired}. */
    public void retire(List<FileContents> files) {
        Steps steps = new Steps();
        for (FileContents contents : files) {
            for (EntryRun run : contents.runs()) {
                steps.add(new Rows.Change(runKey(run.ledgerId(), run.ids().first(), run.file()), null));
            }
            steps.add(new Rows.Change(
                    fileKey(contents.file()), new FileUse(contents.file(), FileUse.State.RETIRED, 0, 0).encode()));
        }
        steps.write();
        rows.sync();
    }

    /**
     * A retired file is gone.
     *
     * @param forgotten deleted ledgers of which no file that is left has anything
     */
    public void dropped(long file, List<Long> forgotten) {
        Steps steps = new Steps();
        forgotten.forEach(ledgerId -> steps.add(new Rows.Change(ledgerKey(ledgerId), null)));
        steps.add(new Rows.Change(fileKey(file), null));
        steps.write();
    }

    /** Takes over the contents of a file whose number is larger than that of any before, in one step but for what deletions remove. */
    public void publish(FileContents contents) {
        List<Rows.Change> changes = new ArrayList<>();
        Steps removals = new Steps();
        TreeMap<Long, LedgerNote> ledgers = new TreeMap<>();
        for (LedgerNote note : contents.notes()) {
            ledgers.merge(note.ledgerId(), note, LedgerNote::then);
        }
        for (EntryRun run : contents.runs()) { // a damaged file may have lost the note, not the entries
            ledgers.merge(
                    run.ledgerId(),
                    LedgerNote.nothing(run.ledgerId()).withIds(run.ids().last(), -1),
                    LedgerNote::then);
        }
        TreeMap<Long, Long> lastBefore = new TreeMap<>();
        for (LedgerNote note : ledgers.values()) {
            LedgerRow before = ledgerRow(note.ledgerId());
            if (note.forgotten()) {
                removals.removeRuns(note.ledgerId());
            }
            LedgerRow after = LedgerRow.join(before, note, contents.file());
            lastBefore.put(
                    note.ledgerId(),
                    before == null || before.isDeleted() || note.forgotten()
                            ? -1
                            : before.note().lastEntry());
            changes.add(new Rows.Change(ledgerKey(note.ledgerId()), after == null ? null : after.encode()));
        }
        removals.write();
        for (EntryRun run : contents.runs()) {
            Long before = lastBefore.get(run.ledgerId());
            long floor = run.ids().first();
            if (before == null || floor <= before) {
                try (Rows.Cursor cursor = runsOf(run.ledgerId())) {
                    floor = makeRoom(cursor, run, changes);
                }
            }
            changes.add(
                    new Rows.Change(runKey(run.ledgerId(), run.ids().first(), run.file()), value(new Row(run, floor))));
        }
        changes.add(new Rows.Change(
                fileKey(contents.file()), FileUse.published(contents).encode()));
        rows.write(changes);
    }

    /** Lowers the floors of the runs that start inside {@code run}; returns its own floor. */
    private static long makeRoom(Rows.Cursor cursor, EntryRun run, List<Rows.Change> changes) {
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

    /** Changes that need not be made together: whoever crashes in between does them again. */
    private final class Steps {
        private final List<Rows.Change> changes = new ArrayList<>();
        private final TreeMap<Long, Long> freed = new TreeMap<>(); // bytes, by file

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

    /** Makes durable what was published. */
    public void sync() {
        rows.sync();
    }

    /** Forgets everything. */
    public void clear() {
        rows.clear();
    }

    @Override
    public void close() {
        rows.close();
    }

    // ---- rows as bytes

    private Rows.Cursor rowsOf(byte kind) {
        return rows.cursor(new byte[] {kind}, new byte[] {(byte) (kind + 1)});
    }

    private Rows.Cursor runsOf(long ledgerId) {
        return rows.cursor(runKey(ledgerId, 0, 0), runKey(ledgerId, -1, -1)); // bytes are unsigned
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

    /** {@code first−floor blockOffset blockLength position bytes ids}; ledger and file stand in the key. */
    private static byte[] value(Row row) {
        EntryRun run = row.run();
        ByteBuf value = Unpooled.buffer(32);
        Varint.write(value, run.ids().first() - row.floor());
        Varint.write(value, run.blockOffset());
        Varint.write(value, run.blockLength());
        Varint.write(value, run.position());
        Varint.write(value, run.bytes());
        run.ids().writeTo(value);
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
            EntryRun run =
                    new EntryRun(key.getLong(1), ids, key.getLong(17), blockOffset, blockLength, position, bytes);
            if (ids.first() != key.getLong(9)) {
                throw new MalformedLogException("it is stored under the key of another");
            }
            return new Row(run, ids.first() - belowFirst);
        } catch (MalformedLogException failure) {
            throw new BookieException.Damaged("a row of the index is malformed: " + failure.getMessage(), failure);
        }
    }
}
