package io.daybook.proxy.kafka.metadata;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.Listener;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.owned.ProxyRanking;
import io.daybook.proxy.server.KafkaNodeIds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The brokers according to the registrations of the proxies. The last known registrations stay in use while the
 * metadata store is unavailable.
 *
 * <p>The leader of a stream is chosen so that it accepts an append:
 *
 * <ul>
 *   <li>A registered proxy that owns the stream leads it, also while it drains or does not respond, because no other
 *       proxy can acquire the stream before the hand-over or the end of the owner's registration.
 *   <li>Otherwise the first broker in the {@link ProxyRanking} that is not draining leads. Any other proxy would offer
 *       the stream to that one. This covers a dead owner, and an application that writes directly.
 *   <li>If all brokers are draining, the first of them leads, so that consumers can still fetch.
 * </ul>
 *
 * <p>Thread safety: thread-safe.
 */
final class RegisteredBrokers implements Brokers {
    private static final Logger LOG = LoggerFactory.getLogger(RegisteredBrokers.class);

    /**
     * @param node the proxy as a broker, or null if it has no Kafka port
     * @param suspected whether the failure detector is challenging it, or has recently evicted it
     */
    private record Proxy(@Nullable Node node, boolean draining, boolean suspected, String instanceId) {
        @Nullable
        String rack() {
            return node == null ? null : node.rack();
        }
    }

    private final String clusterId;
    private final String selfUrl;
    private final Node self;
    private final Proxy selfProxy;
    private final BooleanSupplier selfDraining;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private final Set<String> reportedWithoutPort = ConcurrentHashMap.newKeySet();
    private final Set<Integer> reportedWithoutListener = ConcurrentHashMap.newKeySet();
    // All proxies by URL. The map is replaced, and never changed.
    private volatile Map<String, Proxy> proxies;
    // The brokers that have an external listener, with its address, by id. The map is replaced, and never changed.
    private volatile Map<Integer, Node> externals = Map.of();

    RegisteredBrokers(
            String namespaceId,
            String selfUrl,
            String selfInstance,
            HostPort address,
            String zone,
            BooleanSupplier selfDraining) {
        UUID hash = UUID.nameUUIDFromBytes(namespaceId.getBytes(StandardCharsets.UTF_8));
        this.clusterId = new Uuid(hash.getMostSignificantBits(), hash.getLeastSignificantBits()).toString();
        this.selfUrl = selfUrl;
        this.self = node(address, zone);
        this.selfProxy = new Proxy(self, false, false, selfInstance);
        this.selfDraining = selfDraining;
        this.proxies = Map.of(selfUrl, selfProxy);
    }

    private static Node node(HostPort address, String zone) {
        return new Node(
                KafkaNodeIds.of(address.toString()), address.host(), address.port(), zone.isEmpty() ? null : zone);
    }

    /** Replaces the registrations of the proxies. */
    void update(List<Registration> registrations) {
        Map<String, Proxy> next = new TreeMap<>();
        // A proxy that was killed and restarted has two registrations for a while. The newer one counts.
        registrations.stream()
                .sorted(Comparator.comparingLong(Registration::createdMillis))
                .forEach(each -> next.put(
                        each.address(),
                        new Proxy(
                                each.kafkaAddress().isEmpty()
                                        ? null
                                        : node(HostPort.parse(each.kafkaAddress()), each.zone()),
                                each.draining(),
                                each.silent() || each.onProbation(),
                                each.instanceId())));
        // This proxy has no registration for a short time after an eviction or the expiry of its session.
        next.put(selfUrl, selfProxy);
        externals = externalsOf(registrations);
        proxies = next;
        reportedWithoutPort.retainAll(next.keySet());
        reportedWithoutListener.retainAll(all().stream().map(Node::id).toList());
        loaded.complete(null);
    }

    private Map<Integer, Node> externalsOf(List<Registration> registrations) {
        Map<Integer, Node> found = new HashMap<>();
        // This proxy keeps its address while it has no registration.
        Node own = externals.get(self.id());
        if (own != null) {
            found.put(self.id(), own);
        }
        registrations.stream()
                .filter(each -> !each.kafkaAddress().isEmpty() || each.address().equals(selfUrl))
                .sorted(Comparator.comparingLong(Registration::createdMillis))
                .forEach(each -> {
                    Node internal = each.address().equals(selfUrl)
                            ? self
                            : node(HostPort.parse(each.kafkaAddress()), each.zone());
                    if (each.kafkaExternalAddress().isEmpty()) {
                        found.remove(internal.id());
                    } else {
                        HostPort address = HostPort.parse(each.kafkaExternalAddress());
                        found.put(
                                internal.id(),
                                new Node(internal.id(), address.host(), address.port(), internal.rack()));
                    }
                });
        return found;
    }

    @Override
    public Optional<Node> on(Listener listener, Node broker) {
        if (listener == Listener.INTERNAL) {
            return Optional.of(broker);
        }
        Node external = externals.get(broker.id());
        if (external == null && reportedWithoutListener.add(broker.id())) {
            LOG.warn(
                    "external Kafka clients cannot use the partitions and groups of the proxy at {}:{}, because it has no external listener; set proxy.kafka.external.port on all proxies",
                    broker.host(),
                    broker.port());
        }
        return Optional.ofNullable(external);
    }

    /** Omits the replicas that lack a listener, because clients look each one up. The first is the leader, and stays. */
    List<Integer> withListener(Listener listener, List<Integer> replicas) {
        Map<Integer, Node> current = externals;
        return listener == Listener.INTERNAL
                ? replicas
                : replicas.stream()
                        .filter(id -> id.equals(replicas.getFirst()) || current.containsKey(id))
                        .toList();
    }

    /** Returns a future that completes with the first {@link #update}. Until then, only this proxy is known. */
    CompletableFuture<Void> loaded() {
        return loaded;
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public Node self() {
        return self;
    }

    @Override
    public List<Node> all() {
        Map<Integer, Node> byId = new TreeMap<>();
        for (Proxy proxy : proxies.values()) {
            if (proxy.node() != null) {
                byId.put(proxy.node().id(), proxy.node());
            }
        }
        byId.put(self.id(), self);
        return List.copyOf(byId.values());
    }

    @Override
    public Optional<Node> at(String url) {
        return Optional.ofNullable(proxies.get(url)).map(Proxy::node);
    }

    @Override
    public Optional<Node> leader(String stream, String owner) {
        Map<String, Proxy> current = proxies;
        Proxy owning = current.get(owner);
        if (owning != null) {
            if (owning.node() == null && reportedWithoutPort.add(owner)) {
                LOG.warn(
                        "Kafka clients cannot use stream {}, because its owner {} has no Kafka port; set"
                                + " proxy.kafka.port on all proxies",
                        stream,
                        owner);
            }
            return Optional.ofNullable(owning.node());
        }
        Node firstDraining = null;
        for (String url : ProxyRanking.sorted(stream, current.keySet())) {
            Proxy proxy = current.get(url);
            Node node = proxy == null ? null : proxy.node();
            if (node != null && !isDraining(url)) {
                return Optional.of(node);
            }
            firstDraining = firstDraining == null ? node : firstDraining;
        }
        return Optional.ofNullable(firstDraining);
    }

    /** Returns the leader of a partition. A proxy that was restarted does not own the streams of its predecessor. */
    Optional<Node> leaderOf(Topic.Partition partition) {
        Proxy registered = proxies.get(partition.owner());
        boolean live = registered != null && registered.instanceId().equals(partition.ownerInstance());
        return leader(partition.stream().name(), live ? partition.owner() : "");
    }

    /**
     * Returns the ids of a leader and of other brokers, at most {@code count} in all. They cover as many racks as
     * possible, because consumers only fetch from listed replicas. Every broker can serve and take over every partition.
     * No id is invented or repeated, because clients look each one up.
     */
    List<Integer> replicas(String stream, Node leader, int count) {
        if (count == 1) {
            return List.of(leader.id());
        }
        List<Node> others = new ArrayList<>(all());
        Collections.rotate(others, -others.indexOf(leader));
        return Stream.of(List.of(leader), onePerOtherRack(proxies, stream, leader), others)
                .flatMap(List::stream)
                .map(Node::id)
                .distinct()
                .limit(count)
                .toList();
    }

    @Override
    public Optional<Node> readReplica(Topic.Partition partition, int replicationFactor, String rack) {
        Map<String, Proxy> current = proxies;
        if (replicationFactor == 1
                || rack.equals(self.rack())
                || current.values().stream().noneMatch(proxy -> rack.equals(proxy.rack()))
                || !leaderOf(partition).equals(Optional.of(self))) {
            return Optional.empty();
        }
        return onePerOtherRack(current, partition.stream().name(), self).stream()
                .limit(replicationFactor - 1)
                .filter(node -> rack.equals(node.rack()))
                .findFirst();
    }

    /** Returns a healthy broker of each rack but the leader's. The ranking spreads the streams over a rack's brokers. */
    private List<Node> onePerOtherRack(Map<String, Proxy> current, String stream, Node leader) {
        Map<String, Node> candidates = new HashMap<>();
        current.forEach((url, proxy) -> {
            Node node = proxy.node();
            if (node != null
                    && node.hasRack()
                    && !node.rack().equals(leader.rack())
                    && !proxy.suspected()
                    && !isDraining(url)) {
                candidates.put(url, node);
            }
        });
        Map<String, Node> byRack = new LinkedHashMap<>();
        for (String url : ProxyRanking.sorted(stream, candidates.keySet())) {
            Node node = Objects.requireNonNull(candidates.get(url));
            byRack.putIfAbsent(node.rack(), node);
        }
        return List.copyOf(byRack.values());
    }

    /** Returns whether {@code address} is the URL of a draining proxy. */
    boolean isDraining(String address) {
        Proxy proxy = proxies.get(address);
        return address.equals(selfUrl) ? selfDraining.getAsBoolean() : proxy != null && proxy.draining();
    }
}
