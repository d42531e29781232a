package io.daybook.namespace.metadata;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.TopicMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates, grows, configures and deletes topics, as described in docs/internals/formats/stream-metadata.md. The
 * operations and their failures are those of {@link Topics}.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class TopicDirectory {
    private static final int PARALLELISM = 16;

    /** A configuration change above this size is split into transactions. ZooKeeper rejects a request of 1 MiB. */
    private static final int TRANSACTION_BYTES_MAX = 768 << 10;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final StreamNodes streams;
    private final TopicLookups lookups;
    private final StreamTrash trash;
    private final NamespaceFeatures features;
    private final Entropy entropy;
    private final Loop loop;

    /** Creates a directory that cannot fence writers, for a namespace that has none. */
    public TopicDirectory(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            TopicLookups lookups,
            Entropy entropy,
            Loop loop) {
        this(store, layout, streams, lookups, null, entropy, loop);
    }

    /** @param ledgers fences the writers of a deleted topic */
    public TopicDirectory(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            TopicLookups lookups,
            @Nullable LedgerClient ledgers,
            Entropy entropy,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.streams = streams;
        this.lookups = lookups;
        this.trash = new StreamTrash(store, layout, streams, ledgers, loop);
        this.features = new NamespaceFeatures(store, layout, loop);
        this.entropy = entropy;
        this.loop = loop;
    }

    // ---- creating and growing

    /** See {@link Topics#isRestoring}. */
    public Promise<Boolean> isRestoring() {
        return MetadataRetry.read(loop, "check for a restore", () -> new RestoreGuard(store).isCollectionStopped(loop));
    }

    /** See {@link Topics#create}. */
    public Promise<TopicInfo> create(String name, int partitions, TopicConfig config) {
        Topics.checkName(name);
        Topics.checkPartitionCount(partitions);
        boolean wanted = !TopicConfig.UNCOMPRESSED.equals(config.declared().get(TopicConfig.COMPRESSION_TYPE));
        return MetadataRetry.read(
                        loop,
                        "create topic '%s'".formatted(name),
                        () -> features.checkConfig(name, null, config.stream()).thenCompose(checked -> permitted()))
                .thenCompose(permitted -> createPartitions(
                        name,
                        partitions,
                        followCleanup(TopicConfig.Cleanup.DELETE, CompactionPolicy.OFF, config, permitted)
                                .withKafkaBatches(permitted.kafkaBatches() && wanted)));
    }

    /** See {@link Topics#permitsCompaction}. */
    public Promise<Boolean> permitsCompaction() {
        return MetadataRetry.read(
                loop, "read the features of the namespace", () -> features.isEnabled(StreamFeature.COMPACTION));
    }

    /** See {@link Topics#archiveSupport}. */
    public Promise<ArchiveSupport> archiveSupport() {
        return MetadataRetry.read(loop, "read the features of the namespace", features::archiveSupport);
    }

    /** The features that the namespace permits. */
    private record Permitted(boolean kafkaBatches, boolean compaction) {}

    private Promise<Permitted> permitted() {
        return features.policy()
                .thenApply(policy -> new Permitted(
                        policy.getFeaturesList().contains(StreamFeature.KAFKA_BATCHES.stored()),
                        policy.getFeaturesList().contains(StreamFeature.COMPACTION.stored())));
    }

    /**
     * Turns compaction on or off only if the cleanup policy gains or loses {@code compact}. A topic that was already
     * {@code compact} before the namespace permitted compaction thus keeps its records when its configs are set again.
     */
    private static TopicConfig followCleanup(
            TopicConfig.Cleanup before, CompactionPolicy stored, TopicConfig next, Permitted permitted) {
        if (permitted.compaction() || next.stream().compaction().enabled()) {
            return before.compacts() == next.cleanup().compacts()
                    ? next
                    : next.withCompacted(next.cleanup().compacts());
        }
        // Store no compaction settings that only mirror the declared Kafka configs. An earlier release may still change
        // those configs, and would leave the settings outdated.
        return stored.equals(CompactionPolicy.OFF) ? next.withCompaction(stored) : next;
    }

    private Promise<TopicInfo> createPartitions(String name, int partitions, TopicConfig config) {
        List<StreamId> ids = newIds(partitions);
        List<StreamMetadata> all = new ArrayList<>();
        all.add(TopicMetadata.grown(newStream(ids.get(0), name, config), ids.subList(1, partitions)));
        all.addAll(newPartitions(all.get(0), 1, ids.subList(1, partitions)));
        NameGuard guard = new NameGuard(store, layout, new StreamName(name), OptionalLong.empty(), loop);
        return MetadataRetry.change(
                        loop,
                        "create topic '%s'".formatted(name),
                        () -> guard.read()
                                // After a lost response, the id shows whether the transaction was applied.
                                .thenCompose(read -> guard.inDoubt() ? exists(ids.get(0)) : loop.completed(false))
                                .thenCompose(created -> created ? loop.completed(null) : add(name, all, guard::write)))
                .thenApply(done -> TopicLookups.info(all));
    }

    /** See {@link Topics#grow}. */
    public Promise<Void> grow(String name, StreamId id, int partitions) {
        Topics.checkPartitionCount(partitions);
        // Each index keeps its id across attempts, so that an attempt recognizes the work of an earlier one.
        List<StreamId> ids = newIds(partitions);
        return MetadataRetry.change(
                loop,
                "add partitions to topic '%s'".formatted(name),
                () -> lookups.readFirst(name, id).thenCompose(first -> {
                    List<StreamId> further = TopicMetadata.furtherPartitions(first.value());
                    int count = further.size() + 1;
                    if (further.contains(ids.get(partitions - 1))) {
                        return loop.completed(null);
                    }
                    Topics.checkGrowth(name, count, partitions);
                    List<StreamId> added = ids.subList(count, partitions);
                    return checkNotRestoring(name)
                            .thenCompose(checked -> features.checkMayCreate(Topics.streamName(name, count)))
                            .thenCompose(checked -> add(name, newPartitions(first.value(), count, added), creations -> {
                                List<Op> all =
                                        streams.writeOps(TopicMetadata.grown(first.value(), added), first.version());
                                all.addAll(creations);
                                return store.multi(all, loop);
                            }));
                }));
    }

    /**
     * Refuses new partitions during a restore. Until the restore has deleted the committed offsets of the partitions
     * that it lost, consumer groups would apply those offsets to new partitions with the same indexes.
     */
    private Promise<Void> checkNotRestoring(String name) {
        return new RestoreGuard(store).isReconciling(loop).thenAccept(reconciling -> {
            if (reconciling) {
                throw StreamException.Unavailable.notApplied(
                        "cannot add partitions to topic '%s' until 'daybook cluster restore' has finished"
                                .formatted(name));
            }
        });
    }

    /** Creates consecutive partitions with one {@code transaction}, which receives the operations. */
    private Promise<Void> add(
            String name, List<StreamMetadata> partitions, Function<List<Op>, Promise<Void>> transaction) {
        List<Op> creations = new ArrayList<>();
        partitions.forEach(each -> creations.addAll(streams.createOps(each)));
        int from = TopicMetadata.partition(partitions.get(0));
        return transaction
                .apply(creations)
                .recoverIf(
                        Kind.NO_NODE::matches,
                        failure -> createParents(partitions).thenCompose(created -> transaction.apply(creations)))
                .recoverIf(
                        Kind.NODE_EXISTS::matches,
                        failure -> exists(partitions.get(0).id())
                                .thenCompose(createdEarlier -> createdEarlier
                                        ? loop.<Void>completed(null)
                                        : vacate(name, from, from + partitions.size()))
                                // The next attempt succeeds, or finds the work done.
                                .thenCompose(vacant -> loop.failed(failure)));
    }

    /** Finishes the deletion of an earlier topic that still occupies names. Fails if other streams occupy them. */
    private Promise<Void> vacate(String name, int from, int to) {
        return lookups.findLeftovers(name, from, to)
                .thenCompose(leftovers -> Async.forEach(loop, leftovers, PARALLELISM, trash::addPartition));
    }

    private Promise<Void> createParents(List<StreamMetadata> partitions) {
        Set<String> parents = new TreeSet<>();
        for (StreamMetadata each : partitions) {
            parents.add(layout.nameBucket(new StreamName(each.name()).bucket()));
            parents.add(layout.streamBucket(each.id()));
        }
        return Async.forEach(loop, parents, PARALLELISM, parent -> store.ensure(parent, loop));
    }

    private List<StreamMetadata> newPartitions(StreamMetadata first, int from, List<StreamId> ids) {
        TopicConfig shared = TopicConfigFormat.readStored(first);
        TopicConfig config = new TopicConfig(shared.stream().withInitialOffset(0), shared.cleanup())
                .withKafkaBatches(shared.kafkaBatches());
        List<StreamMetadata> partitions = new ArrayList<>();
        for (StreamId id : ids) {
            int index = from + partitions.size();
            partitions.add(TopicMetadata.joined(
                    newStream(id, Topics.streamName(first.name(), index), config), first.id(), index));
        }
        return partitions;
    }

    private StreamMetadata newStream(StreamId id, String name, TopicConfig config) {
        return TopicConfigFormat.write(
                StreamMetadata.created(
                        id, name, config.effective(), loop.clock().millis()),
                config);
    }

    private List<StreamId> newIds(int count) {
        return Stream.generate(entropy::nextLong)
                .filter(number -> number != 0)
                .limit(count)
                .map(StreamId::new)
                .toList();
    }

    private Promise<Boolean> exists(StreamId id) {
        return store.getLinearizable(layout.stream(id), loop).thenApply(node -> node != null);
    }

    // ---- configuring

    /** See {@link Topics#configure}. */
    public Promise<Void> configure(String name, StreamId id, UnaryOperator<TopicConfig> change) {
        return MetadataRetry.change(
                loop,
                "configure topic '%s'".formatted(name),
                () -> lookups.readAll(name, id)
                        .thenCompose(all -> permitted()
                                .thenCompose(permitted -> configurations(
                                        all,
                                        permitted.kafkaBatches()
                                                ? addingKafkaBatches(all.get(0).value(), change)
                                                : change,
                                        permitted)))
                        .thenCompose(transactions ->
                                Async.forEach(loop, transactions, 1, transaction -> store.multi(transaction, loop))));
    }

    /**
     * Extends {@code change} to set {@link StreamFeature#KAFKA_BATCHES} on every partition if partition 0 has that
     * feature, or if {@code change} requests it or sets a new compression type other than {@code uncompressed}.
     */
    private static UnaryOperator<TopicConfig> addingKafkaBatches(
            StreamMetadata first, UnaryOperator<TopicConfig> change) {
        TopicConfig before = TopicConfigFormat.read(first);
        TopicConfig after = change.apply(before);
        String type = after.declared().getOrDefault(TopicConfig.COMPRESSION_TYPE, TopicConfig.UNCOMPRESSED);
        boolean requested = !type.equals(TopicConfig.UNCOMPRESSED)
                && !type.equals(before.declared().get(TopicConfig.COMPRESSION_TYPE));
        return config ->
                change.apply(config).withKafkaBatches(before.kafkaBatches() || after.kafkaBatches() || requested);
    }

    /**
     * Returns the transactions that apply a change to all partitions. No partition is missed: the first transaction
     * fails if the topic has grown since it was read, and partitions added after it copy the changed partition 0.
     */
    private Promise<List<List<Op>>> configurations(
            List<Versioned<StreamMetadata>> partitions, UnaryOperator<TopicConfig> change, Permitted permitted) {
        Versioned<StreamMetadata> first = partitions.get(0);
        List<Op> transaction = new ArrayList<>(List.of(streams.checkOp(first)));
        List<List<Op>> transactions = new ArrayList<>(List.of(transaction));
        List<Supplier<Promise<Void>>> checks = new ArrayList<>();
        int transactionBytes = 0;
        for (Versioned<StreamMetadata> partition : partitions) {
            StreamMetadata current = partition.value();
            StreamAccess.check(current, Operation.USE_BY_NAME);
            TopicConfig before = TopicConfigFormat.read(current, first.value());
            TopicConfig after =
                    followCleanup(before.cleanup(), current.config().compaction(), change.apply(before), permitted);
            StreamMetadata next = TopicConfigFormat.write(current, after);
            if (next.equals(current)) {
                continue;
            }
            StreamName name = new StreamName(current.name());
            StreamDirectory.checkChange(name, before.stream(), after.stream());
            checks.add(() -> features.checkConfig(current.name(), current, after.stream()));
            List<Op> operations = streams.writeOps(next, partition.version());
            operations.add(NameGuard.raise(layout, name));
            int bytes = operations.stream().mapToInt(TopicDirectory::bytes).sum();
            if (transactionBytes + bytes > TRANSACTION_BYTES_MAX) {
                transaction = new ArrayList<>();
                transactions.add(transaction);
                transactionBytes = 0;
            }
            transaction.addAll(operations);
            transactionBytes += bytes;
        }
        return Async.forEach(loop, checks, PARALLELISM, Supplier::get).thenApply(checked -> transactions);
    }

    private static int bytes(Op operation) {
        int data = operation instanceof Op.Set set
                ? set.data().length
                : operation instanceof Op.Create create ? create.data().length : 0;
        return operation.path().length() + data;
    }

    // ---- deleting

    /**
     * See {@link Topics#delete}.
     *
     * @return a promise of the marked metadata of the partitions, whose open ledgers the caller fences
     */
    public Promise<List<StreamMetadata>> delete(String name, StreamId id) {
        return MetadataRetry.change(loop, "delete topic '%s'".formatted(name), new Deletion(name, id)::attempt)
                .thenCompose(first -> {
                    Deletions.LOG.info("deleted a topic on request: stream={} id={}", name, id);
                    return Async.map(loop, TopicMetadata.furtherPartitions(first), PARALLELISM, trash::addPartition)
                            .thenApply(further -> Stream.concat(
                                            Stream.of(first), further.stream().filter(Objects::nonNull))
                                    .toList());
                });
    }

    /** The deletion of partition 0, with the state that its retries share. */
    private final class Deletion {
        private final String name;
        private final StreamId id;
        private final NameRelease release = trash.newRelease();
        /** Whether the response to a write was lost, so that a deletion that a later attempt finds may be this one. */
        private boolean inDoubt;

        Deletion(String name, StreamId id) {
            this.name = name;
            this.id = id;
        }

        Promise<StreamMetadata> attempt() {
            return store.ensure(layout.trashDirectory(), loop)
                    .thenCompose(created -> streams.readLinearizable(id, loop))
                    .thenCompose(found -> {
                        if (found == null
                                || !Topics.isValidName(name)
                                || !found.value().name().equals(name)) {
                            throw TopicLookups.notFound(name);
                        }
                        if (found.value().state() != LifeState.DELETING) {
                            return mark(found);
                        }
                        return inDoubt ? loop.completed(found.value()) : loop.failed(TopicLookups.notFound(name));
                    });
        }

        private Promise<StreamMetadata> mark(Versioned<StreamMetadata> found) {
            return trash.add(found, release).recoverWith(MetaException.class, failure -> {
                inDoubt |= failure.kind() == Kind.AMBIGUOUS;
                return loop.failed(failure);
            });
        }
    }
}
