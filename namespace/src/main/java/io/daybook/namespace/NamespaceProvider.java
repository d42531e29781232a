package io.daybook.namespace;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The service provider interface (SPI) for a client implementation that handles one URI scheme. {@link Daybook#connect}
 * finds the implementations on the class path with {@link java.util.ServiceLoader}. Applications do not use this
 * interface.
 */
public interface NamespaceProvider {

    /** Returns the prefix of the URIs that this client supports, such as {@code zk}. */
    String prefix();

    /**
     * Connects to a cluster.
     *
     * @param uri a URI that starts with {@link #prefix}
     * @param settings client settings, with the keys of the configuration file
     * @return a future with the namespace
     */
    CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings);
}
