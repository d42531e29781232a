package io.daybook.proxy.client;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one loop to proxies: to the proxies in its URI, and to any proxy that a redirect names. The pool
 * also holds the loop, configuration and token that all calls share.
 *
 * <p>Thread safety: the methods that choose a proxy must be called on the loop. The accessors may be called from any
 * thread.
 */
final class ProxyPool {
    private final List<HostPort> addresses;
    private final ProxyClientConfig config;
    private final ProxyClientLoop loop;
    private final ChannelSource channels;
    private final BearerToken token;
    private final ProxyClientMetrics metrics;
    private final Map<HostPort, ProxyConnection> connections = new HashMap<>();
    // The index of the preferred address. All loops share it, so that only one of them has to find a proxy dead.
    private final AtomicInteger preferred;

    /** Creates a pool that connects on demand. */
    ProxyPool(
            List<HostPort> addresses,
            AtomicInteger preferred,
            ProxyClientConfig config,
            BearerToken token,
            ProxyClientLoop loop,
            ChannelSource channels,
            ProxyClientMetrics metrics) {
        this.addresses = List.copyOf(addresses);
        this.preferred = preferred;
        this.config = config;
        this.token = token;
        this.loop = loop;
        this.channels = channels;
        this.metrics = metrics;
    }

    ProxyClientLoop loop() {
        return loop;
    }

    ProxyClientConfig config() {
        return config;
    }

    BearerToken token() {
        return token;
    }

    ProxyClientMetrics metrics() {
        return metrics;
    }

    /** Returns the number of proxies in the client's URI. */
    int size() {
        return addresses.size();
    }

    /** Returns the preferred proxy, which stays the same until {@link #avoid} is called for it. */
    ProxyConnection preferredProxy() {
        return connectionTo(addresses.get(preferred.get()));
    }

    /** Returns the proxies in the client's URI. */
    List<ProxyConnection> proxies() {
        return addresses.stream().map(this::connectionTo).toList();
    }

    /** Prefers the next proxy if {@code failed} is the preferred one. */
    void avoid(ProxyConnection failed) {
        int current = preferred.get();
        if (connectionTo(addresses.get(current)) == failed) {
            preferred.compareAndSet(current, (current + 1) % addresses.size());
        }
    }

    /**
     * Returns the proxy that {@code failure} names as the stream's owner. Returns null if the failure names none, or names {@code avoidedUrl}.
     */
    @Nullable
    ProxyConnection owner(StreamException failure, String avoidedUrl) {
        StreamOwner owner = Redirects.owner(failure);
        HostPort address = owner == null || owner.address().equals(avoidedUrl) ? null : parse(owner.address());
        return address == null ? null : connectionTo(address);
    }

    /**
     * Parses the URL of a proxy. Returns null if the URL is malformed or its scheme differs from this client's, so that
     * a redirect never leads from TLS to plaintext.
     */
    private @Nullable HostPort parse(String url) {
        String prefix = channels.urlPrefix();
        if (!url.startsWith(prefix) || !HostPort.isInUrl(url.substring(prefix.length()))) {
            return null;
        }
        try {
            return HostPort.parse(url.substring(prefix.length()));
        } catch (IllegalArgumentException portOutOfRange) {
            return null;
        }
    }

    private ProxyConnection connectionTo(HostPort address) {
        return connections.computeIfAbsent(address, key -> new ProxyConnection(key, channels, token, metrics));
    }

    boolean isClosed() {
        return channels.isClosed();
    }

    /** Closes all connections. The promise completes when they have terminated. */
    Promise<Void> shutDown() {
        return channels.shutDown();
    }
}
