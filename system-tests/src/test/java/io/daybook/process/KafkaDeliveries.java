package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Compares the acknowledgements of a {@link KafkaApplication}'s producer with the records that its consumer received. */
final class KafkaDeliveries {
    private record KeyAtOffset(int partition, int offset, int key) {
        static KeyAtOffset parse(String text) {
            String[] words = text.split(" ", -1);
            return new KeyAtOffset(Integer.parseInt(words[0]), Integer.parseInt(words[1]), Integer.parseInt(words[2]));
        }
    }

    private final String topic;
    private final List<KeyAtOffset> acknowledged = new ArrayList<>();

    // These maps have an entry for each partition. The index of a received key is its offset.
    private final Map<Integer, List<Integer>> receivedKeys = new HashMap<>();
    private final Map<Integer, Integer> positions = new HashMap<>();
    private final Map<Integer, Integer> acknowledgedEnds = new HashMap<>();
    private final Map<Integer, Integer> flushedEnds = new HashMap<>();
    private final Map<Integer, Integer> committedOffsets = new HashMap<>();
    private final Map<Integer, Integer> resumeOffsets = new HashMap<>();

    KafkaDeliveries(String topic) {
        this.topic = topic;
    }

    /** Checks that a record follows those that were acknowledged before it was sent, which every producer promises. */
    void acknowledged(String text) {
        KeyAtOffset record = KeyAtOffset.parse(text);
        assertThat(record.offset())
                .as("%s acknowledged %s", topic, record)
                .isGreaterThanOrEqualTo(flushedEnds.getOrDefault(record.partition(), 0));
        acknowledged.add(record);
        acknowledgedEnds.merge(record.partition(), record.offset() + 1, Math::max);
    }

    /** Notes that the producer has no records in flight. */
    void flushed() {
        flushedEnds.putAll(acknowledgedEnds);
    }

    /** Notes a rebalance, which is the only occasion on which a consumer may return to an earlier offset. */
    void assigned() {
        positions.clear();
        resumeOffsets.putAll(committedOffsets);
    }

    /** Checks that the consumer skips and repeats no offset, and that an offset always has the same record. */
    void received(String text) {
        KeyAtOffset record = KeyAtOffset.parse(text);
        List<Integer> keys = keys(record.partition());
        assertThat(record.offset())
                .as("%s received %s", topic, record)
                .isGreaterThanOrEqualTo(resumeOffsets.getOrDefault(record.partition(), 0))
                .isEqualTo(positions.getOrDefault(record.partition(), Math.min(record.offset(), keys.size())));
        positions.put(record.partition(), record.offset() + 1);
        if (record.offset() == keys.size()) {
            keys.add(record.key());
        }
        checkReceived(record);
    }

    /** Notes a stored commit. After a later rebalance, the consumer must not return to an offset before it. */
    void committed(int partition, int offset) {
        assertThat(offset)
                .as("the committed offset of %s-%d", topic, partition)
                .isGreaterThanOrEqualTo(committedOffsets.getOrDefault(partition, 0));
        committedOffsets.put(partition, offset);
    }

    boolean hasReceivedAll() {
        return acknowledgedEnds.entrySet().stream()
                .allMatch(end -> keys(end.getKey()).size() >= end.getValue());
    }

    int receivedOffsets() {
        return receivedKeys.values().stream().mapToInt(List::size).sum();
    }

    /** Checks that all keys below {@code count} were acknowledged, and were received at their acknowledged offsets. */
    void checkComplete(int count) {
        assertThat(acknowledged.stream().mapToInt(KeyAtOffset::key).sorted().toArray())
                .as("the acknowledged keys of %s", topic)
                .isEqualTo(IntStream.range(0, count).toArray());
        acknowledged.forEach(this::checkReceived);
    }

    /** Checks the promise of an idempotent producer: its retries neither duplicate nor reorder records. */
    void checkIdempotence() {
        receivedKeys.forEach((partition, keys) ->
                assertThat(keys).as("%s-%d", topic, partition).isSorted().doesNotHaveDuplicates());
    }

    private void checkReceived(KeyAtOffset record) {
        assertThat(keys(record.partition()).get(record.offset()))
                .as("the key that %s received for %s", topic, record)
                .isEqualTo(record.key());
    }

    private List<Integer> keys(int partition) {
        return receivedKeys.computeIfAbsent(partition, absent -> new ArrayList<>());
    }
}
