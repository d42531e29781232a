package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.proxy.grouplog.GroupLogEditor;
import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamConfig;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.junit.jupiter.api.Test;

class StoredGroupsTest {
    @Test
    void correctsTheOffsetsWithWhichAGroupWouldSkipRecordsAfterARestore() {
        try (Namespace namespace = Awaiting.real(
                        Namespaces.connect(SharedCluster.uri().toString(), SharedCluster.newNamespace()));
                ThreadLoop loop = ThreadLoop.start("groups", SystemClock.INSTANCE)) {
            TopicInfo topic = Awaiting.real(namespace
                    .topics()
                    .create("t", 2, new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE)));
            Awaiting.real(namespace.systemStreams().openOrCreate(".kafka/groups/0", StreamConfig.DEFAULT));
            List<GroupRecord> commits = IntStream.range(0, 3)
                    .mapToObj(partition -> commit(topic, partition))
                    .toList();
            Awaiting.real(
                    GroupLogEditor.change(namespace, records -> CompletableFuture.completedFuture(commits), loop));

            assertThat(Awaiting.real(
                            new StoredGroups(namespace, loop).correctOffsetsAfterRestore(Map.of(topic.id(), 0L))))
                    .isEqualTo(2);

            Awaiting.real(namespace.topics().grow("t", topic.id(), 3));
            assertThat(Awaiting.real(new StoredGroups(namespace, loop).read()).offsets())
                    .extracting(GroupOffset::partition, GroupOffset::offset)
                    .containsExactlyInAnyOrder(tuple(0, 0L), tuple(1, 100L));
        }
    }

    private static GroupRecord commit(TopicInfo topic, int partition) {
        return new GroupRecord(
                MessageUtil.toCoordinatorTypePrefixedBytes(new OffsetCommitKey()
                        .setGroup("g")
                        .setTopic(topic.name())
                        .setPartition(partition)),
                MessageUtil.toVersionPrefixedBytes(
                        OffsetCommitValue.HIGHEST_SUPPORTED_VERSION,
                        new OffsetCommitValue().setOffset(100).setTopicId(Topic.idOf(topic.id()))));
    }
}
