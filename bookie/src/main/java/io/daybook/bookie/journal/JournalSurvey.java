package io.daybook.bookie.journal;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A read-only report on the journal of a stopped bookie, for offline tools. It covers the records that the next start
 * would replay.
 *
 * @param files the file numbers in ascending order; files below the mark hold no needed data
 * @param mark the position at which replay starts, or null if the mark is missing or damaged
 * @param replayed the result that replay would have
 * @param torn whether the journal ends in a partially written group, which was never acknowledged
 */
public record JournalSurvey(List<Long> files, @Nullable JournalPosition mark, Replayed replayed, boolean torn) {

    public JournalSurvey {
        files = List.copyOf(files);
    }

    /**
     * Inspects the journal, and passes every record to {@code visitor} as {@link JournalReplay#run} does. Must be
     * called on {@code loop}, and completes on it.
     */
    public static CompletionStage<JournalSurvey> run(
            JournalConfig config, Disk disk, Loop loop, JournalReplay.Visitor visitor) {
        return JournalContents.read(disk, config.directory(), loop)
                .thenCompose(contents -> JournalReplay.run(config, disk, loop, visitor)
                        .thenCompose(replayed -> isTorn(config, contents, replayed.tail(), disk, loop)
                                .thenApply(torn -> new JournalSurvey(
                                        List.copyOf(contents.files()),
                                        contents.mark() == null
                                                ? null
                                                : contents.mark().position(),
                                        replayed,
                                        torn))));
    }

    /**
     * Checks whether the bytes at {@code tail} begin a group header for exactly that position. Stale data in a recycled
     * file has a different file number.
     */
    private static CompletionStage<Boolean> isTorn(
            JournalConfig config, JournalContents contents, JournalPosition tail, Disk disk, Loop loop) {
        if (!contents.files().contains(tail.file())) {
            return loop.completed(false);
        }
        long offset = Math.max(tail.offset(), JournalFormat.FILE_HEADER);
        ByteBuf header = Unpooled.buffer(JournalFormat.GROUP_HEADER);
        return DurableFiles.with(
                disk.open(Layout.journalFile(config.directory(), tail.file()), Access.READ, loop),
                file -> file.read(offset, JournalFormat.GROUP_HEADER, header)
                        .thenApply(count -> count == JournalFormat.GROUP_HEADER
                                && header.getLong(8) == tail.file()
                                && header.getLong(16) == offset));
    }
}
