package io.daybook.proxy.kafka.produce;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.stream.record.RecordParts.Standing;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a batch on one connection is the oldest that its idempotent producer still has to deliver to a
 * partition. A partition that does not know the producer accepts such a batch with any sequence number. Any other batch
 * could overtake one that was refused, here or by another proxy, and gets a retriable error.
 *
 * <p>A batch is the oldest in two cases:
 *
 * <ul>
 *   <li>Its sequence number repeats or precedes that of the previous batch. Clients start a retry with their oldest
 *       batch.
 *   <li>The connection has no unacknowledged batch before it, and the batch may be from kafkajs: the request has an old
 *       version, and the batch has the leader epoch 0, where Java clients write -1. kafkajs must be spared a retry, in
 *       which it would assign records without a key to other partitions, and could lose them. If such a client does
 *       have an earlier batch at the previous leader, the partition later refuses that batch as out of order.
 * </ul>
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class ProducerOrder {
    private static final short OLD_VERSION_MAX = 7;
    private static final int TRACKED_MAX = 10_000;
    // The positions of fields in a batch header.
    private static final int LEADER_EPOCH_INDEX = 12;
    private static final int PRODUCER_ID_INDEX = 43;
    private static final int EPOCH_INDEX = 51;
    private static final int SEQUENCE_INDEX = 53;

    // The latest batch of each producer and partition, until it is acknowledged.
    private final Map<Key, Arrival> unacknowledged = new LinkedHashMap<>();
    private boolean overflowed;

    /** Has a hash of the topic's name, because the name has not been validated and may be long. */
    private record Key(long producer, short epoch, UUID topic, int partition) {}

    /** Registers a batch. Must be called for every batch in the order of arrival, also for one that is refused. */
    Arrival arrive(String topic, PartitionProduceData data, short version) {
        if (!(data.records() instanceof MemoryRecords records)
                || records.sizeInBytes() < DefaultRecordBatch.RECORD_BATCH_OVERHEAD) {
            return new Arrival(null, 0, Standing.NONE);
        }
        ByteBuffer header = records.buffer().slice();
        long producer = header.getLong(PRODUCER_ID_INDEX);
        if (producer < 0) {
            return new Arrival(null, 0, Standing.NONE);
        }
        Key key = new Key(
                producer, header.getShort(EPOCH_INDEX), UUID.nameUUIDFromBytes(topic.getBytes(UTF_8)), data.index());
        int sequence = header.getInt(SEQUENCE_INDEX);
        Arrival previous = unacknowledged.remove(key);
        boolean likeKafkaJs = version <= OLD_VERSION_MAX && header.getInt(LEADER_EPOCH_INDEX) == 0;
        boolean oldest = previous == null ? likeKafkaJs && !overflowed : !follows(sequence, previous.sequence);
        if (unacknowledged.size() == TRACKED_MAX) {
            unacknowledged.remove(unacknowledged.keySet().iterator().next());
            overflowed = true;
        }
        Arrival arrival = new Arrival(key, sequence, new Standing(oldest, !likeKafkaJs));
        unacknowledged.put(key, arrival);
        return arrival;
    }

    /** Compares two sequence numbers, which wrap after 31 bits. */
    private static boolean follows(int sequence, int previous) {
        return ((sequence - previous) << 1) > 0;
    }

    /** One batch that has arrived. */
    final class Arrival {
        private final @Nullable Key key;
        private final int sequence;
        private final Standing standing;

        private Arrival(@Nullable Key key, int sequence, Standing standing) {
            this.key = key;
            this.sequence = sequence;
            this.standing = standing;
        }

        Standing standing() {
            return standing;
        }

        /** Records that the batch is acknowledged. */
        void onStored() {
            if (key != null) {
                unacknowledged.remove(key, this);
            }
        }
    }
}
