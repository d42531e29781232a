package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the coordinator's image of the topics equal to the {@link TopicCatalog}. The coordinator assigns partitions and
 * resolves patterns from this image, and deletes the offsets of a topic that leaves it, except during a restore.
 *
 * <p>Thread safety: thread-safe. The state belongs to the executor.
 */
final class TopicImages {
    private static final Logger LOG = LoggerFactory.getLogger(TopicImages.class);

    private static final Duration PAUSE_MIN = Duration.ofMillis(100);

    /** The pause after a listing, as a multiple of its duration. This bounds the load in a large, busy namespace. */
    private static final int PAUSE_FACTOR = 4;

    private static final int NAMES_PER_REFRESH_MAX = 500;

    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    /** Bounds the delay of a change that the catalog did not report. */
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

    private final TopicCatalog catalog;
    private final BiConsumer<MetadataDelta, MetadataImage> coordinator;
    private final CoordinatorThread executor;
    private final CompletableFuture<Void> complete = new CompletableFuture<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private final Set<String> changedNames = new LinkedHashSet<>();
    private boolean outdated;
    private boolean refreshing;
    private boolean failing;

    TopicImages(
            TopicCatalog catalog, BiConsumer<MetadataDelta, MetadataImage> coordinator, CoordinatorThread executor) {
        this.catalog = catalog;
        this.coordinator = coordinator;
        this.executor = executor;
    }

    void start() {
        catalog.onChange(() -> executor.execute(this::onOutdated));
        catalog.onTopicChange(name -> executor.execute(() -> {
            changedNames.add(name);
            refreshIfOutdated();
        }));
        executor.execute(this::onOutdated);
        executor.repeat(REFRESH_INTERVAL, () -> {
            if (!catalog.reportsAllChanges()) {
                onOutdated();
            }
        });
    }

    /** Returns a future that completes once the coordinator has received all topics for the first time. */
    CompletableFuture<Void> complete() {
        return complete;
    }

    /**
     * Adds new topics and partitions to the image ahead of the next listing. A member that subscribes to a new topic
     * would otherwise get its partitions one heartbeat later.
     */
    CompletableFuture<Void> include(List<Topic> topics) {
        return topics.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(() -> add(topics), executor);
    }

    private void onOutdated() {
        outdated = true;
        refreshIfOutdated();
    }

    private void refreshIfOutdated() {
        if (refreshing || (!outdated && changedNames.isEmpty())) {
            return;
        }
        refreshing = true;
        long startNanos = Time.SYSTEM.nanoseconds();
        boolean all = outdated;
        List<String> names = changedNames.stream()
                .limit(all ? Long.MAX_VALUE : NAMES_PER_REFRESH_MAX)
                .toList();
        names.forEach(changedNames::remove);
        outdated = false;
        (all ? catalog.all() : find(names))
                .thenComposeAsync(
                        topics -> findRemoved(
                                        topics,
                                        all ? image.topics().topicsById().values() : known(names))
                                .thenCompose(removed -> update(removed, topics)),
                        executor)
                .whenCompleteAsync(
                        (updated, failure) -> onRefreshed(Time.SYSTEM.nanoseconds() - startNanos, failure), executor);
    }

    private CompletableFuture<Void> update(List<Uuid> removed, List<Topic> topics) {
        return (removed.isEmpty() ? CompletableFuture.completedFuture(false) : catalog.isRestoring())
                .thenAcceptAsync(
                        restoring -> {
                            // Removals are a delta of their own, because a renamed topic is added with the same id.
                            remove(removed, restoring);
                            add(topics);
                        },
                        executor);
    }

    /** Omits the topics that do not exist. */
    private CompletableFuture<List<Topic>> find(List<String> names) {
        List<CompletableFuture<Optional<Topic>>> reads = names.stream()
                .map(name -> catalog.topic(name)
                        .thenApply(Optional::of)
                        .exceptionallyCompose(Futures.on(
                                StreamException.NotFound.class,
                                missing -> CompletableFuture.completedFuture(Optional.empty()))))
                .toList();
        return Futures.all(reads)
                .thenApply(all -> all.stream().flatMap(Optional::stream).toList());
    }

    private List<TopicImage> known(List<String> names) {
        return names.stream()
                .map(image.topics()::getTopic)
                .filter(Objects::nonNull)
                .toList();
    }

    private void onRefreshed(long elapsedNanos, @Nullable Throwable failure) {
        long pauseNanos =
                Math.max(PAUSE_MIN.toNanos(), Math.min(PAUSE_FACTOR * elapsedNanos, REFRESH_INTERVAL.toNanos()));
        if (failure == null) {
            complete.complete(null);
        } else {
            if (!failing) {
                LOG.warn(
                        "cannot list the topics for Kafka's consumer groups; retrying: {}",
                        Futures.cause(failure).toString());
            }
            outdated = true;
            pauseNanos = RETRY_BACKOFF.toNanos();
        }
        failing = failure != null;
        Runnable resume = () -> {
            refreshing = false;
            refreshIfOutdated();
        };
        executor.schedule(Duration.ofNanos(pauseNanos), resume);
    }

    /**
     * Returns the ids of the topics in the image that no longer exist under their name. A removal deletes offsets, so
     * absence from the listing is not enough: a listing also omits new topics, and those with unreadable metadata.
     */
    private CompletableFuture<List<Uuid>> findRemoved(List<Topic> listed, Collection<TopicImage> candidates) {
        Map<Uuid, String> names = new HashMap<>();
        listed.forEach(topic -> names.put(topic.id(), topic.name()));
        Map<Uuid, CompletableFuture<Boolean>> checks = new HashMap<>();
        // A renamed topic can be found under its new name before its old name is reported.
        Set<TopicImage> checked = new HashSet<>(candidates);
        listed.stream()
                .map(topic -> image.topics().getTopic(topic.id()))
                .filter(Objects::nonNull)
                .forEach(checked::add);
        for (TopicImage known : checked) {
            if (!known.name().equals(names.get(known.id()))) {
                catalog.invalidate(known.name());
                checks.put(
                        known.id(),
                        catalog.topic(known.name())
                                .handle((topic, failure) -> failure == null
                                        ? !topic.id().equals(known.id())
                                        : Futures.cause(failure) instanceof StreamException.NotFound));
            }
        }
        return CompletableFuture.allOf(checks.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> checks.entrySet().stream()
                        .filter(check -> check.getValue().join())
                        .map(Map.Entry::getKey)
                        .toList());
    }

    /**
     * Removes topics from the image. During a restore, a topic may get its name back, so the coordinator is given an
     * empty delta, which makes it keep the topic's offsets.
     */
    private void remove(List<Uuid> ids, boolean restoring) {
        MetadataDelta delta = newDelta();
        ids.forEach(id -> delta.replay(new RemoveTopicRecord().setTopicId(id)));
        publish(delta, restoring ? newDelta() : delta);
    }

    /** Adds topics and partitions. A topic whose name or id is taken is skipped until the other topic is removed. */
    private void add(List<Topic> topics) {
        MetadataDelta delta = newDelta();
        Set<Uuid> seen = new HashSet<>();
        for (Topic topic : topics) {
            TopicImage known = image.topics().getTopic(topic.id());
            if (!seen.add(topic.id()) || !Objects.equals(known, image.topics().getTopic(topic.name()))) {
                continue;
            }
            if (known == null) {
                delta.replay(new TopicRecord().setTopicId(topic.id()).setName(topic.name()));
            }
            int knownPartitions = known == null ? 0 : known.partitions().size();
            for (int index = knownPartitions; index < topic.partitions().size(); index++) {
                delta.replay(new PartitionRecord().setTopicId(topic.id()).setPartitionId(index));
            }
        }
        publish(delta, delta);
    }

    private MetadataDelta newDelta() {
        return new MetadataDelta.Builder().setImage(image).build();
    }

    private void publish(MetadataDelta delta, MetadataDelta reported) {
        if (delta.topicsDelta() == null && image.offset() >= 0) {
            return;
        }
        // A group stores the image version at which its patterns were resolved, and the next coordinator compares it
        // with its own version. Versions therefore follow the wall clock. Skew only delays a pattern's resolution.
        long now = Time.SYSTEM.milliseconds();
        MetadataImage next = delta.apply(new MetadataProvenance(Math.max(image.offset() + 1, now), 0, now, true));
        coordinator.accept(reported, next);
        image = next;
    }
}
