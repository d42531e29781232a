package io.daybook.namespace.summary;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.ScanResult.CursorSample;
import io.daybook.namespace.summary.ScanResult.StreamSample;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over all streams of a namespace, which selects the largest streams and the cursors with the most lag.
 *
 * <p>A stream that cannot be read keeps its samples from the previous scan. Otherwise an outage of its bookies would
 * resolve the alerts about its consumers.
 *
 * <p>Thread safety: confined to the loop.
 */
final class StreamScan {
    private static final Logger LOG = LoggerFactory.getLogger(StreamScan.class);
    private static final int PAGE_SIZE = 1_000;
    private static final int PARALLELISM = 8;

    // Ties are broken by name, so that the selection does not change from one scan to the next.
    private static final Comparator<StreamSample> LARGEST_FIRST =
            Comparator.comparingLong(StreamSample::bytes).reversed().thenComparing(StreamSample::name);
    private static final Comparator<CursorSample> MOST_LAG_FIRST = Comparator.<CursorSample>comparingLong(
                    cursor -> -cursor.lag().records())
            .thenComparing(cursor -> cursor.stream().name())
            .thenComparing(cursor -> cursor.lag().name());

    private final Namespace namespace;
    private final ScanConfig config;
    private final ScanResult previous;
    private final BooleanSupplier wanted;
    private final Loop loop;

    private final List<StreamSample> streams = new ArrayList<>();
    private final List<CursorSample> cursors = new ArrayList<>();
    private final Set<String> failed = new TreeSet<>();
    private long omittedStreams;
    private long omittedCursors;

    /** @param wanted the scan ends early, with an incomplete result, once this returns false */
    StreamScan(Namespace namespace, ScanConfig config, ScanResult previous, BooleanSupplier wanted, Loop loop) {
        this.namespace = namespace;
        this.config = config;
        this.previous = previous;
        this.wanted = wanted;
        this.loop = loop;
    }

    /** Runs the scan. Fails if the streams cannot be listed. */
    Promise<ScanResult> run() {
        return scanAfter("")
                .thenRun(this::keepSamplesOfFailedStreams)
                .thenCompose(done -> addLagTimes())
                .thenApply(timed ->
                        new ScanResult(List.copyOf(streams), timed, omittedStreams, omittedCursors, failed.size()));
    }

    private Promise<Void> scanAfter(String after) {
        return loop.<List<String>>adopt(namespace.list("", after, PAGE_SIZE))
                .thenCompose(names -> Async.forEachWhile(loop, names, PARALLELISM, wanted, this::scan)
                        .thenRun(this::applyLimits)
                        .thenCompose(done -> names.size() < PAGE_SIZE || !wanted.getAsBoolean()
                                ? loop.completed(null)
                                : scanAfter(names.get(PAGE_SIZE - 1))));
    }

    private Promise<Void> scan(String name) {
        return loop.<LogStream>adopt(namespace.open(name))
                .thenCompose(stream -> loop.<StreamSummary>adopt(StreamSummary.of(stream, loop.clock()))
                        .thenAccept(summary -> add(stream, summary)))
                .recover(StreamException.class, failure -> {
                    onFailure(name, failure);
                    return null;
                });
    }

    private void add(LogStream stream, StreamSummary summary) {
        streams.add(new StreamSample(
                stream.name(),
                summary.bytes(),
                summary.info().head(),
                summary.info().tail()));
        for (CursorLag lag : summary.cursors()) {
            cursors.add(new CursorSample(stream, lag, OptionalLong.empty(), OptionalLong.empty()));
        }
    }

    private void onFailure(String name, StreamException failure) {
        boolean gone = failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted;
        if (gone || !wanted.getAsBoolean()) {
            return;
        }
        if (failed.isEmpty() && previous.failedStreams() == 0) {
            LOG.warn("the metrics of stream {} are outdated, because it cannot be read: {}", name, failure.toString());
        }
        failed.add(name);
    }

    private void keepSamplesOfFailedStreams() {
        previous.streams().stream().filter(each -> failed.contains(each.name())).forEach(streams::add);
        previous.cursors().stream()
                .filter(each -> failed.contains(each.stream().name()))
                .forEach(cursors::add);
        applyLimits();
    }

    private void applyLimits() {
        omittedStreams += keepFirst(streams, LARGEST_FIRST, config.streamsMax());
        omittedCursors += keepFirst(cursors, MOST_LAG_FIRST, config.cursorsMax());
    }

    /** Returns the number of samples that were removed. */
    private static <T> int keepFirst(List<T> samples, Comparator<T> order, int limit) {
        samples.sort(order);
        List<T> excess = samples.subList(Math.min(limit, samples.size()), samples.size());
        int count = excess.size();
        excess.clear();
        return count;
    }

    /** Finds the lag in time of the selected cursors. A cursor that has not moved needs no read. */
    private Promise<List<CursorSample>> addLagTimes() {
        Map<String, Long> known = new TreeMap<>();
        for (CursorSample cursor : previous.cursors()) {
            cursor.oldestUnreadMillis().ifPresent(millis -> known.put(cursor.position(), millis));
        }
        return Async.map(loop, cursors, PARALLELISM, cursor -> {
            Long millis = known.get(cursor.position());
            if (cursor.lag().records() <= cursor.lag().truncated()) {
                return loop.completed(
                        new CursorSample(cursor.stream(), cursor.lag(), OptionalLong.empty(), OptionalLong.of(0)));
            }
            return millis == null ? readLagTime(cursor) : loop.completed(withOldestUnread(cursor, millis));
        });
    }

    private Promise<CursorSample> readLagTime(CursorSample cursor) {
        String name = cursor.stream().name();
        if (failed.contains(name) || !wanted.getAsBoolean()) {
            return loop.completed(cursor);
        }
        return loop.<OptionalLong>adopt(StreamSummary.oldestUnreadMillis(cursor.stream(), cursor.lag()))
                .thenApply(millis -> millis.isPresent() ? withOldestUnread(cursor, millis.getAsLong()) : cursor)
                .recover(StreamException.class, failure -> {
                    onFailure(name, failure);
                    return cursor;
                });
    }

    private CursorSample withOldestUnread(CursorSample cursor, long millis) {
        long age = Math.max(0, loop.clock().millis() - millis);
        return new CursorSample(cursor.stream(), cursor.lag(), OptionalLong.of(millis), OptionalLong.of(age));
    }
}
