package io.daybook.admin.cluster;

import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.admin.cluster.ClusterState.CertificateExpiry;
import io.daybook.admin.cluster.NamespaceSource.NamespaceState;
import io.daybook.admin.cluster.NamespaceSource.RegisteredProxy;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Builds snapshots of the cluster from the metadata store and the responses of the servers. A snapshot is cached briefly,
 * so that concurrent requests share it. Nothing is polled while there are no requests. Confined to its loop.
 */
final class ClusterView implements AutoCloseable {
    private static final Duration SNAPSHOT_TTL = Duration.ofMillis(500);

    /**
     * How long the metadata is cached. This is longer than the TTL of a snapshot, because the metadata mostly changes
     * through operator commands.
     */
    private static final Duration METADATA_TTL = Duration.ofSeconds(2);

    /** Certificates expire over days, and the page of metrics that has their expiry is large. */
    private static final Duration CERTIFICATE_INTERVAL = Duration.ofMinutes(1);

    private final Loop loop;
    private final Timeouts timeouts;
    private final List<HostPort> zooKeeperServers;
    private final ZooKeeperProbe zooKeeperProbe;
    private final BookiePoller poller;
    private final NodePoller<ZooKeeperMember> zooKeeper;
    private final NodePoller<byte[]> proxyHealth;
    private final NodePoller<OptionalLong> certificates;
    private final BookieOutages outages;
    private final BookieRegistry registry;
    private final ZoneSurvey zones;
    private final CachedValue<ClusterMetadata> metadata;
    private final CachedValue<List<NamespaceState>> namespaces;
    private final CachedValue<ClusterState> snapshot;

    /** Completes when the registry has been read for the first time; null until the first request. */
    private @Nullable Promise<Membership> firstMembership;

    private @Nullable ClusterMetadata lastMetadata;
    private List<NamespaceState> lastNamespaces = List.of();
    private @Nullable String namespaceError;

    /**
     * How long a snapshot waits. After a timeout it uses the previous results.
     *
     * @param metadata the timeout for reading the metadata
     * @param nodes the timeout for the responses of the servers, and for the checks that read the metadata of ledgers
     */
    record Timeouts(Duration metadata, Duration nodes) {
        /** Short timeouts, because the console takes one snapshot after another. */
        static final Timeouts CONSOLE = new Timeouts(Duration.ofSeconds(1), Duration.ofMillis(300));

        /** For a single snapshot, which has no previous results. Requests to servers time out before it does. */
        static final Timeouts ONCE = new Timeouts(Duration.ofSeconds(5), Duration.ofSeconds(5));
    }

    ClusterView(MetaStore store, ClusterLayout cluster, ClusterSources sources, Timeouts timeouts, Loop loop) {
        this.loop = loop;
        this.timeouts = timeouts;
        this.zooKeeperServers = sources.zooKeeperServers();
        this.zooKeeperProbe = sources.zooKeeperProbe();
        this.poller = new BookiePoller(port -> sources.adminGet().apply(port, "/api/v2/bookie"), loop);
        this.zooKeeper = new NodePoller<>(zooKeeperProbe::send, METADATA_TTL, loop);
        this.proxyHealth = new NodePoller<>(port -> sources.adminGet().apply(port, "/livez"), METADATA_TTL, loop);
        this.certificates = new NodePoller<>(
                port -> sources.adminGet().apply(port, "/metrics").thenApply(CertificateMetric::earliestExpiryMillis),
                CERTIFICATE_INTERVAL,
                loop);
        this.outages = new BookieOutages(store, cluster, loop);
        this.registry = new BookieRegistry(store, cluster);
        this.zones = new ZoneSurvey(store, cluster, loop);
        this.metadata =
                new CachedValue<>(METADATA_TTL, loop, () -> ClusterMetadata.read(store, cluster, registry, loop));
        this.namespaces =
                new CachedValue<>(METADATA_TTL, loop, () -> sources.namespaces().read(store, cluster, loop));
        this.snapshot = new CachedValue<>(SNAPSHOT_TTL, loop, this::takeSnapshot);
    }

    /** Returns a recent snapshot. An outage of the metadata store is reported in the snapshot, not as a failure. */
    Promise<ClusterState> state() {
        return snapshot.get();
    }

    /** Polls only the bookies, which costs much less than a snapshot. */
    Promise<BookieLoad> load() {
        Promise<Void> polled = followRegistry().thenCompose(followed -> poller.poll(adminPorts(registry.members())));
        return Async.withTimeout(loop, Timeouts.ONCE.nodes(), "polling the bookies", polled)
                .recover(TimeoutException.class, timeout -> null)
                .thenApply(done -> BookieLoad.of(bookies(registry.members())));
    }

    /**
     * Starts to follow the registry if necessary, and completes after its first read. A failure of that read is
     * ignored: the registry retries by itself, but the promise of the read stays failed.
     */
    private Promise<Boolean> followRegistry() {
        if (firstMembership == null) {
            firstMembership = registry.follow(loop);
        }
        return firstMembership.handle((members, failure) -> true);
    }

    private Promise<ClusterState> takeSnapshot() {
        // These requests overlap with the read of the metadata, because both hang if ZooKeeper does.
        Promise<Void> probes = zooKeeper.poll(zooKeeperServers);
        return refreshMetadata().thenCompose(refreshed -> {
            Membership members = registry.members();
            boolean current = refreshed && members.current();
            List<Promise<Void>> requests = List.of(
                    probes,
                    poller.poll(adminPorts(members)),
                    proxyHealth.poll(proxyPorts().values()),
                    certificates.poll(certificatePorts(members).values()),
                    current ? zones.refresh(members) : loop.<Void>completed(null),
                    current ? outages.refresh(downBookies(members)) : loop.<Void>completed(null));
            Promise<Void> all = Async.forEach(loop, requests, requests.size(), request -> request);
            return Async.withTimeout(loop, timeouts.nodes(), "polling the servers", all)
                    .recover(TimeoutException.class, timeout -> null)
                    .thenApply(done -> assemble(current, members));
        });
    }

    private ClusterState assemble(boolean current, Membership members) {
        SortedMap<String, String> proxyErrors = new TreeMap<>();
        proxyPorts().forEach((url, port) -> {
            String error = proxyHealth.last(port).error();
            if (error != null) {
                proxyErrors.put(url, error);
            }
        });
        List<CertificateExpiry> expiries = new ArrayList<>();
        certificatePorts(members)
                .forEach((owner, port) -> Objects.requireNonNullElse(
                                certificates.last(port).value(), OptionalLong.empty())
                        .ifPresent(millis -> expiries.add(new CertificateExpiry(owner, millis))));
        return new ClusterState(
                loop.clock().millis(),
                current,
                bookies(members),
                lastMetadata,
                lastNamespaces,
                namespaceError,
                proxyErrors,
                zooKeeperServers.stream()
                        .map(server -> ZooKeeperMember.of(server, zooKeeper.last(server)))
                        .toList(),
                expiries,
                zones.last());
    }

    /** Updates {@link #lastMetadata} and {@link #lastNamespaces}, and completes with whether that succeeded in time. */
    private Promise<Boolean> refreshMetadata() {
        Promise<Boolean> followed = followRegistry();
        // The stream root can have other ACLs than the ledgers, so a failure to read it is not an outage.
        Promise<Boolean> namespacesRead = namespaces.get().handle((latest, failure) -> {
            lastNamespaces = failure == null ? latest : lastNamespaces;
            namespaceError = failure == null
                    ? null
                    : String.valueOf(Futures.cause(failure).getMessage());
            return true;
        });
        Promise<ClusterMetadata> read = followed.thenCompose(done -> metadata.get())
                .thenCompose(latest -> namespacesRead.thenApply(done -> latest));
        return Async.withTimeout(loop, timeouts.metadata(), "reading the cluster's metadata", read)
                .thenAccept(latest -> lastMetadata = latest)
                .handle((done, failure) -> failure == null);
    }

    private List<BookieId> downBookies(Membership members) {
        return lastMetadata == null
                ? List.of()
                : lastMetadata.knownBookies().stream()
                        .filter(id -> members.find(id) == null)
                        .toList();
    }

    /** Returns the admin ports by the proxy's URL. Omits the loopback ports of proxies that serve other machines. */
    private SortedMap<String, HostPort> proxyPorts() {
        SortedMap<String, HostPort> ports = new TreeMap<>();
        for (NamespaceState namespace : lastNamespaces) {
            for (RegisteredProxy proxy : namespace.proxies()) {
                HostPort port = proxy.adminPort();
                if (port != null && (!port.isLoopback() || proxy.url().contains("//" + port.host() + ":"))) {
                    ports.put(proxy.url(), port);
                }
            }
        }
        return ports;
    }

    /** Returns the admin ports of the processes that may have certificates, by a name such as "bookie b1". */
    private SortedMap<String, HostPort> certificatePorts(Membership members) {
        SortedMap<String, HostPort> ports = new TreeMap<>();
        adminPorts(members).forEach((id, port) -> {
            RegisteredBookie bookie = Objects.requireNonNull(members.find(id));
            HostPort address = bookie.address();
            boolean reachable = !port.isLoopback() || address == null || address.isLoopback();
            if (reachable && bookie.properties().containsKey(BookieServiceInfo.TLS)) {
                ports.put("bookie " + id, port);
            }
        });
        proxyPorts().forEach((url, port) -> ports.put("proxy " + url, port));
        return ports;
    }

    private static SortedMap<BookieId, HostPort> adminPorts(Membership members) {
        SortedMap<BookieId, HostPort> ports = new TreeMap<>();
        for (Map<BookieId, RegisteredBookie> registered : List.of(members.writable(), members.readOnly())) {
            registered.forEach((id, bookie) -> {
                HostPort port = adminPort(bookie);
                if (port != null) {
                    ports.put(id, port);
                }
            });
        }
        return ports;
    }

    /**
     * Returns the bookie's admin port, or null for a BookKeeper bookie, whose admin server does not have Daybook's
     * status API.
     */
    private static @Nullable HostPort adminPort(RegisteredBookie bookie) {
        return bookie.takesOrders() ? bookie.admin() : null;
    }

    private List<BookieSummary> bookies(Membership members) {
        SortedSet<BookieId> ids = new TreeSet<>(members.writable().keySet());
        ids.addAll(members.readOnly().keySet());
        if (lastMetadata != null) {
            ids.addAll(lastMetadata.knownBookies());
        }
        return ids.stream().map(id -> summary(id, members)).toList();
    }

    private BookieSummary summary(BookieId id, Membership members) {
        RegisteredBookie bookie = members.find(id);
        if (bookie == null) {
            HostPort lastAddress =
                    lastMetadata == null ? null : lastMetadata.lastAddresses().get(id);
            return new BookieSummary(
                    id, State.DOWN, lastAddress, Labels.NONE, null, null, BookiePoller.Result.NONE, outages.of(id));
        }
        State state = members.readOnly().containsKey(id) ? State.READ_ONLY : State.WRITABLE;
        return new BookieSummary(
                id,
                state,
                bookie.address(),
                bookie.labels(),
                bookie.version(),
                adminPort(bookie),
                poller.lastResult(id),
                BookieOutages.Outage.UNKNOWN);
    }

    @Override
    public void close() {
        registry.close();
        zooKeeperProbe.close();
    }
}
