package io.daybook.proxy.kafka.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the topics of the namespace. The absence of a topic is not cached, so a topic that was created through another
 * proxy is found immediately. If the namespace reports all changes, a topic is read again only after a change of its
 * name, configuration or partition count, and any other change rereads only the affected partition. Without such
 * reports, cached topics expire. While the metadata store is disconnected, the last known state is returned
 * immediately.
 *
 * <p>Thread safety: thread-safe, except that events and background reads are confined to the loop.
 */
final class CachingTopicCatalog implements TopicCatalog, MetadataCache.Listener {
    /** The maximum age of a topic that is requested by name or id. */
    static final Duration MAX_AGE = Duration.ofSeconds(1);

    /** The maximum age of a topic in a list of all topics. */
    static final Duration LIST_MAX_AGE = Duration.ofSeconds(30);

    /** How many topics one request reads concurrently. */
    static final int READ_PARALLELISM = 32;

    private static final Logger LOG = LoggerFactory.getLogger(CachingTopicCatalog.class);

    /** A topic with one partition takes about 1 KiB. */
    private static final long TOPICS_MAX = Runtime.getRuntime().maxMemory() / (8 << 10);

    private static final Duration NO_MAX_AGE = Duration.ofDays(3_650);

    private final Topics store;
    private final MetadataCache events;
    private final Loop loop;
    private final Cache<String, RefreshingValue<Topic>> topics;
    private final Cache<Uuid, String> namesById;
    private final RefreshingValue<List<String>> names;
    private final AtomicLong changes = new AtomicLong();
    private final List<Runnable> callbacks = new CopyOnWriteArrayList<>();

    private final List<Consumer<String>> topicCallbacks = new CopyOnWriteArrayList<>();
    private final List<Consumer<Topic.Partition>> partitionCallbacks = new CopyOnWriteArrayList<>();
    private final Map<StreamId, Place> partitions = new ConcurrentHashMap<>();

    /** For each topic read in flight, the streams that have changed since it began. They may be its partitions. */
    private final Map<Object, Set<StreamId>> changedDuringReads = new ConcurrentHashMap<>();

    private final TopicReadPacer pacer;
    private final SharedRequest<List<Topic>> listings;

    private volatile boolean connected = true;
    private boolean listedOnce;

    /** A partition of a cached topic. */
    private record Place(String topic, int index) {}

    /** @param events the source of the events that this catalog receives as a listener */
    CachingTopicCatalog(Topics store, MetadataCache events, Loop loop) {
        this.events = events;
        this.store = store;
        this.loop = loop;
        this.pacer = new TopicReadPacer(loop);
        this.listings = new SharedRequest<>(this::list, loop);
        this.topics = cacheBuilder(loop)
                .<String, RefreshingValue<Topic>>removalListener(
                        (name, value, cause) -> forgetPartitions(value == null ? null : value.peek()))
                .build();
        this.namesById = cacheBuilder(loop).build();
        this.names = new RefreshingValue<>(store::names, () -> callbacks.forEach(Runnable::run), loop);
    }

    private static Caffeine<Object, Object> cacheBuilder(Loop loop) {
        return Caches.builder(loop.clock()).maximumSize(TOPICS_MAX);
    }

    @Override
    public boolean reportsAllChanges() {
        return events.reportsAllChanges();
    }

    private Duration effective(Duration maxAge) {
        return reportsAllChanges() ? NO_MAX_AGE : maxAge;
    }

    private void forgetPartitions(@Nullable Topic topic) {
        if (topic != null) {
            topic.partitions()
                    .forEach(each ->
                            partitions.remove(each.stream().id().orElseThrow(), new Place(topic.name(), each.index())));
        }
    }

    @Override
    public CompletableFuture<Topic> topic(String name) {
        return topic(name, MAX_AGE);
    }

    /** Returns a topic as it was at most {@code maxAge} ago, unless the metadata store is unavailable. */
    CompletableFuture<Topic> topic(String name, Duration maxAge) {
        RefreshingValue<Topic> cached = topics.getIfPresent(name);
        if (cached == null) {
            try {
                Topics.checkName(name);
            } catch (StreamException.Invalid invalid) {
                return CompletableFuture.failedFuture(invalid);
            }
            cached =
                    topics.get(name, absent -> new RefreshingValue<>(() -> read(name), () -> reportChange(name), loop));
        }
        return get(cached, maxAge);
    }

    /** Returns the last known value while disconnected. {@link #onUnknownChanges} notifies callers afterwards. */
    private <T> CompletableFuture<T> get(RefreshingValue<T> cached, Duration maxAge) {
        T last = connected ? null : cached.peek();
        return last != null ? CompletableFuture.completedFuture(last) : cached.get(effective(maxAge), changes.get());
    }

    void onConnectionChanged(boolean next) {
        connected = next;
        pacer.onConnectionChanged(next);
        if (!next) {
            onOutage();
        }
    }

    /** Shortens the wait for reads, so that a store that is slow while all processes reconnect stalls no client. */
    private void onOutage() {
        topics.asMap().values().forEach(RefreshingValue::onOutage);
    }

    boolean isBackgroundPaused() {
        return pacer.isPaused();
    }

    /** Returns a topic for which no client waits. If it must be read, the {@link TopicReadPacer} decides when. */
    CompletableFuture<Topic> topicInBackground(String name, Duration maxAge) {
        if (reportsAllChanges() && peek(name) != null && !isInvalidated(name)) {
            return topic(name, maxAge);
        }
        return pacer.awaitPermit()
                .thenCompose(turn -> loop.<Topic>adopt(topic(name, maxAge)))
                .whenComplete((topic, failure) ->
                        pacer.onRead(failure == null ? topic.partitions().size() : 1))
                .thenCompose(topic -> endOfRead(name).thenApply(ended -> topic));
    }

    /** Waits for a topic's read in flight. A slow read outlasts its lookup, so background reads would pile up. */
    private Promise<Void> endOfRead(String name) {
        RefreshingValue<Topic> cached = topics.policy().getIfPresentQuietly(name);
        if (cached == null) {
            return loop.completed(null);
        }
        Promise<Void> ended = loop.promise();
        cached.afterRead(() -> ended.complete(null));
        return ended;
    }

    /** Returns whether a topic is cached, or can be added without displacing another. */
    boolean hasSpaceFor(String name) {
        return partitions.size() < TOPICS_MAX || topics.policy().getIfPresentQuietly(name) != null;
    }

    /** Returns whether a topic is cached, but has changed since it was read. */
    boolean isInvalidated(String name) {
        RefreshingValue<Topic> cached = topics.policy().getIfPresentQuietly(name);
        return cached != null && !cached.isValid(changes.get());
    }

    /** Returns the name of the cached topic to which a stream belongs. */
    Optional<String> topicOf(StreamId id) {
        return Optional.ofNullable(partitions.get(id)).map(Place::topic);
    }

    /** Returns the topic to which a stream may belong. Partition 0 is named {@code topic}, others {@code topic/N}. */
    static Optional<String> topicOf(String stream) {
        return Optional.of(stream.split("/", 2)[0]).filter(Topics::isValidName);
    }

    private CompletableFuture<Topic> read(String name) {
        Object read = new Object();
        Set<StreamId> changed = ConcurrentHashMap.newKeySet();
        changedDuringReads.put(read, changed);
        return store.find(name)
                .thenApply(CachingTopicCatalog::toTopic)
                .thenApply(topic -> {
                    namesById.put(topic.id(), name);
                    Topic before = peek(name);
                    forgetPartitions(before);
                    if (before != null
                            && (!before.id().equals(topic.id())
                                    || before.partitions().size()
                                            != topic.partitions().size())) {
                        // A listing may have returned the earlier state.
                        reportChange(name);
                    }
                    for (Topic.Partition each : topic.partitions()) {
                        StreamId id = each.stream().id().orElseThrow();
                        partitions.put(id, new Place(name, each.index()));
                        if (before != null
                                && each.index() >= before.partitions().size()) {
                            partitionCallbacks.forEach(callback -> callback.accept(each));
                        }
                        if (changed.contains(id)) {
                            onStreamChanged(id);
                        }
                    }
                    return topic;
                })
                .whenComplete((topic, failure) -> changedDuringReads.remove(read))
                .exceptionallyCompose(failure -> {
                    if (!isMissing(failure)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    topics.invalidate(name);
                    throw new StreamException.NotFound(
                            "there is no topic '%s'; check the name, or create it first".formatted(name));
                });
    }

    private static Topic toTopic(TopicInfo info) {
        return new Topic(
                info.name(),
                Topic.idOf(info.id()),
                info.config().effective(),
                info.partitions().stream()
                        .map(partition -> toPartition(
                                partition.index(), StreamRef.of(partition.stream(), partition.id()), partition.owner()))
                        .toList(),
                info.config());
    }

    private static Topic.Partition toPartition(int index, StreamRef stream, @Nullable StreamOwner owner) {
        return owner == null
                ? new Topic.Partition(index, stream, "")
                : new Topic.Partition(index, stream, owner.address(), owner.instanceId());
    }

    /** Returns the last known state of a topic, however old, or null. */
    @Nullable
    Topic peek(String name) {
        RefreshingValue<Topic> cached = topics.getIfPresent(name);
        return cached == null ? null : cached.peek();
    }

    @Override
    public CompletableFuture<Topic> topic(Uuid id) {
        StreamId stream = Topic.streamOf(id);
        if (stream == null) {
            return CompletableFuture.failedFuture(unknownId(id));
        }
        String known = namesById.getIfPresent(id);
        // The stream can have another name by now.
        CompletableFuture<Topic> found = known == null
                ? find(id, stream)
                : topicWithId(known, id)
                        .exceptionallyCompose(failure ->
                                isMissing(failure) ? find(id, stream) : CompletableFuture.failedFuture(failure));
        return Futures.own(found);
    }

    private CompletableFuture<Topic> find(Uuid id, StreamId stream) {
        // This RefreshingValue is not cached. It only adds its timeout to the read.
        return new RefreshingValue<>(() -> store.find(stream).thenApply(TopicInfo::name), loop)
                .get(MAX_AGE, 0)
                .thenCompose(name -> {
                    invalidate(name);
                    return topicWithId(name, id);
                })
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(isMissing(failure) ? unknownId(id) : failure));
    }

    private CompletableFuture<Topic> topicWithId(String name, Uuid id) {
        return topic(name).thenApply(topic -> {
            if (!topic.id().equals(id)) {
                throw unknownId(id);
            }
            return topic;
        });
    }

    /** Returns the sorted names of all topics. */
    CompletableFuture<List<String>> names() {
        return get(names, LIST_MAX_AGE);
    }

    boolean hasCurrentNames() {
        return names.isValid(changes.get());
    }

    /**
     * Adds and removes names in an outdated list without the cost of a listing. During an outage, a consumer that
     * subscribes to a pattern would otherwise lose the topics that are newer than the list. Must be called on the loop.
     */
    void amendNames(Map<String, Boolean> exists) {
        if (exists.isEmpty() || hasCurrentNames()) {
            return;
        }
        names.update(outdated -> {
            List<String> amended = new ArrayList<>(outdated);
            exists.forEach((name, present) -> {
                int index = Collections.binarySearch(amended, name);
                if (present && index < 0) {
                    amended.add(-index - 1, name);
                } else if (!present && index >= 0) {
                    amended.remove(index);
                }
            });
            return Collections.unmodifiableList(amended);
        });
    }

    @Override
    public CompletableFuture<List<Topic>> all() {
        return Futures.own(Async.on(loop, listings::next));
    }

    private Promise<List<Topic>> list() {
        if (!listedOnce) {
            // The proxy coordinates no group until it has this list, so the rate is not limited.
            return list(READ_PARALLELISM, name -> topic(name, LIST_MAX_AGE))
                    .whenComplete((all, failure) -> listedOnce = failure == null);
        }
        // After a missed rename, the cache has one topic id under two names. In that case, reread the outdated topics.
        return list(TopicReadPacer.PARALLELISM, this::lastKnownOrRead)
                .thenCompose(all -> all.stream().map(Topic::id).distinct().count() == all.size()
                        ? loop.completed(all)
                        : list(TopicReadPacer.PARALLELISM, name -> topicInBackground(name, LIST_MAX_AGE)));
    }

    private Promise<List<Topic>> list(int parallelism, Function<String, CompletableFuture<Topic>> lookup) {
        List<String> last = listedOnce && pacer.isPaused() ? names.peek() : null;
        return loop.<List<String>>adopt(last != null ? CompletableFuture.completedFuture(last) : names())
                .thenCompose(all -> Async.<String, @Nullable Topic>map(
                        loop,
                        all,
                        parallelism,
                        name -> lookup.apply(name).exceptionallyCompose(failure -> omitUnlessRetriable(name, failure))))
                .thenApply(found -> found.stream().filter(Objects::nonNull).toList());
    }

    /** Returns even an outdated topic if the {@link TopicPrefetcher} is sure to refresh it, and otherwise reads it. */
    private CompletableFuture<Topic> lastKnownOrRead(String name) {
        Topic last = reportsAllChanges() && partitions.size() < TOPICS_MAX ? peek(name) : null;
        return last != null ? CompletableFuture.completedFuture(last) : topicInBackground(name, LIST_MAX_AGE);
    }

    /** Omits a topic that was deleted after the listing, or is damaged. One such topic must not hide all others. */
    private static CompletableFuture<Topic> omitUnlessRetriable(String name, Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof StreamException.Corrupt || failure instanceof StreamException.Unsupported) {
            LOG.warn("omitting topic {} from the list of topics: {}", name, failure.getMessage());
        } else if (!isMissing(failure)) {
            return CompletableFuture.failedFuture(failure);
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Boolean> isRestoring() {
        return checkRestore(store::isRestoring);
    }

    @Override
    public CompletableFuture<Boolean> keepsName(Uuid id) {
        return checkRestore(() -> store.keepsName(Objects.requireNonNull(Topic.streamOf(id))));
    }

    private CompletableFuture<Boolean> checkRestore(Supplier<CompletableFuture<Boolean>> check) {
        // Fail fast, because the connection's later requests, such as heartbeats, wait behind this one.
        return connected
                ? Async.withTimeout(loop, RefreshingValue.READ_TIMEOUT, "checking for a restore", check.get())
                : CompletableFuture.failedFuture(
                        StreamException.Unavailable.notApplied("the metadata store is disconnected"));
    }

    @Override
    public void invalidate(String name) {
        RefreshingValue<Topic> cached = topics.getIfPresent(name);
        if (cached != null) {
            cached.invalidate();
        }
    }

    /** Makes the next request for each topic read the metadata store. */
    void invalidateAll() {
        changes.incrementAndGet();
    }

    /** Reports that streams may have been created, renamed or deleted. */
    void onNamesChanged() {
        invalidateAll();
        pacer.resumed().thenRun(() -> callbacks.forEach(Runnable::run));
    }

    @Override
    public void onUnknownChanges() {
        if (reportsAllChanges()) {
            // The watches have resumed after an outage, so the store may be slow while all processes reconnect.
            onOutage();
        }
        onNamesChanged();
    }

    @Override
    public void onNameChanged(String stream) {
        topicOf(stream).ifPresent(name -> {
            invalidate(name);
            names.invalidate();
            reportChange(name);
        });
    }

    private void reportChange(String name) {
        topicCallbacks.forEach(callback -> callback.accept(name));
    }

    @Override
    public void onStreamChanged(StreamId id) {
        changedDuringReads.values().forEach(changed -> changed.add(id));
        Place place = partitions.get(id);
        RefreshingValue<Topic> cached = place == null ? null : topics.policy().getIfPresentQuietly(place.topic());
        if (place == null || cached == null) {
            return;
        }
        Topic known = cached.peek();
        // Every plain stream is a one-partition topic, so leave rereading those to a client or the TopicPrefetcher.
        if (place.index() == 0 && (known == null || known.partitions().size() == 1)) {
            cached.invalidate();
            return;
        }
        if (place.index() == 0) {
            cached.afterRead(() -> rereadFirstPartition(cached, place.topic(), id));
            return;
        }
        cached.afterRead(() -> events.owner(Topics.streamName(place.topic(), place.index()), id)
                .whenComplete((owner, failure) -> {
                    if (failure != null) {
                        cached.invalidate();
                    } else {
                        cached.update(topic -> withOwner(topic, place.index(), id, owner.orElse(null)));
                    }
                }));
    }

    private void rereadFirstPartition(RefreshingValue<Topic> cached, String name, StreamId id) {
        store.findFirstPartition(name, id).whenComplete((first, failure) -> {
            Topic known = cached.peek();
            if (failure != null
                    || known == null
                    || first.partitionCount() != known.partitions().size()
                    || !first.config().equals(known.settings())) {
                cached.invalidate();
            } else {
                StreamOwner owner = first.owner();
                cached.update(topic -> withOwner(topic, 0, id, owner));
            }
        });
    }

    private static Topic withOwner(Topic topic, int index, StreamId id, @Nullable StreamOwner owner) {
        Topic.Partition before = topic.partition(index);
        if (before == null
                || !before.stream().id().orElseThrow().equals(id)
                || before.equals(toPartition(index, before.stream(), owner))) {
            return topic;
        }
        List<Topic.Partition> all = new ArrayList<>(topic.partitions());
        all.set(index, toPartition(index, before.stream(), owner));
        return new Topic(topic.name(), topic.id(), topic.config(), Collections.unmodifiableList(all), topic.settings());
    }

    @Override
    public void onTopicChange(Consumer<String> callback) {
        topicCallbacks.add(callback);
    }

    @Override
    public void onPartitionAdded(Consumer<Topic.Partition> callback) {
        partitionCallbacks.add(callback);
    }

    @Override
    public void onChange(Runnable callback) {
        callbacks.add(callback);
    }

    static boolean isMissing(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        return failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted;
    }

    private static StreamException unknownId(Uuid id) {
        return new StreamException.NotFound("there is no topic with the id %s; look its name up again".formatted(id));
    }
}
