package io.daybook.bookie.entrylog;

import static io.daybook.bookie.entrylog.EntryLogFormat.BLOCK_HEADER_BYTES;
import static io.daybook.bookie.entrylog.EntryLogFormat.RECORD_HEADER_BYTES;
import static io.daybook.bookie.entrylog.EntryLogFormat.TRAILER_BYTES;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.entrylog.EntryLogFormat.BlockHeader;
import io.daybook.bookie.entrylog.EntryLogFormat.Trailer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the table of contents of one entry log file. It uses the footer, and scans all records instead if the footer is
 * damaged (R67). Belongs to the loop that opened the file.
 */
public final class EntryLogFile {
    private static final Logger log = LoggerFactory.getLogger(EntryLogFile.class);

    /** The number of bytes read at a time while searching for the next valid block. */
    private static final int SEARCH_BYTES = 256 << 10;

    private final DiskFile file;
    private final long number;
    private final Loop loop;

    private EntryLogFile(DiskFile file, long number, Loop loop) {
        this.file = file;
        this.number = number;
        this.loop = loop;
    }

    /**
     * Reads the table of contents of a file. A damaged or missing file does not fail the stage, but yields incomplete
     * contents. The stage fails if the file exists but cannot be opened, for example because of permissions or too many
     * open files, since the data may be intact.
     *
     * @param listing the manifest's record of the file, or null if there is none
     */
    public static CompletionStage<FileContents> contents(
            Disk disk, Path path, long number, @Nullable ListedFile listing, Loop loop) {
        return disk.open(path, Disk.Access.READ, loop)
                .handle((file, failure) -> {
                    if (file != null) {
                        EntryLogFile opened = new EntryLogFile(file, number, loop);
                        return opened.contents(listing)
                                .handle((contents, problem) -> file.close()
                                        .handle((closed, ignored) ->
                                                contents == null ? opened.lost(problem) : contents))
                                .thenCompose(same -> same);
                    }
                    Throwable cause = Futures.cause(failure);
                    if (!(cause instanceof NoSuchFileException)) {
                        return CompletableFuture.<FileContents>failedStage(cause);
                    }
                    log.error("entry-log file {} is missing; its entries are treated as damaged", path);
                    return CompletableFuture.completedStage(FileContents.lost(number));
                })
                .thenCompose(same -> same);
    }

    private FileContents lost(Throwable failure) {
        if (Futures.cause(failure) instanceof Error jvmError) {
            // An error such as OutOfMemoryError does not mean that the file is damaged.
            throw jvmError;
        }
        log.error(
                "entry-log file {} cannot be read; its entries are treated as damaged",
                file.path(),
                Futures.cause(failure));
        return FileContents.lost(number);
    }

    private CompletionStage<FileContents> contents(@Nullable ListedFile listing) {
        return file.size().thenCompose(size -> {
            boolean sizeMatches = listing == null || listing.size() == size;
            return fromFooter(size)
                    .handle((contents, failure) -> {
                        if (contents != null && sizeMatches) {
                            return CompletableFuture.completedStage(contents);
                        }
                        if (failure != null && Futures.cause(failure) instanceof Error jvmError) {
                            throw jvmError;
                        }
                        log.warn(
                                "the footer of entry-log file {} cannot be used ({}); scanning its records instead",
                                file.path(),
                                failure == null
                                        ? "the file size differs from the manifest"
                                        : Futures.cause(failure).getMessage());
                        // Without the footer, only the manifest records where the data ends. That offset is needed to
                        // detect a truncated file.
                        long dataEnd = listing == null ? size : Math.min(listing.footerOffset(), size);
                        boolean endIsKnown = listing != null && listing.footerOffset() <= size;
                        return new Scan(dataEnd, endIsKnown).run();
                    })
                    .thenCompose(same -> same);
        });
    }

    private CompletionStage<FileContents> fromFooter(long size) {
        if (size < TRAILER_BYTES) {
            return failed("is too short for a trailer");
        }
        return read(size - TRAILER_BYTES, TRAILER_BYTES).thenCompose(bytes -> {
            Trailer trailer = EntryLogFormat.trailer(bytes, 0, number);
            if (trailer == null) {
                return failed("has no valid trailer");
            }
            if (trailer.footerOffset() < 0
                    || trailer.footerLength() < 0
                    || trailer.footerLength() > Integer.MAX_VALUE / 2
                    || trailer.footerLength() > size - TRAILER_BYTES - trailer.footerOffset()) {
                return failed("has a trailer that points outside the file");
            }
            return read(trailer.footerOffset(), (int) trailer.footerLength())
                    .thenApply(footer -> parseFooter(footer, trailer));
        });
    }

    private FileContents parseFooter(ByteBuf footer, Trailer trailer) {
        List<LedgerNote> notes = new ArrayList<>();
        List<EntryRun> runs = new ArrayList<>();
        int at = 0;
        while (at < footer.writerIndex()) {
            long offset = trailer.footerOffset() + at;
            BlockHeader header = EntryLogFormat.header(footer, at, number, offset);
            if (header == null
                    || header.kind() != EntryLogFormat.KIND_FOOTER
                    || !EntryLogFormat.bodyMatches(footer, at, header)) {
                throw new MalformedLogException("the footer block at offset %d fails its checks".formatted(offset));
            }
            readItems(footer, at, header, trailer.footerOffset(), notes, runs);
            at += header.blockLength();
        }
        long entries = runs.stream().mapToLong(run -> run.ids().count()).sum();
        if (entries != trailer.entries()) {
            throw new MalformedLogException(
                    "the footer lists %d entries, but the trailer says %d".formatted(entries, trailer.entries()));
        }
        return new FileContents(number, true, notes, runs);
    }

    /** Adds the items of the verified block at index {@code at} to {@code notes} and {@code runs}. */
    private void readItems(
            ByteBuf block, int at, BlockHeader header, long dataEnd, List<LedgerNote> notes, List<EntryRun> runs) {
        ByteBuf body = block.slice(at + BLOCK_HEADER_BYTES, header.bodyLength());
        for (int i = 0; i < header.items(); i++) {
            if (!body.isReadable(1 + Long.BYTES)) {
                throw new MalformedLogException("a list of notes and runs ends inside item " + i);
            }
            byte item = body.readByte();
            long ledgerId = body.readLong();
            if (item == EntryLogFormat.ITEM_NOTE) {
                notes.add(LedgerNote.readFrom(ledgerId, body));
            } else if (item == EntryLogFormat.ITEM_RUN || item == EntryLogFormat.ITEM_ADOPTED_RUN) {
                runs.add(readRun(ledgerId, item == EntryLogFormat.ITEM_ADOPTED_RUN, body, dataEnd));
            } else {
                throw new MalformedLogException("the footer has an item of unknown kind " + item);
            }
        }
    }

    private EntryRun readRun(long ledgerId, boolean adopted, ByteBuf body, long dataEnd) {
        long blockOffset = Varint.read(body);
        int blockLength = Varint.readInt(body, EntryLogFormat.BLOCK_BYTES_MAX);
        if (adopted && !body.isReadable(Integer.BYTES)) {
            throw new MalformedLogException("an adopted run is truncated");
        }
        Integer mask = adopted ? Integer.valueOf(body.readInt()) : null;
        int position = adopted ? 0 : Varint.readInt(body, EntryLogFormat.BLOCK_BYTES_MAX);
        int bytes = adopted ? blockLength : Varint.readInt(body, EntryLogFormat.BLOCK_BYTES_MAX);
        EntryIds ids = EntryIds.readFrom(body);
        if (blockOffset > dataEnd - blockLength
                || position > blockLength - bytes
                || ids.count() > bytes / RECORD_HEADER_BYTES) {
            throw new MalformedLogException(
                    "the footer has a run of %d entries that does not fit the block at offset %d"
                            .formatted(ids.count(), blockOffset));
        }
        return new EntryRun(ledgerId, ids, number, blockOffset, blockLength, position, bytes, mask);
    }

    private CompletionStage<ByteBuf> read(long position, int length) {
        ByteBuf into = Unpooled.buffer(length);
        return file.read(position, length, into).thenApply(count -> into);
    }

    private static <T> CompletionStage<T> failed(String reason) {
        return CompletableFuture.failedStage(new MalformedLogException(reason));
    }

    /**
     * Reads exactly {@code length} bytes into {@code into}, which is borrowed.
     *
     * @return a stage that fails with {@link EOFException} if the file is too short
     */
    public static CompletionStage<Void> readFully(DiskFile file, long position, int length, ByteBuf into) {
        return file.read(position, length, into)
                .thenCompose(count -> count == length
                        ? CompletableFuture.<Void>completedStage(null)
                        : CompletableFuture.failedStage(
                                new EOFException("%s ends at %d, but %d bytes were expected at offset %d"
                                        .formatted(file.path(), position + count, length, position))));
    }

    /** Scans all blocks of the file, one per loop task, and skips damaged ones. */
    private final class Scan {
        private final long dataEnd;
        private final List<LedgerNote> notes = new ArrayList<>();
        private final List<EntryRun> runs = new ArrayList<>();
        private final CompletableFuture<FileContents> result = loop.promise();

        // Reused for every read, because a file may have very many blocks.
        private final ByteBuf readBuffer = Unpooled.buffer();

        private final boolean endIsKnown;
        private boolean complete;
        // Whether the file starts with a block, so that it cannot have been adopted from the journal.
        private boolean startsWithBlock;
        private long at;

        Scan(long dataEnd, boolean endIsKnown) {
            this.dataEnd = dataEnd;
            this.endIsKnown = endIsKnown;
            complete = endIsKnown;
        }

        CompletionStage<FileContents> run() {
            next();
            return result;
        }

        private void next() {
            if (dataEnd - at < BLOCK_HEADER_BYTES) {
                complete &= at == dataEnd;
                result.complete(new FileContents(number, complete, notes, runs));
                return;
            }
            reread(at, (int) Math.min(dataEnd - at, BLOCK_HEADER_BYTES + EntryLogFormat.BLOCK_BYTES + 1024))
                    .thenCompose(this::readWholeBlock)
                    .thenAccept(this::processBlock)
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            return;
                        }
                        if (Futures.cause(failure) instanceof IOException) {
                            log.error("entry-log file {} cannot be read at offset {}", file.path(), at, failure);
                            complete = false;
                            // Skip the bad sectors.
                            at += EntryLogFormat.BLOCK_ALIGNMENT * 512L;
                            loop.execute(this::next);
                        } else {
                            result.completeExceptionally(Futures.cause(failure));
                        }
                    });
        }

        private CompletionStage<ByteBuf> reread(long position, int length) {
            return file.read(position, length, readBuffer.clear()).thenApply(count -> readBuffer);
        }

        /** Returns {@code bytes} if they contain the whole block, and otherwise reads the block again in full. */
        private CompletionStage<ByteBuf> readWholeBlock(ByteBuf bytes) {
            BlockHeader header = EntryLogFormat.header(bytes, 0, number, at);
            return header == null || availableLength(header) <= bytes.writerIndex()
                    ? CompletableFuture.completedStage(bytes)
                    : reread(at, availableLength(header));
        }

        /** Returns the length of the block, minus any part (normally padding) that is missing from a truncated file. */
        private int availableLength(BlockHeader header) {
            return (int) Math.min(header.blockLength(), dataEnd - at);
        }

        private void processBlock(ByteBuf bytes) {
            BlockHeader header = EntryLogFormat.header(bytes, 0, number, at);
            if (header == null) {
                complete = false;
                loop.execute(this::search);
                return;
            }
            startsWithBlock |= at == 0;
            if (header.kind() == EntryLogFormat.KIND_START && !startsWithBlock) {
                // The bytes that were skipped are the journal's data. The next blocks list the runs in it.
                notes.clear();
                runs.clear();
                complete = endIsKnown;
            } else if (header.kind() == EntryLogFormat.KIND_DATA || header.kind() == EntryLogFormat.KIND_ADOPTED_RUNS) {
                try {
                    collect(bytes, header);
                } catch (MalformedLogException damaged) {
                    log.error(
                            "the block at offset {} of entry-log file {} is damaged: {}",
                            at,
                            file.path(),
                            damaged.getMessage());
                    complete = false;
                }
            }
            at += header.blockLength();
            loop.execute(this::next);
        }

        /** Searches for the next valid block header. A header can be recognized because it contains its own offset. */
        private void search() {
            long from = at + EntryLogFormat.BLOCK_ALIGNMENT;
            int length = (int) Math.min(dataEnd - from, SEARCH_BYTES);
            if (length < BLOCK_HEADER_BYTES) {
                at = dataEnd;
                next();
                return;
            }
            reread(from, length).whenComplete((bytes, failure) -> {
                if (bytes == null) {
                    at = from + EntryLogFormat.BLOCK_ALIGNMENT * 512L;
                    loop.execute(this::next);
                    return;
                }
                int i = 0;
                while (i + BLOCK_HEADER_BYTES <= bytes.writerIndex()
                        && EntryLogFormat.header(bytes, i, number, from + i) == null) {
                    i += EntryLogFormat.BLOCK_ALIGNMENT;
                }
                at = from + i;
                loop.execute(i + BLOCK_HEADER_BYTES <= bytes.writerIndex() ? this::next : this::search);
            });
        }

        private void collect(ByteBuf block, BlockHeader header) {
            if (!EntryLogFormat.bodyMatches(block, 0, header)) {
                throw new MalformedLogException("it fails its checksum");
            }
            if (header.kind() == EntryLogFormat.KIND_ADOPTED_RUNS) {
                readItems(block, 0, header, at, notes, runs);
                return;
            }
            RunCollector collector = new RunCollector();
            int record = BLOCK_HEADER_BYTES;
            int end = BLOCK_HEADER_BYTES + header.bodyLength();
            long lastLedger = -1;
            long lastEntry = -1;
            for (int i = 0; i < header.items(); i++) {
                int left = end - record - RECORD_HEADER_BYTES;
                if (left < 0 || EntryLogFormat.recordLength(block, record) > left) {
                    throw new MalformedLogException("it ends inside record " + i);
                }
                int length = RECORD_HEADER_BYTES + EntryLogFormat.recordLength(block, record);
                long ledgerId = block.getLong(record + 4);
                if (EntryLogFormat.recordKind(block, record) == EntryLogFormat.RECORD_NOTE) {
                    collector.finish();
                    notes.add(LedgerNote.readFrom(
                            ledgerId, block.slice(record + RECORD_HEADER_BYTES, length - RECORD_HEADER_BYTES)));
                } else {
                    long entryId = EntryLogFormat.recordEntryId(block, record);
                    if (entryId <= (ledgerId == lastLedger ? lastEntry : -1)) {
                        throw new MalformedLogException("entry %d follows entry %d".formatted(entryId, lastEntry));
                    }
                    collector.add(ledgerId, entryId, record, length);
                    lastLedger = ledgerId;
                    lastEntry = entryId;
                }
                record += length;
            }
            collector.drainTo(number, at, availableLength(header), runs);
        }
    }
}
