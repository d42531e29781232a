import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes one record to each of many partitions with Kafka's Java client, and consumes and commits them in a group.
 *
 * <p>The arguments are the result file, the bootstrap servers and the number of partitions. The result has two lines:
 * the number of partitions whose record was acknowledged and consumed, and a description. If a record differs, the
 * result is one line that starts with "mismatch: ".
 */
public final class KafkaPartitions {
    private static final int PARTITIONS_PER_TOPIC = 500;
    // Each batch in flight takes 16 KiB of the producer's 32 MiB, and its delivery timeout runs while it waits.
    private static final int RECORDS_IN_FLIGHT = 1000;
    private static final Duration CONSUME_TIMEOUT = Duration.ofMinutes(2);

    private static final class Mismatch extends Exception {
        Mismatch(String message) {
            super(message);
        }
    }

    private final Map<String, Object> connection;
    private final List<String> topics = new ArrayList<>();
    private final List<TopicPartition> partitions = new ArrayList<>();
    private final Map<TopicPartition, Long> acknowledgedOffsets = new ConcurrentHashMap<>();
    private volatile String sendFailure = "";

    private KafkaPartitions(String servers) {
        connection = Map.of("bootstrap.servers", servers);
    }

    public static void main(String[] args) {
        int status = 0;
        try {
            List<String> result;
            try {
                result = new KafkaPartitions(args[1]).run(Integer.parseInt(args[2]));
            } catch (Mismatch mismatch) {
                result = List.of("mismatch: " + mismatch.getMessage());
            }
            Files.write(Path.of(args[0]), result);
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.err.println(failure.toString().replace('\n', ' '));
            status = 1;
        }
        // Kafka's clients have non-daemon threads.
        Runtime.getRuntime().halt(status);
    }

    private List<String> run(int count) throws Exception {
        long start = System.nanoTime();
        create(count);
        long created = System.nanoTime();
        produce();
        long produced = System.nanoTime();
        int consumed = consume();
        return List.of(
                Integer.toString(consumed),
                "created in %d s, %d written in %d s, consumed in %d s%s"
                        .formatted(
                                Math.round((created - start) / 1e9),
                                acknowledgedOffsets.size(),
                                Math.round((produced - created) / 1e9),
                                Math.round((System.nanoTime() - produced) / 1e9),
                                sendFailure));
    }

    private void create(int count) throws Exception {
        try (Admin admin = Admin.create(connection)) {
            while (partitions.size() < count) {
                String topic = "scale-" + topics.size();
                int size = Math.min(PARTITIONS_PER_TOPIC, count - partitions.size());
                admin.createTopics(List.of(new NewTopic(topic, size, (short) 1))).all().get();
                topics.add(topic);
                for (int i = 0; i < size; i++) {
                    partitions.add(new TopicPartition(topic, i));
                }
            }
        }
    }

    private void produce() throws InterruptedException, Mismatch {
        Semaphore slots = new Semaphore(RECORDS_IN_FLIGHT);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer())) {
            for (TopicPartition partition : partitions) {
                slots.acquire();
                // Every further record could wait for its whole timeout too.
                if (!sendFailure.isEmpty()) {
                    break;
                }
                producer.send(
                        new ProducerRecord<>(partition.topic(), partition.partition(), null, value(partition)),
                        (stored, failure) -> {
                            if (failure == null) {
                                acknowledgedOffsets.put(partition, stored.offset());
                            } else {
                                sendFailure = "; a send failed: " + failure.toString().replace('\n', ' ');
                            }
                            slots.release();
                        });
            }
        }
        for (Map.Entry<TopicPartition, Long> entry : acknowledgedOffsets.entrySet()) {
            if (entry.getValue() != 0) {
                throw new Mismatch("the first record of %s got offset %d".formatted(entry.getKey(), entry.getValue()));
            }
        }
    }

    /** Consumes until all acknowledged records have arrived, or none has for the timeout, and returns their number. */
    private int consume() throws Mismatch {
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(Map.of("group.id", "scale", "auto.offset.reset", "earliest", "enable.auto.commit", false));
        int consumed = 0;
        Map<TopicPartition, Long> waiting = new HashMap<>(acknowledgedOffsets);
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(topics);
            long lastNanos = System.nanoTime();
            while (!waiting.isEmpty() && System.nanoTime() - lastNanos < CONSUME_TIMEOUT.toNanos()) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                    if (record.offset() != 0 || !value(partition).equals(record.value())) {
                        throw new Mismatch("%s has the unexpected record '%s' at offset %d"
                                .formatted(partition, record.value(), record.offset()));
                    }
                    // Nothing is committed yet, so a rebalance may deliver a record again.
                    if (waiting.remove(partition) != null) {
                        consumed++;
                        lastNanos = System.nanoTime();
                    }
                }
            }
            if (consumed > 0) {
                consumer.commitSync();
            }
        }
        return consumed;
    }

    private static String value(TopicPartition partition) {
        return "the record of " + partition;
    }
}
