package io.daybook.namespace.summary;

import io.daybook.stream.StreamInfo;

/**
 * How far a Kafka consumer group is behind the tail of one partition.
 *
 * @param committed the group's offset in the partition
 * @param records the number of offsets between that offset and the tail, including {@code truncated}; never negative
 * @param truncated the number of records that were deleted before the group reached them
 */
public record GroupLag(GroupOffset committed, long records, long truncated) implements ConsumerLag {

    /**
     * Computes the lag of a group.
     *
     * @param committed the group's offset in a partition
     * @param stream the stream of that partition
     */
    public static GroupLag of(GroupOffset committed, StreamInfo stream) {
        long offset = committed.offset();
        return new GroupLag(committed, Math.max(0, stream.tail() - offset), Math.max(0, stream.head() - offset));
    }

    @Override
    public String name() {
        return committed.group().name();
    }

    @Override
    public long offset() {
        return committed.offset();
    }
}
