package io.daybook.proxy.console;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.proxy.console.ConsoleResponses.StreamStatus;
import io.daybook.proxy.console.ConsoleResponses.StreamTotals;
import io.daybook.proxy.console.TrackedStream.ListingTime;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest state and the history of every stream of a namespace. It reads them from the cluster, so it also
 * covers streams that are written through other proxies or directly. Confined to its loop.
 *
 * <p>The pause between scans grows with the number of streams. This bounds both the load on the metadata store and the
 * total number of samples, which stays below 3,600 times {@link #STREAMS_PER_SECOND} plus one for each stream.
 * A large namespace is tracked only for an hour after the console was last used.
 */
final class StreamTracker {
    private static final Duration SCAN_INTERVAL_MIN = Duration.ofSeconds(10);
    private static final int STREAMS_PER_SECOND = 25;
    private static final int UNVIEWED_STREAMS_MAX = 2_000;
    private static final int LISTED_STREAMS_MAX = 20;
    private static final Duration VIEW_LIFETIME = Duration.ofHours(1);
    private static final int READS_IN_FLIGHT_MAX = 8;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    /** A request uses the state of a stream without reading it again if the state is newer than this. */
    private static final Duration STATE_TTL = Duration.ofSeconds(2);

    private final Namespace namespace;
    private final RecentGroups groups;
    private final int unviewedStreamsMax;
    private final Loop loop;
    private final SortedMap<String, TrackedStream> streams = new TreeMap<>();
    private final Map<String, Promise<Void>> readsInFlight = new HashMap<>();

    private @Nullable Promise<Void> listing;
    private @Nullable ListingTime lastScan;
    private boolean lastScanSucceeded;
    private Deadline viewedUntil;

    // Until then, the namespace is assumed to be too large to track without a viewer.
    private Deadline largeUntil;

    StreamTracker(Namespace namespace, GroupSource groups, Loop loop) {
        this(namespace, groups, UNVIEWED_STREAMS_MAX, loop);
    }

    StreamTracker(Namespace namespace, GroupSource groups, int unviewedStreamsMax, Loop loop) {
        this.unviewedStreamsMax = unviewedStreamsMax;
        this.namespace = namespace;
        this.groups = new RecentGroups(groups, loop);
        this.loop = loop;
        this.viewedUntil = Deadline.after(loop.clock(), Duration.ZERO);
        this.largeUntil = viewedUntil;
    }

    /** Returns the pause between two scans of the given number of streams. */
    static Duration scanInterval(int streamCount) {
        return Duration.ofSeconds(Math.max(SCAN_INTERVAL_MIN.toSeconds(), streamCount / STREAMS_PER_SECOND));
    }

    /** Returns the known streams in the order of their names. */
    Collection<TrackedStream> streams() {
        return streams.values();
    }

    /** Returns the entry for a name that is known to exist, and creates the entry if necessary. */
    TrackedStream track(String name) {
        return streams.computeIfAbsent(name, added -> new TrackedStream(added, loop.clock()));
    }

    /** Returns the entry for a name, or null if no such stream is known. */
    @Nullable
    TrackedStream find(String name) {
        return streams.get(name);
    }

    /** Notes that the console is in use. */
    void onViewed() {
        viewedUntil = Deadline.after(loop.clock(), VIEW_LIFETIME);
    }

    /** Adds new streams and forgets deleted ones. Concurrent callers share one listing. */
    Promise<Void> updateNames() {
        if (listing == null || listing.isDone()) {
            // The cache can lag by a moment, but listing a large namespace takes hundreds of requests.
            var names = streams.size() <= LISTED_STREAMS_MAX
                    ? namespace.list("")
                    : namespace.cache().names();
            listing = Async.withTimeout(loop, READ_TIMEOUT, "listing the streams", names)
                    .thenAccept(this::trackAll);
        }
        return listing.copy();
    }

    private void trackAll(List<String> names) {
        streams.keySet().retainAll(new HashSet<>(names));
        names.forEach(this::track);
    }

    /** Completes with whether the streams are worth tracking. The first check does not make the cache index a large namespace. */
    private Promise<Boolean> isWanted() {
        if (!viewedUntil.expired(loop.clock()) || (lastScanSucceeded && streams.size() <= unviewedStreamsMax)) {
            return loop.completed(true);
        }
        if (!largeUntil.expired(loop.clock())) {
            return loop.completed(false);
        }
        return Async.withTimeout(
                        loop, READ_TIMEOUT, "listing the streams", namespace.list("", "", unviewedStreamsMax + 1))
                .thenApply(names -> {
                    boolean small = names.size() <= unviewedStreamsMax;
                    largeUntil = Deadline.after(loop.clock(), small ? Duration.ZERO : VIEW_LIFETIME);
                    return small;
                });
    }

    /** Reads every stream and adds a sample to its history. Fails if the streams cannot be listed. */
    Promise<Void> scan() {
        return isWanted()
                .thenCompose(wanted -> wanted ? scanAll() : loop.completed(false))
                .whenComplete((scanned, failure) -> lastScanSucceeded = Boolean.TRUE.equals(scanned))
                .thenAccept(scanned -> {
                    if (!scanned) {
                        streams.clear();
                    }
                });
    }

    /** Completes with false if the namespace has grown too large since the last scan. */
    private Promise<Boolean> scanAll() {
        ListingTime started =
                new ListingTime(loop.clock().millis(), loop.clock().nanos());
        return Async.withTimeout(
                        loop,
                        READ_TIMEOUT,
                        "listing the streams",
                        namespace.cache().names())
                .thenCompose(names -> {
                    if (names.size() > unviewedStreamsMax && viewedUntil.expired(loop.clock())) {
                        return loop.completed(false);
                    }
                    trackAll(names);
                    return Async.forEach(
                                    loop,
                                    List.copyOf(streams.values()),
                                    READS_IN_FLIGHT_MAX,
                                    stream -> read(stream).thenRun(stream::sample))
                            .thenApply(done -> {
                                lastScan = started;
                                return true;
                            });
                });
    }

    /** Returns whether a scan has completed, and no later one has failed. */
    boolean lastScanSucceeded() {
        return lastScanSucceeded;
    }

    /** Reads those of the given streams whose state is not recent. A failure is recorded in its stream. */
    Promise<Void> refresh(List<TrackedStream> wanted) {
        return Async.forEach(
                loop,
                wanted,
                READS_IN_FLIGHT_MAX,
                stream -> stream.isNewerThan(STATE_TTL) ? loop.<Void>completed(null) : read(stream));
    }

    /** Reads the given streams, however recent their state is. A failure is recorded in its stream. */
    Promise<Void> readAll(List<TrackedStream> wanted) {
        return Async.forEach(loop, wanted, READS_IN_FLIGHT_MAX, this::read);
    }

    /** Reads the summary of a stream, including its Kafka consumer groups. */
    Promise<StreamSummary> summarize(LogStream stream) {
        return groups.get().thenCompose(recent -> loop.adopt(StreamSummary.of(stream, recent, loop.clock())));
    }

    /** Returns why the offsets of the Kafka consumer groups are outdated, or null. */
    @Nullable
    String groupsProblem() {
        return groups.problem();
    }

    /** Stores the result of a read that the caller has made itself. */
    void update(TrackedStream stream, StreamSummary summary) {
        stream.update(summary, lastScan);
    }

    private Promise<Void> read(TrackedStream stream) {
        Promise<Void> inFlight = readsInFlight.get(stream.name());
        if (inFlight != null) {
            return inFlight.copy();
        }
        var summary = groups.get()
                .thenCompose(recent -> StreamSummary.cached(namespace.cache(), stream.name(), recent, loop.clock()));
        Promise<Void> read = Async.withTimeout(loop, READ_TIMEOUT, "reading the stream", summary)
                .thenAccept(result -> update(stream, result))
                .recover(Exception.class, failure -> {
                    onReadFailure(stream, Futures.cause(failure));
                    return null;
                });
        readsInFlight.put(stream.name(), read);
        return read.whenComplete((done, failure) -> readsInFlight.remove(stream.name()));
    }

    private void onReadFailure(TrackedStream stream, Throwable failure) {
        if (failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted) {
            streams.remove(stream.name(), stream);
        } else {
            stream.fail(Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
        }
    }

    StreamTotals totals() {
        int measured = 0;
        int consumers = 0;
        long bytes = 0;
        long lag = 0;
        double rate = 0;
        for (TrackedStream stream : streams.values()) {
            var row = stream.row();
            StreamStatus status = row.status();
            if (status != null) {
                measured++;
                consumers += status.consumers();
                bytes += status.bytes();
                lag += stream.consumers().stream()
                        .mapToLong(ConsoleResponses.ConsumerRow::lag)
                        .sum();
                rate += Objects.requireNonNullElse(row.recordsPerSecond(), 0.0);
            }
        }
        return new StreamTotals(streams.size(), measured, bytes, rate, consumers, lag);
    }
}
