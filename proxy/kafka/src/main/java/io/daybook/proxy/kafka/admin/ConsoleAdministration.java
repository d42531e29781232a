package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.admin.GroupAdminClient.OffsetReset;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.KafkaAdministration;
import io.daybook.proxy.service.TopicOperations;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the console's requests to {@link TopicChange} and {@link GroupAdminClient}. Thread-safe. */
public final class ConsoleAdministration implements KafkaAdministration {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleAdministration.class);

    /** The admin port has checked the admin token, which grants access to all streams. */
    private static final Caller ADMINISTRATOR = Caller.unrestricted("console");

    private final TopicOperations topics;
    private final TopicCatalog catalog;
    private final int defaultPartitions;
    private final Supplier<GroupAdminClient> groupClients;

    /**
     * @param catalog is invalidated after each change, so that the next request of a Kafka client sees the change
     * @param groupClients opens a client for one reset, and may block
     */
    public ConsoleAdministration(
            TopicOperations topics,
            TopicCatalog catalog,
            int defaultPartitions,
            Supplier<GroupAdminClient> groupClients) {
        this.topics = topics;
        this.catalog = catalog;
        this.defaultPartitions = defaultPartitions;
        this.groupClients = groupClients;
    }

    @Override
    public CompletableFuture<TopicConfigs> createTopic(
            String topic, @Nullable Integer partitions, Map<String, String> configs) {
        TopicChange change = TopicChange.of(configs, List.of(), UnaryOperator.identity());
        int count = Objects.requireNonNullElse(partitions, defaultPartitions);
        return TopicDefaults.read(topics, ADMINISTRATOR)
                .thenCompose(defaults -> topics.create(ADMINISTRATOR, topic, count, change.newConfig(defaults))
                        .whenComplete((created, failure) -> catalog.invalidate(topic))
                        .thenApply(created -> describe(created, defaults)));
    }

    @Override
    public CompletableFuture<TopicConfigs> configs(String topic, @Nullable StreamId id) {
        return find(topic, id).thenCombine(TopicDefaults.read(topics, ADMINISTRATOR), ConsoleAdministration::describe);
    }

    @Override
    public CompletableFuture<TopicConfigs> configureTopic(
            String topic, @Nullable StreamId id, Map<String, String> added, List<String> deleted) {
        TopicChange change = TopicChange.of(added, deleted, UnaryOperator.identity());
        return TopicDefaults.read(topics, ADMINISTRATOR)
                .thenCompose(defaults -> topics.configureFrom(
                        ADMINISTRATOR, topic, found -> change.plan(checkId(found, id), defaults), false))
                .whenComplete((changed, failure) -> catalog.invalidate(topic))
                .thenCompose(changed -> configs(topic, id));
    }

    @Override
    public List<OffsetChange> resetGroup(String topic, @Nullable StreamId id, GroupReset reset) {
        find(topic, id).join();
        try (GroupAdminClient groups = groupClients.get()) {
            if (!groups.checkStopped(reset.group())) {
                throw GroupAdminClient.notFound(reset.group());
            }
            List<OffsetReset> plan =
                    groups.planReset(reset.group(), List.of(topic), reset.partition(), reset.position());
            if (!reset.dryRun()) {
                groups.reset(reset.group(), plan);
                // Clients choose the name of a group, and its line breaks would start new lines in the log.
                LOG.info(
                        "reset group '{}' through the admin port: {}",
                        reset.group().replaceAll("\\p{Cc}", "?"),
                        plan);
            }
            return plan.stream()
                    .map(each -> new OffsetChange(
                            each.partition(), Objects.toString(each.previous(), null), Long.toString(each.offset())))
                    .toList();
        }
    }

    private CompletableFuture<TopicInfo> find(String topic, @Nullable StreamId id) {
        return topics.describe(ADMINISTRATOR, topic).thenApply(found -> checkId(found, id));
    }

    private static TopicInfo checkId(TopicInfo topic, @Nullable StreamId id) {
        if (id != null
                && topic.partitions().stream().noneMatch(each -> each.id().equals(id))) {
            throw new StreamException.NotFound(
                    "topic '%s' has no partition with the id %s, so it may have been created again; read it again, and retry"
                            .formatted(topic.name(), id));
        }
        return topic;
    }

    private static TopicConfigs describe(TopicInfo topic, TopicDefaults defaults) {
        TopicConfig config = topic.described();
        Map<String, String> overrides = defaults.overrides(topic);
        return new TopicConfigs(
                topic.name(),
                topic.id().toString(),
                topic.partitions().size(),
                TopicSettingTable.all(defaults.archive()).stream()
                        .map(setting -> new Config(
                                setting.name(),
                                setting.value(config),
                                setting.defaultValue(config, defaults.config()),
                                overrides.containsKey(setting.name()),
                                !TopicSettingTable.isOnlyStored(setting.name())))
                        .toList());
    }
}
