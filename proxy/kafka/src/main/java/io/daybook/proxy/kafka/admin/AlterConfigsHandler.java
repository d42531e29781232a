package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;

/**
 * Serves IncrementalAlterConfigs and AlterConfigs for topics. Deleting a config restores the current default of the
 * namespace.
 */
final class AlterConfigsHandler implements ApiHandler {
    private final TopicOperations topics;
    private final TopicCatalog catalog;

    AlterConfigsHandler(TopicOperations topics, TopicCatalog catalog) {
        this.topics = topics;
        this.catalog = catalog;
    }

    @Override
    public CompletableFuture<IncrementalAlterConfigsResponse> handle(KafkaRequest request) {
        IncrementalAlterConfigsRequestData data =
                request.message(IncrementalAlterConfigsRequest.class).data();
        return alterAll(request.caller(), data.resources(), false, data.validateOnly())
                .thenApply(results -> new IncrementalAlterConfigsResponse(
                        new IncrementalAlterConfigsResponseData().setResponses(results)));
    }

    /** Serves AlterConfigs, which sets the configs that it names and deletes all others. */
    CompletableFuture<AlterConfigsResponse> replace(KafkaRequest request) {
        AlterConfigsRequestData data =
                request.message(AlterConfigsRequest.class).data();
        List<AlterConfigsResource> resources =
                data.resources().stream().map(AlterConfigsHandler::incremental).toList();
        return alterAll(request.caller(), resources, true, data.validateOnly())
                .thenApply(results -> new AlterConfigsResponse(new AlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.resourceType())
                                        .setResourceName(result.resourceName())
                                        .setErrorCode(result.errorCode())
                                        .setErrorMessage(result.errorMessage()))
                                .toList())));
    }

    private static AlterConfigsResource incremental(AlterConfigsRequestData.AlterConfigsResource resource) {
        AlterConfigsResource converted = new AlterConfigsResource()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
        for (AlterConfigsRequestData.AlterableConfig config : resource.configs()) {
            converted
                    .configs()
                    .add(new AlterableConfig()
                            .setName(config.name())
                            .setValue(config.value())
                            .setConfigOperation(OpType.SET.id()));
        }
        return converted;
    }

    private CompletableFuture<List<AlterConfigsResourceResponse>> alterAll(
            Caller caller, Collection<AlterConfigsResource> resources, boolean deleteOthers, boolean validateOnly) {
        CompletableFuture<TopicDefaults> defaults = TopicDefaults.read(topics, caller);
        return RequestItems.serveDistinct(
                resources,
                resource -> List.of(resource.resourceType(), resource.resourceName()),
                resource -> {
                    if (resource.resourceType() == ConfigResource.Type.BROKER.id()) {
                        AdminErrors.checkCluster(caller, Action.ALTER_CLUSTER_CONFIGS);
                    }
                    if (onlyDeletesBrokerConfigs(resource)) {
                        return CompletableFuture.completedFuture(result(resource, ApiError.NONE));
                    }
                    check(caller, resource);
                    TopicChange change = change(resource, deleteOthers);
                    return defaults.thenCompose(
                            fallback -> alter(caller, resource, topic -> change.plan(topic, fallback), validateOnly));
                },
                (resource, failure) -> result(resource, AdminErrors.of(failure, Errors.INVALID_CONFIG)));
    }

    /** No broker config is ever set dynamically, so deleting one succeeds. A reassignment ends by deleting throttles. */
    private static boolean onlyDeletesBrokerConfigs(AlterConfigsResource resource) {
        return resource.resourceType() == ConfigResource.Type.BROKER.id()
                && resource.configs().stream().allMatch(change -> change.configOperation() == OpType.DELETE.id());
    }

    private static TopicChange change(AlterConfigsResource resource, boolean deleteOthers) {
        List<TopicChange.Edit> edits = resource.configs().stream()
                .map(each -> new TopicChange.Edit(each.name(), OpType.forId(each.configOperation()), each.value()))
                .toList();
        return deleteOthers ? TopicChange.replacing(edits) : TopicChange.of(edits);
    }

    private static void check(Caller caller, AlterConfigsResource resource) {
        if (resource.resourceType() != ConfigResource.Type.TOPIC.id()) {
            throw new InvalidRequestException(
                    "only the configs of topics can be altered; a proxy reads its settings from its configuration file,"
                            + " 'daybook stream defaults' sets the defaults of new topics, and a reassignment needs no throttle");
        }
        AdminErrors.checkTopic(caller, Action.CONFIGURE, resource.resourceName());
        Set<String> names = new LinkedHashSet<>();
        for (AlterableConfig change : resource.configs()) {
            OpType operation = OpType.forId(change.configOperation());
            if (operation == null) {
                throw new InvalidRequestException(
                        "%d is not an operation on a config".formatted(change.configOperation()));
            }
            if (change.value() == null && operation != OpType.DELETE) {
                throw new InvalidRequestException("the topic config %s has no value".formatted(change.name()));
            }
            if (!names.add(change.name())) {
                throw new InvalidRequestException("the request alters %s more than once".formatted(change.name()));
            }
        }
    }

    private CompletableFuture<AlterConfigsResourceResponse> alter(
            Caller caller,
            AlterConfigsResource resource,
            Function<TopicInfo, UnaryOperator<TopicConfig>> plan,
            boolean validateOnly) {
        return topics.configureFrom(caller, resource.resourceName(), plan, validateOnly)
                .whenComplete((altered, failure) -> catalog.invalidate(resource.resourceName()))
                .thenApply(altered -> result(resource, ApiError.NONE));
    }

    private static AlterConfigsResourceResponse result(AlterConfigsResource resource, ApiError error) {
        return new AlterConfigsResourceResponse()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
