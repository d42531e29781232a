package io.daybook.proxy.client;

import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Clock;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one client to proxies: to the proxies in its URI, and to any proxy that a redirect names. The pool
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
    private final ProxyClientMetrics metrics = new ProxyClientMetrics();
    private final Map<HostPort, ProxyConnection> connections = new HashMap<>();
    private int preferred;

    /** Creates a pool that connects on demand. Throws TlsException if the TLS files cannot be used. */
    ProxyPool(List<HostPort> addresses, ProxyClientConfig config, Clock clock) {
        this.addresses = List.copyOf(addresses);
        this.config = config;
        this.token = new BearerToken(config.tokenFile(), clock);
        this.loop = new ProxyClientLoop(clock);
        try {
            this.channels = new ChannelSource(loop, config.tls());
        } catch (RuntimeException unusable) {
            loop.close();
            throw unusable;
        }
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
        return connectionTo(addresses.get(preferred));
    }

    /** Prefers the next proxy if {@code failed} is the preferred one. */
    void avoid(ProxyConnection failed) {
        if (preferredProxy() == failed) {
            preferred = (preferred + 1) % addresses.size();
        }
    }

    /**
     * Returns the proxy that {@code failure} names as the stream's owner. Returns the preferred proxy if the failure
     * names none, or names {@code avoidedUrl}.
     */
    ProxyConnection ownerOrPreferred(StreamException failure, String avoidedUrl) {
        StreamOwner owner = Redirects.owner(failure);
        HostPort address = owner == null || owner.address().equals(avoidedUrl) ? null : parse(owner.address());
        return address == null ? preferredProxy() : connectionTo(address);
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

    /** Closes all connections and stops all threads. Must not be called on the loop. */
    void close() {
        channels.close();
    }
}
