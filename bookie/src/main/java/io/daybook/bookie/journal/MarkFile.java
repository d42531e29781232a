package io.daybook.bookie.journal;

import static io.daybook.bookie.journal.JournalFormat.BLOCK;
import static io.daybook.bookie.journal.JournalFormat.MARK_SLOTS;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.journal.JournalFormat.Mark;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The file that stores the journal's mark, which is the position at which replay starts. The file has two slots that
 * are written alternately. A crash during a write therefore leaves the other slot intact, and updates need no free disk
 * space.
 *
 * <p>Must be used on one loop, with one write in flight at a time.
 */
final class MarkFile {
    private final Disk disk;
    private final Path directory;
    private final Loop loop;

    // The most recent durable mark.
    private @Nullable Mark latest;

    MarkFile(Disk disk, Path directory, Loop loop, @Nullable Mark latest) {
        this.disk = disk;
        this.directory = directory;
        this.loop = loop;
        this.latest = latest;
    }

    @Nullable
    Mark latest() {
        return latest;
    }

    /** Reads the valid slot with the highest serial number. Completes with null if neither slot is valid. */
    static CompletableFuture<@Nullable Mark> read(Disk disk, Path directory, Loop loop) {
        ByteBuf bytes = Unpooled.buffer(MARK_SLOTS * BLOCK, MARK_SLOTS * BLOCK);
        return DurableFiles.with(
                disk.open(Layout.journalMark(directory), Access.READ, loop),
                file -> file.read(0, MARK_SLOTS * BLOCK, bytes).thenApply(count -> newest(bytes.nioBuffer())));
    }

    private static @Nullable Mark newest(ByteBuffer slots) {
        Mark newest = null;
        for (int slot = 0; slot < MARK_SLOTS; slot++) {
            Mark mark = JournalFormat.readMark(slots, slot * BLOCK);
            if (mark != null && (newest == null || mark.serial() > newest.serial())) {
                newest = mark;
            }
        }
        return newest;
    }

    /** Creates or replaces the file, with {@code position} in both slots. The future completes when it is durable. */
    CompletableFuture<Void> create(JournalPosition position, long lastFile, int salt) {
        Path finished = Layout.journalMark(directory);
        var mark = new Mark(1, position, lastFile, salt);
        ByteBuffer slots = ByteBuffer.allocate(MARK_SLOTS * BLOCK);
        for (int slot = 0; slot < MARK_SLOTS; slot++) {
            JournalFormat.putMark(slots, mark);
        }
        return new DurableFiles(disk, loop)
                .replace(finished, Layout.unfinished(finished), Unpooled.wrappedBuffer(slots.flip()))
                .thenRun(() -> latest = mark);
    }

    /** Writes a new mark to the existing file. The future completes when the mark is durable. */
    CompletableFuture<Void> advance(Mark from, JournalPosition position, long lastFile) {
        var mark = new Mark(from.serial() + 1, position, lastFile, from.salt());
        ByteBuffer slot = ByteBuffer.allocate(BLOCK);
        JournalFormat.putMark(slot, mark);
        long at = mark.serial() % MARK_SLOTS * BLOCK;
        return DurableFiles.with(
                        disk.open(Layout.journalMark(directory), Access.READ_WRITE, loop),
                        file -> file.write(at, Unpooled.wrappedBuffer(slot.flip()))
                                .thenCompose(written -> file.sync()))
                .thenRun(() -> latest = mark);
    }
}
