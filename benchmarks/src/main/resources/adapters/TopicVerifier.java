import io.daybook.benchmarks.load.VerificationException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** A consumer of a whole topic, which verifies the order and the content of the records. Not thread-safe. */
final class TopicVerifier implements AutoCloseable {
    final LoadTopic topic;
    final KafkaConsumer<ByteBuffer, ByteBuffer> consumer;
    final long[] next;

    TopicVerifier(LoadTopic topic, Map<String, Object> settings) {
        this.topic = topic;
        next = new long[topic.partitions.size()];
        consumer = topic.consumer(settings);
        consumer.assign(topic.partitions);
        seek(0);
    }

    void seek(long offset) {
        Arrays.fill(next, offset);
        topic.partitions.forEach(partition -> consumer.seek(partition, offset));
    }

    /** Reads until the positions in all partitions add up to {@code records}. */
    void readUpTo(long records) {
        for (long read = Arrays.stream(next).sum(); read < records; ) {
            ConsumerRecords<ByteBuffer, ByteBuffer> polled = consumer.poll(LoadTopic.TIMEOUT);
            if (polled.isEmpty()) {
                throw new VerificationException(
                        "%s stopped after %d of %d records".formatted(topic.name, read, records));
            }
            polled.forEach(this::verify);
            read += polled.count();
        }
    }

    private void verify(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
        long expected = next[record.partition()]++;
        if (record.offset() != expected) {
            throw new VerificationException("expected offset %d, but got %d".formatted(expected, record.offset()));
        }
        topic.records.verify(record.partition(), expected, record.key(), record.value());
    }

    @Override
    public void close() {
        consumer.close();
    }
}
