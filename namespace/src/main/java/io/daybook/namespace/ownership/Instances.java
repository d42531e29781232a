package io.daybook.namespace.ownership;

import io.daybook.base.config.Release;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.AdmissionState;
import io.daybook.stream.metadata.proto.InstanceRecord;
import io.daybook.stream.metadata.proto.Suspicion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of the processes that can own streams, called instances. Registers this process with an ephemeral node,
 * creates that node again after a session expiry, and checks the nodes of other processes.
 *
 * <p>Thread safety: the methods of {@link Ownership} and {@link ProcessRegistry}, {@link #opened}, {@link #newHolderId},
 * {@link #register} and {@link #close} may be called from any thread. All other state is confined to the loop.
 */
public final class Instances implements Ownership, ProcessRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(Instances.class);
    private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(30);
    private static final int READ_PARALLELISM = 32;

    /** How long after a reconnection this process challenges no other process, which may still be reconnecting. */
    private static final Duration RECONNECTION_TIME = Duration.ofSeconds(2);

    /** How long a proxy with a new session treats missing processes as live: an outage may have ended all sessions. */
    private static final Duration RENEWAL_TIME = Duration.ofSeconds(5);

    private static final Duration RENEWAL_POLL_INTERVAL = Duration.ofMillis(250);

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Loop loop;
    private final String instanceId;
    private final String address;
    // The writers that are open in this process.
    private final ConcurrentHashMap<StreamId, StreamWriter> writers = new ConcurrentHashMap<>();

    private final AtomicLong holderIds = new AtomicLong();

    private final OwnRegistration own;
    private final Challenger challenger;

    // The wait of RENEWAL_TIME. It starts only if there is a subscription, whose reads notice a new session promptly.
    private final SettlingTime renewal;
    private final List<InstanceSubscription> subscriptions = new CopyOnWriteArrayList<>();

    private volatile String zone = "";

    /**
     * Creates an instance with a random id, which is not registered yet.
     *
     * @param address identifies this process to other clients and to operators
     * @param adminAddress the {@code host:port} of this process's admin server, or the empty string
     */
    public Instances(
            MetaStore store, NamespaceLayout layout, Entropy entropy, Loop loop, String address, String adminAddress) {
        this.store = store;
        this.layout = layout;
        this.loop = loop;
        this.instanceId = "%016x%016x".formatted(entropy.nextLong(), entropy.nextLong());
        this.address = address;
        InstanceRecord record = InstanceRecord.newBuilder()
                .setAddress(address)
                .setNodeId(address)
                .setAdminAddress(adminAddress)
                .setAdmission(AdmissionState.ACCEPTING)
                .setVersion(Release.BUILD)
                .addAllFeatures(StreamFeature.supported())
                .setAppliesAcls(true)
                .build();
        SettlingTime reconnection = new SettlingTime(store::connectionId, RECONNECTION_TIME, loop.clock());
        this.own = new OwnRegistration(store, layout, instanceId, record, reconnection, loop);
        this.challenger = new Challenger(store, reconnection, loop);
        this.renewal = new SettlingTime(store::sessionId, RENEWAL_TIME, loop.clock());
    }

    /**
     * Creates this process's node, and keeps it until {@link #close}. Fails with Unavailable if the node cannot be
     * created within {@code timeout}.
     */
    public Promise<Void> register(Duration timeout) {
        return Async.on(loop, () -> own.register(timeout));
    }

    @Override
    public String namespace() {
        return layout.root();
    }

    @Override
    public String instanceId() {
        return instanceId;
    }

    @Override
    public String address() {
        return address;
    }

    /** Returns a name for the holder of a cursor, which is different for each call in any process. */
    public String newHolderId() {
        return "%s (%s/%d)".formatted(address, instanceId, holderIds.incrementAndGet());
    }

    /** Records that this process has an open writer for a stream, until that writer is closed. */
    public void opened(StreamWriter writer) {
        writers.put(writer.stream(), writer);
        writer.closed().whenComplete((done, failure) -> writers.remove(writer.stream(), writer));
    }

    @Override
    public Promise<Boolean> isLive(StreamOwner owner, StreamId stream, Loop caller) {
        return Async.on(
                caller,
                () -> owner.instanceId().equals(instanceId)
                        ? caller.completed(writers.containsKey(stream))
                        : isRegistered(owner, caller));
    }

    private Promise<Boolean> isRegistered(StreamOwner owner, Loop caller) {
        return store.getLinearizable(layout.instance(owner.instanceId()), caller)
                .thenCompose(node -> {
                    if (!subscriptions.isEmpty()) {
                        renewal.onResponse();
                    }
                    if (node == null && !renewal.remaining().isZero()) {
                        return Async.delay(caller, RENEWAL_POLL_INTERVAL)
                                .thenCompose(waited -> isRegistered(owner, caller));
                    }
                    if (node == null) {
                        subscriptions.forEach(subscription -> subscription.onMissing(owner));
                    }
                    return caller.completed(node != null);
                });
    }

    @Override
    public boolean hasEnded(StreamOwner owner) {
        // This process can be missing too, while it registers in a new session.
        return !owner.instanceId().equals(instanceId)
                && renewal.remaining().isZero()
                && subscriptions.stream().anyMatch(subscription -> subscription.hasEnded(owner.instanceId()));
    }

    @Override
    public MetaStore.Watch watch(StreamOwner owner, Runnable changed, Loop caller) {
        return store.watch(layout.instance(owner.instanceId()), changed, caller);
    }

    /**
     * The registration of a process.
     *
     * @param address identifies the process to other clients and to operators
     * @param adminAddress the {@code host:port} of its admin server, or the empty string
     * @param version its Daybook version, or the empty string if it publishes none
     * @param startedMillis when it registered, on its own clock
     */
    public record Registered(String address, String adminAddress, String version, long startedMillis) {}

    /** Returns the sorted addresses of all registered processes. */
    public CompletableFuture<List<String>> addresses() {
        return registered(store, layout, loop)
                .thenApply(all -> all.stream()
                        .map(Registered::address)
                        .distinct()
                        .sorted()
                        .toList());
    }

    /** Reads the registrations of all processes of a namespace, without registering this process. */
    public static Promise<List<Registered>> registered(MetaStore store, NamespaceLayout layout, Loop loop) {
        return nodes(store, layout, loop)
                .thenApply(nodes -> nodes.stream()
                        .map(entry -> parse(entry.getValue()))
                        .map(record -> new Registered(
                                record.getAddress(),
                                record.getAdminAddress(),
                                record.getVersion(),
                                record.getStartedMs()))
                        .toList());
    }

    /** Reads the nodes with their instance ids. */
    private static Promise<List<Map.Entry<String, MetaStore.Node>>> nodes(
            MetaStore store, NamespaceLayout layout, Loop loop) {
        return store.childrenOrEmpty(layout.instances(), loop)
                .thenCompose(ids -> Async.map(
                        loop,
                        ids,
                        READ_PARALLELISM,
                        id -> store.get(layout.instance(id), loop)
                                .thenApply(node -> Optional.ofNullable(node).map(found -> Map.entry(id, found)))))
                // A node is missing if its process has ended since the listing.
                .thenApply(nodes -> nodes.stream().flatMap(Optional::stream).toList());
    }

    static Registration registration(String id, MetaStore.Node node) {
        InstanceRecord record = parse(node);
        return new Registration(
                record.getAddress(),
                record.getKafkaAddress(),
                record.getAdmission() == AdmissionState.DRAINING,
                node.createdMillis(),
                id,
                record.getResponseTimeoutMs() > 0,
                record.getChallenge() == Suspicion.SILENT,
                record.getProbation(),
                record.getRegion(),
                record.getKafkaExternalAddress());
    }

    static InstanceRecord parse(MetaStore.Node node) {
        return NodeContent.parse(InstanceRecord.parser(), node, "the registration node of a process");
    }

    @Override
    public String namespaceId() {
        String cluster =
                store instanceof SameClusterStore bound ? bound.cluster().instanceId() : null;
        return Objects.requireNonNullElse(cluster, "") + layout.root();
    }

    @Override
    public CompletableFuture<List<Registration>> registrations() {
        return own.retrying("cannot list the processes", PUBLISH_TIMEOUT, () -> nodes(store, layout, loop))
                .thenApply(nodes -> nodes.stream()
                        .map(entry -> registration(entry.getKey(), entry.getValue()))
                        .toList());
    }

    @Override
    public Subscription subscribe(Predicate<String> addresses, Consumer<List<Registration>> listener) {
        InstanceSubscription subscription = new InstanceSubscription(store, layout, addresses, listener, renewal, loop);
        subscriptions.add(subscription);
        subscription.start();
        return subscription;
    }

    @Override
    public CompletableFuture<Void> publishKafkaAddress(String next) {
        return Async.on(loop, () -> own.update(record -> record.setKafkaAddress(next), PUBLISH_TIMEOUT));
    }

    @Override
    public CompletableFuture<Void> publishKafkaExternalAddress(String next) {
        return Async.on(loop, () -> own.update(record -> record.setKafkaExternalAddress(next), PUBLISH_TIMEOUT));
    }

    @Override
    public CompletableFuture<Void> publishZone(String next) {
        zone = next;
        return Async.on(loop, () -> own.update(record -> record.setRegion(next), PUBLISH_TIMEOUT));
    }

    @Override
    public String zone() {
        return zone;
    }

    @Override
    public void publishDraining(boolean next) {
        AdmissionState admission = next ? AdmissionState.DRAINING : AdmissionState.ACCEPTING;
        Async.on(loop, () -> own.update(record -> record.setAdmission(admission), OwnRegistration.NO_TIMEOUT))
                .onComplete(updated -> {}, failure -> LOG.debug("cannot publish the state of a drain", failure));
    }

    @Override
    public void allowEviction(
            Duration responseTimeout, Supplier<CompletableFuture<Void>> responsive, Runnable onReturn) {
        loop.run(() -> own.allowEviction(responseTimeout, responsive, onReturn));
    }

    @Override
    public CompletableFuture<Verdict> challenge(String id, boolean silent, BooleanSupplier stillSuspected) {
        return own.retrying(
                "cannot challenge a proxy",
                Duration.ZERO,
                () -> challenger.challenge(layout.instance(id), silent, stillSuspected));
    }

    /** Deletes this process's node. Ignores a failure, because the node then expires with the session. */
    public Promise<Void> close() {
        return Async.on(loop, own::close);
    }
}
