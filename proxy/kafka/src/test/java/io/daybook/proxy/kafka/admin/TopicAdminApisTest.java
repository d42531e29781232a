package io.daybook.proxy.kafka.admin;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.proxy.kafka.KafkaProxies;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Administers topics with the stock Java client. */
final class TopicAdminApisTest {
    private static final Admin ADMIN = KafkaProxies.shared().admin();

    private final String topic = uniqueName();
    private final ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);

    @AfterAll
    static void closeClient() {
        ADMIN.close();
    }

    private static KafkaFuture<Uuid> create(NewTopic topic) {
        return ADMIN.createTopics(List.of(topic)).topicId(topic.name());
    }

    private KafkaFuture<Uuid> create(int partitions, Map<String, String> configs) {
        return create(new NewTopic(topic, partitions, (short) 3).configs(configs));
    }

    private KafkaFuture<TopicDescription> describe() {
        return ADMIN.describeTopics(List.of(topic)).topicNameValues().get(topic);
    }

    private KafkaFuture<Void> grow(int partitions, boolean validateOnly) {
        return ADMIN.createPartitions(
                        Map.of(topic, NewPartitions.increaseTo(partitions)),
                        new CreatePartitionsOptions().validateOnly(validateOnly))
                .all();
    }

    private KafkaFuture<Void> alter(OpType operation, String name, @Nullable String value) {
        return ADMIN.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))))
                .all();
    }

    private Config config() throws Exception {
        return ADMIN.describeConfigs(List.of(resource)).values().get(resource).get();
    }

    /** Returns the configs that differ from the defaults. */
    private Map<String, String> overrides() throws Exception {
        Map<String, String> overrides = new TreeMap<>();
        config().entries().stream()
                .filter(entry -> !entry.isDefault())
                .forEach(entry -> overrides.put(entry.name(), entry.value()));
        return overrides;
    }

    private static void assertFails(KafkaFuture<?> call, Class<? extends Exception> type) {
        assertThatThrownBy(call::get).cause().isInstanceOf(type);
    }

    @Test
    void createsGrowsAndDeletesATopic() throws Exception {
        Uuid id = create(2, Map.of()).get();
        assertThat(describe().get().topicId()).isEqualTo(id);
        assertThat(describe().get().partitions()).hasSize(2);
        assertFails(create(1, Map.of()), TopicExistsException.class);

        grow(4, false).get();
        assertThat(describe().get().partitions()).hasSize(4);
        assertFails(grow(4, false), InvalidPartitionsException.class);

        ADMIN.deleteTopics(List.of(topic)).all().get();
        assertFails(describe(), UnknownTopicOrPartitionException.class);
        assertFails(ADMIN.deleteTopics(List.of(topic)).all(), UnknownTopicOrPartitionException.class);
        assertFails(grow(5, false), UnknownTopicOrPartitionException.class);
    }

    @Test
    void deletesByIdOnlyTheTopicWithThatId() throws Exception {
        TopicCollection first =
                TopicCollection.ofTopicIds(List.of(create(2, Map.of()).get()));
        ADMIN.deleteTopics(first).all().get();
        create(new NewTopic(topic, Optional.empty(), Optional.empty())).get();

        assertFails(ADMIN.deleteTopics(first).all(), UnknownTopicIdException.class);
        assertThat(describe().get().partitions()).hasSize(1);
    }

    @Test
    @Tag("kafka")
    void fitsTheLargestTopicIntoTheTransactionsOfZooKeeper() throws Exception {
        String name = topic + "x".repeat(249 - topic.length());
        create(new NewTopic(name, 500, (short) 1)).get();
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry("retention.ms", "1000"), OpType.SET);

        ADMIN.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, name), List.of(change)))
                .all()
                .get();
        ADMIN.deleteTopics(List.of(name)).all().get();
    }

    @Test
    void changesNothingWhenOnlyValidating() throws Exception {
        List<NewTopic> topics = List.of(new NewTopic(topic, 2, (short) 1));
        CreateTopicsOptions validate = new CreateTopicsOptions().validateOnly(true);
        ADMIN.createTopics(topics, validate).all().get();
        create(1, Map.of()).get();
        assertFails(ADMIN.createTopics(topics, validate).all(), TopicExistsException.class);

        grow(3, true).get();
        assertFails(grow(501, true), InvalidPartitionsException.class);
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry("retention.ms", "1000"), OpType.SET);
        ADMIN.incrementalAlterConfigs(Map.of(resource, List.of(change)), new AlterConfigsOptions().validateOnly(true))
                .all()
                .get();

        assertThat(describe().get().partitions()).hasSize(1);
        assertThat(overrides()).isEmpty();
    }

    @Test
    void rejectsInvalidTopics() {
        assertFails(create(0, Map.of()), InvalidPartitionsException.class);
        assertFails(create(501, Map.of()), InvalidPartitionsException.class);
        assertFails(create(new NewTopic(topic + "/1", 1, (short) 1)), InvalidTopicException.class);
        assertFails(create(new NewTopic(".hidden", 1, (short) 1)), InvalidTopicException.class);
        assertFails(create(new NewTopic(topic, Map.of(0, List.of(1)))), InvalidReplicaAssignmentException.class);
    }

    @Test
    void limitsThePartitionsOfOneRequest() {
        List<NewTopic> topics = IntStream.range(0, 21)
                .mapToObj(i -> new NewTopic(topic + i, 500, (short) 1))
                .toList();

        assertFails(ADMIN.createTopics(topics).all(), PolicyViolationException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "retention.hours, 1",
        "retention.ms, soon",
        "retention.ms, -2",
        "segment.bytes, -1",
        "max.message.bytes, 10485760",
        "cleanup.policy, shred",
        "message.timestamp.type, Never",
        "compression.type, bogus",
        "message.format.version, newest",
        "preallocate, maybe",
        "min.insync.replicas, all"
    })
    void rejectsAnInvalidConfigAndNamesIt(String name, String value) {
        assertThatThrownBy(create(1, Map.of(name, value))::get)
                .cause()
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining(name);
    }

    @Test
    void describesTheConfigsThatItApplies() throws Exception {
        Map<String, String> configs = Map.of(
                "retention.ms", "86400000",
                "retention.bytes", "1000000",
                "segment.bytes", "52428800",
                "segment.ms", "600000",
                "max.message.bytes", "4194304",
                "message.timestamp.type", "LogAppendTime",
                "cleanup.policy", "compact,delete");
        create(2, configs).get();

        assertThat(overrides()).isEqualTo(configs);
    }

    @Test
    void describesIgnoredConfigsWithWhatIsTrue() throws Exception {
        create(
                        1,
                        Map.of(
                                "cleanup.policy",
                                "compact",
                                "compression.type",
                                "zstd",
                                "message.format.version",
                                "2.8-IV1",
                                "min.compaction.lag.ms",
                                "0"))
                .get();

        Config config = config();
        assertThat(config.get("cleanup.policy").value()).isEqualTo("compact");
        assertThat(config.get("message.timestamp.type").value()).isEqualTo("CreateTime");
        assertThat(config.get("compression.type").value()).isEqualTo("uncompressed");
        assertThat(config.get("min.compaction.lag.ms").value()).isEqualTo(Long.toString(Long.MAX_VALUE));
    }

    @Test
    void distinguishesZeroFromNoLimit() throws Exception {
        create(1, Map.of("retention.ms", Long.toString(Long.MAX_VALUE), "retention.bytes", "0"))
                .get();

        assertThat(overrides()).isEqualTo(Map.of("retention.bytes", "1"));
    }

    @Test
    void altersConfigs() throws Exception {
        create(2, Map.of("segment.ms", "600000")).get();

        alter(OpType.SET, "retention.ms", "5000").get();
        alter(OpType.DELETE, "segment.ms", null).get();
        alter(OpType.APPEND, "cleanup.policy", "compact").get();
        assertThat(overrides()).isEqualTo(Map.of("retention.ms", "5000", "cleanup.policy", "compact,delete"));
        alter(OpType.SUBTRACT, "cleanup.policy", "delete").get();
        assertThat(overrides()).isEqualTo(Map.of("retention.ms", "5000", "cleanup.policy", "compact"));

        assertFails(alter(OpType.APPEND, "retention.ms", "1"), InvalidConfigurationException.class);
        assertFails(alter(OpType.SET, "message.timestamp.type", "LogAppendTime"), InvalidConfigurationException.class);
    }

    @Test
    void hasNoBrokerConfigs() throws Exception {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "");
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry("log.retention.ms", "1"), OpType.SET);

        assertThat(ADMIN.describeConfigs(List.of(broker))
                        .values()
                        .get(broker)
                        .get()
                        .entries())
                .isEmpty();
        assertFails(
                ADMIN.incrementalAlterConfigs(Map.of(broker, List.of(change))).all(), InvalidRequestException.class);
    }
}
