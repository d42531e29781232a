package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static io.daybook.proxy.kafka.group.GroupClients.awaitAssignment;
import static io.daybook.proxy.kafka.group.GroupClients.eventually;
import static io.daybook.proxy.kafka.group.GroupClients.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConsumerGroupsTest {
    private static final GroupClients CLIENTS = new GroupClients(KafkaProxies.shared());

    private final String group = uniqueName();
    private final TopicPartition partition = CLIENTS.newTopic();

    @AfterAll
    static void closeClients() {
        CLIENTS.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void resumesTheNextMemberAtTheCommittedOffset(String protocol) throws Exception {
        CLIENTS.append(partition.topic(), "a", "b", "c");
        try (var first = CLIENTS.consumer(group, protocol)) {
            first.subscribe(List.of(partition.topic()));
            assertThat(read(first, 3)).containsExactly("a", "b", "c");
            first.commitSync(Map.of(partition, new OffsetAndMetadata(2, "note")));

            ConsumerGroupDescription description = CLIENTS.describe(group);
            assertThat(description.type()).isEqualTo(GroupType.parse(protocol));
            assertThat(description.members())
                    .singleElement()
                    .satisfies(member ->
                            assertThat(member.assignment().topicPartitions()).containsExactly(partition));
            assertThatThrownBy(() -> CLIENTS.admin
                            .deleteConsumerGroups(List.of(group))
                            .all()
                            .get())
                    .hasCauseInstanceOf(GroupNotEmptyException.class);
        }

        try (var next = CLIENTS.consumer(group, protocol)) {
            next.subscribe(List.of(partition.topic()));
            assertThat(read(next, 1)).containsExactly("c");
            assertThat(next.committed(Set.of(partition)).get(partition).metadata())
                    .isEqualTo("note");
        }
    }

    @Test
    void dividesThePartitionsAmongTheMembers() {
        TopicPartition other = CLIENTS.newTopic();
        Map<String, Object> settings = GroupClients.consumerSettings(group, "classic");
        settings.put("partition.assignment.strategy", List.of(RoundRobinAssignor.class));
        try (var first = KafkaProxies.shared().consumer(settings);
                var second = KafkaProxies.shared().consumer(settings)) {
            first.subscribe(List.of(partition.topic(), other.topic()));
            assertThat(awaitAssignment(first)).hasSize(2);

            second.subscribe(List.of(partition.topic(), other.topic()));
            eventually().until(() -> {
                first.poll(Duration.ofMillis(10));
                second.poll(Duration.ofMillis(10));
                return first.assignment().size() == 1 && second.assignment().size() == 1;
            });
            assertThat(first.assignment()).doesNotContainAnyElementsOf(second.assignment());
        }
    }

    @Test
    void keepsTheLastOfManyAsynchronousCommits() throws Exception {
        try (var consumer = CLIENTS.consumer(group, "classic")) {
            // Finds the coordinator without looking the topic up, so that the first commit has to wait for that.
            TopicPartition other = CLIENTS.newTopic();
            consumer.commitSync(Map.of(other, new OffsetAndMetadata(0)));
            for (int offset = 1; offset < 20; offset++) {
                consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(offset)), null);
            }
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(20)));
        }

        assertThat(CLIENTS.offsets(group)).containsEntry(partition, 20L);
    }

    @Test
    void listsAndDeletesGroupsAndOffsets() throws Exception {
        TopicPartition other = CLIENTS.newTopic();
        CLIENTS.commit(group, partition, 5);
        CLIENTS.commit(group, other, 7);
        assertThat(listGroups()).contains(group);
        assertThat(CLIENTS.offsets(group)).isEqualTo(Map.of(partition, 5L, other, 7L));

        CLIENTS.admin.deleteConsumerGroupOffsets(group, Set.of(other)).all().get();
        assertThat(CLIENTS.offsets(group)).isEqualTo(Map.of(partition, 5L));

        CLIENTS.admin.deleteConsumerGroups(List.of(group)).all().get();
        assertThat(CLIENTS.offsets(group)).isEmpty();
        assertThat(listGroups()).doesNotContain(group);
    }

    @Test
    void endsOffsetsWithTheirTopic() throws Exception {
        CLIENTS.commit(group, partition, 5);

        CLIENTS.daybook.delete(partition.topic());
        CLIENTS.daybook.create(partition.topic());

        eventually().until(() -> CLIENTS.offsets(group).isEmpty());
        CLIENTS.commit(group, partition, 1);
        assertThat(CLIENTS.offsets(group)).isEqualTo(Map.of(partition, 1L));
    }

    @Test
    void keepsACursorWhereRetentionWaitsForCursors() throws Exception {
        String kept = uniqueName();
        CLIENTS.daybook.create(
                kept,
                StreamConfig.DEFAULT.withRetention(
                        Retention.of(Duration.ofDays(1)).withUnread(DataSize.bytes(0))));
        CLIENTS.append(kept, "a", "b", "c");

        CLIENTS.commit(group, partition, 0);
        CLIENTS.commit(group, new TopicPartition(kept, 0), 2);

        eventually()
                .untilAsserted(() -> assertThat(CLIENTS.daybook.cursors(kept))
                        .singleElement()
                        .satisfies(cursor -> {
                            assertThat(cursor.name()).isEqualTo("kafka/" + group);
                            assertThat(cursor.offset()).isEqualTo(2);
                            assertThat(cursor.kept()).isTrue();
                        }));
        assertThat(CLIENTS.daybook.cursors(partition.topic())).isEmpty();

        CLIENTS.admin.deleteConsumerGroups(List.of(group)).all().get();
        eventually().until(() -> CLIENTS.daybook.cursors(kept).isEmpty());
    }

    @Test
    void keepsACursorThatOnlyHasTheNameOfACopy() throws Exception {
        String kept = uniqueName();
        CLIENTS.daybook.create(
                kept,
                StreamConfig.DEFAULT.withRetention(
                        Retention.of(Duration.ofDays(1)).withUnread(DataSize.bytes(0))));
        CLIENTS.append(kept, "a");
        // The name belongs to the shard of the group, which is certain to be active.
        String own = "kafka/"
                + Stream.generate(KafkaProxies::uniqueName)
                        .filter(name -> GroupShard.indexOf(name) == GroupShard.indexOf(group))
                        .findFirst()
                        .orElseThrow();
        CLIENTS.daybook.openCursor(kept, own, CursorOptions.DEFAULT).release().get();

        CLIENTS.commit(group, new TopicPartition(kept, 0), 1);
        eventually()
                .untilAsserted(() -> assertThat(CLIENTS.daybook.cursors(kept))
                        .extracting(CursorInfo::name)
                        .containsExactlyInAnyOrder(own, "kafka/" + group));

        CLIENTS.admin
                .deleteConsumerGroupOffsets(group, Set.of(new TopicPartition(kept, 0)))
                .all()
                .get();
        eventually()
                .untilAsserted(() -> assertThat(CLIENTS.daybook.cursors(kept))
                        .extracting(CursorInfo::name)
                        .containsExactly(own));
    }

    @Test
    void stopsATransactionalProducerAtOnce() {
        try (var producer = KafkaProxies.shared().producer(Map.of("transactional.id", uniqueName()))) {
            assertThatThrownBy(producer::initTransactions).isInstanceOf(TransactionalIdAuthorizationException.class);
        }
    }

    private static List<String> listGroups() throws Exception {
        return CLIENTS.admin.listGroups().all().get().stream()
                .map(GroupListing::groupId)
                .toList();
    }
}
