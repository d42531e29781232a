package io.daybook.namespace.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.audit.Deletions;
import io.daybook.base.config.Durations;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequests;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.TopicCompaction;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.MissingStream;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ContestedName;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.NameRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Creates, finds, renames, configures and deletes streams. A name and the metadata of its stream change in one
 * transaction. Changes address the stream by id, and a {@link NameGuard} prevents a retry from applying them twice.
 *
 * <p>All operations fail with Unavailable if the metadata store does not respond in time. If a {@code nameVersion} is
 * given and the name has a different version, the operation fails with ConditionFailed.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class StreamDirectory {

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final StreamNodes streams;
    private final CursorNodes cursors;
    private final StreamTrash trash;
    private final NamespaceFeatures features;
    private final Entropy entropy;
    private final Loop loop;
    private final SharedRequests<StreamName, @Nullable StreamId> lookups;
    private final SharedRequests<StreamName, MetaStore.@Nullable Node> staleLookups;

    /** Creates a directory that cannot fence writers, for a namespace that has none. */
    public StreamDirectory(MetaStore store, NamespaceLayout layout, StreamNodes streams, Entropy entropy, Loop loop) {
        this(store, layout, streams, null, entropy, loop);
    }

    /** @param ledgers fences the writer of a stream that loses its name */
    public StreamDirectory(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            @Nullable LedgerClient ledgers,
            Entropy entropy,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.streams = streams;
        this.cursors = new CursorNodes(store, layout);
        this.trash = new StreamTrash(store, layout, streams, ledgers, loop);
        this.entropy = entropy;
        this.features = new NamespaceFeatures(store, layout, loop);
        this.loop = loop;
        this.staleLookups = new SharedRequests<StreamName, MetaStore.@Nullable Node>(
                name -> MetadataRetry.read(
                        loop, "look up stream '%s'".formatted(name), () -> store.get(layout.name(name), loop)),
                loop);
        this.lookups = new SharedRequests<StreamName, @Nullable StreamId>(
                name -> MetadataRetry.read(loop, "look up stream '%s'".formatted(name), () -> readName(name)), loop);
    }

    /** Resolves a name with a linearizable read. Completes with the id of the stream, or with null if there is none. */
    public Promise<@Nullable StreamId> find(StreamName name) {
        return lookups.next(name);
    }

    /** Resolves a name with a read that may be stale, so the stream may have lost it. A null result is never stale. */
    public Promise<@Nullable StreamId> findStale(StreamName name) {
        return staleLookups
                .next(name)
                .thenCompose(node -> node == null ? find(name) : loop.completed(parseNameNode(node, name.value())));
    }

    /** Returns the current metadata of a stream. Fails with Deleted if the stream does not exist. */
    public Promise<StreamMetadata> metadata(StreamId id) {
        return MetadataRetry.read(
                loop, "read the metadata of stream " + id, () -> readLive(id).thenApply(Versioned::value));
    }

    public Promise<StreamConfig> defaults() {
        return MetadataRetry.read(
                        loop, "read the default configuration", () -> store.getLinearizable(layout.config(), loop))
                .thenApply(this::policy)
                .thenApply(policy -> policy.hasDefaults()
                        ? StreamMetadataFormat.config(policy.getDefaults())
                        : StreamConfig.DEFAULT);
    }

    public Promise<Void> setDefaults(StreamConfig next) {
        if (next.compaction().enabled()) {
            throw new StreamException.Invalid(
                    "compaction cannot be a default, because it changes what writers and readers must do; turn it on for each stream");
        }
        return MetadataRetry.change(
                loop,
                "set the default configuration",
                () -> features.checkArchive("new streams", null, next)
                        .thenCompose(checked -> store.ensure(layout.config(), loop))
                        .thenCompose(created -> store.getLinearizable(layout.config(), loop))
                        .thenCompose(node -> {
                            NamespacePolicy before = policy(node);
                            NamespacePolicy after = before.toBuilder()
                                    .setFormat(1)
                                    .setDefaults(StreamMetadataFormat.settings(next, before.getDefaults()))
                                    .build();
                            int version = node == null ? MetaStore.ANY_VERSION : node.version();
                            return store.cas(layout.config(), after.toByteArray(), version, loop);
                        })
                        .thenRun(() -> {}));
    }

    /** Creates a stream. Fails with AlreadyExists if the name is in use. */
    public Promise<StreamId> create(StreamName name, StreamConfig config, OptionalLong nameVersion) {
        return MetadataRetry.change(
                loop,
                "create stream '%s'".formatted(name),
                new Creation(name, config, guard(name, nameVersion))::attempt);
    }

    /**
     * Frees the name and marks the stream as deleted, after which its owner can no longer change it. Also succeeds if
     * the stream is already marked. Fails with NotFound if the stream has another name or has been purged, and with
     * Invalid if it belongs to a topic with several partitions.
     *
     * @return a promise of the marked metadata
     */
    public Promise<StreamMetadata> delete(StreamName name, StreamId id) {
        NameRelease release = trash.newRelease();
        return MetadataRetry.change(
                        loop,
                        "delete stream '%s'".formatted(name),
                        () -> store.ensure(layout.trashDirectory(), loop)
                                .thenCompose(created -> streams.readLinearizable(id, loop))
                                .thenCompose(found -> {
                                    if (found == null || !found.value().name().equals(name.value())) {
                                        throw wrongName(name, id);
                                    }
                                    checkStandalone("delete", found.value());
                                    return isLive(found) ? trash.add(found, release) : loop.completed(found.value());
                                }))
                .thenApply(deleted -> {
                    Deletions.LOG.info("deleted a stream on request: stream={} id={}", name, id);
                    return deleted;
                });
    }

    /** Throws Invalid if the stream's topic has several partitions, which are named and deleted together. */
    private static void checkStandalone(String verb, StreamMetadata stream) {
        if (TopicMetadata.hasSiblings(stream)) {
            throw new StreamException.Invalid(
                    "cannot %s stream '%s': it is partition %d of topic '%s'; such a topic cannot be renamed, and 'daybook topic delete TOPIC' or a Kafka client deletes it as a whole"
                            .formatted(
                                    verb,
                                    stream.name(),
                                    TopicMetadata.partition(stream),
                                    TopicMetadata.topicName(stream)));
        }
    }

    /**
     * Renames a stream. Also succeeds if the stream already has the new name; a rename to its own name confirms a
     * contested name. Fails with NotFound if it has neither name, with AlreadyExists if another stream has the new
     * name, and with Invalid if the stream belongs to a topic with several partitions.
     */
    public Promise<Void> rename(StreamName name, StreamId id, StreamName next, OptionalLong nameVersion) {
        NameGuard guard = guard(name, nameVersion);
        NameRelease release = trash.newRelease();
        return MetadataRetry.change(
                loop,
                "rename stream '%s'".formatted(name),
                () -> guard.read()
                        .thenCompose(read -> streams.readLinearizable(id, loop))
                        .thenCompose(found -> {
                            if (found != null
                                    && found.value().name().equals(next.value())
                                    && (isLive(found) || guard.inDoubt())) {
                                return name.equals(next) ? confirmName(guard, found.value()) : loop.completed(null);
                            }
                            if (found == null
                                    || !isLive(found)
                                    || !found.value().name().equals(name.value())) {
                                throw guard.inDoubt() ? inDoubt("rename", name) : wrongName(name, id);
                            }
                            checkStandalone("rename", found.value());
                            return store.ensure(layout.nameBucket(next.bucket()), loop)
                                    .thenCompose(created -> checkRename(guard, next, id))
                                    .thenCompose(possible -> release.prepare(found))
                                    .thenCompose(prepared -> moveName(guard, name, next, found));
                        }));
    }

    /** Lets a stream, and the further partitions of its topic, keep a {@linkplain ContestedName contested name}. */
    private Promise<Void> confirmName(NameGuard guard, StreamMetadata stream) {
        if (ContestedName.isKept(stream)) {
            return loop.completed(null);
        }
        guard.checkVersion();
        // Partition 0 comes last, so that a retry continues until all are done.
        List<StreamId> partitions = new ArrayList<>(TopicMetadata.furtherPartitions(stream));
        partitions.add(stream.id());
        return Async.forEach(
                loop,
                partitions,
                1,
                partition -> readLive(partition).thenCompose(found -> {
                    if (partition.equals(stream.id()) && !found.value().name().equals(stream.name())) {
                        throw wrongName(new StreamName(stream.name()), partition);
                    }
                    return keepName(found);
                }));
    }

    private Promise<Void> keepName(Versioned<StreamMetadata> stream) {
        return ContestedName.isKept(stream.value())
                ? loop.completed(null)
                : store.multi(streams.writeOps(ContestedName.kept(stream.value()), stream.version()), loop)
                        .thenRun(() -> {});
    }

    /** Rejects a rename that cannot succeed, before {@link NameRelease#prepare} fences the stream's writer. */
    private Promise<Void> checkRename(NameGuard guard, StreamName next, StreamId id) {
        guard.checkVersion();
        return store.get(layout.name(next), loop).thenAccept(node -> {
            StreamId holder = parseNameNode(node, next.value());
            if (holder != null && !holder.equals(id)) {
                throw alreadyExists(next);
            }
        });
    }

    private Promise<Void> moveName(NameGuard guard, StreamName name, StreamName next, Versioned<StreamMetadata> found) {
        List<Op> all = new ArrayList<>(streams.writeOps(
                ContestedName.unmarked(NameWithdrawal.unmarked(found.value().named(next.value()))), found.version()));
        all.add(new Op.Delete(layout.name(name), MetaStore.ANY_VERSION));
        all.add(streams.createNameOp(next, found.value().id()));
        return guard.writeAndRaise(all)
                .recoverIf(Kind.NODE_EXISTS::matches, failure -> loop.failed(alreadyExists(next)));
    }

    /**
     * Changes the configuration of a stream. Fails with Deleted, and with Invalid if another request changes it
     * concurrently.
     *
     * @param change called once, with the current configuration
     */
    public Promise<Void> configure(
            StreamName name, StreamId id, UnaryOperator<StreamConfig> change, OptionalLong nameVersion) {
        NameGuard guard = guard(name, nameVersion);
        return metadata(id).thenCompose(current -> {
            StreamAccess.check(current, Operation.USE_BY_NAME);
            StreamConfig next = change.apply(current.config());
            checkChange(name, current.config(), next);
            Mutation mutation = UpkeepMutations.configure(current.config(), next);
            return MetadataRetry.change(
                    loop,
                    "configure stream '%s'".formatted(name),
                    () -> guard.read().thenCompose(read -> readLive(id)).thenCompose(found -> {
                        if (mutation.done(found.value())) {
                            return loop.completed(null);
                        }
                        StreamException refusal = mutation.refusal(found.value());
                        if (refusal != null) {
                            throw guard.inDoubt() ? inDoubt("configuration", name) : refusal;
                        }
                        checkSuspendedUnread(found.value(), next);
                        return features.checkConfig(name.value(), found.value(), next)
                                .thenCompose(permitted -> checkTopicLags(found.value(), next.compaction()))
                                .thenCompose(checked -> guard.writeAndRaise(
                                        streams.writeOps(mutation.apply(found.value()), found.version())));
                    }));
        });
    }

    /**
     * Throws Invalid if turning compaction on could remove unread records that the topic was set to keep. Earlier
     * releases stored that setting only in the retention that is suspended while the cleanup policy is {@code compact}.
     */
    private static void checkSuspendedUnread(StreamMetadata stream, StreamConfig next) {
        if (next.compaction().enabled()
                && !stream.config().compaction().enabled()
                && !next.retention().unread()
                && !stream.config().retention().unread()
                && TopicMetadata.requestedConfig(stream).retention().unread()) {
            throw new StreamException.Invalid(
                    "the topic of stream '%s' keeps unread records; add --retention-unread when you turn compaction on"
                            .formatted(stream.name()));
        }
    }

    /**
     * Throws Invalid if a partition's first compaction settings have a shorter minimum lag or tombstone retention than
     * the topic's Kafka configs. Until now, Kafka clients were shown those configs as the partition's settings.
     */
    private Promise<Void> checkTopicLags(StreamMetadata stream, CompactionPolicy next) {
        if (next.equals(CompactionPolicy.OFF) || !stream.config().compaction().equals(CompactionPolicy.OFF)) {
            return loop.completed(null);
        }
        return readLive(TopicMetadata.topicId(stream)).thenAccept(first -> {
            CompactionPolicy declared = TopicCompaction.apply(next, TopicMetadata.declaredConfigs(first.value()));
            if (next.lagMin().compareTo(declared.lagMin()) < 0
                    || next.tombstoneRetention().compareTo(declared.tombstoneRetention()) < 0) {
                throw new StreamException.Invalid(
                        "the Kafka configs of stream '%s' ask for a minimum compaction lag of %s and a tombstone retention of %s; set at least these with its first compaction settings"
                                .formatted(
                                        stream.name(),
                                        Durations.format(declared.lagMin()),
                                        Durations.format(declared.tombstoneRetention())));
            }
        });
    }

    /** Throws Invalid if {@code next} differs from {@code current} in a setting that is fixed at creation. */
    static void checkChange(StreamName name, StreamConfig current, StreamConfig next) {
        if (next.txidMode() != current.txidMode() || next.initialOffset() != current.initialOffset()) {
            throw new StreamException.Invalid(
                    "the txid mode and the initial offset of stream %s are fixed".formatted(name));
        }
        if (next.eventTimes() != current.eventTimes()) {
            throw new StreamException.Invalid(
                    "whether stream %s has event times is fixed at its creation".formatted(name));
        }
        String reasonToKeep = next.properties().get(StreamConfig.KEEP_PROPERTY);
        boolean addsRetention = current.retention().equals(Retention.FOREVER)
                && !next.retention().equals(Retention.FOREVER);
        boolean addsCompaction =
                !current.compaction().enabled() && next.compaction().enabled();
        if (reasonToKeep != null && (addsRetention || addsCompaction)) {
            throw new StreamException.Invalid(
                    "stream %s cannot have a retention or compaction, because its property %s says: %s; to delete its records anyway, remove that property"
                            .formatted(name, StreamConfig.KEEP_PROPERTY, reasonToKeep));
        }
    }

    /** Deletes a cursor, and completes with whether it existed. */
    public Promise<Boolean> deleteCursor(StreamName name, StreamId id, StreamName cursor, OptionalLong nameVersion) {
        NameGuard guard = guard(name, nameVersion);
        return MetadataRetry.change(
                loop,
                "delete cursor '%s' of stream '%s'".formatted(cursor, name),
                () -> guard.read()
                        .thenCompose(read -> store.getLinearizable(layout.cursor(id, cursor), loop))
                        .thenCompose(node -> node == null
                                ? loop.completed(guard.inDoubt())
                                : guard.writeAndRaise(cursors.deleteOps(id, cursor))
                                        .thenApply(done -> true)));
    }

    /** Returns the failure for a name that no stream has. */
    public static StreamException notFound(StreamName name) {
        return MissingStream.of(name.value());
    }

    /** Returns the failure of a request that carries a name and an id, if another stream now has that name. */
    public static StreamException replaced(String name) {
        return new StreamException.Deleted(
                Outcome.NOT_APPLIED,
                "stream %s was deleted or renamed, and its name now refers to another stream".formatted(name));
    }

    private static StreamException wrongName(StreamName name, StreamId id) {
        return new StreamException.NotFound(
                "stream %s is not called '%s': it was deleted or renamed; look the name up again".formatted(id, name));
    }

    private static StreamException alreadyExists(StreamName name) {
        return new StreamException.AlreadyExists(
                "there is a stream '%s' already; open it, or choose another name".formatted(name));
    }

    private static StreamException inDoubt(String change, StreamName name) {
        return new StreamException.Unavailable(
                Outcome.UNKNOWN,
                "the %s of stream '%s' may have been applied before another request changed the stream; check it before you retry"
                        .formatted(change, name),
                null);
    }

    private NameGuard guard(StreamName name, OptionalLong nameVersion) {
        return new NameGuard(store, layout, name, nameVersion, loop);
    }

    private Promise<@Nullable StreamId> readName(StreamName name) {
        return store.getLinearizable(layout.name(name), loop).thenApply(node -> parseNameNode(node, name.value()));
    }

    /** Returns the id of the stream that the node of {@code name} refers to, or null if the node does not exist. */
    static @Nullable StreamId parseNameNode(MetaStore.@Nullable Node node, String name) {
        try {
            return node == null
                    ? null
                    : new StreamId(NameRecord.parseFrom(node.data()).getStreamId());
        } catch (InvalidProtocolBufferException | IllegalArgumentException malformed) {
            throw new StreamException.Corrupt("the node of the name '%s' cannot be read".formatted(name), malformed);
        }
    }

    private Promise<Versioned<StreamMetadata>> readLive(StreamId id) {
        return streams.readLinearizable(id, loop).thenApply(found -> {
            if (found == null || !isLive(found)) {
                throw new StreamException.Deleted(
                        Outcome.NOT_APPLIED,
                        "stream %s has been deleted"
                                .formatted(found == null ? id : found.value().name()));
            }
            return found;
        });
    }

    static boolean isLive(Versioned<StreamMetadata> found) {
        return found.value().state() != LifeState.DELETING;
    }

    private NamespacePolicy policy(MetaStore.@Nullable Node node) {
        return NodeContent.parse(NamespacePolicy.parser(), node, "the settings of namespace " + layout.root());
    }

    /** The creation of one stream, with the state that its retries share. */
    private final class Creation {
        private final StreamName name;
        private final StreamConfig config;
        private final NameGuard guard;
        private StreamId id = newId();

        Creation(StreamName name, StreamConfig config, NameGuard guard) {
            this.name = name;
            this.config = config;
            this.guard = guard;
        }

        /**
         * Makes one attempt. After a lost response, first checks whether the stream was created. The check uses the id
         * and not the name, because the stream may have been renamed or deleted since.
         */
        Promise<StreamId> attempt() {
            return guard.read()
                    .thenCompose(read -> features.checkConfig(name.value(), null, config))
                    .thenCompose(read -> guard.inDoubt() ? exists() : loop.completed(false))
                    .thenCompose(created -> created ? loop.<Void>completed(null) : write())
                    .thenApply(done -> id);
        }

        private Promise<Boolean> exists() {
            return store.getLinearizable(layout.stream(id), loop).thenApply(node -> node != null);
        }

        /**
         * Writes the nodes of the stream. Parent nodes are created only if they turn out to be missing, which usually
         * saves two writes.
         */
        private Promise<Void> write() {
            return writeNodes()
                    .recoverIf(
                            Kind.NO_NODE::matches,
                            failure -> store.ensure(layout.nameBucket(name.bucket()), loop)
                                    .thenCompose(created -> store.ensure(layout.streamBucket(id), loop))
                                    .thenCompose(created -> writeNodes()))
                    .recoverIf(Kind.NODE_EXISTS::matches, this::onCollision);
        }

        private Promise<Void> writeNodes() {
            StreamMetadata metadata = StreamMetadata.created(
                    id, name.value(), config, loop.clock().millis());
            return guard.write(streams.createOps(metadata));
        }

        private Promise<Void> onCollision(Throwable failure) {
            return readName(name).thenCompose(holder -> {
                if (holder != null && !(guard.inDoubt() && holder.equals(id))) {
                    throw alreadyExists(name);
                }
                if (!guard.inDoubt()) {
                    // Another stream may have the same id.
                    id = newId();
                }
                return loop.failed(failure);
            });
        }

        private StreamId newId() {
            long number = entropy.nextLong();
            return new StreamId(number == 0 ? 1 : number);
        }
    }
}
