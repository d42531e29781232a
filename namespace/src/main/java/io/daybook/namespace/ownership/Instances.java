package io.daybook.namespace.ownership;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.config.Release;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Session;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.AdmissionState;
import io.daybook.stream.metadata.proto.InstanceRecord;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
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
    private static final Backoff BACKOFF = Backoff.fixed(Duration.ofMillis(200));
    private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);
    private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(30);
    private static final int READ_PARALLELISM = 32;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Loop loop;
    private final String instanceId;
    private final String address;
    private final String adminAddress;
    // The writers that are open in this process.
    private final ConcurrentHashMap<StreamId, StreamWriter> writers = new ConcurrentHashMap<>();

    private final AtomicLong holderIds = new AtomicLong();

    private MetaStore.@Nullable Watch sessionWatch;

    private String kafkaAddress = "";
    private boolean draining;
    private long startedMillis;
    private boolean closed;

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
        this.adminAddress = adminAddress;
    }

    /**
     * Creates this process's node, and keeps it until {@link #close}. Fails with Unavailable if the node cannot be
     * created within {@code timeout}.
     */
    public Promise<Void> register(Duration timeout) {
        return Async.on(loop, () -> {
            sessionWatch = store.watchSession(this::onSession, loop);
            return createNode(timeout);
        });
    }

    /** Registers this process again in a new session, because the ephemeral node expires with the old session. */
    private void onSession(Session state) {
        if (state == Session.RENEWED) {
            createNode(NO_TIMEOUT)
                    .onComplete(created -> {}, failure -> LOG.debug("cannot register this process again", failure));
        }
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
                        : store.getLinearizable(layout.instance(owner.instanceId()), caller)
                                .thenApply(Objects::nonNull));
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

    /**
     * Reads the registrations of all processes of a namespace, without registering.
     *
     * @param store the metadata store
     * @param layout the paths of the namespace
     * @param loop the loop on which the promise completes
     */
    public static Promise<List<Registered>> registered(MetaStore store, NamespaceLayout layout, Loop loop) {
        return nodes(store, layout, loop)
                .thenApply(nodes -> nodes.stream()
                        .map(Instances::parse)
                        .map(record -> new Registered(
                                record.getAddress(),
                                record.getAdminAddress(),
                                record.getVersion(),
                                record.getStartedMs()))
                        .toList());
    }

    private static Promise<List<MetaStore.Node>> nodes(MetaStore store, NamespaceLayout layout, Loop loop) {
        return store.children(layout.instances(), loop)
                .thenCompose(ids -> Async.map(
                        loop,
                        ids == null ? List.<String>of() : ids,
                        READ_PARALLELISM,
                        id -> store.get(layout.instance(id), loop)))
                // A node is null if its process has ended since the listing.
                .thenApply(nodes -> nodes.stream().filter(Objects::nonNull).toList());
    }

    static Registration registration(MetaStore.Node node) {
        InstanceRecord record = parse(node);
        return new Registration(
                record.getAddress(),
                record.getKafkaAddress(),
                record.getAdmission() == AdmissionState.DRAINING,
                node.createdMillis());
    }

    private static InstanceRecord parse(MetaStore.Node node) {
        try {
            return InstanceRecord.parseFrom(node.data());
        } catch (InvalidProtocolBufferException e) {
            throw new StreamException.Corrupt("cannot parse the registration node of a process", e);
        }
    }

    @Override
    public String namespaceId() {
        String cluster =
                store instanceof SameClusterStore bound ? bound.cluster().instanceId() : null;
        return Objects.requireNonNullElse(cluster, "") + layout.root();
    }

    @Override
    public CompletableFuture<List<Registration>> registrations() {
        return retrying("cannot list the processes", PUBLISH_TIMEOUT, () -> nodes(store, layout, loop))
                .thenApply(nodes -> nodes.stream().map(Instances::registration).toList());
    }

    @Override
    public Subscription subscribe(Predicate<String> addresses, Consumer<List<Registration>> listener) {
        InstanceSubscription subscription = new InstanceSubscription(store, layout, addresses, listener, loop);
        subscription.start();
        return subscription;
    }

    @Override
    public CompletableFuture<Void> publishKafkaAddress(String next) {
        return Async.on(loop, () -> {
            kafkaAddress = next;
            return updateNode(PUBLISH_TIMEOUT);
        });
    }

    @Override
    public void publishDraining(boolean next) {
        Async.on(loop, () -> {
                    draining = next;
                    return updateNode(NO_TIMEOUT);
                })
                .onComplete(updated -> {}, failure -> LOG.debug("cannot publish the state of a drain", failure));
    }

    /** Writes the current state to the node. A missing node is being created in a new session, so the write waits. */
    private Promise<Void> updateNode(Duration timeout) {
        return retrying(
                "this process could not update its registration",
                timeout,
                () -> closed
                        ? loop.completed(null)
                        : store.cas(layout.instance(instanceId), encode(), MetaStore.ANY_VERSION, loop)
                                .thenRun(() -> {}));
    }

    /**
     * Deletes this process's node. Also succeeds if the deletion fails, because the node then expires with the session.
     */
    public Promise<Void> close() {
        return Async.on(loop, () -> {
            closed = true;
            if (sessionWatch != null) {
                sessionWatch.close();
            }
            return store.delete(layout.instance(instanceId), MetaStore.ANY_VERSION, loop)
                    .recover(MetaException.class, expiresWithSession -> null);
        });
    }

    private Promise<Void> createNode(Duration timeout) {
        return retrying("this process could not register", timeout, this::tryCreateNode);
    }

    private <T extends @Nullable Object> Promise<T> retrying(
            String problem, Duration timeout, Supplier<Promise<T>> attempt) {
        return Retry.<T>until(loop, Deadline.after(loop.clock(), timeout), BACKOFF, Instances::isRetryable, attempt)
                .recover(MetaException.class, failure -> {
                    throw new StreamException.Unavailable(
                            Outcome.NOT_APPLIED,
                            "%s at %s: %s".formatted(problem, layout.root(), failure.getMessage()),
                            failure);
                });
    }

    private byte[] encode() {
        return InstanceRecord.newBuilder()
                .setAddress(address)
                .setNodeId(address)
                .setAdminAddress(adminAddress)
                .setKafkaAddress(kafkaAddress)
                .setAdmission(draining ? AdmissionState.DRAINING : AdmissionState.ACCEPTING)
                .setVersion(Release.BUILD)
                .addAllFeatures(StreamFeature.supported())
                .setStartedMs(startedMillis)
                .build()
                .toByteArray();
    }

    private static boolean isRetryable(Throwable failure) {
        return failure instanceof MetaException meta && meta.kind() != MetaException.Kind.REFUSED;
    }

    private Promise<Void> tryCreateNode() {
        if (closed) {
            return loop.completed(null);
        }
        startedMillis = loop.clock().millis();
        return store.ensure(layout.instances(), loop)
                .thenCompose(ready -> store.create(layout.instance(instanceId), encode(), Mode.EPHEMERAL, loop))
                .thenRun(() -> {})
                .recoverWith(
                        MetaException.class,
                        failure -> failure.kind() == MetaException.Kind.NODE_EXISTS
                                ? keepOrReplace()
                                : loop.failed(failure));
    }

    /** Keeps an existing node of the current session. Replaces one of an earlier session, which is about to expire. */
    private Promise<Void> keepOrReplace() {
        String path = layout.instance(instanceId);
        return store.getLinearizable(path, loop).thenCompose(node -> {
            if (node == null) {
                return tryCreateNode();
            }
            return node.ephemeralOwner() == store.sessionId()
                    ? loop.completed(null)
                    : store.delete(path, node.version(), loop).thenCompose(deleted -> tryCreateNode());
        });
    }
}
