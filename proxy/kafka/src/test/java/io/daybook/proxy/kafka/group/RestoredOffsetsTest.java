package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.group.GroupClients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
final class RestoredOffsetsTest {
    private static final String GROUP = "billing";
    private static final String TOPIC = "orders";

    @Test
    void makesAConsumerWaitForTheOffsetOfATopicThatHasLostItsName() throws Exception {
        try (EmbeddedBookies bookies = EmbeddedBookies.start(3);
                Cluster cluster =
                        Cluster.open(bookies.uri(), ClientConfig.DEFAULT).join();
                KafkaProxies proxies = new KafkaProxies();
                GroupConnection connection = new GroupConnection(proxies.start(KafkaProxies.CONFIG, bookies.uri()));
                Admin admin = proxies.admin();
                Namespace namespace = Namespaces.connect(
                                bookies.uri().toString(), proxies.namespace(), ClientConfig.DEFAULT)
                        .join()) {
            namespace.create(TOPIC).join();
            admin.alterConsumerGroupOffsets(GROUP, Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(5)))
                    .all()
                    .get();
            Loop loop = cluster.loops().of(0);
            ClusterLayout layout =
                    ClusterLayout.open(cluster.store(), cluster.uri(), loop).join();
            new RestoreReports(cluster.store(), layout)
                    .advanceRollback(Rollback.NONE, loop)
                    .join();

            namespace.rename(TOPIC, "generated").join();
            eventually().until(() -> fetch(connection).errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code());
            assertThat(admin.listConsumerGroupOffsets(GROUP)
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .isEmpty();

            namespace.create(TOPIC).join();
            assertThat(fetch(connection).errorCode()).isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT.code());
            assertThatThrownBy(() -> admin.alterConsumerGroupOffsets(
                                    GROUP, Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(9)))
                            .all()
                            .get())
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
            assertThatThrownBy(() -> admin.deleteConsumerGroupOffsets(GROUP, Set.of(new TopicPartition(TOPIC, 0)))
                            .all()
                            .get())
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
            namespace.delete(TOPIC).join();

            namespace.rename("generated", TOPIC).join();
            eventually().until(() -> fetch(connection).errorCode() == Errors.NONE.code());
            assertThat(fetch(connection).committedOffset()).isEqualTo(5);

            // An operator who keeps the other topic can reset the group without waiting for the end of the restore.
            namespace.rename(TOPIC, "generated").join();
            namespace.create(TOPIC).join();
            eventually().until(() -> fetch(connection).errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code());
            namespace.rename(TOPIC, TOPIC).join();
            eventually().until(() -> fetch(connection).errorCode() == Errors.NONE.code());
            assertThat(fetch(connection).committedOffset()).isEqualTo(OffsetFetchResponse.INVALID_OFFSET);
            admin.alterConsumerGroupOffsets(GROUP, Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
            assertThat(fetch(connection).committedOffset()).isZero();
        }
    }

    private static OffsetFetchResponsePartitions fetch(GroupConnection connection) throws IOException {
        OffsetFetchRequestTopics topic =
                new OffsetFetchRequestTopics().setName(TOPIC).setPartitionIndexes(List.of(0));
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setGroups(
                        List.of(new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(List.of(topic))));
        OffsetFetchResponse response =
                (OffsetFetchResponse) connection.send(OffsetFetchRequest.Builder.forTopicNames(request, false), 8);
        return response.group(GROUP).topics().get(0).partitions().get(0);
    }
}
