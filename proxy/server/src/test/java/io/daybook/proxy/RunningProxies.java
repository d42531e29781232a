package io.daybook.proxy;

import io.daybook.base.metrics.Metrics;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Proxies in this process that serve one namespace of the {@link SharedCluster}. */
public final class RunningProxies implements AutoCloseable {
    private final NamespaceConfig namespace;
    private final Map<String, ProxyProcess> proxies = new LinkedHashMap<>();

    /** Serves a namespace that no other test uses. */
    public RunningProxies() {
        this(SharedCluster.newNamespace());
    }

    public RunningProxies(NamespaceConfig namespace) {
        this.namespace = namespace;
    }

    /** Starts another proxy and returns its URL. */
    public String start(ProxyConfig config) {
        ProxyProcess proxy = ProxyProcess.start(
                new ProxyProcess.Config(SharedCluster.uri(), ClientConfig.DEFAULT, namespace, config));
        proxies.put(proxy.url(), proxy);
        return proxy.url();
    }

    /** The namespace that the proxies serve. */
    public NamespaceConfig namespace() {
        return namespace;
    }

    /** Returns the access rules of the namespace. At least one proxy must be running. */
    public AccessStore access() {
        return proxies.values().iterator().next().access();
    }

    /** The URL of the admin server of the proxy at {@code url}. */
    public String admin(String url) {
        return "http://" + Objects.requireNonNull(proxies.get(url)).adminAddress();
    }

    /** Returns the metrics of all proxies as text. */
    public String metrics() {
        return proxies.values().stream()
                .map(proxy -> proxy.metrics().read().toString())
                .collect(Collectors.joining("\n"));
    }

    /** The sum of the counters or gauges with this name and these tag values in the proxy at {@code url}. */
    public long metric(String url, String name, String... tagValues) {
        return proxies.get(url).metrics().series().stream()
                .filter(series -> series.name().equals(name) && series.tags().containsAll(List.of(tagValues)))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    /** Stops the proxy at {@code url} gracefully, which releases its streams. */
    public void stop(String url) {
        proxies.remove(url).close();
    }

    @Override
    public void close() throws Exception {
        proxies.values().forEach(ProxyProcess::close);
    }
}
