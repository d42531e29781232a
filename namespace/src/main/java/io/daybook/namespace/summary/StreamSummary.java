package io.daybook.namespace.summary;

import io.daybook.base.Internal;
import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.namespace.MetadataCache;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The size of a stream and the lag of its consumers at one moment. A summary is read from the metadata and the bookies,
 * so it needs no owner and does not disturb one. Futures complete on an I/O thread, and fail like those of
 * {@link LogStream}.
 *
 * @param info the offsets, settings, owner and segments; the tail includes the confirmed records of an open segment
 * @param cursors the cursors, sorted by name
 * @param groups the Kafka consumer groups that consume the stream's topic, sorted by name
 */
public record StreamSummary(StreamInfo info, List<CursorLag> cursors, List<GroupLag> groups) {
    private static final ReaderOptions SKIPPING_GAPS = ReaderOptions.skipping(Gap.Reason.values());
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    public StreamSummary {
        cursors = List.copyOf(cursors);
        groups = List.copyOf(groups);
    }

    /**
     * Reads the summary of a stream, without Kafka consumer groups.
     *
     * @param stream the stream, from a direct client or a proxy client
     * @param clock decides whether the lease of a cursor has expired
     * @return a future with the summary. It fails with {@code NotFound} or {@code Deleted} if the stream is gone.
     */
    public static CompletableFuture<StreamSummary> of(LogStream stream, Clock clock) {
        return of(stream, ConsumerGroups.EMPTY, clock);
    }

    /**
     * Reads the summary of a stream, including the lag of Kafka consumer groups.
     *
     * @param stream the stream, from a direct client or a proxy client
     * @param groups the groups of the stream's namespace
     * @param clock decides whether the lease of a cursor has expired
     * @return a future with the summary. It fails with {@code NotFound} or {@code Deleted} if the stream is gone.
     */
    public static CompletableFuture<StreamSummary> of(LogStream stream, ConsumerGroups groups, Clock clock) {
        long startMillis = clock.millis();
        // The cursors are read first, so that the tail is at least as recent as their offsets.
        return Futures.own(stream.cursors()
                .thenCompose(cursors ->
                        stream.describe().thenApply(info -> of(stream.name(), info, cursors, groups, startMillis))));
    }

    private static StreamSummary of(
            String name, StreamInfo info, List<CursorInfo> cursors, ConsumerGroups groups, long nowMillis) {
        return new StreamSummary(
                info,
                cursors.stream()
                        .map(cursor -> CursorLag.of(cursor, info, nowMillis))
                        .toList(),
                groups.offsetsIn(info, name).stream()
                        .map(position -> GroupLag.of(position, info))
                        .toList());
    }

    /**
     * Returns the summary of a stream from a proxy's cache. Its info has no owner, and its only real segments are the
     * accepted losses.
     *
     * @hidden
     */
    @Internal
    public static CompletableFuture<StreamSummary> cached(
            MetadataCache cache, String name, ConsumerGroups groups, Clock clock) {
        long startMillis = clock.millis();
        return cache.figures(name)
                .thenApply(figures -> of(name, figures.info(), figures.cursors(), groups, startMillis));
    }

    /**
     * Finds the timestamp of the oldest record that a consumer has not read and that still exists. The age of that
     * record is the consumer's lag in time. This opens a reader, which costs more than a summary. For a record that is
     * only in the archive, a direct client estimates the timestamp from the metadata instead.
     *
     * @param stream the stream of the consumer
     * @param consumer a consumer from a summary of {@code stream}
     * @return a future with the timestamp in milliseconds since the epoch. It is empty if there is no such record, or
     *     if the record does not arrive within 10 s.
     */
    public static CompletableFuture<OptionalLong> oldestUnreadMillis(LogStream stream, ConsumerLag consumer) {
        if (consumer.records() <= consumer.truncated()) {
            return CompletableFuture.completedFuture(OptionalLong.empty());
        }
        // This is before the head if an accepted loss has been truncated. Both lookups then start at the head.
        long offset = consumer.offset() + consumer.truncated();
        CompletableFuture<OptionalLong> estimate = stream instanceof EvictedTimes evicted
                ? evicted.estimateTimestamp(offset)
                : CompletableFuture.completedFuture(OptionalLong.empty());
        return Futures.own(
                estimate.thenCompose(millis -> millis.isPresent() ? estimate : readTimestamp(stream, offset)));
    }

    /**
     * Reads the timestamp of the first record from {@code offset} on. Empty if it does not arrive within 10 s.
     *
     * @hidden
     */
    @Internal
    public static CompletableFuture<OptionalLong> readTimestamp(LogStream stream, long offset) {
        return stream.openReader(StartPosition.offsetIn(stream.id(), offset), SKIPPING_GAPS)
                .thenCompose(reader -> readFirst(stream, reader).whenComplete((records, failure) -> reader.close()))
                .thenApply(StreamSummary::firstTimestamp);
    }

    /** Reads on after a result that has only gaps, unless they reach the tail. */
    private static CompletableFuture<Records> readFirst(LogStream stream, StreamReader reader) {
        return reader.next(1, 1, READ_TIMEOUT)
                .thenCompose(records -> !records.isEmpty() || records.gaps().isEmpty()
                        ? CompletableFuture.completedFuture(records)
                        : stream.tail()
                                .thenCompose(tail -> reader.offset() < tail
                                        ? readFirst(stream, reader)
                                        : CompletableFuture.completedFuture(records)));
    }

    private static OptionalLong firstTimestamp(Records records) {
        return records.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(records.records().get(0).timestamp());
    }

    /**
     * Returns the stored size of one replica, after compression. It includes the open segment, and the truncated part
     * of the oldest segment.
     */
    public long bytes() {
        return info.segments().stream().mapToLong(StreamInfo.Segment::bytes).sum();
    }

    /** Returns the cursors and then the groups. A cursor that is the copy of a listed group's offset is omitted. */
    public List<ConsumerLag> consumers() {
        Set<String> copies = new TreeSet<>();
        groups.stream()
                .filter(group -> group.position().isCommitted())
                .forEach(group -> copies.add(GroupOffset.CURSOR_PREFIX + group.name()));
        return Stream.<ConsumerLag>concat(
                        cursors.stream().filter(cursor -> !copies.contains(cursor.name())), groups.stream())
                .toList();
    }

    /** Returns the largest lag of a consumer in records, or 0 if the stream has no consumers. */
    public long lagMax() {
        return consumers().stream().mapToLong(ConsumerLag::records).max().orElse(0);
    }
}
