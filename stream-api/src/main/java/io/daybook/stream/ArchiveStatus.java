package io.daybook.stream;

import org.jspecify.annotations.Nullable;

/**
 * How much of a stream is in the archive.
 *
 * @param copiedOffset the records from the head up to this offset are in the archive
 * @param localOffset the records from this offset on are on the bookies
 * @param copiedBytes the size of the segments in the archive
 * @param evictedBytes the part of {@code copiedBytes} that is no longer on the bookies
 * @param uncopiedBytes the size of the closed segments that have no copy
 * @param failure why the last attempt to copy, evict or delete has failed, or null if it has succeeded
 */
public record ArchiveStatus(
        long copiedOffset,
        long localOffset,
        long copiedBytes,
        long evictedBytes,
        long uncopiedBytes,
        @Nullable String failure) {}
