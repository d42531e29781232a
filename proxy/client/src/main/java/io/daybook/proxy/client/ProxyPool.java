package io.daybook.proxy.client;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    // The proxies that have not replied since they were found silent. All loops share this set too.
    private final Set<HostPort> silent;
    private final Map<HostPort, HealthCheck> separateChecks = new HashMap<>();
    private final RateLimitedLog retryWarnings = RetrySchedule.newWarnings();

    /** Creates a pool that connects on demand. */
    ProxyPool(
            List<HostPort> addresses,
            AtomicInteger preferred,
            Set<HostPort> silent,
            ProxyClientConfig config,
            BearerToken token,
            ProxyClientLoop loop,
            ChannelSource channels,
            ProxyClientMetrics metrics) {
        this.addresses = List.copyOf(addresses);
        this.preferred = preferred;
        this.silent = silent;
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

    RateLimitedLog retryWarnings() {
        return retryWarnings;
    }

    /** Returns the number of proxies in the client's URI. */
    int size() {
        return addresses.size();
    }

    /** Returns the preferred proxy, which stays the same until it is silent or {@link #avoid} is called for it. */
    ProxyConnection preferredProxy() {
        int current = preferred.get();
        for (int step = 0; step < addresses.size(); step++) {
            int index = (current + step) % addresses.size();
            if (!silent.contains(addresses.get(index))) {
                preferred.compareAndSet(current, index);
                return connectionTo(addresses.get(index));
            }
        }
        return connectionTo(addresses.get(current));
    }

    /** Returns whether the URI has only one address, which may be that of a load balancer. */
    boolean hasOneAddress() {
        return addresses.stream().distinct().count() == 1;
    }

    boolean isListed(ProxyConnection proxy) {
        return addresses.contains(proxy.address());
    }

    boolean isSilent(ProxyConnection proxy) {
        return silent.contains(proxy.address());
    }

    /**
     * Keeps new calls away from {@code proxy}. Returns false if it was already marked.
     *
     * @param serving a listed proxy that has just replied; it replaces a preferred one that has not
     */
    boolean markSilent(ProxyConnection proxy, ProxyConnection serving) {
        boolean added = silent.add(proxy.address());
        if (separateCheck(preferredProxy()).isInFlight()) {
            preferred.set(addresses.indexOf(serving.address()));
        }
        return added;
    }

    void clearSilent(ProxyConnection proxy) {
        silent.remove(proxy.address());
    }

    /** Returns a check of {@code proxy} whose connection carries nothing else, and closes when it is idle. */
    HealthCheck separateCheck(ProxyConnection proxy) {
        return separateChecks.computeIfAbsent(proxy.address(), address -> new HealthCheck(newConnection(address)));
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
        return connections.computeIfAbsent(address, this::newConnection);
    }

    private ProxyConnection newConnection(HostPort address) {
        return new ProxyConnection(address, channels, this, ChannelSource.WINDOW_BYTES);
    }

    boolean isClosed() {
        return channels.isClosed();
    }

    /** Closes all connections. The promise completes when they have terminated. */
    Promise<Void> shutDown() {
        return channels.shutDown();
    }
}
