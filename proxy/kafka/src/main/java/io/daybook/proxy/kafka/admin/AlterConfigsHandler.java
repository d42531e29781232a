package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicCompaction;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import io.daybook.stream.StreamException;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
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
        CompletableFuture<Boolean> compaction = topics.permitsCompaction(caller);
        return RequestItems.serveDistinct(
                resources,
                resource -> List.of(resource.resourceType(), resource.resourceName()),
                resource -> {
                    check(caller, resource);
                    return defaults.thenCompose(fallback -> compaction.thenCompose(permitted -> alter(
                            caller,
                            resource,
                            topic -> plan(resource, deleteOthers, topic.config(), fallback, permitted),
                            validateOnly)));
                },
                (resource, failure) -> result(resource, AdminErrors.of(failure, Errors.INVALID_CONFIG)));
    }

    private static void check(Caller caller, AlterConfigsResource resource) {
        if (resource.resourceType() != ConfigResource.Type.TOPIC.id()) {
            throw new InvalidRequestException(
                    "only the configs of topics can be altered; a proxy reads its settings from its configuration file,"
                            + " and 'daybook stream defaults' sets the defaults of new topics");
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

    /** Returns the change of each partition. {@code first} is the config of partition 0. */
    private static UnaryOperator<TopicConfig> plan(
            AlterConfigsResource resource,
            boolean deleteOthers,
            TopicConfig first,
            TopicDefaults defaults,
            boolean compactionPermitted) {
        UnaryOperator<TopicConfig> change = current ->
                apply(resource, deleteOthers ? resetOthers(resource, first, current, defaults) : current, defaults);
        TopicConfig nextFirst = change.apply(first);
        TieredStorage.check(first, nextFirst, defaults.archive());
        if (compactionPermitted) {
            TopicSettingTable.checkCompaction(first, nextFirst);
        }
        return current -> {
            TopicConfig next = change.apply(current);
            // A tool that sends back the described policy does not mean to compact further partitions. An edit of
            // that list must not store compact in partition 0 alone, whose policy stands for the whole topic.
            if (first.describedCleanup() != first.cleanup()
                    && nextFirst.cleanup().compacts()
                    && (next.cleanup() == first.describedCleanup()
                            || !next.cleanup().compacts())
                    && !current.describedCleanup().compacts()) {
                throw new StreamException.Invalid(
                        "only some partitions of topic '%s' are compacted; omit cleanup.policy, or first run 'daybook stream config --compact' for the others"
                                .formatted(resource.resourceName()));
            }
            return next;
        };
    }

    private static TopicConfig apply(AlterConfigsResource resource, TopicConfig current, TopicDefaults defaults) {
        TopicConfig next = current;
        for (AlterableConfig change : TopicSettingTable.ordered(resource.configs(), AlterableConfig::name)) {
            // As in Kafka, deleting a config that is not set succeeds, even if its name is unknown.
            if (change.configOperation() == OpType.DELETE.id() && !TopicSettingTable.contains(change.name())) {
                continue;
            }
            TopicSetting setting = TopicSettingTable.named(change.name(), defaults.archive());
            next = switch (OpType.forId(change.configOperation())) {
                case SET -> setting.set(next, change.value());
                case DELETE -> delete(setting, next, defaults);
                case APPEND -> setting.set(next, editList(setting, next, change.value(), true));
                case SUBTRACT -> setting.set(next, editList(setting, next, change.value(), false));
            };
        }
        return next;
    }

    private static TopicConfig delete(TopicSetting setting, TopicConfig current, TopicDefaults defaults) {
        if (setting.name().equals(Topic.TIMESTAMP_TYPE) && !current.stream().eventTimes()) {
            throw new StreamException.Invalid(
                    "cannot delete %s of a topic that was created with LogAppendTime; create a new topic"
                            .formatted(setting.name()));
        }
        return setting.reset(current, defaults.config());
    }

    /** Resets the configs of a partition that a request does not name. {@code first} is the config of partition 0. */
    private static TopicConfig resetOthers(
            AlterConfigsResource resource, TopicConfig first, TopicConfig partition, TopicDefaults defaults) {
        TopicConfig next = partition;
        for (TopicSetting setting : TopicSettingTable.all(defaults.archive())) {
            if (resource.configs().stream().noneMatch(named -> named.name().equals(setting.name()))
                    && !isNativeCompaction(setting, first, partition)
                    && !isNativeArchiving(setting, first, partition)) {
                checkKeepsRecords(setting, first, partition, defaults);
                next = setting.reset(next, defaults.config());
            }
        }
        return next;
    }

    /** Returns whether a setting belongs to the compaction of a partition, and no Kafka client has chosen its value. */
    private static boolean isNativeCompaction(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        if (setting.name().equals(TopicSettingTable.CLEANUP_POLICY)) {
            return partition.describedCleanup() != partition.cleanup();
        }
        return TopicCompaction.CONFIGS.contains(setting.name())
                && partition.stream().compaction().enabled()
                && !isSetByKafkaClient(setting, first, partition);
    }

    private static boolean isNativeArchiving(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        return TieredStorage.SETTINGS.contains(setting) && !isSetByKafkaClient(setting, first, partition);
    }

    private static boolean isSetByKafkaClient(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        return setting.declared(first).isPresent()
                && setting.getter().apply(partition).equals(setting.getter().apply(first));
    }

    /** A client that omits a retention may not know of one that comes from a native client or from earlier defaults. */
    private static void checkKeepsRecords(
            TopicSetting setting, TopicConfig first, TopicConfig partition, TopicDefaults defaults) {
        Object current = setting.getter().apply(partition);
        if (!isSetByKafkaClient(setting, first, partition)
                && TopicSettingTable.lowersRetention(setting, partition, defaults.config())) {
            throw new StreamException.Invalid(
                    "omitting %s would lower it from %s to the default of %s, and delete records; name it in the request"
                            .formatted(setting.name(), current, setting.value(defaults.config())));
        }
    }

    private static String editList(TopicSetting setting, TopicConfig config, String operand, boolean append) {
        if (setting.type() != ConfigDef.Type.LIST) {
            throw new StreamException.Invalid("%s is not a list; set its value instead".formatted(setting.name()));
        }
        Set<String> elements = new LinkedHashSet<>(split(setting.value(config)));
        if (append) {
            elements.addAll(split(operand));
        } else {
            split(operand).forEach(elements::remove);
        }
        return String.join(",", elements);
    }

    private static List<String> split(String list) {
        return Arrays.stream(list.split(","))
                .map(String::trim)
                .filter(element -> !element.isEmpty())
                .toList();
    }

    private static AlterConfigsResourceResponse result(AlterConfigsResource resource, ApiError error) {
        return new AlterConfigsResourceResponse()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
