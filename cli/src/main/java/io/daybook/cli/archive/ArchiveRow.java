package io.daybook.cli.archive;

import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * One stream in the output of {@code archive status} and {@code archive run}. It has no figures if it is unreadable or
 * was never archived.
 *
 * @param uncopiedBytes the size of the segments without a copy, including {@code openBytes}
 * @param openBytes the size of the open segment if it has records; null if its bookies do not respond
 * @param exposureSeconds the age of the oldest record that is not in the archive, or 0; null if archiving is off, or
 *     the record cannot be read
 */
record ArchiveRow(
        String stream,
        String id,
        String state,
        @Nullable Long copiedOffset,
        @Nullable Long copiedBytes,
        @Nullable Long evictedBytes,
        @Nullable Long uncopiedBytes,
        @Nullable Long openBytes,
        @Nullable Long exposureSeconds,
        @Nullable String failure) {
    static final Comparator<ArchiveRow> BY_NAME =
            Comparator.comparing(ArchiveRow::stream).thenComparing(ArchiveRow::id);

    static ArchiveRow of(StreamMetadata stream, @Nullable Long openBytes, @Nullable Long exposureSeconds) {
        ArchiveStatus status = ArchiveState.describe(stream);
        String id = stream.id().toString();
        return status == null
                ? new ArchiveRow(stream.name(), id, state(stream), null, null, null, null, null, null, null)
                : new ArchiveRow(
                        stream.name(),
                        id,
                        state(stream),
                        status.copiedOffset(),
                        status.copiedBytes(),
                        status.evictedBytes(),
                        status.uncopiedBytes() + (openBytes == null ? 0 : openBytes),
                        openBytes,
                        exposureSeconds,
                        status.failure());
    }

    static ArchiveRow unreadable(StreamId id, StreamException failure) {
        return new ArchiveRow(
                "?", id.toString(), "unreadable", null, null, null, null, null, null, failure.getMessage());
    }

    private static String state(StreamMetadata stream) {
        if (stream.state() == StreamMetadata.LifeState.DELETING) {
            return "deleted";
        }
        if (RestoreMutations.isHeld(stream)) {
            return "held";
        }
        return stream.config().archive().enabled() ? "on" : "off";
    }
}
