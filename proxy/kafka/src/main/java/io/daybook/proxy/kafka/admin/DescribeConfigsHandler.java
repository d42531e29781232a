package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Serves DescribeConfigs. A topic is described from its current metadata. */
final class DescribeConfigsHandler implements ApiHandler {
    private final TopicOperations topics;
    private final BrokerConfigs broker;

    DescribeConfigsHandler(TopicOperations topics, BrokerConfigs broker) {
        this.broker = broker;
        this.topics = topics;
    }

    @Override
    public CompletableFuture<DescribeConfigsResponse> handle(KafkaRequest request) {
        DescribeConfigsRequestData data =
                request.message(DescribeConfigsRequest.class).data();
        CompletableFuture<TopicDefaults> defaults = TopicDefaults.read(topics, request.caller());
        return RequestItems.serve(
                        merged(data.resources()),
                        resource -> describe(request.caller(), resource, defaults, data.includeSynonyms())
                                .thenApply(configs ->
                                        result(resource, ApiError.NONE).setConfigs(configs)),
                        (resource, failure) ->
                                result(resource, AdminErrors.of(failure, Errors.INVALID_TOPIC_EXCEPTION)))
                .thenApply(
                        results -> new DescribeConfigsResponse(new DescribeConfigsResponseData().setResults(results)));
    }

    /** Merges the repetitions of each resource, because a small request could otherwise cause a very large response. */
    private static Collection<DescribeConfigsResource> merged(List<DescribeConfigsResource> resources) {
        Map<List<Object>, DescribeConfigsResource> merged = new LinkedHashMap<>();
        for (DescribeConfigsResource resource : resources) {
            merged.merge(
                    List.of(resource.resourceType(), resource.resourceName()), resource.duplicate(), (first, next) -> {
                        if (requestsAll(first) || requestsAll(next)) {
                            return first.setConfigurationKeys(null);
                        }
                        first.configurationKeys().addAll(next.configurationKeys());
                        return first;
                    });
        }
        return merged.values();
    }

    private static boolean requestsAll(DescribeConfigsResource resource) {
        return resource.configurationKeys() == null
                || resource.configurationKeys().isEmpty();
    }

    private CompletableFuture<List<DescribeConfigsResourceResult>> describe(
            Caller caller,
            DescribeConfigsResource resource,
            CompletableFuture<TopicDefaults> defaults,
            boolean synonyms) {
        ConfigResource.Type type = ConfigResource.Type.forId(resource.resourceType());
        Predicate<String> requested =
                name -> requestsAll(resource) || resource.configurationKeys().contains(name);
        if (type == ConfigResource.Type.BROKER || type == ConfigResource.Type.BROKER_LOGGER) {
            AdminErrors.checkCluster(caller, Action.DESCRIBE_CLUSTER_CONFIGS);
        }
        if (type == ConfigResource.Type.BROKER && broker.isSelf(resource.resourceName())) {
            return defaults.thenApply(fallback -> broker.describe(fallback, synonyms).stream()
                    .filter(entry -> requested.test(entry.name()))
                    .toList());
        }
        if (type == ConfigResource.Type.BROKER || type == ConfigResource.Type.BROKER_LOGGER) {
            return CompletableFuture.completedFuture(List.of());
        }
        if (type != ConfigResource.Type.TOPIC) {
            throw new InvalidRequestException("Daybook has no configs for resources of type " + type);
        }
        AdminErrors.checkTopic(caller, Action.DESCRIBE_TOPIC_CONFIGS, resource.resourceName());
        return topics.describe(caller, resource.resourceName())
                .thenApply(TopicInfo::described)
                .thenCombine(
                        defaults,
                        (config, fallback) -> TopicSettingTable.all(fallback.archive()).stream()
                                .filter(setting -> requested.test(setting.name()))
                                .map(setting -> entry(setting, config, fallback.config(), synonyms))
                                .toList());
    }

    private static DescribeConfigsResourceResult entry(
            TopicSetting setting, TopicConfig config, TopicConfig defaults, boolean synonyms) {
        ConfigSource source = setting.source(config, defaults);
        DescribeConfigsResourceResult entry = new DescribeConfigsResourceResult()
                .setName(setting.name())
                .setValue(setting.value(config))
                .setConfigSource(source.id())
                .setConfigType(setting.wireType().id())
                .setDocumentation(null);
        if (synonyms) {
            if (source == ConfigSource.TOPIC_CONFIG) {
                entry.synonyms().add(synonym(setting.name(), entry.value(), source));
            }
            setting.brokerName()
                    .ifPresent(name -> entry.synonyms()
                            .add(synonym(name, setting.defaultValue(config, defaults), ConfigSource.DEFAULT_CONFIG)));
        }
        return entry;
    }

    private static DescribeConfigsSynonym synonym(String name, String value, ConfigSource source) {
        return new DescribeConfigsSynonym().setName(name).setValue(value).setSource(source.id());
    }

    private static DescribeConfigsResult result(DescribeConfigsResource resource, ApiError error) {
        return new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
