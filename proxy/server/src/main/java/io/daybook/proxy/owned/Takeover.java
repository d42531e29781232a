package io.daybook.proxy.owned;

/**
 * The result of a takeover.
 *
 * @param epoch identifies the new leader
 * @param tail the exact tail of the stream at the takeover
 */
public record Takeover(long epoch, long tail) {}
