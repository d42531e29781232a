package io.daybook.backup.archive;

import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an {@link ArchiveRestore}.
 *
 * @param streams the streams, sorted by name
 * @param problems what shows that the archive is incomplete or damaged
 * @param settingsTime when the archive got its defaults, rules and group offsets, or null if it has none
 * @param bookiesNeeded the largest ensemble of a stream that is not sealed
 */
public record ArchiveRestoreReport(
        Outcome outcome,
        List<Row> streams,
        List<String> problems,
        List<String> warnings,
        int groupOffsets,
        @Nullable Instant settingsTime,
        int bookiesNeeded) {

    static final ArchiveRestoreReport FINISHED_EARLIER =
            new ArchiveRestoreReport(Outcome.FINISHED_EARLIER, List.of(), List.of(), List.of(), 0, null, 0);

    /** What has become of the namespace. */
    public enum Outcome {
        /** The run was a dry run. */
        PREVIEWED,
        /** No stream was created, because there are problems that the operator has not accepted. */
        INCOMPLETE,
        RESTORED,
        FINISHED_EARLIER
    }

    /**
     * One stream.
     *
     * @param lastOffset the offset of the last archived record, or null if there is none
     * @param lastTime the timestamp of the last archived batch
     * @param nextOffset the offset of the next append, or null if the stream is sealed
     */
    public record Row(
            String stream,
            String id,
            @Nullable Long lastOffset,
            @Nullable Instant lastTime,
            @Nullable Long nextOffset,
            int cursors) {}

    static ArchiveRestoreReport of(Outcome outcome, ArchiveRestorePlan plan) {
        List<Row> rows = new ArrayList<>();
        int bookies = 0;
        for (List<RestoredStream> topic : plan.topics()) {
            for (RestoredStream restored : topic) {
                StreamMetadata stream = restored.metadata();
                SegmentInfo last = ArchiveState.newestClosed(stream);
                boolean hasRecords = last != null && ArchiveState.isRetained(stream, last);
                boolean sealed = stream.state() == StreamMetadata.LifeState.SEALED;
                rows.add(new Row(
                        stream.name(),
                        stream.id().toString(),
                        last != null && hasRecords ? Long.valueOf(last.endOffset() - 1) : null,
                        last != null && hasRecords ? Instant.ofEpochMilli(last.maxTimestamp()) : null,
                        sealed ? null : stream.endOfEnded(),
                        restored.cursors().size()));
                bookies = Math.max(
                        bookies, sealed ? 0 : stream.config().replication().ensemble());
            }
        }
        rows.sort(Comparator.comparing(Row::stream));
        long settingsMillis = plan.namespace().getWrittenMs();
        return new ArchiveRestoreReport(
                outcome,
                rows,
                plan.problems(),
                plan.warnings(),
                plan.offsets().values().stream().mapToInt(List::size).sum(),
                settingsMillis == 0 ? null : Instant.ofEpochMilli(settingsMillis),
                bookies);
    }
}
