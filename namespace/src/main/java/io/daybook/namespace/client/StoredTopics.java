package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.Replication;
import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ContestedName;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.ReplicationCheck;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Topics} of a {@link StoredNamespace}.
 *
 * <p>Thread safety: all methods may be called from any thread, and run on the main loop.
 */
record StoredTopics(NamespaceComponents components, NamespaceLifecycle lifecycle) implements Topics {
    private static final Logger LOG = LoggerFactory.getLogger(StoredTopics.class);
    private static final int FENCE_PARALLELISM = 16;

    @Override
    public CompletableFuture<TopicInfo> find(String name) {
        return lifecycle.call(() -> components.topicLookups().find(name));
    }

    @Override
    public CompletableFuture<TopicInfo> find(StreamId id) {
        return lifecycle.call(() -> components.topicLookups().find(id));
    }

    @Override
    public CompletableFuture<TopicInfo.FirstPartition> findFirstPartition(String name, StreamId id) {
        return lifecycle.call(() -> components.topicLookups().findFirstPartition(name, id));
    }

    @Override
    public CompletableFuture<List<String>> names() {
        return lifecycle.call(() -> components
                .names()
                .page("", "", Integer.MAX_VALUE)
                .thenApply(names -> names.stream().filter(Topics::isValidName).toList()));
    }

    @Override
    public CompletableFuture<Boolean> isRestoring() {
        return lifecycle.call(() -> components.topics().isRestoring());
    }

    @Override
    public CompletableFuture<Boolean> permitsCompaction() {
        return lifecycle.call(() -> components.topics().permitsCompaction());
    }

    @Override
    public CompletableFuture<ArchiveSupport> archiveSupport() {
        return lifecycle.call(() -> components.topics().archiveSupport());
    }

    @Override
    public CompletableFuture<Boolean> keepsName(StreamId id) {
        return lifecycle.call(() -> components.directory().metadata(id).thenApply(ContestedName::isKept));
    }

    @Override
    public CompletableFuture<TopicInfo> create(String name, int partitions, TopicConfig config) {
        return lifecycle.call(() -> components
                .topics()
                .create(name, partitions, config)
                .thenCompose(created ->
                        warnIfUnplaceable(name, config.stream().replication()).thenApply(done -> created)));
    }

    /** Only warns, because more bookies may start soon. Skips the default replication, to save a request. */
    private Promise<Void> warnIfUnplaceable(String name, Replication replication) {
        if (replication.equals(StreamConfig.DEFAULT.replication())) {
            return components.loop().completed(null);
        }
        return clusterSize().thenAccept(bookies -> {
            String problem = ReplicationCheck.problem(name, replication, bookies);
            if (problem != null) {
                LOG.warn("appends will fail: {}", problem);
            }
        });
    }

    private Promise<OptionalInt> clusterSize() {
        return ReplicationCheck.clusterSize(components.ledgers(), components.loop());
    }

    @Override
    public CompletableFuture<Void> checkVacant(String name, int from, int to) {
        return lifecycle.call(() -> components.topicLookups().checkVacant(name, from, to));
    }

    @Override
    public CompletableFuture<Void> grow(String name, StreamId id, int partitions) {
        return lifecycle.call(() -> components.topics().grow(name, id, partitions));
    }

    @Override
    public CompletableFuture<Void> configure(String name, StreamId id, UnaryOperator<TopicConfig> change) {
        return lifecycle.call(() -> clusterSize()
                .thenCompose(bookies -> components.topics().configure(name, id, current -> {
                    TopicConfig next = change.apply(current);
                    ReplicationCheck.checkChange(name, current.stream(), next.stream(), bookies);
                    return next;
                })));
    }

    @Override
    public CompletableFuture<Void> delete(String name, StreamId id) {
        return lifecycle.call(() -> components
                .topics()
                .delete(name, id)
                .thenCompose(deleted -> Async.forEach(components.loop(), deleted, FENCE_PARALLELISM, this::fence)));
    }

    private CompletableFuture<?> fence(StreamMetadata deleted) {
        return new NamedStream(components, lifecycle, deleted.name(), deleted.id(), OptionalLong.empty(), null)
                .fenceAll(deleted);
    }
}
