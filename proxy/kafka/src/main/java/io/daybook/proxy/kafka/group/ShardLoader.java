package io.daybook.proxy.kafka.group;

import io.daybook.base.metrics.Timer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a shard into the coordinator, once the coordinator knows all topics. With an incomplete image of the topics, it
 * would revoke the partitions of the members.
 *
 * <p>Thread safety: thread-safe.
 */
final class ShardLoader implements CoordinatorLoader<CoordinatorRecord> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLoader.class);

    /** How long a log is kept after its records were rejected. Another proxy may be able to read them. */
    private static final Duration REJECTED_BACKOFF = Duration.ofSeconds(10);

    private final Function<TopicPartition, GroupShard> shards;
    private final Supplier<CompletableFuture<Void>> topicsKnown;
    private final CoordinatorThread executor;
    private final Timer loadTime;

    ShardLoader(
            Function<TopicPartition, GroupShard> shards,
            Supplier<CompletableFuture<Void>> topicsKnown,
            CoordinatorThread executor,
            Timer loadTime) {
        this.shards = shards;
        this.topicsKnown = topicsKnown;
        this.executor = executor;
        this.loadTime = loadTime;
    }

    /**
     * Starts loading. The future never completes if the log is lost first, which includes a failure to read it: the
     * coordinator would apply a late completion to the next election of the shard, and serve it before it is loaded.
     */
    @Override
    public CompletableFuture<LoadSummary> load(
            TopicPartition partition, CoordinatorPlayback<CoordinatorRecord> playback) {
        GroupShard shard = shards.apply(partition);
        long startMillis = Time.SYSTEM.milliseconds();
        long startNanos = Time.SYSTEM.nanoseconds();
        CompletableFuture<LoadSummary> loaded = new CompletableFuture<>();
        shard.log()
                .load()
                .thenAcceptBothAsync(
                        topicsKnown.get(),
                        (state, known) -> {
                            if (shard.isLost()) {
                                return;
                            }
                            try {
                                long bytes = shard.replay(state, playback);
                                loadTime.record(Time.SYSTEM.nanoseconds() - startNanos);
                                LOG.debug(
                                        "loaded Kafka groups: log={} records={} bytes={}",
                                        partition.partition(),
                                        state.size(),
                                        bytes);
                                loaded.complete(new LoadSummary(
                                        startMillis, Time.SYSTEM.milliseconds(), 0, state.size(), bytes));
                            } catch (RuntimeException rejected) {
                                loaded.completeExceptionally(new IllegalStateException(
                                        "group log %d has a record that this release cannot apply; if a later release wrote it, upgrade this proxy"
                                                .formatted(partition.partition()),
                                        rejected));
                                executor.schedule(REJECTED_BACKOFF, shard.log()::abandon);
                            }
                        },
                        executor);
        return loaded;
    }

    @Override
    public void close() {
        // The logs belong to GroupLogs.
    }
}
