package io.daybook.proxy.kafka.group;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.proxy.grouplog.GroupLog;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.CursorOperations;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this proxy the coordinator of the groups whose logs it owns. To keep takeovers fast, Kafka's coordinator is
 * started together with the Kafka port, and the topics are loaded as soon as the namespace has a group.
 *
 * <p>Thread safety: thread-safe. Elections and resignations run on the executor.
 */
final class CoordinatorElections implements GroupLogs.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorElections.class);

    private final int nodeId;
    private final TopicCatalog catalog;
    private final RestoreCheck restore;
    private final Timer loadTime;
    private final OffsetCursors cursors;
    private final CoordinatorThread executor = new CoordinatorThread("db-kafka-groups");

    private final CompletableFuture<RunningCoordinator> started = new CompletableFuture<>();

    /** The shards by index, from their election until the coordinator has resigned. */
    private final Map<Integer, GroupShard> shards = new ConcurrentHashMap<>();

    /** The latest election or resignation of each index. */
    private final Map<Integer, CompletableFuture<?>> transitions = new ConcurrentHashMap<>();

    CoordinatorElections(int nodeId, TopicCatalog catalog, CursorOperations cursorOperations, Metrics metrics) {
        this.nodeId = nodeId;
        this.catalog = catalog;
        this.restore = new RestoreCheck(catalog::isRestoring, LOG::warn);
        this.cursors = new OffsetCursors(catalog, cursorOperations, shards.values(), executor);
        this.loadTime = metrics.timer("daybook.proxy.kafka.groups.load.seconds");
        metrics.gauge(
                "daybook.proxy.kafka.groups.shards",
                () -> shards.values().stream().filter(GroupShard::isActive).count());
        for (String protocol : List.of("classic", "consumer")) {
            metrics.gauge(
                    "daybook.proxy.kafka.groups",
                    () -> running()
                            .map(coordinator -> coordinator.countGroups(protocol))
                            .orElse(0L),
                    "protocol",
                    protocol);
        }
    }

    /** Starts the coordinator in the background. */
    void start() {
        started.completeAsync(
                () -> {
                    cursors.start();
                    return new RunningCoordinator(nodeId, catalog, this::shard, executor, loadTime);
                },
                executor);
    }

    /** Returns a future that completes when the coordinator has started. */
    CompletableFuture<RunningCoordinator> coordinator() {
        return started;
    }

    /** Returns the shard with an index, from its election until the coordinator has resigned. */
    Optional<GroupShard> elected(int index) {
        return Optional.ofNullable(shards.get(index));
    }

    @Override
    public CompletableFuture<Void> prepare() {
        return started.thenCompose(coordinator -> {
            coordinator.topics().start();
            return coordinator.topics().complete();
        });
    }

    private Optional<RunningCoordinator> running() {
        return started.isDone() && !started.isCompletedExceptionally() ? Optional.of(started.join()) : Optional.empty();
    }

    private GroupShard shard(TopicPartition partition) {
        return Objects.requireNonNull(shards.get(partition.partition()), "the shard is not elected");
    }

    /**
     * Hides a topic from a group whose offsets belong to a later topic of the same name, because the group would
     * otherwise ignore and overwrite those offsets. This happens if a restore gives the name back to the earlier topic,
     * and lasts until the restore has ended or an operator has confirmed the name.
     */
    CompletableFuture<NamedTopics> hideSuperseded(NamedTopics topics, String group, Stream<TopicPartition> partitions) {
        GroupShard shard = shards.get(GroupShard.indexOf(group));
        if (shard == null || !shard.isActive()) {
            // Fail now: the shard could finish loading before the coordinator gets the request, skipping this check.
            return CompletableFuture.completedFuture(topics.withError(
                    topics.found().stream().map(Topic::name).collect(Collectors.toSet()),
                    shard == null || shard.isLost() ? Errors.NOT_COORDINATOR : Errors.COORDINATOR_LOAD_IN_PROGRESS));
        }
        Set<String> names = partitions
                .filter(partition -> topics.error(partition.topic()) == Errors.NONE
                        && shard.offsets().isOfOtherTopic(group, partition, topics.id(partition.topic())))
                .map(TopicPartition::topic)
                .collect(Collectors.toSet());
        CompletableFuture<NamedTopics> visible = CompletableFuture.completedFuture(topics);
        for (String name : names) {
            visible = visible.thenCombine(
                    restore.errorIfSuperseded(group, name, () -> catalog.keepsName(topics.id(name))),
                    (others, error) -> error == Errors.NONE ? others : others.withError(Set.of(name), error));
        }
        return visible;
    }

    @Override
    public void onAcquired(GroupLog log) {
        transition(log, coordinator -> {
            shards.put(log.index(), new GroupShard(log, cursors::onChange));
            coordinator.onElection(log.index(), log.epoch());
            return CompletableFuture.completedFuture(null);
        });
    }

    @Override
    public void onLost(GroupLog log) {
        transition(log, coordinator -> {
            Objects.requireNonNull(shards.get(log.index())).markLost();
            coordinator.onResignation(log.index(), OptionalInt.empty());
            // The coordinator resigns asynchronously, and identifies a shard only by its index. The next election must
            // wait, or records that result from the old state would be appended to the new log. This listing, which
            // matches no group, is queued behind the resignation and so signals its end.
            return coordinator
                    .listGroups(null, new ListGroupsRequestData().setStatesFilter(List.of("none")))
                    .thenRunAsync(() -> shards.remove(log.index()), executor);
        });
    }

    private void transition(GroupLog log, Function<GroupCoordinator, CompletableFuture<?>> step) {
        transitions.put(
                log.index(),
                transitions
                        .getOrDefault(log.index(), started)
                        .thenCompose(previous -> started)
                        .thenComposeAsync(coordinator -> step.apply(coordinator.service()), executor)
                        .exceptionally(failure -> {
                            LOG.error("cannot change the coordinator of Kafka groups: log={}", log.index(), failure);
                            return null;
                        }));
    }

    /** Stops the coordinator, and blocks until its threads have ended. Requests in flight fail with NOT_COORDINATOR. */
    @Override
    public void close() {
        executor.close();
        started.thenAccept(RunningCoordinator::close);
    }
}
