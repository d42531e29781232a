package io.daybook.namespace.summary;

/** How far a cursor or a Kafka consumer group is behind the tail of one stream. */
public sealed interface ConsumerLag permits CursorLag, GroupLag {
    /** Returns the name of the cursor or group. */
    String name();

    /** Returns the committed offset, or the head of the stream for a group that has none. */
    long offset();

    /** Returns the number of offsets between the committed offset and the tail, including {@link #truncated}. */
    long records();

    /** Returns the number of records that were deleted before the consumer reached them. */
    long truncated();
}
