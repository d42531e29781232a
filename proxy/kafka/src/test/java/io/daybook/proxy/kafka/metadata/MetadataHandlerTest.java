package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class MetadataHandlerTest {
    private static final KafkaProxies PROXIES = KafkaProxies.shared();
    private static final Admin ADMIN = PROXIES.admin();

    @AfterAll
    static void closeAdmin() {
        ADMIN.close();
    }

    @Test
    void describesTheClusterWithTheProxyAsController() throws Exception {
        DescribeClusterResult cluster = ADMIN.describeCluster();

        Node controller = cluster.controller().get();
        assertThat(cluster.nodes().get()).containsExactly(controller);
        assertThat(PROXIES.first().kafkaAddress()).contains(new HostPort(controller.host(), controller.port()));
        assertThat(controller.id()).isBetween(0, (1 << 30) - 1);
        assertThat(cluster.clusterId().get()).isNotEmpty();
    }

    @Test
    void createsAMissingTopicAndFindsItByNameAndId() throws Exception {
        String name = KafkaProxies.uniqueName();
        try (var producer = PROXIES.producer(Map.of("enable.idempotence", false))) {
            assertThat(producer.partitionsFor(name)).hasSize(1);
        }

        TopicDescription topic = ADMIN.describeTopics(
                        List.of(name), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .allTopicNames()
                .get()
                .get(name);
        assertThat(topic.authorizedOperations()).contains(AclOperation.READ, AclOperation.WRITE);
        assertThat(topic.partitions().get(0).isr())
                .containsExactly(topic.partitions().get(0).leader());
        assertThat(describe(topic.topicId()).name()).isEqualTo(name);
        assertThat(ADMIN.listTopics().names().get()).contains(name);
    }

    @Test
    void createsNoTopicUnlessTheRequestAllowsIt() {
        assertThatThrownBy(() -> ADMIN.describeTopics(List.of(KafkaProxies.uniqueName()))
                        .allTopicNames()
                        .get())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void doesNotCreateTheInternalTopicsOfKafka() {
        try (var consumer = PROXIES.consumer(Map.of("allow.auto.create.topics", true))) {
            assertThat(consumer.partitionsFor("__consumer_offsets")).isEmpty();
            assertThat(consumer.partitionsFor("__transaction_state")).isEmpty();
            assertThat(consumer.partitionsFor("__" + KafkaProxies.uniqueName())).hasSize(1);
        }
    }

    @Test
    @Tag("kafka")
    void appliesTheDefaultPartitionCountAndListsBrokersAsReplicas() throws Exception {
        ProxyConfig config = ProxyConfig.builder()
                .kafka(new KafkaPortConfig(0, null, true, 4))
                .build();
        try (KafkaProxies proxies = new KafkaProxies()) {
            proxies.start(config);
            String later = proxies.start(config).kafkaAddress().orElseThrow().toString();
            try (Admin admin = proxies.admin();
                    var producer = proxies.producer(Map.of("bootstrap.servers", later))) {
                admin.createTopics(List.of(new NewTopic("three", Optional.empty(), Optional.of((short) 3))))
                        .all()
                        .get();

                assertThat(producer.partitionsFor("three"))
                        .hasSize(4)
                        .allSatisfy(partition -> assertThat(partition.replicas())
                                .hasSize(2)
                                .doesNotHaveDuplicates()
                                .startsWith(partition.leader())
                                .isEqualTo(partition.inSyncReplicas()));
                assertThat(producer.partitionsFor("used"))
                        .hasSize(4)
                        .allMatch(partition -> partition.replicas().length == 1);
            }
        }
    }

    @Test
    void rejectsNamesThatAreNoTopicNames() {
        for (String name : List.of(".kafka", "orders/1", "a".repeat(250))) {
            assertThatThrownBy(() ->
                            ADMIN.describeTopics(List.of(name)).allTopicNames().get())
                    .hasCauseInstanceOf(InvalidTopicException.class);
        }
    }

    @Test
    void reportsAnUnknownId() {
        assertThatThrownBy(() -> describe(Uuid.randomUuid())).hasCauseInstanceOf(UnknownTopicIdException.class);
    }

    private static TopicDescription describe(Uuid id) throws Exception {
        return ADMIN.describeTopics(TopicCollection.ofTopicIds(List.of(id)))
                .allTopicIds()
                .get()
                .get(id);
    }
}
