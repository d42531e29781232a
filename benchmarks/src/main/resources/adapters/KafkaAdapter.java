import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.benchmarks.peer.TopicTask;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * Writes the partitions of one topic with Kafka's producer. Acknowledgements are passed to one application thread,
 * because {@code send} may block, and must not run on the producer's I/O thread.
 */
public final class KafkaAdapter extends PeerTarget {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_INTERVAL_MILLIS = 100;

    // Each client of a cluster has its own topic.
    private final String topic = "bench-" + ProcessHandle.current().pid();
    private final Map<String, Object> connection;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Executor application = ThreadLoop.start("db-bench-application", SystemClock.INSTANCE);
    private final AtomicInteger nextPartition = new AtomicInteger();

    public KafkaAdapter(PeerTask task) throws Exception {
        super(task);
        connection = Map.of("bootstrap.servers", task.address());
        createTopic(task);
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(task.settings());
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
    }

    private void createTopic(PeerTask task) throws Exception {
        int replicas = task.replication().writeQuorum();
        try (Admin admin = Admin.create(connection);
                KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer()) {
            // A broker accepts connections before it has registered with the controller.
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (admin.describeCluster().nodes().get().size()
                    < task.serverPids().size()) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("not all brokers registered within %d s".formatted(TIMEOUT.toSeconds()));
                }
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
            }
            NewTopic request = new NewTopic(topic, task.plan().logs(), (short) replicas)
                    .configs(TopicTask.topicConfigs(
                            task.replication(), task.plan().logs(), task.steady()));
            admin.createTopics(List.of(request)).all().get();
            // This call returns when every partition has a leader that serves requests.
            consumer.endOffsets(
                    IntStream.range(0, task.plan().logs())
                            .mapToObj(partition -> new TopicPartition(topic, partition))
                            .toList(),
                    TIMEOUT);
        }
    }

    private KafkaConsumer<ByteBuffer, ByteBuffer> consumer() {
        return new KafkaConsumer<>(connection, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    }

    @Override
    public boolean hasRetention() {
        return true;
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        return CompletableFuture.completedFuture(new Partition(nextPartition.getAndIncrement()));
    }

    @Override
    public CompletableFuture<Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        TopicPartition partition = new TopicPartition(topic, Integer.parseInt(id));
        return inBackground(() -> {
            try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer()) {
                consumer.assign(List.of(partition));
                consumer.seek(partition, first);
                long end = consumer.endOffsets(List.of(partition)).get(partition);
                while (consumer.position(partition) < end) {
                    ConsumerRecords<ByteBuffer, ByteBuffer> records = consumer.poll(TIMEOUT);
                    if (records.isEmpty()) {
                        throw new IOException(
                                "%s delivered nothing for %d s".formatted(partition, TIMEOUT.toSeconds()));
                    }
                    records.forEach(record -> sink.record(record.offset(), record.value()));
                }
            }
            return null;
        });
    }

    private final class Partition implements PeerLog {
        private final Integer partition;

        Partition(int partition) {
            this.partition = partition;
        }

        @Override
        public String id() {
            return partition.toString();
        }

        @Override
        public Executor callbackExecutor() {
            return application;
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
            producer.send(
                    new ProducerRecord<>(topic, partition, null, payloads.array(number, sequence)),
                    (stored, failure) -> application.execute(
                            () -> callback.onComplete(number, failure == null ? stored.offset() : -1, token, failure)));
        }

        @Override
        public CompletableFuture<Void> close() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
