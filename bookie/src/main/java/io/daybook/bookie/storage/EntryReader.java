package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Timer;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.BookieException;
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

/**
 * Looks up and fetches what is on disk, on one read loop, which may block. Results go back to the loop that asked.
 *
 * <p>A block that fails its checks, a file that is missing or short, an index that cannot be read: each is damage, never absence (R27, R29).
 */
final class EntryReader {
    /** Larger reads go around the page cache: they cost half the processor time, and what is read in order is read once. */
    private static final int DIRECT_BYTES_MIN = 256 << 10;

    private static final int LEDGERS_AT_ONCE = 1000; // rows of the index, before others have the loop

    private record OpenFile(long number, boolean direct) {}

    private final Loop loop;
    private final Disk disk;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final ByteBufAllocator buffers;
    private final int openFilesMax;
    private final Timer reads;
    private boolean closed;
    private volatile BiConsumer<Long, Long> onDamage = (ledgerId, entryId) -> {};
    private final LinkedHashMap<OpenFile, Promise<DiskFile>> open =
            new LinkedHashMap<>(16, 0.75f, true); // least used first

    EntryReader(
            Loop loop,
            Disk disk,
            EntryLog entryLog,
            EntryIndex index,
            ByteBufAllocator buffers,
            int openFilesMax,
            Timer reads) {
        this.loop = loop;
        this.disk = disk;
        this.entryLog = entryLog;
        this.index = index;
        this.buffers = buffers;
        this.openFilesMax = openFilesMax;
        this.reads = reads;
    }

    /**
     * What a fetch found: a block with the entry, which the receiver owns; or why it is damaged; or, with neither, that no file has the entry.
     */
    record Fetched(@Nullable FetchedBlock block, @Nullable String damage) {
        static final Fetched MISSING = new Fetched(null, null);
    }

    /**
     * Fetches an entry and about {@code bytesMax} of what follows up to {@code lastWanted}; {@code receiver} is told on {@code caller}. Safe from any loop.
     */
    void fetch(long ledgerId, long entryId, long lastWanted, long bytesMax, Loop caller, Consumer<Fetched> receiver) {
        loop.execute(() -> {
            long begun = loop.clock().nanos();
            find(ledgerId, entryId, lastWanted, bytesMax, fetched -> {
                reads.record(loop.clock().nanos() - begun);
                if (fetched.damage() != null && !closed) {
                    onDamage.accept(ledgerId, entryId);
                }
                caller.execute(() -> receiver.accept(fetched));
            });
        });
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

    /** Closes a file that was deleted, so that its room is free. Safe from any loop. */
    void forget(long file) {
        loop.execute(() -> {
            for (boolean direct : new boolean[] {false, true}) {
                Promise<DiskFile> opened = open.remove(new OpenFile(file, direct));
                if (opened != null) {
                    opened.thenAccept(DiskFile::close);
                }
            }
        });
    }

    /** See {@link EntryIndex#ledgers}. Reads go on meanwhile, however many ledgers there are. Completes on {@code caller}. */
    Promise<long[]> ledgers(long after, int countMax, Predicate<LedgerNote> wanted, Loop caller) {
        Promise<long[]> answer = caller.promise();
        list(after, countMax, wanted, new ArrayList<>(), answer);
        return answer;
    }

    private void list(
            long after, int countMax, Predicate<LedgerNote> wanted, List<Long> found, Promise<long[]> answer) {
        loop.execute(() -> {
            try {
                checkOpen();
                long last = index.view(after, LEDGERS_AT_ONCE, note -> {
                    if (wanted.test(note)) {
                        found.add(note.ledgerId());
                    }
                    return found.size() < countMax;
                });
                if (last >= 0 && found.size() < countMax) {
                    list(last, countMax, wanted, found, answer);
                } else {
                    answer.complete(found.stream().mapToLong(Long::longValue).toArray());
                }
            } catch (BookieException.Damaged damaged) {
                answer.completeExceptionally(damaged);
            }
        });
    }

    /** Those of {@code ledgers} that need one of {@code files}. Completes on {@code caller}. */
    Promise<long[]> ledgersIn(Set<Long> files, long[] ledgers, Loop caller) {
        return ask(
                () -> Arrays.stream(ledgers)
                        .filter(ledgerId -> index.needs(ledgerId, files))
                        .toArray(),
                caller);
    }

    /** The index row of a ledger; null if there is none. Completes on {@code caller}. */
    Promise<@Nullable LedgerNote> ledger(long ledgerId, Loop caller) {
        return ask(() -> index.ledger(ledgerId), caller);
    }

    /** Ids of all entries of a ledger from {@code first} to {@code last} that are in files, ascending. Completes on {@code caller}. */
    Promise<long[]> entries(long ledgerId, long first, long last, Loop caller) {
        return ask(() -> index.entries(ledgerId, first, last), caller);
    }

    private <T extends @Nullable Object> Promise<T> ask(Supplier<T> question, Loop caller) {
        Promise<T> answer = caller.promise();
        loop.execute(() -> {
            try {
                checkOpen();
                answer.complete(question.get());
            } catch (BookieException.Damaged damaged) {
                answer.completeExceptionally(damaged);
            }
        });
        return answer;
    }

    private void read(long ledgerId, long entryId, ReadRange range, Consumer<Fetched> receiver) {
        boolean direct = range.length() >= DIRECT_BYTES_MIN;
        OpenFile key = new OpenFile(range.file(), direct);
        Promise<DiskFile> opening = open.get(key);
        if (opening == null) {
            Disk.Access access = direct ? Disk.Access.READ_DIRECT : Disk.Access.READ;
            opening = disk.open(entryLog.path(range.file()), access, loop);
            open.put(key, opening);
            closeOldest();
        }
        Promise<DiskFile> opened = opening;
        Futures.whenDone(opened, loop, (file, failure) -> {
            if (file == null || closed) {
                open.remove(key, opened);
                if (!closed && !entryLog.has(range.file())) {
                    find(
                            ledgerId,
                            entryId,
                            range.lastEntry(),
                            range.length(),
                            receiver); // its entries were copied to another file
                } else {
                    if (!closed) {
                        entryLog.doubt();
                    }
                    receiver.accept(damage(failure));
                }
            } else {
                read(ledgerId, entryId, range, file, () -> reopenLater(key, opened, file), receiver);
            }
        });
    }

    /** Reads the blocks of {@code range}; around the page cache in whole blocks of the device, into memory that begins with one. */
    private void read(
            long ledgerId,
            long entryId,
            ReadRange range,
            DiskFile file,
            Runnable onFailure,
            Consumer<Fetched> receiver) {
        int unit = file.alignment();
        long from = range.offset() / unit * unit;
        int skipped = (int) (range.offset() - from);
        int needed = skipped + range.length();
        int length = (needed + unit - 1) / unit * unit;
        ByteBuf bytes = buffers.buffer(length + unit);
        int start = unit > 1 && bytes.hasMemoryAddress() ? (int) -bytes.memoryAddress() & (unit - 1) : 0;
        bytes.setIndex(start, start);
        Futures.whenDone(file.read(from, length, bytes), loop, (count, readFailure) -> {
            if (count == null || count < needed) {
                bytes.release();
                onFailure.run();
                if (!closed && !entryLog.has(range.file())) { // deleted while it was opened
                    find(ledgerId, entryId, range.lastEntry(), range.length(), receiver);
                    return;
                }
                if (!closed) {
                    entryLog.doubt();
                }
                receiver.accept(damage(
                        readFailure != null
                                ? readFailure
                                : new EOFException("%s ends at %d, but %d bytes from %d should be there"
                                        .formatted(
                                                file.path(),
                                                from + (count == null ? 0 : count),
                                                range.length(),
                                                range.offset()))));
            } else {
                receiver.accept(parse(ledgerId, entryId, range, bytes, start + skipped));
            }
        });
    }

    private void reopenLater(OpenFile key, Promise<DiskFile> opened, DiskFile file) {
        if (open.remove(key, opened)) {
            file.close();
        }
    }

    private void closeOldest() {
        if (open.size() > openFilesMax) {
            Iterator<Promise<DiskFile>> oldest = open.values().iterator();
            Promise<DiskFile> closing = oldest.next();
            oldest.remove();
            closing.thenAccept(DiskFile::close); // after the reads that were asked before
        }
    }

    /** The index may be closed when this is. */
    private void checkOpen() {
        if (closed) {
            throw new BookieException.Damaged("the store is closed", null);
        }
    }

    /** Closes all files and reads nothing any more. Called on the loop. */
    void close() {
        closed = true;
        for (Promise<DiskFile> opened : open.values()) {
            opened.thenAccept(DiskFile::close);
        }
        open.clear();
    }

    /** Checks each block, of which the first stands at index {@code start}, and finds the entries in it; takes {@code bytes} over. */
    private static Fetched parse(long ledgerId, long entryId, ReadRange range, ByteBuf bytes, int start) {
        int count = 0;
        for (EntryRun run : range.runs()) {
            count += run.ids().count();
        }
        long[] ids = new long[count];
        long[] places = new long[count];
        int found = 0;
        String problem = null;
        for (EntryRun run : range.runs()) {
            int at = start + (int) (run.blockOffset() - range.offset());
            problem = EntryLogFormat.problem(bytes, at, run.file(), run.blockOffset());
            if (problem != null) {
                break; // what came before is good
            }
            int record = at + run.position();
            for (int i = 0; i < run.ids().count(); i++) {
                if (!EntryLogFormat.isEntryOf(bytes, record, ledgerId)) {
                    problem =
                            "the index names %d entries of ledger %d in the block at %d of entry-log file %d, but %d are there"
                                    .formatted(run.ids().count(), ledgerId, run.blockOffset(), run.file(), i);
                    break;
                }
                int length = EntryLogFormat.recordLength(bytes, record);
                long id = EntryLogFormat.recordEntry(bytes, record);
                if (id >= range.firstEntry() && id <= range.lastEntry()) {
                    ids[found] = id;
                    places[found++] = (long) (record + EntryLogFormat.RECORD_HEADER_BYTES) << 32 | length;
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
                            : "the index names entry %d of ledger %d in entry-log file %d, where it is not"
                                    .formatted(entryId, ledgerId, range.file()));
        }
        return new Fetched(
                new FetchedBlock(ledgerId, Arrays.copyOf(ids, found), Arrays.copyOf(places, found), bytes), null);
    }

    private static Fetched damage(@Nullable Throwable failure) {
        return new Fetched(null, failure == null ? "unknown failure" : String.valueOf(failure.getMessage()));
    }
}
