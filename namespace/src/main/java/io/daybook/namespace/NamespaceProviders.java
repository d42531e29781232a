package io.daybook.namespace;

import java.util.Objects;
import java.util.ServiceLoader;

/** Finds the client that supports a cluster URI. */
final class NamespaceProviders {
    private NamespaceProviders() {}

    /** @throws IllegalArgumentException if no client on the class path supports the URI */
    static NamespaceProvider find(String uri) {
        return find(uri, ServiceLoader.load(NamespaceProvider.class, Daybook.class.getClassLoader()));
    }

    static NamespaceProvider find(String uri, Iterable<NamespaceProvider> providers) {
        Objects.requireNonNull(uri, "the cluster URI must not be null");
        for (NamespaceProvider provider : providers) {
            if (startsWith(uri, provider.prefix())) {
                return provider;
            }
        }
        throw new IllegalArgumentException("cannot connect to '%s': %s".formatted(uri, remedy(uri)));
    }

    private static String remedy(String uri) {
        if (startsWith(uri, "daybook:")) {
            return "the proxy client is not on the class path; add the artifact io.daybook:daybook-proxy-client";
        }
        if (startsWith(uri, "zk:") || startsWith(uri, "zk+")) {
            return "the direct client is not on the class path; add the artifact io.daybook:daybook-namespace or "
                    + "io.daybook:daybook-namespace-shaded, or connect to a proxy with daybook://HOST:PORT";
        }
        return "it is not a cluster URI; use zk+hierarchical://HOST:PORT/PATH to connect directly, or "
                + "daybook://HOST:PORT to connect through a proxy";
    }

    private static boolean startsWith(String uri, String prefix) {
        return uri.regionMatches(true, 0, prefix, 0, prefix.length());
    }
}
