package io.daybook.namespace.summary;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.ScanResult.ConsumerSample;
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
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over all streams of a namespace, which selects the largest streams and the consumers with the most lag. It reads only the streams that may have changed.
 *
 * <p>A stream that cannot be read keeps its samples from the previous scan. Otherwise an outage of its bookies would
 * resolve the alerts about its consumers. If the Kafka consumer groups cannot be read, their last known offsets apply.
 *
 * <p>Thread safety: confined to the loop.
 */
final class StreamScan {
    private static final Logger LOG = LoggerFactory.getLogger(StreamScan.class);
    private static final int PAGE_SIZE = 1_000;
    private static final int PARALLELISM = 8;

    /** The name under which the system streams of the groups count as one failed stream. */
    private static final String GROUP_STREAMS = ".kafka/groups";

    // Ties are broken by name, so that the selection does not change from one scan to the next.
    private static final Comparator<StreamSample> LARGEST_FIRST =
            Comparator.comparingLong(StreamSample::bytes).reversed().thenComparing(StreamSample::name);
    private static final Comparator<ConsumerSample> MOST_LAG_FIRST = Comparator.<ConsumerSample>comparingLong(
                    consumer -> -consumer.lag().records())
            .thenComparing(consumer -> consumer.stream().name())
            .thenComparing(consumer -> consumer.lag().name());

    private final Namespace namespace;
    private final GroupSource groupSource;
    private final ScanConfig config;
    private final ScanResult previous;
    private final BooleanSupplier wanted;
    private final Loop loop;

    private final List<StreamSample> streams = new ArrayList<>();
    private final List<ConsumerSample> cursors = new ArrayList<>();
    private final List<ConsumerSample> groupOffsets = new ArrayList<>();
    private final Set<String> failed = new TreeSet<>();
    private final ExposureScan exposure;
    private ConsumerGroups groups;
    private long omittedStreams;
    private long omittedCursors;
    private long omittedGroupOffsets;

    /** @param wanted the scan ends early, with an incomplete result, once this returns false */
    StreamScan(
            Namespace namespace,
            GroupSource groupSource,
            ScanConfig config,
            ScanResult previous,
            BooleanSupplier wanted,
            Loop loop) {
        this.namespace = namespace;
        this.groupSource = groupSource;
        this.groups = previous.groups();
        this.config = config;
        this.previous = previous;
        this.wanted = wanted;
        this.exposure = new ExposureScan(previous.exposure(), loop);
        this.loop = loop;
    }

    /** Runs the scan. Fails if the streams cannot be listed. */
    Promise<ScanResult> run() {
        return loop.<List<String>>adopt(namespace.cache().names())
                .thenCompose(names -> scanFrom(names, 0))
                .thenRun(this::keepSamplesOfFailedStreams)
                .thenCompose(done -> addLagTimes())
                .thenApply(timed -> new ScanResult(
                        List.copyOf(streams),
                        timed,
                        groups,
                        omittedStreams,
                        omittedCursors,
                        omittedGroupOffsets,
                        failed.size(),
                        exposure.result()));
    }

    private Promise<Void> scanFrom(List<String> names, int first) {
        int end = Math.min(names.size(), first + PAGE_SIZE);
        return readGroups()
                .thenCompose(
                        read -> Async.forEachWhile(loop, names.subList(first, end), PARALLELISM, wanted, this::scan))
                .thenRun(this::applyLimits)
                .thenCompose(done ->
                        end == names.size() || !wanted.getAsBoolean() ? loop.completed(null) : scanFrom(names, end));
    }

    /** Runs before each page of streams, because offsets that are older than the tails overstate the lag. */
    private Promise<Void> readGroups() {
        if (failed.contains(GROUP_STREAMS)) {
            return loop.completed(null);
        }
        return loop.<ConsumerGroups>adopt(groupSource.read())
                .thenAccept(read -> groups = read)
                .recover(StreamException.class, failure -> {
                    onFailure(GROUP_STREAMS, failure);
                    return null;
                });
    }

    private Promise<Void> scan(String name) {
        return loop.<StreamSummary>adopt(StreamSummary.cached(namespace.cache(), name, groups, loop.clock()))
                .thenCompose(summary -> {
                    LogStream stream =
                            namespace.cache().stream(name, summary.info().id());
                    return exposure.add(stream, summary).thenRun(() -> add(stream, summary));
                })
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
        for (ConsumerLag lag : summary.consumers()) {
            add(new ConsumerSample(stream, lag, OptionalLong.empty(), OptionalLong.empty()));
        }
    }

    /** Groups have a limit of their own, so that a topic with many partitions does not displace the cursors. */
    private void add(ConsumerSample consumer) {
        (consumer.lag() instanceof GroupLag ? groupOffsets : cursors).add(consumer);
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
        previous.consumers().stream()
                .filter(each -> failed.contains(each.stream().name()))
                .forEach(this::add);
        exposure.keep(failed);
        applyLimits();
    }

    private void applyLimits() {
        omittedStreams += keepFirst(streams, LARGEST_FIRST, config.streamsMax());
        omittedCursors += keepFirst(cursors, MOST_LAG_FIRST, config.cursorsMax());
        omittedGroupOffsets += keepFirst(groupOffsets, MOST_LAG_FIRST, config.cursorsMax());
    }

    /** Returns the number of samples that were removed. */
    private static <T> int keepFirst(List<T> samples, Comparator<T> order, int limit) {
        samples.sort(order);
        List<T> excess = samples.subList(Math.min(limit, samples.size()), samples.size());
        int count = excess.size();
        excess.clear();
        return count;
    }

    /** Finds the lag in time of the selected consumers. A consumer that has not moved needs no read. */
    private Promise<List<ConsumerSample>> addLagTimes() {
        Map<String, Long> known = new TreeMap<>();
        for (ConsumerSample consumer : previous.consumers()) {
            consumer.oldestUnreadMillis().ifPresent(millis -> known.put(consumer.position(), millis));
        }
        List<ConsumerSample> selected =
                Stream.concat(cursors.stream(), groupOffsets.stream()).toList();
        return Async.map(loop, selected, PARALLELISM, consumer -> {
            Long millis = known.get(consumer.position());
            if (consumer.lag().records() <= consumer.lag().truncated()) {
                return loop.completed(new ConsumerSample(
                        consumer.stream(), consumer.lag(), OptionalLong.empty(), OptionalLong.of(0)));
            }
            return millis == null ? readLagTime(consumer) : loop.completed(withOldestUnread(consumer, millis));
        });
    }

    private Promise<ConsumerSample> readLagTime(ConsumerSample consumer) {
        String name = consumer.stream().name();
        if (failed.contains(name) || !wanted.getAsBoolean()) {
            return loop.completed(consumer);
        }
        return loop.<OptionalLong>adopt(StreamSummary.oldestUnreadMillis(consumer.stream(), consumer.lag()))
                .thenApply(millis -> millis.isPresent() ? withOldestUnread(consumer, millis.getAsLong()) : consumer)
                .recover(StreamException.class, failure -> {
                    onFailure(name, failure);
                    return consumer;
                });
    }

    private ConsumerSample withOldestUnread(ConsumerSample consumer, long millis) {
        long age = Math.max(0, loop.clock().millis() - millis);
        return new ConsumerSample(consumer.stream(), consumer.lag(), OptionalLong.of(millis), OptionalLong.of(age));
    }
}
