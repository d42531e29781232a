package io.daybook.process;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * A stock producer with its default settings, which make it idempotent. It sends the numbers 0, 1, 2 and so on to each
 * partition, so a record whose value differs from its offset shows a loss, a duplicate or a change of order.
 */
final class KafkaProducerLoad implements AutoCloseable {
    private static final long INTERVAL_MILLIS = 20;

    final Progress progress;
    private final String topic;
    private final Consumer<String> problems;
    private final KafkaProducer<Long, Long> producer;
    private final AtomicLongArray sent;
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();

    KafkaProducerLoad(String bootstrap, String topic, int partitions, Consumer<String> problems) {
        this.topic = topic;
        this.problems = problems;
        this.progress = new Progress(partitions);
        this.sent = new AtomicLongArray(partitions);
        this.producer =
                new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), new LongSerializer(), new LongSerializer());
        sender.scheduleWithFixedDelay(this::sendToAll, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sendToAll() {
        try {
            for (int partition = 0; partition < sent.length(); partition++) {
                send(partition, sent.getAndIncrement(partition));
            }
        } catch (RuntimeException failure) {
            problems.accept("the producer failed: " + failure);
        }
    }

    private void send(int partition, long number) {
        long startNanos = System.nanoTime();
        producer.send(new ProducerRecord<>(topic, partition, null, number), (stored, failure) -> {
            if (failure != null) {
                problems.accept("record %d of partition %d failed: %s".formatted(number, partition, failure));
            } else if (stored.offset() != number) {
                problems.accept(
                        "record %d of partition %d got offset %d".formatted(number, partition, stored.offset()));
            } else {
                progress.completed(partition, startNanos);
            }
        });
    }

    /** Returns the number of records that were sent to a partition. */
    long sent(int partition) {
        return sent.get(partition);
    }

    /** Stops sending, and waits for the outcome of every record. */
    void finish() throws InterruptedException {
        sender.shutdown();
        if (!sender.awaitTermination(2, TimeUnit.MINUTES)) {
            problems.accept("the producer is blocked");
        }
        producer.flush();
    }

    @Override
    public void close() {
        sender.shutdownNow();
        producer.close(Duration.ZERO);
    }
}
