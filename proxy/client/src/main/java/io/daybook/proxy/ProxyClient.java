package io.daybook.proxy;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.NamespaceProvider;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxyNamespace;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Connects to streams through proxies: {@code daybook://host:port}, with commas between several. */
public final class ProxyClient implements NamespaceProvider {

    /** The streams of the cluster in front of which the proxies at {@code uri} are. */
    public static CompletableFuture<Namespace> connect(String uri) {
        return ProxyNamespace.connect(uri).thenApply(namespace -> namespace);
    }

    @Override
    public String prefix() {
        return ProxyNamespace.SCHEME;
    }

    /** As the other, with a token, say. */
    public static CompletableFuture<Namespace> connect(String uri, ProxyClientConfig config) {
        return ProxyNamespace.connect(uri, config.links()).thenApply(namespace -> namespace);
    }

    /** Of {@code settings} those count that {@link ProxyClientConfig} knows; others are those of a cluster's own client. */
    @Override
    public CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings) {
        return connect(uri, ProxyClientConfig.of(settings));
    }
}
