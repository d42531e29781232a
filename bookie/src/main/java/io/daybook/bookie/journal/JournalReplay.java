package io.daybook.bookie.journal;

import static io.daybook.bookie.journal.JournalFormat.BLOCK;
import static io.daybook.bookie.journal.JournalFormat.FILE_HEADER;
import static io.daybook.bookie.journal.JournalFormat.GROUP_HEADER;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.journal.JournalFormat.FileHeader;
import io.daybook.bookie.journal.JournalFormat.GroupHeader;
import io.daybook.bookie.journal.JournalFormat.Mark;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a journal from its mark (the stored replay position), and passes every record to a visitor in order.
 *
 * <p>Replay distinguishes a torn write from corruption (R36). Each group header records how far the journal had been
 * synced. Invalid bytes are corruption if a later header shows that they had been synced, and are otherwise dropped as
 * a torn write. After corruption, the remaining records are still replayed, so that the bookie keeps as much data as
 * possible.
 *
 * <p>Replay runs on one loop, on which the visitor is also called. It changes nothing on disk.
 */
public final class JournalReplay {
    // The size of a read, unless a single group is larger.
    private static final int READ_BYTES = 1 << 20;

    private final JournalConfig config;
    private final Disk disk;
    private final Loop loop;
    private final Visitor visitor;
    private final Promise<Replayed> outcome;
    private final CRC32C crc = new CRC32C();
    // The numbers of the files that remain to be read.
    private final ArrayDeque<Long> files = new ArrayDeque<>();
    private final TreeSet<Long> damaged = new TreeSet<>();

    // The end of the last valid group.
    private JournalPosition end = new JournalPosition(1, 0);
    private int salt;
    private long records;
    // The position of the first corruption, or null if there is none.
    private @Nullable JournalPosition firstDamage;
    private String damageReason = "";

    // The header and the actual size of a bulk file that is shorter than its header says, until a later group shows
    // where that file must end.
    private @Nullable FileHeader shortFile;
    private long shortFileSize;

    // The file being read.
    private @Nullable DiskFile file;
    private long number;
    private long size;
    // The offset of the next block to examine.
    private long offset;
    private int mask;
    // Whether the header of the current file has been processed.
    private boolean headerRead;

    // The buffered bytes of the file, starting at offset chunkStart.
    private @Nullable ByteBuf chunk;
    private long chunkStart;

    // The group whose records are being passed to the visitor.
    private @Nullable GroupHeader group;
    // The offset of the next record within that group.
    private int recordAt;
    private int recordIndex;

    private JournalReplay(JournalConfig config, Disk disk, Loop loop, Visitor visitor) {
        this.config = config;
        this.disk = disk;
        this.loop = loop;
        this.visitor = visitor;
        this.outcome = loop.promise();
    }

    /** Receives the replayed records. */
    public interface Visitor {

        /**
         * Called for each record, on the replay's loop. Takes ownership of {@code payload}, which may be empty.
         *
         * @return null to continue immediately, or a future that replay waits for; if the future fails, replay fails
         */
        @Nullable
        CompletableFuture<Void> onRecord(
                JournalPosition group, Kind kind, long ledgerId, long entryId, ByteBuf payload);
    }

    /**
     * Replays the journal in {@link JournalConfig#directory}. The promise completes on {@code loop}. It fails with
     * {@link BookieException.Refused} if a newer version wrote the journal, with an {@code IOException} if the disk
     * cannot be read, or with the visitor's failure.
     */
    public static Promise<Replayed> run(JournalConfig config, Disk disk, Loop loop, Visitor visitor) {
        var replay = new JournalReplay(config, disk, loop, visitor);
        loop.run(() -> replay.continueAfter(JournalContents.read(disk, config.directory(), loop), replay::begin));
        return replay.outcome;
    }

    private void begin(JournalContents contents) {
        Mark mark = contents.mark();
        if (mark != null) {
            salt = mark.salt();
            end = mark.position();
            files.addAll(contents.files().tailSet(end.file()));
            checkNoFileMissing(contents, mark);
        } else {
            files.addAll(contents.files());
            if (!files.isEmpty()) {
                end = new JournalPosition(files.getFirst(), 0);
            }
            if (!contents.isNew()) {
                recordDamage(end, contents.hasMark() ? "the mark is damaged" : "the mark is missing");
            }
        }
        nextFile();
    }

    private void checkNoFileMissing(JournalContents contents, Mark mark) {
        long last = Math.max(
                mark.lastFile(),
                contents.files().isEmpty() ? 0 : contents.files().last());
        for (long each = mark.position().file(); each <= last; each++) {
            if (!contents.files().contains(each)) {
                recordDamage(new JournalPosition(each, 0), "journal file %s is missing".formatted(each));
                return;
            }
        }
    }

    private void nextFile() {
        Long first = files.poll();
        if (first == null) {
            finish();
            return;
        }
        number = first;
        headerRead = false;
        continueAfter(disk.open(Layout.journalFile(config.directory(), number), Access.READ, loop), opened -> {
            file = opened;
            continueAfter(opened.size(), length -> {
                size = length;
                offset = 0;
                chunkStart = 0;
                advance();
            });
        });
    }

    /** Processes blocks until it has to wait for a read or for the visitor. */
    private void advance() {
        while (!outcome.isDone()) {
            if (group != null) {
                if (!deliver(group)) {
                    return;
                }
            } else if (offset + BLOCK > size) {
                if (!headerRead) {
                    recordDamage(new JournalPosition(number, 0), "file %s has no header".formatted(number));
                }
                endFile();
                return;
            } else if (!ensureBuffered(BLOCK)) {
                return;
            } else if (!headerRead) {
                readFileHeader();
            } else if (!readGroup()) {
                return;
            }
        }
    }

    private void readFileHeader() {
        FileHeader header = JournalFormat.readFileHeader(bytes(BLOCK), 0);
        if (header != null && !JournalFormat.isReadable(header)) {
            fail(new BookieException.Refused(
                    "journal file %s has format version %s, which this version does not read; start the version that wrote it"
                            .formatted(Layout.journalFile(config.directory(), number), header.version())));
            return;
        }
        if (header == null || header.number() != number) {
            recordDamage(new JournalPosition(number, 0), "the header of file %s is damaged".formatted(number));
        } else {
            salt = header.salt();
            if (header.capacity() > size && header.bulk()) {
                // A flush truncates a bulk file when it adopts it, but only after a later file has a group.
                shortFile = header;
                shortFileSize = size;
            } else if (header.capacity() > size) {
                recordTruncation(header, size);
            }
        }
        mask = JournalFormat.mask(number, salt);
        headerRead = true;
        offset = end.file() == number ? Math.max(FILE_HEADER, end.offset()) : FILE_HEADER;
    }

    private void recordTruncation(FileHeader header, long actualSize) {
        recordDamage(
                new JournalPosition(header.number(), actualSize),
                "file %s has %s bytes, but its header says %s"
                        .formatted(header.number(), actualSize, header.capacity()));
    }

    /** Examines the block at the current offset. Returns false if more of the file must be read first. */
    private boolean readGroup() {
        GroupHeader header = JournalFormat.readGroupHeader(bytes(BLOCK), 0, number, mask, crc);
        if (header != null && header.offset() != offset) {
            recordDamage(
                    new JournalPosition(number, offset),
                    "a group written for offset %s was found at offset %s of file %s"
                            .formatted(header.offset(), offset, number));
            header = null;
        }
        if (header == null || offset + header.length() > size) {
            // No valid group starts here. A later group's header will show whether this is corruption.
            offset += BLOCK;
            return true;
        }
        if (!ensureBuffered(header.length())) {
            return false;
        }
        if (header.synced().compareTo(end) > 0) {
            damaged.add(header.synced().file());
            recordDamage(
                    end,
                    "data from %s on is lost, although the group at offset %s of file %s shows that the journal was synced up to %s"
                            .formatted(end, offset, number, header.synced()));
        }
        if (shortFile != null && shortFile.number() < number) {
            shortFile = null;
        }
        group = header;
        recordAt = GROUP_HEADER;
        recordIndex = 0;
        return true;
    }

    /** Passes the group's remaining records to the visitor. Returns false if replay has to wait for the visitor. */
    private boolean deliver(GroupHeader header) {
        ByteBuffer bytes = bytes(header.length());
        int bodyEnd = GROUP_HEADER + header.body();
        while (recordIndex < header.records()) {
            int length = JournalFormat.recordLength(
                    bytes, recordAt, bodyEnd, header.firstSequence() + recordIndex, mask, crc);
            if (length < 0) {
                break;
            }
            CompletableFuture<Void> wait = deliver(header, bytes, recordAt, length);
            recordAt += length;
            recordIndex++;
            if (outcome.isDone()) {
                return true;
            }
            if (wait != null && !(wait.isDone() && !wait.isCompletedExceptionally())) {
                continueAfter(wait, done -> advance());
                return false;
            }
        }
        if (recordIndex == header.records() && recordAt == bodyEnd) {
            end = new JournalPosition(number, offset + header.length());
        }
        offset += header.length();
        group = null;
        return true;
    }

    private @Nullable CompletableFuture<Void> deliver(GroupHeader header, ByteBuffer bytes, int at, int length) {
        Kind kind = JournalFormat.recordKind(bytes, at);
        ByteBuf source = chunk;
        if (kind == null || source == null) {
            fail(new BookieException.Refused(
                    "journal file %s has a record at %s of a kind that this version does not know; start the version that wrote it"
                            .formatted(Layout.journalFile(config.directory(), number), offset + at)));
            return null;
        }
        records++;
        int payloadAt = (int) (offset - chunkStart) + at + JournalFormat.RECORD_HEADER;
        ByteBuf payload = source.retainedSlice(payloadAt, length - JournalFormat.RECORD_HEADER);
        return visitor.onRecord(
                new JournalPosition(number, header.offset()),
                kind,
                JournalFormat.recordLedger(bytes, at),
                JournalFormat.recordEntry(bytes, at),
                payload);
    }

    private void endFile() {
        DiskFile done = file;
        file = null;
        dropChunk();
        if (done != null) {
            continueAfter(done.close(), closed -> nextFile());
        }
    }

    private void finish() {
        if (shortFile != null) {
            recordTruncation(shortFile, shortFileSize);
        }
        JournalPosition first = firstDamage;
        outcome.complete(
                first == null
                        ? new Replayed.Clean(end, records, salt)
                        : new Replayed.Corrupt(
                                end,
                                records,
                                salt,
                                List.copyOf(damaged),
                                first,
                                "journal %s: %s".formatted(config.directory(), damageReason)));
    }

    /** Records corruption. Only the first occurrence is reported, but all damaged files are remembered. */
    private void recordDamage(JournalPosition at, String reason) {
        damaged.add(at.file());
        if (firstDamage == null) {
            firstDamage = at;
            damageReason = reason;
        }
    }

    // ---- buffering

    /**
     * Returns true if {@code length} bytes at the current offset are buffered. Otherwise starts a read that calls
     * {@link #advance} when it completes, and returns false.
     */
    private boolean ensureBuffered(int length) {
        ByteBuf current = chunk;
        if (current != null && offset >= chunkStart && offset + length <= chunkStart + current.readableBytes()) {
            return true;
        }
        dropChunk();
        int wanted = (int) Math.min(Math.max(READ_BYTES, length), size - offset);
        // The buffer is unpooled, because the visitor may keep records for a long time.
        ByteBuf newChunk = Unpooled.wrappedBuffer(new byte[wanted]).clear();
        DiskFile source = file;
        if (source == null) {
            throw new IllegalStateException("no journal file is open");
        }
        chunkStart = offset;
        source.read(offset, wanted, newChunk).whenComplete((count, failure) -> {
            if (failure != null || count < wanted) {
                newChunk.release();
                fail(failure != null ? failure : new EOFException(source.path() + " became shorter while it was read"));
            } else {
                chunk = newChunk;
                loop.execute(this::advance);
            }
        });
        return false;
    }

    private ByteBuffer bytes(int length) {
        ByteBuf current = chunk;
        if (current == null) {
            throw new IllegalStateException("no data of journal file %s is buffered".formatted(number));
        }
        return current.nioBuffer((int) (offset - chunkStart), length);
    }

    private void dropChunk() {
        if (chunk != null) {
            chunk.release();
            chunk = null;
        }
    }

    // ---- control flow

    private interface Step<T> {
        void with(T value);
    }

    /** Runs {@code step} in a new task after {@code before}, so that a long journal cannot overflow the stack. */
    private <T> void continueAfter(CompletableFuture<T> before, Step<T> step) {
        before.whenComplete((value, failure) -> {
            if (failure != null) {
                loop.execute(() -> fail(failure));
            } else {
                loop.execute(() -> step.with(value));
            }
        });
    }

    private void fail(Throwable failure) {
        if (outcome.isDone()) {
            return;
        }
        dropChunk();
        DiskFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
        outcome.completeExceptionally(Futures.cause(failure));
    }
}
