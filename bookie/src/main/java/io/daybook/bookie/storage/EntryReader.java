package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Timer;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.ReadRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.EOFException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up entries in the index and reads them from the entry logs. It runs on one read loop, which may block, and
 * delivers each result on the caller's loop.
 *
 * <p>A block with a bad checksum, a missing or truncated file and an unreadable index are all reported as damage, never
 * as an absent entry (R27, R29).
 */
final class EntryReader {
    private static final Logger LOG = LoggerFactory.getLogger(EntryReader.class);

    /**
     * Verified reads of at least this size use direct I/O. That halves their CPU cost, and keeps repairs and scans from
     * filling the page cache.
     */
    private static final int DIRECT_BYTES_MIN = 256 << 10;

    // The size from which a record is sent as a slice of its own.
    private static final int LARGE_RECORD_BYTES = 16 << 10;

    // The number of index rows that a listing scans before it yields to other tasks.
    private static final int LEDGERS_PER_TASK = 1000;

    private record OpenFile(long number, boolean direct) {}

    private final Loop loop;
    private final Disk disk;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final ByteBufAllocator buffers;
    private final int openFilesMax;
    private final Timer readTimer;
    private boolean closed;
    private boolean unverifiedReadsFail;
    private volatile BiConsumer<Long, Long> onDamage = (ledgerId, entryId) -> {};
    // The open files, least recently used first. This is not a Caffeine cache because the limit on descriptors is
    // strict: an evicted file must be closed immediately, on this loop, and must never be the one that a read is about
    // to use.
    private final LinkedHashMap<OpenFile, Promise<DiskFile>> openFiles = new LinkedHashMap<>(16, 0.75f, true);

    EntryReader(
            Loop loop,
            Disk disk,
            EntryLog entryLog,
            EntryIndex index,
            ByteBufAllocator buffers,
            int openFilesMax,
            Timer readTimer) {
        this.loop = loop;
        this.disk = disk;
        this.entryLog = entryLog;
        this.index = index;
        this.buffers = buffers;
        this.openFilesMax = openFilesMax;
        this.readTimer = readTimer;
    }

    /**
     * The result of a fetch. If both components are null, no file has the entry.
     *
     * @param block a block that contains the entry, which the receiver must release
     * @param damage the reason why the entry cannot be read
     */
    record Fetched(@Nullable FetchedBlock block, @Nullable String damage) {
        static final Fetched MISSING = new Fetched(null, null);
    }

    /**
     * Reads an entry, and about {@code bytesMax} of the following entries up to {@code lastWanted}. May be called from
     * any loop. {@code receiver} is called on {@code caller}.
     */
    void fetch(long ledgerId, long entryId, long lastWanted, long bytesMax, Loop caller, Consumer<Fetched> receiver) {
        loop.execute(() -> {
            long startNanos = loop.clock().nanos();
            find(ledgerId, entryId, lastWanted, bytesMax, fetched -> {
                readTimer.record(loop.clock().nanos() - startNanos);
                if (fetched.damage() != null && !closed) {
                    onDamage.accept(ledgerId, entryId);
                }
                caller.execute(() -> receiver.accept(fetched));
            });
        });
    }

    /**
     * Reads entries up to {@code last} without verifying them. May be called from any loop. Completes on {@code caller},
     * with null after any problem: the verified read that follows tells damage from a moved entry, and reports it.
     */
    Promise<@Nullable UnverifiedRecords> readUnverified(UnverifiedRecords.Query query, long last, Loop caller) {
        Promise<@Nullable UnverifiedRecords> result = caller.promise();
        loop.execute(() -> {
            long startNanos = loop.clock().nanos();
            UnverifiedRead plan = plan(query, last);
            if (plan == null) {
                result.complete(null);
                return;
            }
            OpenFile key = new OpenFile(plan.file(), false);
            Promise<DiskFile> opened = open(key);
            Futures.whenDone(opened, loop, (file, unopened) -> {
                if (file == null || closed) {
                    openFiles.remove(key, opened);
                    result.complete(null);
                    return;
                }
                Promise<UnverifiedRecords> reading =
                        query.asFile() && file.canLend() && entryLog.preventReuse(plan.file())
                                ? plan.lend(file)
                                : plan.read(file, buffers, () -> entryLog.has(plan.file()));
                Futures.whenDone(reading, loop, (records, failure) -> {
                    readTimer.record(loop.clock().nanos() - startNanos);
                    if (records == null) {
                        closeAfterFailure(key, opened, file);
                    }
                    noteUnverifiedOutcome(plan.file(), failure);
                    if (!result.complete(records) && records != null) {
                        records.release();
                    }
                });
            });
        });
        return result;
    }

    /** Warns once if unverified reads begin to fail, because the verified reads that replace them may report nothing. */
    private void noteUnverifiedOutcome(long file, @Nullable Throwable failure) {
        if (failure != null && (closed || !entryLog.has(file))) {
            return;
        }
        if (failure != null && !unverifiedReadsFail) {
            LOG.warn(
                    "cannot send entry log {} as it is stored, so it is read more slowly: {}",
                    file,
                    failure.toString());
        }
        unverifiedReadsFail = failure != null;
    }

    private @Nullable UnverifiedRead plan(UnverifiedRecords.Query query, long last) {
        try {
            checkOpen();
            ReadRange range = index.findScattered(query.ledgerId(), query.first(), last, query.bytesMax());
            return range == null ? null : UnverifiedRead.plan(query, last, range);
        } catch (BookieException.Damaged reportedByVerifiedRead) {
            return null;
        }
    }

    /** Calls {@code listener} on the read loop with the ledger and entry of each fetch that finds damage. */
    void onDamage(BiConsumer<Long, Long> listener) {
        onDamage = listener;
    }

    private void find(long ledgerId, long entryId, long lastWanted, long bytesMax, Consumer<Fetched> receiver) {
        ReadRange range;
        try {
            checkOpen();
            range = index.find(ledgerId, entryId, lastWanted, bytesMax);
        } catch (BookieException.Damaged damaged) {
            receiver.accept(damage(damaged));
            return;
        }
        if (range == null) {
            receiver.accept(Fetched.MISSING);
        } else {
            read(ledgerId, entryId, range, receiver);
        }
    }

    /** Closes a deleted file, so that its disk space is freed. May be called from any loop. */
    void closeDeletedFile(long file) {
        loop.execute(() -> {
            for (boolean direct : new boolean[] {false, true}) {
                Promise<DiskFile> opened = openFiles.remove(new OpenFile(file, direct));
                if (opened != null) {
                    opened.thenAccept(DiskFile::close);
                }
            }
        });
    }

    /**
     * Lists ledgers like {@link EntryIndex#ledgers}, but in several tasks, so that reads can proceed. Completes on
     * {@code caller}.
     */
    Promise<long[]> ledgers(long after, int countMax, Predicate<LedgerNote> wanted, Loop caller) {
        Promise<long[]> result = caller.promise();
        list(after, countMax, wanted, new ArrayList<>(), result);
        return result;
    }

    private void list(
            long after, int countMax, Predicate<LedgerNote> wanted, List<Long> found, Promise<long[]> result) {
        loop.execute(() -> {
            try {
                checkOpen();
                long last = index.scanLedgers(after, LEDGERS_PER_TASK, note -> {
                    if (wanted.test(note)) {
                        found.add(note.ledgerId());
                    }
                    return found.size() < countMax;
                });
                if (last >= 0 && found.size() < countMax) {
                    list(last, countMax, wanted, found, result);
                } else {
                    result.complete(found.stream().mapToLong(Long::longValue).toArray());
                }
            } catch (BookieException.Damaged damaged) {
                result.completeExceptionally(damaged);
            }
        });
    }

    /** Completes on {@code caller} with those of {@code ledgers} that have a current entry in one of {@code files}. */
    Promise<long[]> ledgersIn(Set<Long> files, long[] ledgers, Loop caller) {
        return query(
                () -> Arrays.stream(ledgers)
                        .filter(ledgerId -> index.needs(ledgerId, files))
                        .toArray(),
                caller);
    }

    /** Completes on {@code caller} with the ledger's state in the index, or with null if there is none. */
    Promise<@Nullable LedgerNote> ledger(long ledgerId, Loop caller) {
        return query(() -> index.ledger(ledgerId), caller);
    }

    /**
     * Completes on {@code caller} with the ids of the flushed entries from {@code first} to {@code last}, in ascending
     * order.
     */
    Promise<long[]> entries(long ledgerId, long first, long last, Loop caller) {
        return query(() -> index.entries(ledgerId, first, last), caller);
    }

    private <T extends @Nullable Object> Promise<T> query(Supplier<T> lookup, Loop caller) {
        Promise<T> result = caller.promise();
        loop.execute(() -> {
            try {
                checkOpen();
                result.complete(lookup.get());
            } catch (BookieException.Damaged damaged) {
                result.completeExceptionally(damaged);
            }
        });
        return result;
    }

    private Promise<DiskFile> open(OpenFile key) {
        Promise<DiskFile> opening = openFiles.get(key);
        if (opening == null) {
            Disk.Access access = key.direct() ? Disk.Access.READ_DIRECT : Disk.Access.READ;
            opening = disk.open(entryLog.path(key.number()), access, loop);
            openFiles.put(key, opening);
            closeOldest();
        }
        return opening;
    }

    private void read(long ledgerId, long entryId, ReadRange range, Consumer<Fetched> receiver) {
        OpenFile key = new OpenFile(range.file(), range.length() >= DIRECT_BYTES_MIN);
        Promise<DiskFile> opened = open(key);
        Futures.whenDone(opened, loop, (file, failure) -> {
            if (file == null || closed) {
                openFiles.remove(key, opened);
                if (!closed && !entryLog.has(range.file())) {
                    find(
                            ledgerId,
                            entryId,
                            range.lastEntry(),
                            range.length(),
                            // Compaction has moved the entries to another file and deleted this one.
                            receiver);
                } else {
                    if (!closed) {
                        entryLog.probeDisks();
                    }
                    receiver.accept(damage(failure));
                }
            } else {
                read(ledgerId, entryId, range, file, () -> closeAfterFailure(key, opened, file), receiver);
            }
        });
    }

    /** Reads the blocks of {@code range}. For direct I/O, the position, length and buffer address are aligned. */
    private void read(
            long ledgerId,
            long entryId,
            ReadRange range,
            DiskFile file,
            Runnable onFailure,
            Consumer<Fetched> receiver) {
        int alignment = file.alignment();
        long from = range.offset() / alignment * alignment;
        int skipped = (int) (range.offset() - from);
        int needed = skipped + range.length();
        int length = (needed + alignment - 1) / alignment * alignment;
        ByteBuf bytes = buffers.buffer(length + alignment);
        int start = alignment > 1 && bytes.hasMemoryAddress() ? (int) -bytes.memoryAddress() & (alignment - 1) : 0;
        bytes.setIndex(start, start);
        Futures.whenDone(file.read(from, length, bytes), loop, (count, readFailure) -> {
            if (count == null || count < needed) {
                bytes.release();
                onFailure.run();
                if (!closed && !entryLog.has(range.file())) {
                    // Compaction deleted the file during the read, so look up the new location.
                    find(ledgerId, entryId, range.lastEntry(), range.length(), receiver);
                    return;
                }
                if (!closed) {
                    entryLog.probeDisks();
                }
                receiver.accept(damage(
                        readFailure != null
                                ? readFailure
                                : new EOFException("%s ends at %d, but %d bytes were expected at offset %d"
                                        .formatted(
                                                file.path(),
                                                from + (count == null ? 0 : count),
                                                range.length(),
                                                range.offset()))));
            } else {
                Fetched fetched = parse(ledgerId, entryId, range, bytes, start + skipped);
                if (fetched.damage() != null && !closed && !entryLog.has(range.file())) {
                    // The file has been reused since the lookup.
                    find(ledgerId, entryId, range.lastEntry(), range.length(), receiver);
                } else {
                    receiver.accept(fetched);
                }
            }
        });
    }

    private void closeAfterFailure(OpenFile key, Promise<DiskFile> opened, DiskFile file) {
        if (openFiles.remove(key, opened)) {
            file.close();
        }
    }

    private void closeOldest() {
        if (openFiles.size() > openFilesMax) {
            Iterator<Promise<DiskFile>> oldest = openFiles.values().iterator();
            Promise<DiskFile> closing = oldest.next();
            oldest.remove();
            // The close runs after the reads that were already submitted.
            closing.thenAccept(DiskFile::close);
        }
    }

    /** Guards access to the index, which may be closed once this reader is closed. */
    private void checkOpen() {
        if (closed) {
            throw new BookieException.Damaged("the store is closed", null);
        }
    }

    /** Closes all files. Later reads fail. Must be called on the read loop. */
    void close() {
        closed = true;
        for (Promise<DiskFile> opened : openFiles.values()) {
            opened.thenAccept(DiskFile::close);
        }
        openFiles.clear();
    }

    /**
     * Verifies the blocks, which begin at index {@code start}, and locates their entries. Takes ownership of
     * {@code bytes}.
     */
    private static Fetched parse(long ledgerId, long entryId, ReadRange range, ByteBuf bytes, int start) {
        int count = 0;
        for (EntryRun run : range.runs()) {
            count += run.ids().count();
        }
        long[] ids = new long[count];
        long[] locations = new long[count];
        int found = 0;
        String problem = null;
        // The end of the records so far.
        int record = start;
        for (EntryRun run : range.runs()) {
            int at = start + (int) (run.blockOffset() - range.offset());
            if (run.isAdopted()) {
                // Closing the gaps lets a response share the records as one slice. Large records are not moved.
                boolean large = run.ids().count() == 1 && run.blockLength() >= LARGE_RECORD_BYTES;
                record = large ? at + AdoptedRuns.SAVED_BYTES : record;
                problem = AdoptedRuns.convert(run, bytes, at, record);
            } else {
                record = at + run.position();
                problem = EntryLogFormat.verifyBlock(bytes, at, run.file(), run.blockOffset());
            }
            if (problem != null) {
                // The entries of the earlier blocks are still valid.
                break;
            }
            for (int i = 0; i < run.ids().count(); i++) {
                if (!EntryLogFormat.isEntryOf(bytes, record, ledgerId)) {
                    problem =
                            "the index lists %d entries of ledger %d in the block at %d of entry-log file %d, but only %d were found"
                                    .formatted(run.ids().count(), ledgerId, run.blockOffset(), run.file(), i);
                    break;
                }
                int length = EntryLogFormat.recordLength(bytes, record);
                long id = EntryLogFormat.recordEntryId(bytes, record);
                if (id >= range.firstEntry() && id <= range.lastEntry()) {
                    ids[found] = id;
                    locations[found++] = (long) (record + EntryLogFormat.RECORD_HEADER_BYTES) << 32 | length;
                }
                record += EntryLogFormat.RECORD_HEADER_BYTES + length;
            }
        }
        int at = Arrays.binarySearch(ids, 0, found, entryId);
        if (at < 0) {
            bytes.release();
            return new Fetched(
                    null,
                    problem != null
                            ? problem
                            : "the index locates entry %d of ledger %d in entry-log file %d, but it is not there"
                                    .formatted(entryId, ledgerId, range.file()));
        }
        return new Fetched(
                new FetchedBlock(ledgerId, Arrays.copyOf(ids, found), Arrays.copyOf(locations, found), bytes), null);
    }

    private static Fetched damage(@Nullable Throwable failure) {
        return new Fetched(null, failure == null ? "unknown failure" : String.valueOf(failure.getMessage()));
    }
}
