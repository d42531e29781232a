package io.daybook.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.LongDeserializer;

/**
 * A group of stock consumers that read the records of a {@link KafkaProducerLoad} and commit after each poll. The group
 * starts from committed offsets of 0 and has no reset policy, so a missing or invalid offset fails a consumer.
 */
final class KafkaGroupLoad implements AutoCloseable {
    private static final int MEMBERS = 3;
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** The group protocol, which is also the name of the group. */
    final String protocol;

    /** The commits of each member. */
    final Progress commits = new Progress(MEMBERS);

    /** The deliveries from each partition. */
    final Progress deliveries;

    private final String topic;
    private final Admin admin;
    private final Consumer<String> problems;
    // For each partition, the offset after the last record that any member has received.
    private final AtomicLongArray delivered;
    // For each partition, the highest offset whose commit was acknowledged.
    private final AtomicLongArray committed;
    private final List<Member> members = new ArrayList<>();

    KafkaGroupLoad(
            String bootstrap, Admin admin, String topic, int partitions, String protocol, Consumer<String> problems)
            throws ExecutionException, InterruptedException {
        this.protocol = protocol;
        this.topic = topic;
        this.admin = admin;
        this.problems = problem -> problems.accept("group %s: %s".formatted(protocol, problem));
        this.deliveries = new Progress(partitions);
        this.delivered = new AtomicLongArray(partitions);
        this.committed = new AtomicLongArray(partitions);
        Map<TopicPartition, OffsetAndMetadata> start = new HashMap<>();
        IntStream.range(0, partitions)
                .forEach(partition -> start.put(new TopicPartition(topic, partition), new OffsetAndMetadata(0)));
        admin.alterConsumerGroupOffsets(protocol, start).all().get();
        for (int i = 0; i < MEMBERS; i++) {
            Member member = new Member(bootstrap, i);
            members.add(member);
            member.thread.start();
        }
    }

    /** Returns the highest offset of a partition whose commit was acknowledged. */
    long committed(int partition) {
        return committed.get(partition);
    }

    /** Checks that the coordinator has every commit that was acknowledged before this call. */
    void checkStoredOffsets() throws ExecutionException, InterruptedException {
        long[] acknowledged =
                IntStream.range(0, committed.length()).mapToLong(committed::get).toArray();
        Map<TopicPartition, OffsetAndMetadata> stored = admin.listConsumerGroupOffsets(protocol)
                .partitionsToOffsetAndMetadata()
                .get();
        for (int partition = 0; partition < acknowledged.length; partition++) {
            OffsetAndMetadata found = stored.get(new TopicPartition(topic, partition));
            if (found == null || found.offset() < acknowledged[partition]) {
                problems.accept("offset %d of partition %d was committed, but the coordinator has %s"
                        .formatted(acknowledged[partition], partition, found));
            }
        }
    }

    @Override
    public void close() throws InterruptedException {
        members.forEach(member -> member.consumer.wakeup());
        for (Member member : members) {
            member.thread.join();
        }
    }

    /** One consumer. Its state is confined to its thread. */
    private final class Member implements ConsumerRebalanceListener {
        private final int index;
        private final KafkaConsumer<Long, Long> consumer;
        private final Thread thread;
        // The offset after the last record that this member has received from each partition since its assignment.
        private final Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        private final Map<TopicPartition, Long> committedAtAssignment = new HashMap<>();

        Member(String bootstrap, int index) {
            this.index = index;
            this.consumer = new KafkaConsumer<>(
                    Map.of(
                            "bootstrap.servers",
                            bootstrap,
                            "client.id",
                            protocol + "-" + index,
                            "group.id",
                            protocol,
                            "group.protocol",
                            protocol,
                            "enable.auto.commit",
                            false,
                            "auto.offset.reset",
                            "none"),
                    new LongDeserializer(),
                    new LongDeserializer());
            this.thread = new Thread(this::run, "consumer-" + protocol + "-" + index);
        }

        private void run() {
            try {
                consumer.subscribe(List.of(topic), this);
                while (true) {
                    consumer.poll(POLL_TIMEOUT).forEach(this::check);
                    commit();
                }
            } catch (WakeupException stopped) {
                // The test is over.
            } catch (RuntimeException failure) {
                problems.accept("consumer %d failed: %s".formatted(index, failure));
            } finally {
                consumer.close(CloseOptions.timeout(Duration.ofSeconds(5)));
            }
        }

        private void check(ConsumerRecord<Long, Long> record) {
            int partition = record.partition();
            TopicPartition key = new TopicPartition(topic, partition);
            OffsetAndMetadata position = positions.put(key, new OffsetAndMetadata(record.offset() + 1));
            // After an assignment, a member may repeat the records that were delivered but not committed.
            long lowest = position != null ? position.offset() : committedAtAssignment.getOrDefault(key, 0L);
            long highest = position != null ? position.offset() : delivered.get(partition);
            if (record.value() != record.offset() || record.offset() < lowest || record.offset() > highest) {
                problems.accept("partition %d delivered record %d at offset %d, but offset %d to %d was due"
                        .formatted(partition, record.value(), record.offset(), lowest, highest));
            }
            delivered.accumulateAndGet(partition, record.offset() + 1, Math::max);
            deliveries.completed(partition, System.nanoTime());
        }

        private void commit() {
            if (positions.isEmpty()) {
                return;
            }
            Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(positions);
            long startNanos = System.nanoTime();
            try {
                consumer.commitSync(offsets);
            } catch (CommitFailedException | RebalanceInProgressException | RetriableException notAcknowledged) {
                // A member that was cut off for its session timeout joins again in the next poll.
                System.out.printf("a commit of consumer %s-%d failed: %s%n", protocol, index, notAcknowledged);
                return;
            }
            offsets.forEach((key, offset) -> committed.accumulateAndGet(key.partition(), offset.offset(), Math::max));
            commits.completed(index, startNanos);
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            assigned.forEach(key -> committedAtAssignment.put(key, committed.get(key.partition())));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            revoked.forEach(positions::remove);
        }
    }
}
