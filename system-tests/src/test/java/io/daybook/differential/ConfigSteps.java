package io.daybook.differential;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Changes configs and reads them back, on a topic without records, so that retention cannot affect other steps. */
final class ConfigSteps {
    static final byte TOPIC_RESOURCE = 2;

    private static final byte SET_ON_TOPIC = 1;
    // Each line is a name, followed by valid and invalid values.
    private static final List<String> VALUES = List.of(
            "retention.ms|-1|0|60000|604800000|9223372036854775807|-2|soon",
            "retention.bytes|-1|0|1073741824|-5",
            "segment.bytes|1048576|1073741824|2147483647|10",
            "segment.ms|100|604800000|9223372036854775807|0",
            "max.message.bytes|0|1000|1048588|52428800|2147483647|-1",
            "cleanup.policy|delete|compact|delete,compact||never",
            "message.timestamp.type|CreateTime|LogAppendTime|Never",
            "compression.type|producer|zstd|uncompressed|brotli",
            "min.insync.replicas|1|2|3",
            "min.cleanable.dirty.ratio|0.5|0.01|half",
            "min.compaction.lag.ms|0|60000|soon",
            "max.compaction.lag.ms|60000|9223372036854775807",
            "delete.retention.ms|0|86400000",
            "unclean.leader.election.enable|true|false|maybe",
            "no.such.config|1");

    private final BrokerPair pair;
    private final Draws draws;
    private final String topic;

    ConfigSteps(BrokerPair pair, Draws draws) {
        this.pair = pair;
        this.draws = draws;
        this.topic = draws.name("configured");
    }

    String topic() {
        return topic;
    }

    private Map<String, String> someConfigs() {
        Map<String, String> configs = new TreeMap<>();
        for (String line : draws.some(VALUES, 3)) {
            List<String> fields = List.of(line.split("\\|", -1));
            configs.put(fields.get(0), draws.of(fields.subList(1, fields.size())));
        }
        return configs;
    }

    /** Tries configs until the topic is created. */
    void create() throws Exception {
        Observations result;
        do {
            Map<String, String> configs = someConfigs();
            // See ListedDifference.APPEND_TIME.
            configs.remove("message.timestamp.type", "LogAppendTime");
            var request = TopicSteps.creation(topic, draws.between(1, 3), 1, configs);
            result = pair.changeMetadata(request.toString(), (broker, seen) -> {
                var created = broker.call(request, 7, CreateTopicsResponseData.class)
                        .topics()
                        .find(topic);
                if (seen.status(topic, created.errorCode())) {
                    created.configs().stream()
                            .filter(config -> config.configSource() == SET_ON_TOPIC)
                            .forEach(config -> seen.put(config.name(), config.value()));
                }
            });
        } while (!result.succeeded(topic));
        pair.learnTopicId(topic);
    }

    void replace() throws Exception {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(TOPIC_RESOURCE)
                .setResourceName(topic);
        Map<String, String> configs = someConfigs();
        configs.forEach((name, value) -> resource.configs()
                .add(new AlterConfigsRequestData.AlterableConfig().setName(name).setValue(value)));
        var request = new AlterConfigsRequestData().setValidateOnly(draws.oneIn(6));
        request.resources().add(resource);
        int version = pair.version(ApiKeys.ALTER_CONFIGS);
        pair.changeMetadata(
                "AlterConfigs v%s %s validateOnly=%s".formatted(version, configs, request.validateOnly()),
                (broker, seen) -> {
                    var response = broker.call(request, version, AlterConfigsResponseData.class);
                    seen.status(topic, response.responses().get(0).errorCode());
                });
        describe();
    }

    void alter() throws Exception {
        var resource =
                new AlterConfigsResource().setResourceType(TOPIC_RESOURCE).setResourceName(topic);
        someConfigs().forEach((name, value) -> {
            // The operations are set, delete, append and subtract. The last two are valid only for lists.
            int operation = name.equals("cleanup.policy") || draws.oneIn(4) ? draws.between(0, 3) : 0;
            // See ListedDifference.EMPTY_ELEMENT, after which the configs of the brokers would differ.
            if (value.isEmpty() && operation == OpType.APPEND.id()) {
                operation = OpType.SET.id();
            }
            resource.configs()
                    .add(new AlterableConfig().setName(name).setValue(value).setConfigOperation((byte) operation));
        });
        var request = new IncrementalAlterConfigsRequestData().setValidateOnly(draws.oneIn(6));
        request.resources().add(resource);
        int version = pair.version(ApiKeys.INCREMENTAL_ALTER_CONFIGS);
        pair.changeMetadata("v" + version + " " + request, (broker, seen) -> {
            var response = broker.call(request, version, IncrementalAlterConfigsResponseData.class);
            seen.status(topic, response.responses().get(0).errorCode());
        });
        describe();
    }

    /** Validates a request that appends an empty element to a list. */
    static void appendEmptyElement(BrokerPair pair, String topic) throws Exception {
        var resource =
                new AlterConfigsResource().setResourceType(TOPIC_RESOURCE).setResourceName(topic);
        resource.configs()
                .add(new AlterableConfig()
                        .setName("cleanup.policy")
                        .setValue("")
                        .setConfigOperation(OpType.APPEND.id()));
        var request = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
        request.resources().add(resource);
        pair.read(request.toString(), (broker, seen) -> {
            var response = broker.call(request, 1, IncrementalAlterConfigsResponseData.class);
            seen.status("empty element", response.responses().get(0).errorCode());
        });
    }

    void describe() throws Exception {
        String name = draws.oneIn(10) ? draws.name(draws.of(List.of("missing", "a b"))) : topic;
        int version = pair.version(ApiKeys.DESCRIBE_CONFIGS);
        pair.read("DescribeConfigs v%s %s".formatted(version, name), (broker, seen) -> {
            var result = configsOf(broker, name, version);
            seen.status(name, result.errorCode());
            result.configs().stream()
                    .filter(config -> config.configSource() == SET_ON_TOPIC)
                    .forEach(config -> seen.put(config.name(), config.value()));
        });
    }

    static DescribeConfigsResult configsOf(ComparedBroker broker, String topic, int version) {
        var request = new DescribeConfigsRequestData();
        request.resources()
                .add(new DescribeConfigsResource()
                        .setResourceType(TOPIC_RESOURCE)
                        .setResourceName(topic)
                        .setConfigurationKeys(null));
        return broker.call(request, version, DescribeConfigsResponseData.class)
                .results()
                .get(0);
    }
}
