package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.StreamService;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;

/** Registers the APIs for consumer groups, and runs the coordinator that serves them. Thread-safe. */
public final class GroupApis implements AutoCloseable {
    private final CoordinatorElections elections;
    private final GroupLogs logs;
    private final Loop loop;

    /**
     * Adds the group APIs, and starts to coordinate this proxy's share of the groups.
     *
     * @param apis the registry of the port
     * @param catalog the topics that groups consume
     * @param brokers the proxies that can be coordinators
     * @param service the operations of this proxy
     * @param components the components of this proxy
     */
    public GroupApis(
            ApiRegistry apis,
            TopicCatalog catalog,
            Brokers brokers,
            StreamService service,
            ProxyComponents components) {
        this.elections = new CoordinatorElections(
                brokers.self().id(),
                catalog,
                service.cursors(),
                components.namespace().metrics());
        this.loop = components.loop();
        this.logs = new GroupLogs(components, components.owned().self(), elections);
        MembershipHandlers members = new MembershipHandlers(catalog);
        apis.add(ApiKeys.FIND_COORDINATOR, 0, 4, new FindCoordinatorHandler(logs, brokers));
        apis.add(ApiKeys.JOIN_GROUP, 0, 9, withCoordinator(members::join));
        apis.add(ApiKeys.SYNC_GROUP, 0, 5, withCoordinator(members::sync));
        apis.add(ApiKeys.HEARTBEAT, 0, 4, withCoordinator(members::heartbeat));
        apis.add(ApiKeys.LEAVE_GROUP, 0, 5, withCoordinator(members::leave));
        apis.add(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1, withCoordinator(members::consumerHeartbeat));
        apis.add(
                ApiKeys.OFFSET_COMMIT,
                2,
                9,
                new ConfirmingHandler(elections, new OffsetCommitHandler(catalog, elections)));
        apis.add(ApiKeys.OFFSET_DELETE, 0, 0, withCoordinator(new OffsetDeleteHandler(catalog, elections)::delete));
        apis.add(ApiKeys.OFFSET_FETCH, 1, 9, withCoordinator(new OffsetFetchHandler(catalog, elections)::fetch));
        apis.add(
                ApiKeys.LIST_GROUPS,
                0,
                5,
                new CompleteListingHandler(logs, elections, brokers, withCoordinator(GroupAdminHandlers::list)));
        apis.add(ApiKeys.DESCRIBE_GROUPS, 0, 5, withCoordinator(GroupAdminHandlers::describe));
        apis.add(ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1, withCoordinator(GroupAdminHandlers::describeConsumerGroups));
        apis.add(ApiKeys.DELETE_GROUPS, 0, 3, withCoordinator(GroupAdminHandlers::delete));
        elections.start();
        logs.start();
    }

    /** Returns the settings of the coordinator that concern clients, as Kafka's broker configs. */
    public static Map<String, Object> brokerConfigs() {
        GroupCoordinatorConfig config = RunningCoordinator.config();
        return Map.of(
                "group.initial.rebalance.delay.ms", config.classicGroupInitialRebalanceDelayMs(),
                "group.min.session.timeout.ms", config.classicGroupMinSessionTimeoutMs(),
                "group.max.session.timeout.ms", config.classicGroupMaxSessionTimeoutMs(),
                "group.consumer.session.timeout.ms", config.consumerGroupSessionTimeoutMs(),
                "group.consumer.heartbeat.interval.ms", config.consumerGroupHeartbeatIntervalMs(),
                "offset.metadata.max.bytes", config.offsetMetadataMaxSize(),
                "offsets.retention.minutes",
                        Math.toIntExact(
                                Duration.ofMillis(config.offsetsRetentionMs()).toMinutes()),
                "offsets.topic.num.partitions", GroupLogs.COUNT);
    }

    private ApiHandler withCoordinator(Function<CoordinatorRequest, CompletableFuture<AbstractResponse>> handler) {
        ApiHandler confirming = new ConfirmingHandler(
                elections,
                request -> elections
                        .coordinator()
                        .thenCompose(coordinator -> handler.apply(new CoordinatorRequest(request, coordinator))));
        return new LoadAwaitingHandler(loop, confirming);
    }

    /** Gives up this proxy's groups and stops the coordinator. Blocks until its threads have ended. */
    @Override
    public void close() {
        logs.close();
        elections.close();
    }
}
