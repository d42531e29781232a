package io.daybook.namespace.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Parser;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.namespace.ArchiveSupport;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.Feature;
import io.daybook.stream.metadata.proto.InstanceRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import io.daybook.stream.metadata.proto.WorkerRecord;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes which stream features a namespace permits and where its archive is, and finds the running processes
 * that do not support a feature. Thread-safe; promises complete on the loop.
 */
public final class NamespaceFeatures {
    private static final int PARALLELISM = 16;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Loop loop;

    public NamespaceFeatures(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.loop = loop;
    }

    /**
     * The addresses of the running processes that lack a feature.
     *
     * @param servers the proxies and the elected janitor
     * @param clients the applications that use the direct client
     */
    public record Lacking(List<String> servers, List<String> clients) {}

    /** Returns a policy that permits all features, because no earlier release has used a new namespace. */
    static byte[] policyOfNewNamespace() {
        return NamespacePolicy.newBuilder()
                .setFormat(1)
                .addAllFeatures(StreamFeature.supported())
                .build()
                .toByteArray();
    }

    public Promise<Boolean> isEnabled(StreamFeature feature) {
        return store.get(layout.config(), loop)
                .thenApply(node -> policy(node).getFeaturesList().contains(feature.stored()));
    }

    /** Reads the policy, which may be stale. */
    public Promise<NamespacePolicy> policy() {
        return store.get(layout.config(), loop).thenApply(node -> policy(node));
    }

    /** Reads the policy linearizably. */
    public Promise<NamespacePolicy> currentPolicy() {
        return store.getLinearizable(layout.config(), loop).thenApply(node -> policy(node));
    }

    /**
     * Changes the policy with compare-and-set, and completes with the result. {@code change} must be idempotent,
     * because it is applied again after a lost response.
     */
    public Promise<NamespacePolicy> changePolicy(Consumer<NamespacePolicy.Builder> change) {
        return new ConditionalWrites(store)
                .update(
                        layout.config(),
                        node -> {
                            NamespacePolicy.Builder next = policy(node).toBuilder();
                            change.accept(next);
                            return next.build().equals(policy(node))
                                    ? null
                                    : next.setFormat(1).build().toByteArray();
                        },
                        loop)
                .thenCompose(done -> currentPolicy());
    }

    /** Fails with Unavailable while the namespace is moving to another cluster, or is being filled from an archive. */
    Promise<Void> checkMayCreate(String name) {
        return policy().thenCompose(known -> whyNoCreation(known) == null ? loop.completed(known) : currentPolicy())
                .thenAccept(policy -> {
                    String reason = whyNoCreation(policy);
                    if (reason != null) {
                        throw StreamException.Unavailable.notApplied("cannot create '%s' %s".formatted(name, reason));
                    }
                });
    }

    private static @Nullable String whyNoCreation(NamespacePolicy policy) {
        if (policy.hasMove()) {
            return "while the namespace is moving to another cluster; connect to that cluster, or end the move with 'daybook archive run --cancel-final'";
        }
        return policy.getRestore().getPhase() == ArchiveRestoreRecord.Phase.FILLING
                ? "until the restore from the archive has finished; if its command was interrupted, repeat it"
                : null;
    }

    /** Reads the current location of the archive. Without an archive, the result is the empty default message. */
    public Promise<ArchiveLocation> archiveLocation() {
        return store.getLinearizable(layout.config(), loop)
                .thenApply(node -> policy(node).getArchive());
    }

    /** Sets the archive's location if it still is {@code expected}. Completes with the resulting location. */
    public Promise<ArchiveLocation> setArchiveLocation(ArchiveLocation expected, ArchiveLocation next) {
        return new ConditionalWrites(store)
                .update(
                        layout.config(),
                        node -> policy(node).getArchive().equals(expected)
                                ? policy(node).toBuilder()
                                        .setFormat(1)
                                        .setArchive(next)
                                        .build()
                                        .toByteArray()
                                : null,
                        loop)
                .thenCompose(done -> archiveLocation());
    }

    Promise<ArchiveSupport> archiveSupport() {
        return store.getLinearizable(layout.config(), loop).thenApply(node -> {
            NamespacePolicy policy = policy(node);
            if (policy.hasArchive()) {
                return ArchiveSupport.AVAILABLE;
            }
            return policy.getFeaturesList().contains(StreamFeature.ARCHIVE.stored())
                    ? ArchiveSupport.NO_ARCHIVE
                    : ArchiveSupport.NOT_PERMITTED;
        });
    }

    /** Permits features. This cannot be undone. */
    public Promise<Void> enable(List<Feature> features) {
        return new ConditionalWrites(store)
                .update(
                        layout.config(),
                        node -> {
                            NamespacePolicy before = policy(node);
                            List<Feature> missing = features.stream()
                                    .filter(feature -> !before.getFeaturesList().contains(feature))
                                    .toList();
                            return missing.isEmpty()
                                    ? null
                                    : before.toBuilder()
                                            .setFormat(1)
                                            .addAllFeatures(missing)
                                            .build()
                                            .toByteArray();
                        },
                        loop)
                .thenRun(() -> {});
    }

    public Promise<Lacking> lacking(StreamFeature feature) {
        SortedSet<String> servers = new TreeSet<>();
        SortedSet<String> clients = new TreeSet<>();
        return readAll(layout.instances(), InstanceRecord.parser())
                .thenAccept(instances -> instances.values().stream()
                        .filter(instance -> !instance.getFeaturesList().contains(feature.stored()))
                        .map(InstanceRecord::getAddress)
                        .forEach(address -> (isProxy(address) ? servers : clients).add(address)))
                .thenCompose(done -> store.getLinearizable(layout.leader(), loop))
                .thenAcceptBoth(readAll(layout.workers(), WorkerRecord.parser()), (leader, workers) -> {
                    String janitor = leader == null ? null : new String(leader.data(), UTF_8);
                    if (janitor != null
                            && workers.values().stream()
                                    .noneMatch(worker -> worker.getAddress().equals(janitor)
                                            && worker.getFeaturesList().contains(feature.stored()))) {
                        servers.add(janitor);
                    }
                })
                .thenApply(done -> new Lacking(List.copyOf(servers), List.copyOf(clients)));
    }

    /** Returns the sorted addresses of the running proxies that ignore ACLs. */
    public Promise<List<String>> proxiesWithoutAcls() {
        return readAll(layout.instances(), InstanceRecord.parser())
                .thenApply(instances -> instances.values().stream()
                        .filter(instance -> isProxy(instance.getAddress()) && !instance.getAppliesAcls())
                        .map(InstanceRecord::getAddress)
                        .sorted()
                        .toList());
    }

    /**
     * Returns whether the stream's owner, if any, supports a feature that the stream is about to use. An owner without
     * a session has unknown features, and blocks the feature only while it has an open segment. Otherwise it has no
     * appends in flight, and would block the feature forever, because the janitor never removes such an owner.
     */
    public Promise<Boolean> ownerPermits(StreamFeature feature, StreamMetadata stream) {
        StreamOwner owner = stream.owner();
        return owner == null
                ? loop.completed(true)
                : store.getLinearizable(layout.instance(owner.instanceId()), loop)
                        .thenApply(node -> node == null ? stream.unended().isEmpty() : announces(node, feature));
    }

    private boolean announces(MetaStore.Node instance, StreamFeature feature) {
        return parse(InstanceRecord.parser(), instance).getFeaturesList().contains(feature.stored());
    }

    /**
     * Checks that a stream may get a configuration. Fails with Unsupported if that turns compaction or archiving on,
     * and the namespace or the owner lacks the feature.
     *
     * @param current the stream, or null for a new one
     */
    public Promise<Void> checkConfig(String name, @Nullable StreamMetadata current, StreamConfig next) {
        return (current == null ? checkMayCreate(name) : loop.<Void>completed(null))
                .thenCompose(checked -> checkCompaction(name, current, next))
                .thenCompose(checked -> checkArchive("stream '%s'".formatted(name), current, next));
    }

    Promise<Void> checkArchive(String subject, @Nullable StreamMetadata current, StreamConfig next) {
        if (!next.archive().enabled()
                || (current != null && current.config().archive().enabled())) {
            return loop.completed(null);
        }
        Promise<Boolean> supported = mayStart(StreamFeature.ARCHIVE, current);
        return archiveLocation().thenAcceptBoth(supported, (location, byOwner) -> {
            if (location.getUri().isEmpty()) {
                throw new StreamException.Unsupported(
                        "cannot archive %s: the namespace has no archive; run 'daybook archive init LOCATION'"
                                .formatted(subject),
                        null);
            }
            if (!byOwner) {
                throw new StreamException.Unsupported(
                        "cannot archive %s: its writer runs an earlier release, or has lost its session; upgrade or stop that writer, and retry"
                                .formatted(subject),
                        null);
            }
        });
    }

    private Promise<Void> checkCompaction(String name, @Nullable StreamMetadata current, StreamConfig next) {
        if (!next.compaction().enabled()
                || (current != null && current.config().compaction().enabled())) {
            return loop.completed(null);
        }
        Promise<Boolean> supported = mayStart(StreamFeature.COMPACTION, current);
        return store.getLinearizable(layout.config(), loop).thenAcceptBoth(supported, (node, byOwner) -> {
            if (!policy(node).getFeaturesList().contains(StreamFeature.COMPACTION.stored())) {
                throw new StreamException.Unsupported(
                        "cannot compact stream '%s': the namespace does not permit it; run 'daybook cluster enable compaction'"
                                .formatted(name),
                        null);
            }
            if (!byOwner) {
                throw new StreamException.Unsupported(
                        "cannot compact stream '%s': its writer runs an earlier release, or has lost its session; upgrade or stop that writer, and retry"
                                .formatted(name),
                        null);
            }
        });
    }

    private Promise<Boolean> mayStart(StreamFeature feature, @Nullable StreamMetadata current) {
        return current == null || feature.isSetIn(current) ? loop.completed(true) : ownerPermits(feature, current);
    }

    /** Returns the ids of the rewrite workers that have a feature. */
    public Promise<List<String>> workersWith(StreamFeature feature) {
        return readAll(layout.workers(), WorkerRecord.parser())
                .thenApply(workers -> workers.entrySet().stream()
                        .filter(worker -> worker.getValue().getFeaturesList().contains(feature.stored()))
                        .map(Map.Entry::getKey)
                        .toList());
    }

    private static boolean isProxy(String address) {
        return address.startsWith("http://") || address.startsWith("https://");
    }

    /** Reads the children of {@code parent}, sorted by name. */
    private <T> Promise<Map<String, T>> readAll(String parent, Parser<T> parser) {
        Map<String, T> found = new TreeMap<>();
        Function<String, Promise<Void>> read =
                name -> store.get(parent + "/" + name, loop).thenAccept(node -> {
                    if (node != null) {
                        found.put(name, parse(parser, node));
                    }
                });
        return store.childrenOrEmpty(parent, loop)
                .thenCompose(names -> Async.forEach(loop, names, PARALLELISM, read))
                .thenApply(done -> found);
    }

    private NamespacePolicy policy(MetaStore.@Nullable Node node) {
        return parse(NamespacePolicy.parser(), node);
    }

    private <T> T parse(Parser<T> parser, MetaStore.@Nullable Node node) {
        return NodeContent.parse(parser, node, "a node of the namespace " + layout.root());
    }
}
