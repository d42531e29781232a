package io.daybook.proxy.kafka.group;

import io.daybook.proxy.grouplog.GroupLog;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.grouplog.GroupRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups that one {@link GroupLog} stores, from the election of this proxy as their coordinator until its
 * resignation. To Kafka's coordinator, a shard is one partition of {@code __consumer_offsets}.
 *
 * <p>The coordinator needs the offset of a record before the record is durable. The shard therefore numbers the records
 * itself, starting with the loaded state. These offsets are never stored, and are not those of the stream.
 *
 * <p>Thread safety: thread-safe. The coordinator calls {@link #append} from one thread at a time, after the replay.
 */
final class GroupShard {
    private static final GroupCoordinatorRecordSerde SERDE = new GroupCoordinatorRecordSerde();

    private final GroupLog log;
    private final Consumer<CommittedOffsets.Change> onOffsetAddedOrRemoved;
    private final CommittedOffsets offsets = new CommittedOffsets();
    private final TopicPartition partition;
    private volatile long nextOffset;
    private volatile PartitionWriter.@Nullable Listener listener;
    private volatile boolean loaded;
    private volatile boolean lost;

    /**
     * Creates a shard that is not loaded yet.
     *
     * @param onOffsetAddedOrRemoved is called, on any thread, after a group's first commit for a partition and after
     *     the deletion or expiry of a group's offset
     */
    GroupShard(GroupLog log, Consumer<CommittedOffsets.Change> onOffsetAddedOrRemoved) {
        this.log = log;
        this.onOffsetAddedOrRemoved = onOffsetAddedOrRemoved;
        this.partition = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, log.index());
    }

    /** Returns the index of the shard that has a group. This must equal the coordinator's {@code partitionFor}. */
    static int indexOf(String group) {
        return Utils.abs(group.hashCode()) % GroupLogs.COUNT;
    }

    static CoordinatorRecord decode(GroupRecord record) {
        byte[] value = record.value();
        return SERDE.deserialize(ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value));
    }

    GroupLog log() {
        return log;
    }

    CommittedOffsets offsets() {
        return offsets;
    }

    /** Returns whether the shard is loaded and its log has not been lost. */
    boolean isActive() {
        return loaded && !lost;
    }

    boolean isLoaded() {
        return loaded;
    }

    boolean isLost() {
        return lost;
    }

    void markLost() {
        lost = true;
    }

    void listen(PartitionWriter.@Nullable Listener next) {
        listener = next;
    }

    /** Passes the loaded state to the coordinator, and returns its size in bytes. */
    long replay(List<GroupRecord> state, CoordinatorPlayback<CoordinatorRecord> playback) {
        long offset = 0;
        long bytes = 0;
        for (GroupRecord record : state) {
            playback.replay(offset++, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, decode(record));
            offsets.apply(record);
            bytes += size(record);
        }
        // The coordinator starts at offset 0, and throws if an update does not advance it.
        if (offset > 0) {
            playback.updateLastWrittenOffset(offset);
            playback.updateLastCommittedOffset(offset);
        }
        nextOffset = offset;
        loaded = true;
        return bytes;
    }

    /**
     * Starts an atomic append, and returns the offset after it. If the append fails, this proxy loses the log, and the
     * coordinator's resignation fails the requests that wait for the append.
     *
     * @throws RecordTooLargeException if the records exceed the limit of one append
     */
    long append(MemoryRecords batch) {
        List<GroupRecord> records = new ArrayList<>();
        long bytes = 0;
        for (var each : batch.records()) {
            // The coordinator reuses the buffer of the batch.
            GroupRecord record = new GroupRecord(Utils.toArray(each.key()), Utils.toNullableArray(each.value()));
            records.add(record);
            bytes += size(record);
        }
        if (bytes > GroupLog.APPEND_BYTES_MAX) {
            throw new RecordTooLargeException("a change of a group has %d bytes, but at most %d can be stored"
                    .formatted(bytes, GroupLog.APPEND_BYTES_MAX));
        }
        long end = nextOffset + records.size();
        nextOffset = end;
        log.append(records).thenRun(() -> onDurable(records, end));
        return end;
    }

    private void onDurable(List<GroupRecord> records, long end) {
        PartitionWriter.Listener current = listener;
        if (current != null) {
            current.onHighWatermarkUpdated(partition, end);
        }
        records.forEach(record -> offsets.apply(record).ifPresent(onOffsetAddedOrRemoved));
    }

    private static int size(GroupRecord record) {
        byte[] value = record.value();
        return record.key().length + (value == null ? 0 : value.length);
    }
}
