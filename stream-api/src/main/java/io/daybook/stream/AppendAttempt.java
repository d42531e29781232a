package io.daybook.stream;

/**
 * Identifies an append whose outcome is unknown. Pass it to {@link StreamWriter#resolve} of a later writer to find out
 * whether the records were stored.
 *
 * @param stream the id of the stream
 * @param epoch the {@linkplain StreamWriter#epoch epoch} of the writer that sent the append
 * @param firstOffset the offset of the first record, if the append was stored
 * @param count the number of records in the append
 */
public record AppendAttempt(StreamId stream, long epoch, long firstOffset, int count) {}
