package io.daybook.proxy;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.NamespaceProvider;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxyNamespace;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Connects to streams through proxies. Addresses have the form {@code daybook://host:port,host:port}. */
public final class ProxyClient implements NamespaceProvider {

    /**
     * Connects in plaintext and without a token. Fails with Unavailable if no proxy responds.
     *
     * @param uri the proxies
     * @throws IllegalArgumentException if {@code uri} is malformed
     */
    public static CompletableFuture<Namespace> connect(String uri) {
        return connect(uri, ProxyClientConfig.DEFAULT);
    }

    /**
     * Connects with a configuration. Fails with Unavailable if no proxy responds.
     *
     * @param uri the proxies
     * @param config the token, TLS, timeout and batching
     * @throws IllegalArgumentException if {@code uri} is malformed
     */
    public static CompletableFuture<Namespace> connect(String uri, ProxyClientConfig config) {
        return ProxyNamespace.connect(uri, config);
    }

    @Override
    public String prefix() {
        return ProxyNamespace.SCHEME;
    }

    /** Connects with settings as {@link ProxyClientConfig#of} accepts them. */
    @Override
    public CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings) {
        return connect(uri, ProxyClientConfig.of(settings));
    }
}
