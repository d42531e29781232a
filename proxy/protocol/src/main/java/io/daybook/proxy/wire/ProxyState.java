package io.daybook.proxy.wire;

/**
 * How a proxy is doing.
 *
 * @param address its URL
 * @param streams how many it owns
 * @param bytesPerSecond appended to them in the last minute
 * @param draining whether it takes no streams
 */
public record ProxyState(String address, int streams, long bytesPerSecond, boolean draining) {}
