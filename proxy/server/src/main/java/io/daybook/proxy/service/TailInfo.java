package io.daybook.proxy.service;

import java.util.OptionalLong;

/**
 * The end of a stream.
 *
 * @param tail the offset of the next record
 * @param head the offset of the oldest record; absent if the tail came from the stream's owner instead of the bookies
 * @param sealed whether the stream is sealed, so that no record can follow
 */
public record TailInfo(long tail, OptionalLong head, boolean sealed) {}
