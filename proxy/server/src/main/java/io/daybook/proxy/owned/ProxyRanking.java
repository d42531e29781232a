package io.daybook.proxy.owned;

import io.daybook.stream.ProducerSequence;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * The order in which proxies are preferred as the owner of a stream. It comes from rendezvous hashing of the proxy URL
 * and the stream name. All proxies therefore compute the same order, and a proxy that joins or leaves affects only its
 * own streams.
 */
public final class ProxyRanking {
    private ProxyRanking() {}

    /**
     * Sorts proxies by preference, the first choice first.
     *
     * @param stream the name of the stream
     * @param proxies the URLs of the proxies
     */
    public static List<String> sorted(String stream, Collection<String> proxies) {
        TreeMap<Long, String> byWeight = new TreeMap<>();
        for (String proxy : proxies) {
            byWeight.put(ProducerSequence.idOf(proxy + " " + stream), proxy);
        }
        return List.copyOf(byWeight.values());
    }
}
