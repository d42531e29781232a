package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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

/** Serves DescribeConfigs. A topic is described from its current metadata, and a broker has no configs. */
final class DescribeConfigsHandler implements ApiHandler {
    private final TopicOperations topics;

    DescribeConfigsHandler(TopicOperations topics) {
        this.topics = topics;
    }

    @Override
    public CompletableFuture<DescribeConfigsResponse> handle(KafkaRequest request) {
        DescribeConfigsRequestData data =
                request.message(DescribeConfigsRequest.class).data();
        CompletableFuture<TopicConfig> defaults = topics.defaults(request.caller());
        // Repetitions are dropped, because a small request could otherwise cause a very large response.
        return RequestItems.serve(
                        data.resources().stream().distinct().toList(),
                        resource -> describe(request.caller(), resource, defaults, data.includeSynonyms())
                                .thenApply(configs ->
                                        result(resource, ApiError.NONE).setConfigs(configs)),
                        (resource, failure) ->
                                result(resource, AdminErrors.of(failure, Errors.INVALID_TOPIC_EXCEPTION)))
                .thenApply(
                        results -> new DescribeConfigsResponse(new DescribeConfigsResponseData().setResults(results)));
    }

    private CompletableFuture<List<DescribeConfigsResourceResult>> describe(
            Caller caller,
            DescribeConfigsResource resource,
            CompletableFuture<TopicConfig> defaults,
            boolean synonyms) {
        ConfigResource.Type type = ConfigResource.Type.forId(resource.resourceType());
        if (type == ConfigResource.Type.BROKER || type == ConfigResource.Type.BROKER_LOGGER) {
            return CompletableFuture.completedFuture(List.of());
        }
        if (type != ConfigResource.Type.TOPIC) {
            throw new InvalidRequestException("Daybook has no configs for resources of type " + type);
        }
        AdminErrors.checkTopic(caller, Action.DESCRIBE, resource.resourceName());
        List<String> keys = resource.configurationKeys();
        return topics.describe(caller, resource.resourceName())
                .thenCombine(
                        defaults,
                        (topic, fallback) -> TopicSettingTable.all().stream()
                                .filter(setting -> keys == null || keys.isEmpty() || keys.contains(setting.name()))
                                .map(setting -> entry(setting, topic.config(), fallback, synonyms))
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
                entry.synonyms().add(synonym(setting, config, source));
            }
            entry.synonyms().add(synonym(setting, defaults, ConfigSource.DEFAULT_CONFIG));
        }
        return entry;
    }

    private static DescribeConfigsSynonym synonym(TopicSetting setting, TopicConfig config, ConfigSource source) {
        return new DescribeConfigsSynonym()
                .setName(setting.name())
                .setValue(setting.value(config))
                .setSource(source.id());
    }

    private static DescribeConfigsResult result(DescribeConfigsResource resource, ApiError error) {
        return new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
