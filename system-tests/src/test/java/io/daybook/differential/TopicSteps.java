package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Creates, grows, describes and deletes the topics that hold records. At least one topic always exists. */
final class TopicSteps {
    /** The default of clients. It is below the timeout of the socket, so that a broker can report what is stuck. */
    static final int TIMEOUT_MILLIS = 30_000;

    // The brokers would compact at different times.
    private static final String NEVER_MILLIS = "8640000000";

    private static final List<Map<String, String>> CONFIGS = List.of(
            Map.of(),
            Map.of(),
            Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", NEVER_MILLIS),
            Map.of("cleanup.policy", "compact,delete", "min.compaction.lag.ms", NEVER_MILLIS),
            Map.of("message.timestamp.type", "LogAppendTime"),
            Map.of("max.message.bytes", "20000"),
            Map.of("max.message.bytes", "10485760"));

    private final BrokerPair pair;
    private final Draws draws;
    private final Map<String, Map<String, String>> configs = new TreeMap<>();
    private final List<PartitionModel> partitions = new ArrayList<>();

    TopicSteps(BrokerPair pair, Draws draws) {
        this.pair = pair;
        this.draws = draws;
    }

    List<PartitionModel> partitions() {
        return partitions;
    }

    List<PartitionModel> partitionsOf(String topic) {
        return partitions.stream()
                .filter(partition -> partition.id.topic().equals(topic))
                .toList();
    }

    String existingTopic() {
        return draws.of(partitions).id.topic();
    }

    /** Draws up to {@code max} partitions, and sometimes another that does not exist. Each topic's are adjacent. */
    List<PartitionModel> somePartitions(int max) {
        List<PartitionModel> chosen = new ArrayList<>(draws.some(partitions, max));
        if (draws.oneIn(10)) {
            chosen.add(new PartitionModel(validName(), 400, Map.of()));
        }
        chosen.sort(Comparator.comparing(partition -> partition.id.topic()));
        return chosen;
    }

    private String anyName() {
        return draws.oneIn(10) ? draws.name(draws.of(List.of("a b", "a/1", "x".repeat(250)))) : validName();
    }

    private String validName() {
        return draws.name("t" + draws.between(0, 2));
    }

    void createFirst() throws Exception {
        create(draws.name("t0"), draws.between(1, 4), 1, Map.of(), false);
    }

    void createAny() throws Exception {
        int count = draws.of(List.of(-1, 0, 1, 2, 3, 6, 20));
        create(anyName(), count, draws.of(List.of(-1, -1, 1, 1, 1, 0)), draws.of(CONFIGS), draws.oneIn(8));
    }

    private void create(String topic, int count, int replicas, Map<String, String> settings, boolean validateOnly)
            throws Exception {
        var request = creation(topic, count, replicas, settings).setValidateOnly(validateOnly);
        int version = pair.version(ApiKeys.CREATE_TOPICS);
        Observations result = pair.changeMetadata("v" + version + " " + request, (broker, seen) -> {
            var created = broker.call(request, version, CreateTopicsResponseData.class)
                    .topics()
                    .find(topic);
            if (seen.status(topic, created.errorCode())) {
                seen.put("partitions", created.numPartitions());
                seen.put("replicas", created.replicationFactor());
            }
        });
        if (result.succeeded(topic) && !validateOnly) {
            configs.put(topic, settings);
            pair.learnTopicId(topic);
            extend(topic, Math.max(count, 1));
        }
    }

    static CreateTopicsRequestData creation(String topic, int count, int replicas, Map<String, String> settings) {
        var wanted = new CreatableTopic().setName(topic).setNumPartitions(count).setReplicationFactor((short) replicas);
        settings.forEach((name, value) ->
                wanted.configs().add(new CreatableTopicConfig().setName(name).setValue(value)));
        var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MILLIS);
        request.topics().add(wanted);
        return request;
    }

    private void extend(String topic, int count) {
        for (int index = partitionsOf(topic).size(); index < count; index++) {
            partitions.add(new PartitionModel(topic, index, configs.get(topic)));
        }
    }

    void grow() throws Exception {
        String topic = anyName();
        int count = partitionsOf(topic).size() + draws.between(-1, 3);
        var request =
                new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MILLIS).setValidateOnly(draws.oneIn(5));
        request.topics()
                .add(new CreatePartitionsTopic().setName(topic).setCount(count).setAssignments(null));
        int version = pair.version(ApiKeys.CREATE_PARTITIONS);
        Observations result = pair.changeMetadata("v" + version + " " + request, (broker, seen) -> {
            var response = broker.call(request, version, CreatePartitionsResponseData.class);
            seen.status(topic, response.results().get(0).errorCode());
        });
        if (result.succeeded(topic) && !request.validateOnly()) {
            extend(topic, count);
        }
    }

    void deleteAny() throws Exception {
        delete(anyName());
        if (partitions.isEmpty()) {
            createFirst();
        }
    }

    void deleteAll() throws Exception {
        for (String topic : List.copyOf(configs.keySet())) {
            delete(topic);
        }
    }

    void delete(String topic) throws Exception {
        int version = pair.version(ApiKeys.DELETE_TOPICS);
        boolean byId = draws.oneIn(2) && version >= 6;
        pair.changeMetadata("DeleteTopics v%s %s byId=%s".formatted(version, topic, byId), (broker, seen) -> {
            var request = new DeleteTopicsRequestData().setTimeoutMs(TIMEOUT_MILLIS);
            if (byId) {
                request.topics().add(new DeleteTopicState().setTopicId(broker.topicId(topic)));
            } else if (version >= 6) {
                request.topics().add(new DeleteTopicState().setName(topic));
            } else {
                request.topicNames().add(topic);
            }
            for (var deleted : broker.call(request, version, DeleteTopicsResponseData.class)
                    .responses()) {
                seen.status(topic, deleted.errorCode());
                seen.put("name", deleted.name());
            }
        });
        partitions.removeAll(partitionsOf(topic));
        configs.remove(topic);
    }

    void describe() throws Exception {
        int version = pair.version(ApiKeys.METADATA);
        // The oldest versions would create a missing topic.
        String topic = version < 4 ? existingTopic() : anyName();
        boolean all = draws.oneIn(4) && version > 0;
        boolean byId = draws.oneIn(3) && version >= 12;
        pair.read("Metadata v%s %s byId=%s".formatted(version, all ? "all" : topic, byId), (broker, seen) -> {
            var wanted = byId
                    ? new MetadataRequestTopic().setName(null).setTopicId(broker.topicId(topic))
                    : new MetadataRequestTopic().setName(topic);
            var request = new MetadataRequestData()
                    .setAllowAutoTopicCreation(version < 4)
                    .setTopics(all ? null : List.of(wanted));
            var response = broker.call(request, version, MetadataResponseData.class);
            for (var found : response.topics()) {
                String name = String.valueOf(found.name());
                if ((!all || name.startsWith(draws.name(""))) && seen.status(name, found.errorCode())) {
                    seen.put(name + " keeps its id", found.topicId().equals(broker.topicId(name)));
                    for (var partition : found.partitions()) {
                        String id = name + "-" + partition.partitionIndex();
                        seen.status(id, partition.errorCode());
                        seen.put(id + " has a leader", response.brokers().find(partition.leaderId()) != null);
                        seen.put(
                                id + " in sync",
                                partition.isrNodes().size() + "/"
                                        + partition.replicaNodes().size());
                    }
                }
            }
        });
    }

    void describeLogDirectories() throws Exception {
        PartitionModel partition = draws.of(somePartitions(1));
        var request = new DescribeLogDirsRequestData();
        request.topics()
                .add(new DescribableLogDirTopic()
                        .setTopic(partition.id.topic())
                        .setPartitions(List.of(partition.id.partition())));
        int version = pair.version(ApiKeys.DESCRIBE_LOG_DIRS);
        pair.read("DescribeLogDirs v%s %s".formatted(version, partition), (broker, seen) -> {
            // Both brokers free deleted records in their own time. For the wait, see ListedDifference.SIZES.
            boolean comparesSize = partition.start == 0;
            Awaiting.until("a size for " + partition, () -> {
                long bytes = 0;
                for (var directory : broker.call(request, version, DescribeLogDirsResponseData.class)
                        .results()) {
                    seen.status("directory", directory.errorCode());
                    for (var topic : directory.topics()) {
                        for (var found : topic.partitions()) {
                            seen.put(topic.name() + "-" + found.partitionIndex() + " lag", found.offsetLag());
                            bytes += found.partitionSize();
                        }
                    }
                }
                return !comparesSize || (bytes > 0) == (partition.end() > 0);
            });
        });
    }
}
