package io.daybook.proxy.service;

import java.util.OptionalLong;

/**
 * The end of a stream.
 *
 * @param tail the offset of the next record
 * @param head the offset of the oldest record; absent if the owner of the stream has responded
 * @param sealed whether no record can follow
 */
public record TailInfo(long tail, OptionalLong head, boolean sealed) {}
