package io.daybook.proxy.contract;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;
import java.util.Map;
import java.util.TreeMap;

/** The two Java clients. Both reach the same namespace, whose proxy runs until the JVM exits. */
enum ClientKind {
    DIRECT,
    PROXY;

    private static final RunningProxies PROXIES = new RunningProxies();
    private static final String PROXY_URL = PROXIES.start(ProxyConfig.DEFAULT);

    static RunningProxies proxies() {
        return PROXIES;
    }

    static String proxyUrl() {
        return PROXY_URL;
    }

    /** Converts the URLs of proxies to an address for {@link Daybook#connect}. */
    static String uriOf(String... urls) {
        return "daybook://" + String.join(",", urls).replaceAll("https?://", "");
    }

    Daybook connect() {
        return this == PROXY
                ? Daybook.connect(uriOf(PROXY_URL))
                : Daybook.of(Namespaces.connect(SharedCluster.uri().toString(), PROXIES.namespace())
                        .join());
    }

    /** Connects as an application does. */
    Daybook connect(Map<String, String> settings) {
        return Daybook.connect(uri(), withTestNamespace(settings));
    }

    /** Keeps the direct client out of the default namespace, which an old program expects to have to itself. */
    Map<String, String> withTestNamespace(Map<String, String> settings) {
        Map<String, String> result = new TreeMap<>(settings);
        if (this != PROXY) {
            result.putIfAbsent("client.namespace", "contract-settings");
        }
        return result;
    }

    String uri() {
        return this == PROXY ? uriOf(PROXY_URL) : SharedCluster.uri().toString();
    }
}
