package io.daybook.proxy.wire;

/**
 * The load and status of a proxy.
 *
 * @param address the URL of the proxy
 * @param streams the number of streams that the proxy owns
 * @param bytesPerSecond the append throughput of those streams over the last minute
 * @param draining whether the proxy is draining, and therefore accepts no streams
 */
public record ProxyState(String address, int streams, long bytesPerSecond, boolean draining) {}
