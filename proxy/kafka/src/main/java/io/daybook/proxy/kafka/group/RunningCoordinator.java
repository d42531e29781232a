package io.daybook.proxy.kafka.group;

import com.yammer.metrics.core.MetricsRegistry;
import io.daybook.base.metrics.Timer;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.TopicCatalog;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntimeMetricsImpl;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorService;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.apache.kafka.server.share.persister.NoOpStatePersister;
import org.apache.kafka.server.util.PartitionMetadataClient;
import org.apache.kafka.server.util.timer.SystemTimer;
import org.apache.kafka.server.util.timer.SystemTimerReaper;

/** Runs Kafka's own group coordinator, with its threads, its settings and its image of the topics. Thread-safe. */
final class RunningCoordinator implements AutoCloseable {
    private static final int THREADS_MAX = 4;

    private final Metrics metrics = new Metrics();
    private final GroupCoordinator service;
    private final TopicImages topics;

    // A separate thread, because reporting a deleted topic blocks until the coordinator's writes are done. That must
    // not delay the loading of shards.
    private final CoordinatorThread topicThread = new CoordinatorThread("db-kafka-topics");

    /**
     * Starts the coordinator, which has neither shards nor topics yet.
     *
     * @param shards returns the shard of one of the coordinator's partitions
     */
    RunningCoordinator(
            int nodeId,
            TopicCatalog catalog,
            Function<TopicPartition, GroupShard> shards,
            CoordinatorThread executor,
            Timer loadTime) {
        GroupCoordinatorConfig config = config();
        ShareGroupConfig shareConfig = ShareGroupConfig.fromProps(Map.of());
        this.service = new GroupCoordinatorService.Builder(nodeId, config)
                .withWriter(new ShardWriter(shards))
                .withLoader(new ShardLoader(shards, () -> topics().complete(), executor, loadTime))
                .withTime(Time.SYSTEM)
                .withTimer(new SystemTimerReaper("db-kafka-groups-reaper", new SystemTimer("db-kafka-groups-timer")))
                .withCoordinatorRuntimeMetrics(
                        new CoordinatorRuntimeMetricsImpl(metrics, GroupCoordinatorMetrics.METRICS_GROUP, true))
                .withGroupCoordinatorMetrics(new GroupCoordinatorMetrics(new MetricsRegistry(), metrics))
                .withGroupConfigManager(new GroupConfigManager(config, shareConfig))
                .withAuthorizerPlugin(Optional.of(Plugin.wrapInstance(new PatternAuthorizer(), metrics, "authorizer")))
                // The builder requires these two, but only share groups use them, whose APIs are not served.
                .withPersister(new NoOpStatePersister())
                .withPartitionMetadataClient(new NoShareGroups())
                .build();
        this.topics = new TopicImages(catalog, service::onMetadataUpdate, topicThread);
        service.startup(() -> GroupLogs.COUNT);
    }

    static GroupCoordinatorConfig config() {
        return GroupCoordinatorConfig.fromProps(Map.of(
                GroupCoordinatorConfig.GROUP_INITIAL_REBALANCE_DELAY_MS_CONFIG, 0,
                // The stream's writer already combines appends into batches.
                GroupCoordinatorConfig.GROUP_COORDINATOR_APPEND_LINGER_MS_CONFIG, 0,
                // With Kafka's default for either config, a new member may get partitions only at its second heartbeat.
                GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNOR_OFFLOAD_ENABLE_CONFIG, false,
                GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNMENT_INTERVAL_MS_CONFIG, 0,
                GroupCoordinatorConfig.GROUP_COORDINATOR_NUM_THREADS_CONFIG,
                        Math.min(THREADS_MAX, Runtime.getRuntime().availableProcessors()),
                GroupCoordinatorConfig.GROUP_COORDINATOR_NUM_BACKGROUND_THREADS_CONFIG, 1));
    }

    GroupCoordinator service() {
        return service;
    }

    TopicImages topics() {
        return topics;
    }

    /** Returns the number of groups with a protocol. The coordinator counts them once a minute. */
    long countGroups(String protocol) {
        KafkaMetric count = metrics.metric(metrics.metricName(
                GroupCoordinatorMetrics.GROUP_COUNT_METRIC_NAME,
                GroupCoordinatorMetrics.METRICS_GROUP,
                Map.of(GroupCoordinatorMetrics.GROUP_COUNT_PROTOCOL_TAG, protocol)));
        // The metric is removed when the coordinator closes.
        return count == null ? 0 : ((Number) count.metricValue()).longValue();
    }

    /** Stops the threads, and blocks until they have ended. */
    @Override
    public void close() {
        service.shutdown();
        topicThread.close();
        metrics.close();
    }

    private static final class NoShareGroups implements PartitionMetadataClient {
        @Override
        public Map<TopicPartition, CompletableFuture<OffsetResponse>> listLatestOffsets(
                Set<TopicPartition> partitions) {
            throw new UnsupportedOperationException("Daybook has no share groups");
        }

        @Override
        public void close() {
            // Holds no resources.
        }
    }
}
