package io.daybook.proxy;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.NamespaceProvider;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxyNamespace;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The client for {@code daybook://host:port,host:port} URIs, which reaches streams through proxies. Applications use it
 * through {@code Daybook.connect} and {@code Daybook.connectAsync}.
 */
public final class ProxyClient implements NamespaceProvider {

    /**
     * Connects in plaintext and without a token.
     *
     * @param uri the addresses of the proxies
     * @return a future with the namespace; it fails with {@code Unavailable} if no proxy responds
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link io.daybook.namespace.Daybook#connectAsync(String)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> connect(String uri) {
        return connect(uri, ProxyClientConfig.DEFAULT);
    }

    /**
     * Connects with a configuration.
     *
     * @param uri the addresses of the proxies
     * @param config the token, TLS, timeout and batching
     * @return a future with the namespace; it fails with {@code Unavailable} if no proxy responds
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link io.daybook.namespace.Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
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
