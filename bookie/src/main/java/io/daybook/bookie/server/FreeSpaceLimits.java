package io.daybook.bookie.server;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.disk.DiskWatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Computes the free space below which a bookie becomes read-only, and above which it becomes writable again. The
 * reserved space is for the writes that a read-only bookie still accepts. On a disk with entry logs, it must also hold
 * one flush of the write cache.
 *
 * <p>Small disks get lower limits. Even an empty journal keeps two files, which together may use half of the disk. If
 * the bookie required more than half of the disk to be free, it could stay read-only forever.
 *
 * @param entryDirectories returns the directories that flushes currently write to
 */
record FreeSpaceLimits(DataSize writeCache, Supplier<List<Path>> entryDirectories) implements DiskWatch.LimitsProvider {
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final long MEBIBYTE = DataSize.mebibytes(1).bytes();
    private static final long RESERVE_BYTES = 512 * MEBIBYTE;

    @Override
    public DiskWatch.Limits of(Path directory, long total) {
        long caches = entryDirectories.get().contains(directory) ? writeCache.bytes() * 3 / 2 : 0;
        long readOnlyBelow = Math.max(Math.min(RESERVE_BYTES, wholeMebibytes(total / 8)), wholeMebibytes(caches));
        long writableAbove = Math.max(readOnlyBelow, Math.min(2 * readOnlyBelow, wholeMebibytes(total / 2)));
        return new DiskWatch.Limits(DataSize.bytes(readOnlyBelow), DataSize.bytes(writableAbove), CHECK_INTERVAL);
    }

    /** Rounds up to whole mebibytes, so that the limits are readable in messages. */
    private static long wholeMebibytes(long bytes) {
        return (bytes + MEBIBYTE - 1) / MEBIBYTE * MEBIBYTE;
    }
}
