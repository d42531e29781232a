package io.daybook.proxy.kafka.group;

import io.daybook.base.Internal;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.proxy.grouplog.GroupLogEditor;
import io.daybook.proxy.grouplog.GroupLogReader;
import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the groups and their offsets from the group streams, so it needs no running coordinator.
 *
 * <p>Offsets of a topic that was deleted before the first read are omitted. The stream ids of a topic's partitions
 * never change, so a topic is looked up only once. If it is deleted later, its offsets refer to deleted streams until
 * a coordinator removes them.
 *
 * <p>Thread safety: {@link #read} may be called from any thread. The state is confined to the loop.
 */
public final class StoredGroups implements GroupSource {
    private static final int PARALLELISM = 8;
    private static final short COMMIT_VERSION_WITH_TOPIC_ID = 4;

    /** Creates the source of a proxy. */
    public static final class Factory implements GroupSource.Provider {
        @Override
        public GroupSource open(Namespace namespace, Loop loop) {
            return new StoredGroups(namespace, loop);
        }
    }

    private final Namespace namespace;
    private final Loop loop;
    private final GroupLogReader reader;
    private final Map<StreamId, TopicInfo> topics = new HashMap<>();
    private @Nullable Promise<ConsumerGroups> lastRead;

    /**
     * Creates a source, which needs no closing.
     *
     * @param namespace a namespace that is connected to the metadata store and the bookies, not to a proxy
     * @param loop the loop on which the groups are decoded
     */
    public StoredGroups(Namespace namespace, Loop loop) {
        this.namespace = namespace;
        this.loop = loop;
        this.reader = new GroupLogReader(namespace, loop);
    }

    /** Reads all groups. A call during another read shares the result of that read. */
    @Override
    public CompletableFuture<ConsumerGroups> read() {
        return Async.on(loop, () -> {
            if (lastRead == null || lastRead.isDone()) {
                lastRead = loop.<List<GroupRecord>>adopt(reader.read())
                        .thenApply(DecodedGroups::new)
                        .thenCompose(this::resolve);
            }
            return lastRead.copy();
        });
    }

    /**
     * Corrects the committed offsets that would make consumers skip new records after a metadata restore. The offsets
     * of lost partitions are deleted, because they would apply to partitions that are added later.
     *
     * @param shortened for each stream that has lost records, the offset to which higher committed offsets are lowered
     * @return a future with the number of changed offsets
     */
    public CompletableFuture<Integer> correctOffsetsAfterRestore(Map<StreamId, Long> shortened) {
        return GroupLogEditor.change(
                namespace,
                records -> {
                    DecodedGroups decoded = new DecodedGroups(records);
                    return resolve(decoded).thenApply(groups -> decoded.corrections(topics, shortened));
                },
                loop);
    }

    /**
     * Stores offsets from an archive, except where a group already has one in that partition.
     *
     * @param byTopic the offsets by the id of their topic's partition 0
     * @return a future with the number of stored offsets
     * @hidden
     */
    @Internal
    public CompletableFuture<Integer> addMissingOffsets(Map<StreamId, List<ArchiveGroupOffset>> byTopic) {
        Map<Integer, List<GroupRecord>> byShard = new TreeMap<>();
        byTopic.forEach((topic, offsets) -> offsets.forEach(
                offset -> byShard.computeIfAbsent(GroupShard.indexOf(offset.getGroup()), shard -> new ArrayList<>())
                        .add(commit(topic, offset))));
        return GroupLogEditor.addMissing(namespace, byShard, loop);
    }

    private GroupRecord commit(StreamId topic, ArchiveGroupOffset offset) {
        return new GroupRecord(
                MessageUtil.toCoordinatorTypePrefixedBytes(new OffsetCommitKey()
                        .setGroup(offset.getGroup())
                        .setTopic(offset.getTopic())
                        .setPartition(offset.getPartition())),
                MessageUtil.toVersionPrefixedBytes(
                        COMMIT_VERSION_WITH_TOPIC_ID,
                        new OffsetCommitValue()
                                .setTopicId(Topic.idOf(topic))
                                .setOffset(offset.getOffset())
                                .setMetadata(offset.getMetadata())
                                .setCommitTimestamp(loop.clock().millis())));
    }

    private Promise<ConsumerGroups> resolve(DecodedGroups decoded) {
        topics.keySet().retainAll(decoded.topicIds());
        return Async.forEach(loop, List.copyOf(decoded.unresolvedTopicIds(topics)), PARALLELISM, this::lookUp)
                .thenApply(done -> decoded.resolve(topics));
    }

    private Promise<Void> lookUp(StreamId id) {
        return loop.<TopicInfo>adopt(namespace.topics().find(id))
                .thenAccept(topic -> topics.put(id, topic))
                .recover(StreamException.NotFound.class, deleted -> {
                    topics.remove(id);
                    return null;
                });
    }
}
