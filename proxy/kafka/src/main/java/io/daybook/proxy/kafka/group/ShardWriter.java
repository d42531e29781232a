package io.daybook.proxy.kafka.group;

import io.daybook.proxy.grouplog.GroupLog;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.VerificationGuard;

/** Stores the coordinator's records in the logs of its shards. Thread-safe. */
final class ShardWriter implements PartitionWriter {
    private final LogConfig config =
            new LogConfig(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, GroupLog.APPEND_BYTES_MAX));
    private final Function<TopicPartition, GroupShard> shards;

    ShardWriter(Function<TopicPartition, GroupShard> shards) {
        this.shards = shards;
    }

    @Override
    public void registerListener(TopicPartition partition, Listener listener) {
        shards.apply(partition).listen(listener);
    }

    @Override
    public void deregisterListener(TopicPartition partition, Listener listener) {
        shards.apply(partition).listen(null);
    }

    @Override
    public LogConfig config(TopicPartition partition) {
        return config;
    }

    @Override
    public long append(
            TopicPartition partition, VerificationGuard guard, MemoryRecords records, short transactionVersion) {
        GroupShard shard = shards.apply(partition);
        if (shard.isLost()) {
            throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
        }
        return shard.append(records);
    }

    @Override
    public CompletableFuture<VerificationGuard> maybeStartTransactionVerification(
            TopicPartition partition, String transactionalId, long producerId, short producerEpoch, int apiVersion) {
        throw new UnsupportedOperationException("Daybook has no transactions");
    }

    @Override
    public CompletableFuture<Void> deleteRecords(TopicPartition partition, long beforeOffset) {
        throw new UnsupportedOperationException("a group log is truncated only by its own snapshots");
    }
}
