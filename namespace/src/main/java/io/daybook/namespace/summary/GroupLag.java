package io.daybook.namespace.summary;

import io.daybook.stream.StreamInfo;

/**
 * How far a Kafka consumer group is behind the tail of one partition. Without a committed offset, all records of the
 * partition count as unread, because the consumers' {@code auto.offset.reset} is unknown.
 *
 * @param position the group's offset in the partition
 * @param offset the committed offset, or the head of the partition if there is none
 * @param records the number of offsets between that offset and the tail, including {@code truncated} but not
 *     accepted losses; never negative
 * @param truncated the number of records that were deleted before the group reached them
 */
public record GroupLag(GroupOffset position, long offset, long records, long truncated) implements ConsumerLag {

    /**
     * Computes the lag of a group.
     *
     * @param position the group's offset in a partition
     * @param stream the stream of that partition
     */
    public static GroupLag of(GroupOffset position, StreamInfo stream) {
        long offset = position.isCommitted() ? position.offset() : stream.head();
        return new GroupLag(
                position,
                offset,
                stream.recordsBetween(offset, stream.tail()),
                stream.recordsBetween(offset, stream.head()));
    }

    @Override
    public String name() {
        return position.group().name();
    }
}
