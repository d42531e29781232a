package io.daybook.proxy.console;

import com.linecorp.armeria.common.QueryParams;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.namespace.summary.ConsumerLag;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.proxy.console.ConsoleResponses.ConsumerList;
import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.StreamDetails;
import io.daybook.proxy.console.ConsoleResponses.StreamList;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.StreamStatus;
import io.daybook.proxy.console.ConsoleResponses.StreamTotals;
import io.daybook.proxy.console.ConsoleResponses.TopicDetails;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the lists of streams and consumers, and the details of one stream or topic. A list is sorted by the last known
 * values, and only the streams of the requested page are read again. Confined to its loop.
 */
final class StreamPages {
    private static final Logger LOG = LoggerFactory.getLogger(StreamPages.class);

    /** How long a request waits for each kind of read before it responds with the last known values. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(3);

    /** The number of consumers of a stream for which the oldest unread record is read. */
    private static final int TIMED_CONSUMERS_MAX = 16;

    private static final Map<String, Comparator<StreamRow>> STREAM_COLUMNS = Map.of(
            "name", Comparator.comparing(StreamRow::name),
            "records", byStatus(StreamStatus::records),
            "bytes", byStatus(StreamStatus::bytes),
            "rate", Comparator.comparingDouble(row -> Objects.requireNonNullElse(row.recordsPerSecond(), -1.0)),
            "consumers", byStatus(StreamStatus::consumers),
            "lag", byStatus(StreamStatus::lag));

    private static final Map<String, Comparator<ConsumerRow>> CONSUMER_COLUMNS = Map.of(
            "name", Comparator.comparing(ConsumerRow::name),
            "stream", Comparator.comparing(ConsumerRow::stream),
            "lag", Comparator.comparingLong(ConsumerRow::lag),
            "updated", Comparator.comparingLong(ConsumerRow::updated));

    private final Namespace namespace;
    private final StreamTracker tracker;
    private final TopicGrouping grouping;
    private final Loop loop;

    StreamPages(Namespace namespace, StreamTracker tracker, Loop loop) {
        this.namespace = namespace;
        this.tracker = tracker;
        this.grouping = new TopicGrouping(tracker);
        this.loop = loop;
    }

    private static Comparator<StreamRow> byStatus(ToLongFunction<StreamStatus> value) {
        return Comparator.comparingLong(row -> row.status() == null ? -1 : value.applyAsLong(row.status()));
    }

    Promise<StreamList> streams(QueryParams parameters) {
        ListQuery<StreamRow> query = ListQuery.parse(parameters, STREAM_COLUMNS);
        Predicate<StreamRow> hasId = withIds(parameters);
        Supplier<List<StreamRow>> selected = () -> sources(query).stream()
                .filter(query::matches)
                .filter(topic ->
                        topic.partitions().stream().map(TrackedStream::row).anyMatch(hasId))
                .map(TrackedTopic::row)
                .toList();
        return refreshPage(query, selected, StreamRow::name).thenApply(current -> {
            List<StreamRow> rows = selected.get();
            return new StreamList(current, totals(query), rows.size(), query.page(rows));
        });
    }

    /** In a list by topic, a group counts as one consumer of each topic. */
    private StreamTotals totals(ListQuery<?> query) {
        int consumers = sources(query).stream()
                .mapToInt(topic -> topic.consumers().size())
                .sum();
        StreamTotals all = tracker.totals();
        return new StreamTotals(
                all.streams(), all.measured(), all.bytes(), all.recordsPerSecond(), consumers, all.lag());
    }

    private static Predicate<StreamRow> withIds(QueryParams parameters) {
        String text = parameters.get("ids");
        if (text == null) {
            return row -> true;
        }
        Set<String> ids = Arrays.stream(text.split(",", -1))
                .map(id -> StreamId.parse(id).toString())
                .collect(Collectors.toSet());
        return row -> row.status() != null && ids.contains(row.status().id());
    }

    /** Returns the streams, grouped as the query requests. */
    private List<TrackedTopic> sources(ListQuery<?> query) {
        return query.byTopic()
                ? grouping.all()
                : tracker.streams().stream()
                        .map(stream -> new TrackedTopic(List.of(stream)))
                        .toList();
    }

    Promise<ConsumerList> consumers(QueryParams parameters) {
        ListQuery<ConsumerRow> query = ListQuery.parse(parameters, CONSUMER_COLUMNS);
        return refreshPage(query, () -> consumerRows(query), ConsumerRow::stream)
                .thenApply(current -> {
                    List<ConsumerRow> rows = consumerRows(query);
                    return new ConsumerList(current, rows.size(), query.page(rows), tracker.groupsProblem());
                });
    }

    private List<ConsumerRow> consumerRows(ListQuery<ConsumerRow> query) {
        return sources(query).stream()
                .flatMap(topic -> topic.consumers().stream())
                .filter(row -> query.matches(row.name()) || query.matches(row.stream()))
                .toList();
    }

    /** Reads the streams of the requested page again. Completes with false if the metadata store is unavailable. */
    private <T> Promise<Boolean> refreshPage(ListQuery<T> query, Supplier<List<T>> rows, Function<T, String> stream) {
        return updateNames().thenCompose(current -> {
            if (!current) {
                return loop.completed(false);
            }
            List<TrackedStream> undecided = query.byTopic() ? leastRecent(grouping.undecided().stream()) : List.of();
            return awaitBriefly(tracker.readAll(undecided))
                    .thenCompose(grouped -> {
                        List<TrackedStream> shown = query.page(rows.get()).stream()
                                .map(stream)
                                .distinct()
                                .map(tracker::track)
                                .toList();
                        return awaitBriefly(tracker.refresh(query.byTopic() ? withPartitions(shown) : shown));
                    })
                    .thenApply(refreshed -> true);
        });
    }

    private List<TrackedStream> withPartitions(List<TrackedStream> shown) {
        List<TrackedStream> all = new ArrayList<>(shown);
        all.addAll(leastRecent(shown.stream()
                .flatMap(first -> grouping.topicOf(first).partitions().stream().skip(1))));
        return all;
    }

    /** A page of large topics has too many partitions for one request, so successive requests read them in turn. */
    private static List<TrackedStream> leastRecent(Stream<TrackedStream> streams) {
        return streams.sorted(Comparator.comparingLong(TrackedStream::readMillis))
                .limit(Topics.PARTITIONS_MAX)
                .toList();
    }

    /** Completes with whether the names are current. During an outage, the lists show the last known streams. */
    private Promise<Boolean> updateNames() {
        return Async.withTimeout(loop, REFRESH_TIMEOUT, "listing the streams", tracker.updateNames())
                .handle((done, failure) -> {
                    if (failure != null) {
                        LOG.debug("cannot list the streams for the console", failure);
                    }
                    return failure == null;
                });
    }

    /** Slow reads continue in the background. */
    private Promise<Void> awaitBriefly(Promise<Void> reads) {
        return Async.withTimeout(loop, REFRESH_TIMEOUT, "reading the streams", reads)
                .recover(TimeoutException.class, timeout -> null);
    }

    /**
     * Reads one topic. Fails with {@code NotFound} if it does not exist.
     *
     * @param group the Kafka consumer group whose offset in each partition is wanted, or null
     */
    Promise<TopicDetails> topic(String name, @Nullable String group) {
        return loop.adopt(namespace.open(name)).thenCompose(exists -> {
            TrackedStream first = tracker.track(name);
            List<String> known = grouping.topicOf(first).partitions().stream()
                    .map(TrackedStream::name)
                    .toList();
            return loop.<Void>adopt(namespace.cache().markActive(known))
                    .thenCompose(marked -> awaitBriefly(tracker.readAll(List.of(first))))
                    .thenCompose(counted ->
                            awaitBriefly(tracker.refresh(leastRecent(grouping.topicOf(first).partitions().stream()))))
                    .thenApply(refreshed -> topicDetails(grouping.topicOf(first), group));
        });
    }

    private TopicDetails topicDetails(TrackedTopic topic, @Nullable String group) {
        return new TopicDetails(
                topic.row(),
                IntStream.range(0, topic.partitions().size())
                        .mapToObj(index -> topic.partitions().get(index).partitionRow(index, group))
                        .toList(),
                topic.consumers(),
                tracker.groupsProblem());
    }

    /** Reads one stream. Fails with {@code Deleted} if no stream has the id. */
    Promise<StreamDetails> details(StreamId id) {
        return loop.adopt(namespace.find(id))
                .thenCompose(stream -> tracker.summarize(stream).thenCompose(summary -> {
                    TrackedStream tracked = tracker.track(stream.name());
                    tracker.update(tracked, summary);
                    return withOldestUnread(stream, summary.consumers())
                            .thenApply(rows ->
                                    new StreamDetails(tracked.row(), rows, tracked.history(), tracker.groupsProblem()));
                }));
    }

    /** Returns the consumers, largest lag first. */
    private Promise<List<ConsumerRow>> withOldestUnread(LogStream stream, List<ConsumerLag> consumers) {
        List<ConsumerLag> sorted = consumers.stream()
                .sorted(Comparator.comparingLong(ConsumerLag::records).reversed())
                .toList();
        int timed = Math.min(TIMED_CONSUMERS_MAX, sorted.size());
        return Async.map(
                        loop,
                        sorted.subList(0, timed),
                        TIMED_CONSUMERS_MAX,
                        consumer -> withOldestUnread(stream, consumer))
                .thenApply(first -> {
                    List<ConsumerRow> rows = new ArrayList<>(first);
                    sorted.stream()
                            .skip(timed)
                            .forEach(consumer -> rows.add(TrackedStream.row(stream.name(), consumer)));
                    return rows;
                });
    }

    /** The lag in records is still useful if the record cannot be read, so such a failure only omits the time. */
    private Promise<ConsumerRow> withOldestUnread(LogStream stream, ConsumerLag consumer) {
        ConsumerRow row = TrackedStream.row(stream.name(), consumer);
        var read = StreamSummary.oldestUnreadMillis(stream, consumer);
        return Async.withTimeout(loop, REFRESH_TIMEOUT, "reading the oldest unread record", read)
                .thenApply(millis -> millis.isPresent() ? row.withOldestUnread(millis.getAsLong()) : row)
                .recover(Exception.class, failure -> {
                    LOG.debug("cannot read the next record of consumer '{}' of {}", consumer.name(), stream, failure);
                    return row;
                });
    }
}
