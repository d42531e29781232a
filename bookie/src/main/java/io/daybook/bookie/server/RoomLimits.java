package io.daybook.bookie.server;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.disk.DiskWatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * How much room a bookie leaves on its disks: enough for what it still takes while it is read-only and, where entry logs are, for flushing what it took before.
 *
 * <p>Small disks are asked for less. An empty journal keeps two files, and each may have taken a quarter of the room: a bookie that wanted more than is left then
 * would stay read-only.
 *
 * @param entryDirectories asked for those that flushes write to
 */
record RoomLimits(DataSize writeCache, Supplier<List<Path>> entryDirectories) implements DiskWatch.LimitsProvider {
    static final Duration EVERY = Duration.ofSeconds(1);
    private static final long MEBIBYTE = DataSize.mebibytes(1).bytes();
    private static final long LEAST = 512 * MEBIBYTE;

    @Override
    public DiskWatch.Limits of(Path directory, long total) {
        long caches = entryDirectories.get().contains(directory) ? writeCache.bytes() * 3 / 2 : 0;
        long least = Math.max(Math.min(LEAST, wholeMebibytes(total / 8)), wholeMebibytes(caches));
        long enough = Math.max(least, Math.min(2 * least, wholeMebibytes(total / 2)));
        return new DiskWatch.Limits(DataSize.bytes(least), DataSize.bytes(enough), EVERY);
    }

    /** At least that much, as messages name it. */
    private static long wholeMebibytes(long bytes) {
        return (bytes + MEBIBYTE - 1) / MEBIBYTE * MEBIBYTE;
    }
}
