package io.daybook.proxy;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyServer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Proxies in this process that serve one namespace of the {@link SharedCluster}. */
public final class RunningProxies implements AutoCloseable {
    private final NamespaceConfig namespace;
    private final Map<String, ProxyServer> proxies = new LinkedHashMap<>();
    private final List<AutoCloseable> parts = new ArrayList<>();
    private @Nullable AccessStore access;

    /** Serves a namespace that no other test uses. */
    public RunningProxies() {
        this(SharedCluster.newNamespace());
    }

    RunningProxies(NamespaceConfig namespace) {
        this.namespace = namespace;
    }

    /** Starts one more; returns its URL. */
    public String start(ProxyConfig config) {
        Cluster cluster =
                Cluster.open(SharedCluster.uri(), ClientConfig.DEFAULT).join();
        LedgerClient ledgers = cluster.openLedgers().join();
        ProxyServer proxy = ProxyServer.listen(config);
        String url = proxy.url();
        if (config.admin().folder() != null) {
            proxy.openAdmin(ledgers.metrics());
        }
        access = new AccessStore(
                cluster.store(),
                NamespaceLayout.of(namespace.streamRoot(), namespace.namespace()),
                cluster.loops().of(0));
        proxy.serve(
                        Namespaces.open(namespace.withAddress(url), cluster, ledgers)
                                .join(),
                        cluster.loops().of(0),
                        access)
                .join();
        proxies.put(url, proxy);
        parts.addAll(List.of(ledgers, cluster));
        return url;
    }

    /** The namespace that the proxies serve. */
    public NamespaceConfig namespace() {
        return namespace;
    }

    /** The rules of the proxies, of which one must have been started. */
    public AccessStore access() {
        return Objects.requireNonNull(access, "no proxy was started");
    }

    /** Where operators are answered by the proxy at {@code url}, if it has a folder for their token. */
    public String admin(String url) {
        return "http://" + Objects.requireNonNull(proxies.get(url)).adminAddress();
    }

    /** What all proxies count, as text. */
    public String metrics() {
        return proxies.values().stream()
                .map(proxy -> proxy.metrics().read().toString())
                .collect(Collectors.joining("\n"));
    }

    /** Ends the proxy at {@code url}, which gives its streams back. */
    public void stop(String url) {
        proxies.remove(url).close();
    }

    @Override
    public void close() throws Exception {
        proxies.values().forEach(ProxyServer::close);
        for (AutoCloseable part : parts) {
            part.close();
        }
    }
}
