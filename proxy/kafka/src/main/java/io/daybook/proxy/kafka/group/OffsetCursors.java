package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.CursorOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Copies committed offsets to cursors named {@code kafka/GROUP}, on the streams whose retention waits for cursors.
 *
 * <p>Each copy compares the cursors of a partition with the offsets of the shards that this proxy coordinates. Nothing
 * is remembered between copies, so the next coordinator completes what a crashed one has left undone.
 *
 * <p>Thread safety: thread-safe. The state belongs to the executor.
 */
final class OffsetCursors {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetCursors.class);
    private static final String PREFIX = GroupOffset.CURSOR_PREFIX;
    private static final Duration COPY_INTERVAL = Duration.ofMinutes(1);
    private static final Caller COORDINATOR = Caller.unrestricted("kafka-groups");

    private final TopicCatalog catalog;
    private final CursorOperations cursors;
    private final Collection<GroupShard> shards;
    private final CoordinatorThread executor;

    /** The partitions to copy, one at a time, to limit the load on the metadata store. */
    private final Set<TopicPartition> due = new LinkedHashSet<>();

    private boolean copying;

    /** Creates an instance for a live view of this proxy's shards. */
    OffsetCursors(
            TopicCatalog catalog, CursorOperations cursors, Collection<GroupShard> shards, CoordinatorThread executor) {
        this.catalog = catalog;
        this.cursors = cursors;
        this.shards = shards;
        this.executor = executor;
    }

    void start() {
        executor.repeat(COPY_INTERVAL, this::copyAll);
    }

    /** Copies the offsets of a partition without waiting for the interval. */
    void copySoon(TopicPartition partition) {
        executor.execute(() -> {
            due.add(partition);
            copyNext();
        });
    }

    /** Copies the offsets of all partitions. */
    void copyAll() {
        if (shards.stream().noneMatch(GroupShard::isActive)) {
            return;
        }
        catalog.all()
                .thenAccept(topics -> topics.stream()
                        .filter(OffsetCursors::waitsForCursors)
                        .forEach(topic -> topic.partitions()
                                .forEach(partition -> copySoon(new TopicPartition(topic.name(), partition.index())))))
                .exceptionally(failure -> report("all topics", failure));
    }

    private void copyNext() {
        if (copying || due.isEmpty()) {
            return;
        }
        copying = true;
        TopicPartition next = due.iterator().next();
        due.remove(next);
        catalog.topic(next.topic())
                .thenCompose(topic -> copy(topic, next.partition()))
                .exceptionally(failure -> report("partition " + next, failure))
                .thenRunAsync(
                        () -> {
                            copying = false;
                            copyNext();
                        },
                        executor);
    }

    private CompletableFuture<Void> copy(Topic topic, int index) {
        Topic.Partition partition = topic.partition(index);
        if (partition == null || !waitsForCursors(topic)) {
            return CompletableFuture.completedFuture(null);
        }
        return cursors.list(COORDINATOR, partition.stream())
                .thenComposeAsync(existing -> reconcile(topic, partition, existing), executor);
    }

    private CompletableFuture<Void> reconcile(Topic topic, Topic.Partition partition, List<CursorInfo> existing) {
        Set<Integer> coordinated = new HashSet<>();
        Map<String, Long> offsets = new TreeMap<>();
        for (GroupShard shard : shards) {
            if (shard.isActive()) {
                coordinated.add(shard.log().index());
                offsets.putAll(shard.offsets().of(topic, partition.index()));
            }
        }
        StreamRef stream = partition.stream();
        List<CompletableFuture<Void>> changes = new ArrayList<>();
        for (CursorInfo cursor : existing) {
            if (!cursor.name().startsWith(PREFIX)) {
                continue;
            }
            String group = cursor.name().substring(PREFIX.length());
            if (offsets.containsKey(group)) {
                offsets.remove(group, cursor.offset());
            } else if (coordinated.contains(GroupShard.indexOf(group))
                    && cursor.holder().isEmpty()) {
                changes.add(delete(stream, group));
            }
        }
        offsets.forEach((group, offset) -> changes.add(move(stream, group, Math.max(0, offset))));
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> move(StreamRef stream, String group, long offset) {
        return cursors.commit(COORDINATOR, stream, PREFIX + group, offset, true, false)
                .thenRun(() -> LOG.debug(
                        "copied a Kafka group's offset: stream={} group={} offset={}", stream.name(), group, offset))
                .exceptionally(failure -> report(describe(stream, group), failure));
    }

    private CompletableFuture<Void> delete(StreamRef stream, String group) {
        return cursors.delete(COORDINATOR, stream, PREFIX + group, OptionalLong.empty())
                .thenRun(() -> LOG.info(
                        "deleted the cursor of a Kafka group that has no offset: stream={} group={}",
                        stream.name(),
                        group))
                .exceptionally(failure -> report(describe(stream, group), failure));
    }

    private static boolean waitsForCursors(Topic topic) {
        return topic.config().retention().unread();
    }

    private static String describe(StreamRef stream, String group) {
        return "group '%s' on stream %s".formatted(group.replaceAll("\\p{Cntrl}", "?"), stream.name());
    }

    private static @Nullable Void report(String subject, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        // The cursors of a deleted topic are deleted with it, and the next coordinator follows a proxy that stops.
        boolean expected = cause instanceof StreamException.NotFound
                || cause instanceof StreamException.Deleted
                || cause instanceof StreamException.Closed;
        LOG.atLevel(expected ? Level.DEBUG : Level.WARN)
                .log(
                        "cannot copy the Kafka offsets of {} to cursors; retrying in a minute: {}",
                        subject,
                        cause.toString());
        return null;
    }
}
