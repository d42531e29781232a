package io.daybook.proxy.console;

import com.linecorp.armeria.common.QueryParams;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.ConsumerLag;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.proxy.console.ConsoleResponses.ConsumerList;
import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.StreamDetails;
import io.daybook.proxy.console.ConsoleResponses.StreamList;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.StreamStatus;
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
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the lists of streams and consumers, and the details of one stream. A list is sorted by the last known values,
 * and only the streams of the requested page are read again. Confined to its loop.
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
    private final Loop loop;

    StreamPages(Namespace namespace, StreamTracker tracker, Loop loop) {
        this.namespace = namespace;
        this.tracker = tracker;
        this.loop = loop;
    }

    private static Comparator<StreamRow> byStatus(ToLongFunction<StreamStatus> value) {
        return Comparator.comparingLong(row -> row.status() == null ? -1 : value.applyAsLong(row.status()));
    }

    Promise<StreamList> streams(QueryParams parameters) {
        ListQuery<StreamRow> query = ListQuery.parse(parameters, STREAM_COLUMNS);
        Predicate<StreamRow> selected = withIds(parameters).and(row -> query.matches(row.name()));
        return updateNames()
                .thenCompose(current -> refresh(
                                current,
                                query.page(streamRows(selected)).stream()
                                        .map(StreamRow::name)
                                        .toList())
                        .thenApply(refreshed -> {
                            List<StreamRow> rows = streamRows(selected);
                            return new StreamList(current, tracker.totals(), rows.size(), query.page(rows));
                        }));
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

    private List<StreamRow> streamRows(Predicate<StreamRow> selected) {
        return tracker.streams().stream()
                .map(TrackedStream::row)
                .filter(selected)
                .toList();
    }

    Promise<ConsumerList> consumers(QueryParams parameters) {
        ListQuery<ConsumerRow> query = ListQuery.parse(parameters, CONSUMER_COLUMNS);
        return updateNames()
                .thenCompose(current -> refresh(
                                current,
                                query.page(consumerRows(query)).stream()
                                        .map(ConsumerRow::stream)
                                        .distinct()
                                        .toList())
                        .thenApply(refreshed -> {
                            List<ConsumerRow> rows = consumerRows(query);
                            return new ConsumerList(current, rows.size(), query.page(rows), tracker.groupsProblem());
                        }));
    }

    private List<ConsumerRow> consumerRows(ListQuery<ConsumerRow> query) {
        return tracker.streams().stream()
                .flatMap(stream -> stream.consumers().stream())
                .filter(row -> query.matches(row.name()) || query.matches(row.stream()))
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

    /** Reads the streams again if the metadata store is {@code available}. Slow reads continue in the background. */
    private Promise<Void> refresh(boolean available, List<String> names) {
        if (!available) {
            return loop.completed(null);
        }
        Promise<Void> reads = tracker.refresh(names.stream().map(tracker::track).toList());
        return Async.withTimeout(loop, REFRESH_TIMEOUT, "reading the streams", reads)
                .recover(TimeoutException.class, timeout -> null);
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
