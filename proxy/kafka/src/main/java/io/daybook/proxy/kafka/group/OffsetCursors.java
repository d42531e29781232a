package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.kafka.group.CommittedOffsets.Change;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.CursorOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * <p>Each copy compares the cursors of a partition with the offsets of the shards that this proxy coordinates. The
 * next coordinator therefore copies the offsets that a crashed one has not.
 *
 * <p>A name does not prove that a cursor is a copy, because users can create such cursors too. A cursor is deleted only
 * if this proxy has applied the removal of the group's offset, so a crash can leave a copy behind.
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

    /** The removed offsets whose copies have yet to be deleted. */
    private final Map<TopicPartition, Set<Change>> removals = new HashMap<>();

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

    /** Applies a change to the cursors without waiting for the interval. */
    void onChange(Change change) {
        if (change.removed()) {
            deleteAtNextCopy(change);
        }
        copySoon(change.partition());
    }

    private void deleteAtNextCopy(Change removal) {
        executor.execute(() -> removals.computeIfAbsent(removal.partition(), absent -> new HashSet<>())
                .add(removal));
    }

    private void copySoon(TopicPartition partition) {
        executor.execute(() -> {
            due.add(partition);
            copyNext();
        });
    }

    /** Copies the offsets of all partitions, and retries the deletions that have failed. */
    private void copyAll() {
        List.copyOf(removals.keySet()).forEach(this::copySoon);
        if (shards.stream().noneMatch(GroupShard::isActive)) {
            return;
        }
        catalog.all()
                .thenAccept(topics -> topics.stream()
                        .filter(OffsetCursors::waitsForCursors)
                        .forEach(topic -> topic.partitions()
                                .forEach(partition -> copySoon(new TopicPartition(topic.name(), partition.index())))))
                .exceptionally(failure -> report("all topics", failure, Set.of()));
    }

    private void copyNext() {
        if (copying || due.isEmpty()) {
            return;
        }
        copying = true;
        TopicPartition next = due.iterator().next();
        due.remove(next);
        Set<Change> removed = Objects.requireNonNullElse(removals.remove(next), Set.of());
        catalog.topic(next.topic())
                .thenCompose(topic -> copy(topic, next.partition(), removed))
                .exceptionally(failure -> report("partition " + next, failure, removed))
                .thenRunAsync(
                        () -> {
                            copying = false;
                            copyNext();
                        },
                        executor);
    }

    private CompletableFuture<Void> copy(Topic topic, int index, Set<Change> removed) {
        Topic.Partition partition = topic.partition(index);
        if (partition == null || !waitsForCursors(topic)) {
            return CompletableFuture.completedFuture(null);
        }
        return cursors.list(COORDINATOR, partition.stream())
                .thenComposeAsync(existing -> reconcile(topic, partition, existing, removed), executor);
    }

    private CompletableFuture<Void> reconcile(
            Topic topic, Topic.Partition partition, List<CursorInfo> existing, Set<Change> removed) {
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
            Change removal = new Change(new TopicPartition(topic.name(), partition.index()), topic.id(), group, true);
            if (offsets.containsKey(group)) {
                offsets.remove(group, cursor.offset());
            } else if (removed.contains(removal)
                    && coordinated.contains(GroupShard.indexOf(group))
                    && cursor.holder().isEmpty()) {
                changes.add(delete(stream, removal));
            }
        }
        offsets.forEach((group, offset) -> changes.add(move(stream, group, Math.max(0, offset))));
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> move(StreamRef stream, String group, long offset) {
        return cursors.commit(COORDINATOR, stream, PREFIX + group, offset, true, false)
                .thenRun(() -> LOG.debug(
                        "copied a Kafka group's offset: stream={} group={} offset={}", stream.name(), group, offset))
                .exceptionally(failure -> report(describe(stream, group), failure, Set.of()));
    }

    private CompletableFuture<Void> delete(StreamRef stream, Change removal) {
        String group = removal.group();
        return cursors.delete(COORDINATOR, stream, PREFIX + group, OptionalLong.empty())
                .thenRun(() -> LOG.info(
                        "deleted the cursor of a Kafka group whose offset was removed: stream={} group={}",
                        stream.name(),
                        group))
                .exceptionally(failure -> report(describe(stream, group), failure, Set.of(removal)));
    }

    private static boolean waitsForCursors(Topic topic) {
        return topic.config().retention().unread();
    }

    private static String describe(StreamRef stream, String group) {
        return "group '%s' on stream %s".formatted(group.replaceAll("\\p{Cntrl}", "?"), stream.name());
    }

    /** Logs a failure, and keeps the removals that it has affected for a retry. */
    private @Nullable Void report(String subject, Throwable failure, Set<Change> unapplied) {
        Throwable cause = Futures.cause(failure);
        // The cursors of a deleted topic are deleted with it, and the next coordinator follows a proxy that stops.
        boolean expected = cause instanceof StreamException.NotFound
                || cause instanceof StreamException.Deleted
                || cause instanceof StreamException.Closed;
        if (!expected) {
            unapplied.forEach(this::deleteAtNextCopy);
        }
        LOG.atLevel(expected ? Level.DEBUG : Level.WARN)
                .log(
                        "cannot copy the Kafka offsets of {} to cursors; retrying in a minute: {}",
                        subject,
                        cause.toString());
        return null;
    }
}
