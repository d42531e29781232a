package io.daybook.proxy.kafka.admin;

import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.TopicOperations;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the APIs that administer topics. */
public final class TopicAdminApis {
    private TopicAdminApis() {}

    /**
     * Adds the handlers.
     *
     * @param apis the APIs of the port
     * @param topics executes the requests
     * @param catalog is invalidated after each change, so that the client's next request sees the change
     */
    public static void register(ApiRegistry apis, TopicOperations topics, TopicCatalog catalog) {
        apis.add(ApiKeys.CREATE_TOPICS, 2, 7, new CreateTopicsHandler(topics, catalog));
        apis.add(ApiKeys.DELETE_TOPICS, 1, 6, new DeleteTopicsHandler(topics, catalog));
        apis.add(ApiKeys.CREATE_PARTITIONS, 0, 3, new CreatePartitionsHandler(topics, catalog));
        apis.add(ApiKeys.DESCRIBE_CONFIGS, 1, 4, new DescribeConfigsHandler(topics));
        apis.add(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, new AlterConfigsHandler(topics, catalog));
    }
}
