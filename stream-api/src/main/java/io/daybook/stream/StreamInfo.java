package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The description of a stream at one moment.
 *
 * @param name the name of the stream
 * @param id the permanent id of the stream
 * @param config the configuration of the stream
 * @param createdMillis the time of creation, in milliseconds since the epoch
 * @param epoch the ownership epoch, which increases each time a writer acquires the stream
 * @param owner the process that may append, or null if the stream has no owner
 * @param sealed true if no record can ever be appended again
 * @param head the offset of the oldest record that can be read
 * @param tail the offset after the last committed record; a lower bound while a writer is open
 * @param segments the segments, oldest first
 * @param topic the place of the stream in a Kafka topic with several partitions, or null if it belongs to none
 * @param compaction how far the stream is compacted, or null if it has no holes and compaction is off
 * @param archive how much of the stream is in the archive, or null if archiving has never been on
 */
public record StreamInfo(
        String name,
        StreamId id,
        StreamConfig config,
        long createdMillis,
        long epoch,
        @Nullable StreamOwner owner,
        boolean sealed,
        long head,
        long tail,
        List<Segment> segments,
        @Nullable TopicPartition topic,
        @Nullable CompactionStatus compaction,
        @Nullable ArchiveStatus archive) {

    public StreamInfo {
        segments = List.copyOf(segments);
    }

    /** Describes a stream that is not archived. The parameters are the record's components. */
    public StreamInfo(
            String name,
            StreamId id,
            StreamConfig config,
            long createdMillis,
            long epoch,
            @Nullable StreamOwner owner,
            boolean sealed,
            long head,
            long tail,
            List<Segment> segments,
            @Nullable TopicPartition topic,
            @Nullable CompactionStatus compaction) {
        this(name, id, config, createdMillis, epoch, owner, sealed, head, tail, segments, topic, compaction, null);
    }

    /** Describes a stream that is not compacted. The parameters are the record's components. */
    public StreamInfo(
            String name,
            StreamId id,
            StreamConfig config,
            long createdMillis,
            long epoch,
            @Nullable StreamOwner owner,
            boolean sealed,
            long head,
            long tail,
            List<Segment> segments,
            @Nullable TopicPartition topic) {
        this(name, id, config, createdMillis, epoch, owner, sealed, head, tail, segments, topic, null);
    }

    /**
     * Describes a stream that belongs to no topic with several partitions. The parameters are the record's components.
     */
    public StreamInfo(
            String name,
            StreamId id,
            StreamConfig config,
            long createdMillis,
            long epoch,
            @Nullable StreamOwner owner,
            boolean sealed,
            long head,
            long tail,
            List<Segment> segments) {
        this(name, id, config, createdMillis, epoch, owner, sealed, head, tail, segments, null);
    }

    /**
     * Returns the number of records between the head and the tail, which is an upper bound in a compacted stream.
     * Accepted losses are not counted.
     */
    public long recordCount() {
        return recordsBetween(head, tail);
    }

    /**
     * Counts the offsets in a range, except those of accepted losses. The lag of a consumer is the count from its
     * offset to the tail.
     *
     * @param from the first offset
     * @param to the offset after the last one
     * @return the count, which is 0 unless {@code from} is before {@code to}
     */
    public long recordsBetween(long from, long to) {
        return acceptedLosses().recordsBetween(from, to);
    }

    /**
     * Returns the ranges of the segments whose loss is accepted.
     *
     * @hidden
     */
    @Internal
    public AcceptedLosses acceptedLosses() {
        return new AcceptedLosses(segments.stream()
                .filter(Segment::lossAccepted)
                .map(segment -> new Gap(segment.startOffset(), segment.endOffset(), Gap.Reason.LOST))
                .toList());
    }

    /**
     * The place of a stream in a Kafka topic. Partition 0 of the topic {@code orders} is the stream {@code orders}, and
     * partition k is {@code orders/k}.
     *
     * @param name the name of the topic
     * @param partition the index of the stream in the topic
     * @param partitionCount the number of partitions if {@code partition} is 0, which alone records it; otherwise 0
     */
    public record TopicPartition(String name, int partition, int partitionCount) {}

    /**
     * A segment of a stream: the range of records that is stored in one ledger.
     *
     * @param sequence the number of the segment within its stream
     * @param ledger the id of the ledger; −1 if the segment is only in the archive
     * @param state {@code NEXT} (created, but not yet written), {@code OPEN}, {@code CLOSED}, {@code LOST} or
     *     {@code LOSS_ACCEPTED}
     * @param startOffset the offset of the first record; −1 in state {@code NEXT}
     * @param endOffset the offset after the last record; −1 until the segment is closed
     * @param bytes the stored size of one copy; a lower bound until the segment is closed
     */
    public record Segment(long sequence, long ledger, String state, long startOffset, long endOffset, long bytes) {
        /** The state of a lost segment whose loss an operator has {@linkplain LogStream#acceptLoss accepted}. */
        public static final String LOSS_ACCEPTED = "LOSS_ACCEPTED";

        /** Returns whether the state is {@link #LOSS_ACCEPTED}. */
        public boolean lossAccepted() {
            return state.equals(LOSS_ACCEPTED);
        }
    }
}
