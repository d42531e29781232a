package io.daybook.proxy.kafka.admin;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.TopicOperations;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.ListPartitionReassignmentsResponse;

/** Registers the APIs that administer topics. */
public final class TopicAdminApis {
    private TopicAdminApis() {}

    /** Adds the handlers of a port that has the default settings and describes no broker. */
    public static void register(ApiRegistry apis, TopicOperations topics, TopicCatalog catalog) {
        register(apis, topics, catalog, Node.noNode(), List::of, KafkaPortConfig.at(0), Map.of());
    }

    /**
     * Adds the handlers.
     *
     * @param apis the APIs of the port
     * @param topics executes the requests
     * @param catalog is invalidated after each change, so that the client's next request sees the change
     * @param self this proxy
     * @param brokers returns the brokers that a replica assignment may name
     * @param port the settings of the port
     * @param otherConfigs the broker configs of the port's other components
     */
    public static void register(
            ApiRegistry apis,
            TopicOperations topics,
            TopicCatalog catalog,
            Node self,
            Supplier<List<Node>> brokers,
            KafkaPortConfig port,
            Map<String, Object> otherConfigs) {
        Map<String, Object> settings = new HashMap<>(otherConfigs);
        settings.put("node.id", self.id());
        settings.put("broker.id", self.id());
        settings.put("num.partitions", port.defaultPartitions());
        settings.put("auto.create.topics.enable", port.autoCreate());
        settings.put("default.replication.factor", 1);
        settings.put("delete.topic.enable", true);
        ReplicaAssignments assignments = new ReplicaAssignments(brokers);
        apis.add(
                ApiKeys.CREATE_TOPICS,
                2,
                7,
                new CreateTopicsHandler(topics, catalog, assignments, port.defaultPartitions()));
        apis.add(ApiKeys.DELETE_TOPICS, 1, 6, new DeleteTopicsHandler(topics, catalog));
        apis.add(ApiKeys.CREATE_PARTITIONS, 0, 3, new CreatePartitionsHandler(topics, catalog, assignments));
        apis.add(ApiKeys.DESCRIBE_CONFIGS, 1, 4, new DescribeConfigsHandler(topics, new BrokerConfigs(self, settings)));
        AlterConfigsHandler alter = new AlterConfigsHandler(topics, catalog);
        apis.add(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, alter);
        apis.add(ApiKeys.ALTER_CONFIGS, 0, 2, alter::replace);
        apis.add(
                ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                0,
                0,
                ApiHandler.requiring(Action.ALTER_CLUSTER, new ReassignmentsHandler(topics, catalog, assignments)));
        // A partition moves without copying data, so no reassignment is ever in progress.
        apis.add(
                ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                0,
                0,
                ApiHandler.requiring(
                        Action.DESCRIBE_CLUSTER,
                        request -> CompletableFuture.completedFuture(new ListPartitionReassignmentsResponse(
                                new ListPartitionReassignmentsResponseData().setErrorMessage(null)))));
        // No quota can be set through Kafka's protocol. kafka-python infers the broker's version from this API.
        apis.add(
                ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                0,
                1,
                ApiHandler.requiring(
                        Action.DESCRIBE_CLUSTER_CONFIGS,
                        request -> CompletableFuture.completedFuture(new DescribeClientQuotasResponse(
                                new DescribeClientQuotasResponseData().setErrorMessage(null)))));
    }
}
