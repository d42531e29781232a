package io.daybook.bookie.entrylog;

import static io.daybook.bookie.entrylog.EntryLogFormat.BLOCK_BYTES;
import static io.daybook.bookie.entrylog.EntryLogFormat.BLOCK_HEADER_BYTES;
import static io.daybook.bookie.entrylog.EntryLogFormat.RECORD_HEADER_BYTES;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.disk.WriteRateLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Writes one entry log file sequentially: first the records, sorted by ledger and entry id, and then the footer.
 *
 * <p>{@link #add} only appends to a buffer. The caller may call {@link #write} at any time, and must do so when
 * {@link #isBufferFull} returns true. No records may be added while a write is in flight. After a failure the file is
 * unusable: the caller must close it and never add it to the manifest (R38).
 *
 * <p>Thread safety: belongs to the loop that created it, and promises complete on that loop.
 */
public final class EntryLogWriter {
    /** The number of buffered bytes at which the buffer must be written. */
    private static final int WRITE_BYTES = WriteRateLimiter.PIECE_BYTES_MAX;

    /** The recommended capacity of the buffer passed to {@link #create}. */
    public static final int BUFFER_BYTES = WRITE_BYTES + 3 * BLOCK_BYTES;

    private static final int FOOTER_BLOCK_BYTES = 32 << 10;

    private final DiskFile file;
    private final long number;
    private final AlignedBuffer aligned;

    private ByteBuf buffer;
    // The file offset of the first byte in the buffer.
    private long written;
    // The buffer index of the current block. All bytes before it belong to finished blocks.
    private int blockStart;
    // The buffer index at which the next byte is added.
    private int end;
    private int recordsInBlock;
    // The size of the records that were declared with addRecord but not yet copied.
    private int uncopiedBytes;

    private final List<EntryRun> runs = new ArrayList<>();
    private final List<LedgerNote> notes = new ArrayList<>();
    private long adoptedBytes;
    // Whether old content may follow the new one.
    private boolean reused;
    private long blocks;
    private long entries;

    // Collects the runs of the current block.
    private RunCollector collector = new RunCollector();

    private EntryLogWriter(DiskFile file, long number, AlignedBuffer aligned) {
        this.file = file;
        this.number = number;
        this.aligned = aligned;
        buffer = aligned.bytes();
        startBlock(0);
    }

    /** Creates the file, which must not exist. The writer uses {@code buffer} exclusively until it is closed. */
    public static Promise<EntryLogWriter> create(Disk disk, Path path, long number, AlignedBuffer buffer, Loop loop) {
        return disk.create(path, Disk.Access.DIRECT, loop).thenApply(file -> new EntryLogWriter(file, number, buffer));
    }

    /** Like {@link #create}, but overwrites the obsolete file {@code spare}, whose blocks have another file number. */
    public static Promise<EntryLogWriter> reuse(
            Disk disk, Path spare, Path path, long number, AlignedBuffer buffer, Loop loop) {
        return disk.rename(spare, path, loop)
                .thenCompose(renamed -> disk.open(path, Disk.Access.DIRECT, loop))
                .thenApply(file -> {
                    EntryLogWriter writer = new EntryLogWriter(file, number, buffer);
                    writer.reused = true;
                    return writer;
                });
    }

    /**
     * Opens a journal file that has been linked to {@code path}, and continues it as an entry log. The journal's data
     * is not changed, so the file can still be replayed.
     *
     * @param end the offset at which the journal's data ends
     * @param adopted the runs within the journal's data that belong to the entry log; the entries that are added later
     *     must lie outside their ranges of ids
     */
    public static Promise<EntryLogWriter> adopt(
            Disk disk, Path path, long number, long end, List<EntryRun> adopted, AlignedBuffer buffer, Loop loop) {
        return disk.open(path, Disk.Access.DIRECT, loop)
                .thenCompose(file -> file.truncate(end)
                        .exceptionallyCompose(
                                failure -> file.close().thenCompose(closed -> CompletableFuture.failedFuture(failure)))
                        .thenApply(truncated -> new EntryLogWriter(file, number, buffer).startAfter(end, adopted)));
    }

    private EntryLogWriter startAfter(long journalEnd, List<EntryRun> adopted) {
        int alignment = file.alignment();
        written = (journalEnd + alignment - 1) / alignment * alignment;
        adoptedBytes = written;
        int start = EntryLogFormat.finishBlock(buffer, 0, 0, number, written, EntryLogFormat.KIND_START, 0);
        ByteBuf list = itemBlocks(EntryLogFormat.KIND_ADOPTED_RUNS, written + start, List.of(), adopted);
        buffer = aligned.ensure(start + list.readableBytes(), start);
        buffer.setBytes(start, list, 0, list.readableBytes());
        startBlock(start + list.readableBytes());
        runs.addAll(adopted);
        adopted.forEach(run -> entries += run.ids().count());
        return this;
    }

    /** Returns the size of the journal's data at the start of the file, or 0 if the file was not adopted. */
    public long adoptedBytes() {
        return adoptedBytes;
    }

    /**
     * Ends the current run, because the ledger's next entries are in an adopted run. This also ends the block: a scan
     * without the footer would otherwise join the run with the next one, across the ids of the adopted run.
     */
    public void endRun() {
        if (collector.hasOpenRun()) {
            finishBlock();
        }
    }

    public long number() {
        return number;
    }

    /** Returns the current size of the file in bytes, including buffered data. */
    public long size() {
        return written + end;
    }

    /** Adds a note. The next record must belong to the same ledger or one with a higher id. */
    public void add(LedgerNote note) {
        ByteBuf body = Unpooled.buffer(64);
        note.writeTo(body);
        add(EntryLogFormat.RECORD_NOTE, note.ledgerId(), -1, body, 0, body.writerIndex());
        notes.add(note);
    }

    /** Adds an entry by copying {@code length} bytes at {@code index} of {@code from}, which is borrowed. */
    public void add(long ledgerId, long entryId, ByteBuf from, int index, int length) {
        add(EntryLogFormat.RECORD_ENTRY, ledgerId, entryId, from, index, length);
        entries++;
    }

    private void add(int kind, long ledgerId, long entryId, ByteBuf from, int index, int length) {
        Check.state(!isBufferFull(), "a record was added to entry-log file %s while its buffer was full", number);
        int recordBytes = RECORD_HEADER_BYTES + length;
        if (recordsInBlock > 0 && end - blockStart - BLOCK_HEADER_BYTES + recordBytes > BLOCK_BYTES) {
            finishBlock();
        }
        buffer = aligned.ensure(end + recordBytes + EntryLogFormat.BLOCK_ALIGNMENT, end);
        if (kind == EntryLogFormat.RECORD_ENTRY) {
            collector.add(ledgerId, entryId, end - blockStart, recordBytes);
        } else {
            collector.finish();
        }
        EntryLogFormat.putRecordHeader(buffer, end, kind, ledgerId, entryId, length);
        buffer.setBytes(end + RECORD_HEADER_BYTES, from, index, length);
        end += recordBytes;
        recordsInBlock++;
        finishFullBlock();
    }

    /**
     * Starts a bulk copy of records that are already contiguous in memory in the file's format. The caller then calls
     * {@link #addRecord} for each record that fits, and finally {@link #copy} once.
     *
     * @param recordBytes the size of the first record
     * @return the number of record bytes that fit, which is at least {@code recordBytes}
     */
    public int begin(int recordBytes) {
        Check.state(!isBufferFull(), "a record was added to entry-log file %s while its buffer was full", number);
        if (recordsInBlock > 0 && end - blockStart - BLOCK_HEADER_BYTES + recordBytes > BLOCK_BYTES) {
            finishBlock();
        }
        return Math.max(recordBytes, BLOCK_BYTES - (end - blockStart - BLOCK_HEADER_BYTES));
    }

    /** Declares the next record of a bulk copy. {@code recordBytes} includes the record header. */
    public void addRecord(long ledgerId, long entryId, int recordBytes) {
        collector.add(ledgerId, entryId, end - blockStart + uncopiedBytes, recordBytes);
        uncopiedBytes += recordBytes;
        recordsInBlock++;
        entries++;
    }

    /**
     * Copies the records declared since {@link #begin}. They start at {@code index} of {@code from}, which is borrowed.
     */
    public void copy(ByteBuf from, int index) {
        buffer = aligned.ensure(end + uncopiedBytes + EntryLogFormat.BLOCK_ALIGNMENT, end);
        buffer.setBytes(end, from, index, uncopiedBytes);
        end += uncopiedBytes;
        uncopiedBytes = 0;
        finishFullBlock();
    }

    private void finishFullBlock() {
        if (end - blockStart - BLOCK_HEADER_BYTES >= BLOCK_BYTES) {
            finishBlock();
        }
    }

    private void finishBlock() {
        if (recordsInBlock == 0) {
            return;
        }
        int bodyLength = end - blockStart - BLOCK_HEADER_BYTES;
        int length = EntryLogFormat.finishBlock(
                buffer, blockStart, bodyLength, number, written + blockStart, EntryLogFormat.KIND_DATA, recordsInBlock);
        collector.drainTo(number, written + blockStart, length, runs);
        blocks++;
        startBlock(blockStart + length);
    }

    private void startBlock(int at) {
        buffer = aligned.ensure(at + BLOCK_HEADER_BYTES + BLOCK_BYTES, at);
        blockStart = at;
        end = at + BLOCK_HEADER_BYTES;
        recordsInBlock = 0;
    }

    /** Returns whether {@link #write} must be called before more records are added. */
    public boolean isBufferFull() {
        return blockStart >= WRITE_BYTES;
    }

    /** Returns the size of the finished blocks in the buffer. */
    public int bufferedBytes() {
        return blockStart;
    }

    /** Writes the finished blocks, rounded down to the file's alignment. The remainder stays in the buffer. */
    public CompletionStage<Void> write() {
        int alignment = file.alignment();
        int bytes = blockStart / alignment * alignment;
        return file.write(written, buffer.retainedSlice(0, bytes)).thenRun(() -> {
            // Move the unwritten remainder to the front of the buffer.
            buffer.setBytes(0, buffer.slice(bytes, end - bytes));
            written += bytes;
            blockStart -= bytes;
            end -= bytes;
        });
    }

    /**
     * Writes the remaining data, the footer and the trailer, and then syncs and closes the file. The file is not
     * durable until its directory is also synced (R34).
     *
     * @return the file's manifest record and table of contents
     */
    public CompletionStage<Finished> finish() {
        finishBlock();
        long footerOffset = written + blockStart;
        ByteBuf footer = itemBlocks(EntryLogFormat.KIND_FOOTER, footerOffset, notes, runs);
        int before = blockStart;
        long bytes = before + (long) footer.readableBytes() + EntryLogFormat.TRAILER_BYTES;
        int alignment = file.alignment();
        int total = Math.toIntExact((bytes + alignment - 1) / alignment * alignment);
        buffer = aligned.ensure(total, before);
        buffer.setZero(before, total - before);
        buffer.setBytes(before, footer, 0, footer.readableBytes());
        EntryLogFormat.writeTrailer(
                buffer,
                total - EntryLogFormat.TRAILER_BYTES,
                number,
                new EntryLogFormat.Trailer(footerOffset, footer.readableBytes(), blocks, entries));
        long size = written + total;
        return file.write(written, buffer.retainedSlice(0, total))
                .thenCompose(done -> reused ? file.truncate(size) : CompletableFuture.completedFuture(null))
                .thenCompose(done -> file.sync())
                .thenCompose(synced -> file.close())
                .thenApply(closed -> new Finished(
                        new ListedFile(number, size, footerOffset), new FileContents(number, true, notes, runs)));
    }

    /** Encodes notes and runs as blocks of the given kind, which will be written at {@code offset}. */
    private ByteBuf itemBlocks(byte kind, long offset, List<LedgerNote> listedNotes, List<EntryRun> listedRuns) {
        ByteBuf out = Unpooled.buffer(4096);
        out.writeZero(BLOCK_HEADER_BYTES);
        int start = 0;
        int items = 0;
        for (int i = 0; i < listedNotes.size() + listedRuns.size(); i++) {
            if (i < listedNotes.size()) {
                LedgerNote note = listedNotes.get(i);
                out.writeByte(EntryLogFormat.ITEM_NOTE);
                out.writeLong(note.ledgerId());
                note.writeTo(out);
            } else {
                writeRun(out, listedRuns.get(i - listedNotes.size()));
            }
            items++;
            if (out.writerIndex() - start >= FOOTER_BLOCK_BYTES) {
                start = finishItemBlock(out, start, kind, offset, items);
                out.writeZero(BLOCK_HEADER_BYTES);
                items = 0;
            }
        }
        finishItemBlock(out, start, kind, offset, items);
        return out;
    }

    private int finishItemBlock(ByteBuf out, int start, byte kind, long offset, int items) {
        int bodyLength = out.writerIndex() - start - BLOCK_HEADER_BYTES;
        out.ensureWritable(EntryLogFormat.BLOCK_ALIGNMENT);
        int length = EntryLogFormat.finishBlock(out, start, bodyLength, number, offset + start, kind, items);
        out.writerIndex(start + length);
        return start + length;
    }

    private static void writeRun(ByteBuf out, EntryRun run) {
        Integer mask = run.journalMask();
        out.writeByte(mask == null ? EntryLogFormat.ITEM_RUN : EntryLogFormat.ITEM_ADOPTED_RUN);
        out.writeLong(run.ledgerId());
        Varint.write(out, run.blockOffset());
        Varint.write(out, run.blockLength());
        if (mask == null) {
            Varint.write(out, run.position());
            Varint.write(out, run.bytes());
        } else {
            out.writeInt(mask);
        }
        run.ids().writeTo(out);
    }

    /** Closes the file after a failure. */
    public CompletionStage<Void> abandon() {
        return file.close();
    }

    /** Describes a file that has been written and synced. */
    public record Finished(ListedFile listing, FileContents contents) {}
}
