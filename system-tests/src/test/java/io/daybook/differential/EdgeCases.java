package io.daybook.differential;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Compares fixed calls, each on its own topic. These include the listed differences that a {@link CallSequence} avoids
 * because the brokers would hold different data afterwards.
 */
public final class EdgeCases {
    private static final byte BROKER_RESOURCE = 4;
    private static final long TIMESTAMP = 1_700_000_000_000L;

    private final Draws draws;
    private final BrokerPair pair;
    private int topics;

    private EdgeCases(BrokerPair pair, Draws draws) {
        this.pair = pair;
        this.draws = draws;
    }

    /** Runs all cases, and fails with the steps if one shows an unlisted difference. */
    public static void compare(long seed, String kafkaAddress, String daybookAddress) throws Exception {
        try (var kafka = new ComparedBroker(kafkaAddress);
                var daybook = new ComparedBroker(daybookAddress)) {
            Draws draws = new Draws(seed);
            BrokerPair pair = new BrokerPair(kafka, daybook, draws);
            EdgeCases cases = new EdgeCases(pair, draws);
            pair.verify("edge cases", () -> {
                cases.capabilities();
                cases.creations();
                cases.batches();
                cases.reads();
                cases.appendTime();
            });
        }
    }

    private void capabilities() throws Exception {
        pair.read(
                "ApiVersions",
                (broker, seen) -> broker.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                        .apiKeys()
                        .forEach(api -> seen.put("call " + ApiKeys.forId(api.apiKey()), "offered")));
        pair.read("versions", (broker, seen) -> {
            for (var api : broker.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                    .apiKeys()) {
                ApiKeys key = ApiKeys.forId(api.apiKey());
                if (pair.isOffered(key)) {
                    seen.put("versions of " + key, api.minVersion() + " to " + api.maxVersion());
                }
            }
        });
        String topic = newPartition(Map.of()).id.topic();
        ConfigSteps.appendEmptyElement(pair, topic);
        pair.read(
                "topic defaults",
                (broker, seen) -> ConfigSteps.configsOf(broker, topic, 4)
                        .configs()
                        .forEach(config -> {
                            seen.put("default of " + config.name(), config.value());
                            seen.put("type of " + config.name(), config.configType());
                        }));
        String spelled = newPartition(Map.of("preallocate", "FALSE")).id.topic();
        pair.read(
                "spelling",
                (broker, seen) -> ConfigSteps.configsOf(broker, spelled, 4).configs().stream()
                        .filter(config -> config.name().equals("preallocate"))
                        .forEach(config -> seen.put("spelling", config.value())));
        pair.read("offsets topic", (broker, seen) -> {
            var find = new FindCoordinatorRequestData().setKey("any");
            seen.status(
                    "coordinator",
                    broker.call(find, 3, FindCoordinatorResponseData.class).errorCode());
            seen.status(
                    "offsets topic",
                    ConfigSteps.configsOf(broker, "__consumer_offsets", 4).errorCode());
        });
        pair.read("broker configs", (broker, seen) -> {
            int node = broker.call(new MetadataRequestData(), 12, MetadataResponseData.class)
                    .controllerId();
            var request = new DescribeConfigsRequestData();
            request.resources()
                    .add(new DescribeConfigsResource()
                            .setResourceType(BROKER_RESOURCE)
                            .setResourceName(Integer.toString(node))
                            .setConfigurationKeys(List.of(
                                    "num.partitions",
                                    "auto.create.topics.enable",
                                    "delete.topic.enable",
                                    "message.max.bytes",
                                    "socket.request.max.bytes",
                                    "offsets.retention.minutes",
                                    "log.cleanup.policy")));
            broker.call(request, 4, DescribeConfigsResponseData.class)
                    .results()
                    .get(0)
                    .configs()
                    .forEach(config -> seen.put("broker's " + config.name(), config.value()));
        });
    }

    private void creations() throws Exception {
        String name = draws.name("validated");
        validate("501 partitions", TopicSteps.creation(name, 501, 1, Map.of()));
        validate("leading dot", TopicSteps.creation("." + name, 1, 1, Map.of()));
        validate("more replicas than brokers", TopicSteps.creation(name, 1, 3, Map.of()));
        validate("small segments", TopicSteps.creation(name, 1, 1, Map.of("segment.bytes", "100000")));
        validate("no in-sync replica", TopicSteps.creation(name, 1, 1, Map.of("min.insync.replicas", "0")));
        pair.read("replica assignment", (broker, seen) -> {
            int node = broker.call(new MetadataRequestData(), 12, MetadataResponseData.class)
                    .controllerId();
            var request = TopicSteps.creation(name, -1, -1, Map.of()).setValidateOnly(true);
            request.topics().find(name).assignments().add(new CreatableReplicaAssignment().setBrokerIds(List.of(node)));
            seen.status(
                    "replica assignment",
                    broker.call(request, 7, CreateTopicsResponseData.class)
                            .topics()
                            .find(name)
                            .errorCode());
        });
    }

    private void validate(String name, CreateTopicsRequestData request) throws Exception {
        request.setValidateOnly(true);
        pair.read(
                name,
                (broker, seen) -> broker.call(request, 7, CreateTopicsResponseData.class)
                        .topics()
                        .forEach(topic -> seen.status(name, topic.errorCode())));
    }

    private void batches() throws Exception {
        SimpleRecord small = new SimpleRecord(TIMESTAMP, new byte[1]);
        produce("unknown producer of an empty partition", newPartition(Map.of()), small, "none", 5);
        PartitionModel used = newPartition(Map.of());
        produce("first record", used, small, "none", -1);
        produce("unknown producer", used, small, "none", 5);
        pair.read(
                "acks=2",
                (broker, seen) -> ProduceSteps.deliver(
                        broker,
                        9,
                        2,
                        List.of(new ProduceSteps.SentBatch(used, List.of(small), "none", 0, -1, false)),
                        seen));
        produce("future timestamp", newPartition(Map.of()), new SimpleRecord(100 * TIMESTAMP, new byte[1]), "none", -1);
        PartitionModel limited = newPartition(Map.of("max.message.bytes", "1000"));
        produce(
                "large batch of small records",
                new ProduceSteps.SentBatch(limited, Collections.nCopies(500, small), "none", 0, -1, false));
        produce("3 MiB record", newPartition(Map.of()), new SimpleRecord(TIMESTAMP, new byte[3 << 20]), "zstd", -1);
        produce("9 MiB record", newPartition(Map.of()), new SimpleRecord(TIMESTAMP, new byte[9 << 20]), "zstd", -1);
    }

    private void reads() throws Exception {
        PartitionModel partition = newPartition(Map.of("cleanup.policy", "compact"));
        produce("no timestamp", partition, new SimpleRecord(-1, new byte[1], new byte[1]), "gzip", -1);
        pair.read("fetched batch", (broker, seen) -> {
            var response =
                    broker.call(FetchSteps.request(broker, Map.of(partition, 0), 1 << 20), 12, FetchResponseData.class);
            for (var batch : FetchResponse.recordsOrFail(
                            response.responses().get(0).partitions().get(0))
                    .batches()) {
                seen.put("fetched codec", batch.compressionType());
                seen.put("leader epoch", batch.partitionLeaderEpoch());
                seen.put("timestamp is missing", batch.maxTimestamp() < 0);
            }
        });
        pair.read(
                "DeleteRecords",
                (broker, seen) -> seen.status(
                        "truncating a compacted topic",
                        OffsetSteps.delete(broker, partition.id, 1, 2).errorCode()));
    }

    private void appendTime() throws Exception {
        PartitionModel partition = newPartition(Map.of("message.timestamp.type", "LogAppendTime"));
        Header[] headers = {new RecordHeader("empty", null)};
        produce(
                "null header value",
                partition,
                new SimpleRecord(TIMESTAMP, new byte[1], new byte[1], headers),
                "none",
                -1);
        var resource = new AlterConfigsResource()
                .setResourceType(ConfigSteps.TOPIC_RESOURCE)
                .setResourceName(partition.id.topic());
        resource.configs()
                .add(new AlterableConfig().setName("message.timestamp.type").setValue("CreateTime"));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        pair.read("change to CreateTime", (broker, seen) -> {
            var response = broker.call(request, 1, IncrementalAlterConfigsResponseData.class);
            seen.status("change to CreateTime", response.responses().get(0).errorCode());
        });
    }

    private void produce(String name, PartitionModel partition, SimpleRecord sent, String codec, int sequence)
            throws Exception {
        produce(name, new ProduceSteps.SentBatch(partition, List.of(sent), codec, 0, sequence, false));
    }

    private void produce(String name, ProduceSteps.SentBatch batch) throws Exception {
        pair.read(name, (broker, seen) -> {
            Observations result = new Observations();
            ProduceSteps.deliver(broker, 9, -1, List.of(batch), result);
            seen.put(name + " error", result.get(batch.partition().id + " error"));
        });
    }

    private PartitionModel newPartition(Map<String, String> configs) throws Exception {
        String topic = draws.name("edge" + topics++);
        var request = TopicSteps.creation(topic, 1, 1, configs);
        pair.changeMetadata(
                "CreateTopics " + topic,
                (broker, seen) -> seen.status(
                        topic,
                        broker.call(request, 7, CreateTopicsResponseData.class)
                                .topics()
                                .find(topic)
                                .errorCode()));
        return new PartitionModel(topic, 0, configs);
    }
}
