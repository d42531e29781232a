import io.daybook.benchmarks.failover.CheckedLog;
import io.daybook.benchmarks.failover.LoadSession;
import io.daybook.benchmarks.failover.TopicClient;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Kafka client of {@code bench failover}. A topic with a consumer has one partition for each broker. */
public final class KafkaFailover implements TopicClient {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);
    private static final Duration ADMIN_BACKOFF = Duration.ofMillis(200);

    private final String topic;
    private final String group;
    private final List<CheckedLog> logs;
    private final List<TopicPartition> partitions;
    private final Map<String, Object> settings;
    private final Map<String, Object> consumerSettings;

    public KafkaFailover(String bootstrap, String protocol, String group, List<CheckedLog> logs) {
        this.topic = logs.get(0).name();
        this.group = group;
        this.logs = logs;
        this.partitions = IntStream.range(0, logs.size()).mapToObj(i -> new TopicPartition(topic, i)).toList();
        this.settings = Map.of(
                "bootstrap.servers", bootstrap,
                "request.timeout.ms", "3000",
                "socket.connection.setup.timeout.ms", "1000",
                "socket.connection.setup.timeout.max.ms", "1000");
        this.consumerSettings = new HashMap<>(settings);
        consumerSettings.putAll(Map.of(
                "group.id", group,
                "group.protocol", protocol,
                "enable.auto.commit", "false",
                "auto.offset.reset", "earliest"));
    }

    @Override
    public void create(LoadSession session) {
        try (Admin admin = admin()) {
            poll(session, "the brokers", () -> admin.describeCluster().nodes(), nodes -> nodes.size() == logs.size());
            NewTopic request = new NewTopic(topic, logs.size(), (short) 3).configs(Map.of("min.insync.replicas", "2"));
            join(admin.createTopics(List.of(request)).all());
        }
    }

    @Override
    public void createLedBy(int port) {
        try (Admin admin = admin()) {
            List<Integer> replicas = join(admin.describeCluster().nodes()).stream()
                    .sorted(Comparator.comparing(node -> node.port() != port))
                    .map(Node::id)
                    .toList();
            Map<Integer, List<Integer>> assignments = new HashMap<>();
            // The second replica becomes the next leader. Alternate it, so that both survivors share the partitions.
            partitions.forEach(each -> assignments.put(each.partition(), each.partition() % 2 == 0
                    ? replicas
                    : List.of(replicas.get(0), replicas.get(2), replicas.get(1))));
            NewTopic request = new NewTopic(topic, assignments).configs(Map.of("min.insync.replicas", "2"));
            join(admin.createTopics(List.of(request)).all());
        }
    }

    @Override
    public void start(LoadSession session) {
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        session.startWriters(logs, 1, LoadSession.APPEND_INTERVAL, (log, offset) -> {
            CompletableFuture<Long> stored = new CompletableFuture<>();
            producer.send(new ProducerRecord<>(topic, logs.indexOf(log), null, log.record(offset)), (result, failure) -> {
                if (failure == null) {
                    stored.complete(result.offset());
                } else {
                    stored.completeExceptionally(failure);
                }
            });
            return stored;
        });
        session.onClose(() -> producer.close(Duration.ZERO));
        if (logs.get(0).isConsumed()) {
            session.startWorker("the consumer of " + topic, () -> consume(session));
        }
    }

    private void consume(LoadSession session) {
        try (var consumer = consumer()) {
            consumer.subscribe(List.of(topic));
            AtomicBoolean committing = new AtomicBoolean();
            while (session.isRunning()) {
                for (var record : consumer.poll(POLL_TIMEOUT)) {
                    logs.get(record.partition()).onDelivered(record.offset(), record.value());
                }
                Map<TopicPartition, OffsetAndMetadata> offsets = uncommitted();
                if (!offsets.isEmpty() && !committing.getAndSet(true)) {
                    consumer.commitAsync(offsets, (same, failure) -> {
                        committing.set(false);
                        onCommit(session, offsets, failure);
                    });
                }
            }
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> uncommitted() {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (TopicPartition partition : partitions) {
            CheckedLog log = logs.get(partition.partition());
            if (log.delivered() > log.committed()) {
                offsets.put(partition, new OffsetAndMetadata(log.delivered()));
            }
        }
        return offsets;
    }

    private void onCommit(LoadSession session, Map<TopicPartition, OffsetAndMetadata> offsets, Exception failure) {
        if (failure == null) {
            offsets.forEach((partition, offset) -> logs.get(partition.partition()).onCommitted(offset.offset()));
        } else if (failure instanceof RetriableException) {
            logs.get(0).onRetry();
        } else {
            session.fail("a commit of " + topic, failure);
        }
    }

    @Override
    public int coordinatorPort() {
        try (Admin admin = admin()) {
            return join(admin.describeConsumerGroups(List.of(group)).all()).get(group).coordinator().port();
        }
    }

    @Override
    public void restoreLeaders(LoadSession session) {
        try (Admin admin = admin()) {
            // The election covers all topics. It fails for a partition whose preferred replica is not in sync.
            poll(session, "the election of the preferred leaders",
                    () -> admin.electLeaders(ElectionType.PREFERRED, null).partitions(),
                    errors -> errors.values().stream().allMatch(Optional::isEmpty));
            poll(session, "the replicas of " + topic,
                    () -> admin.describeTopics(List.of(topic)).allTopicNames(),
                    topics -> topics.get(topic).partitions().stream()
                            .allMatch(each -> each.isr().size() == each.replicas().size()
                                    && each.replicas().get(0).equals(each.leader())));
        }
    }

    @Override
    public void readBack(LoadSession session) {
        try (var consumer = consumer()) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            ends.forEach((partition, end) -> logs.get(partition.partition()).checkStored(end));
            consumer.committed(Set.copyOf(partitions)).forEach((partition, offset) ->
                    logs.get(partition.partition()).checkCommitted(offset == null ? 0 : offset.offset()));
            long[] next = new long[logs.size()];
            session.await(
                    () -> {
                        for (var record : consumer.poll(POLL_TIMEOUT)) {
                            int partition = record.partition();
                            logs.get(partition).checkRecord(next[partition]++, record.offset(), record.value());
                        }
                        return partitions.stream().allMatch(each -> next[each.partition()] == ends.get(each));
                    },
                    () -> topic + " has not been read back");
        }
    }

    private KafkaConsumer<String, String> consumer() {
        return new KafkaConsumer<>(consumerSettings, new StringDeserializer(), new StringDeserializer());
    }

    private Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", settings.get("bootstrap.servers")));
    }

    /** Repeats a request until its result is accepted. */
    private static <T> void poll(
            LoadSession session, String subject, Supplier<KafkaFuture<T>> request, Predicate<T> accepted) {
        AtomicReference<Object> last = new AtomicReference<>();
        session.await(
                () -> {
                    session.runFor(ADMIN_BACKOFF);
                    try {
                        T result = join(request.get());
                        last.set(result);
                        return accepted.test(result);
                    } catch (CompletionException failure) {
                        if (!(failure.getCause() instanceof RetriableException)) {
                            throw failure;
                        }
                        last.set(failure.getCause());
                        return false;
                    }
                },
                () -> "the wait for %s ended with %s".formatted(subject, last.get()));
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
