package io.daybook.namespace.summary;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.CursorLag.State;
import io.daybook.namespace.summary.ScanResult.ConsumerSample;
import io.daybook.namespace.summary.ScanResult.StreamSample;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The metrics of all streams, cursors and Kafka consumer groups of a namespace. Only the active janitor scans the
 * streams and exports the result, so each series has one source, and does not depend on a running consumer or on the
 * stream's owner.
 *
 * <p>Thread safety: all methods may be called from any thread. Scans run on the loop.
 */
public final class NamespaceMetrics implements AutoCloseable {
    /** Kubernetes service discovery uses the label {@code namespace}. */
    private static final String NAMESPACE = "stream_namespace";

    private static final Duration STANDBY_INTERVAL = Duration.ofSeconds(1);

    /** The pause after a scan is at least this many times its duration, which limits the load of a large namespace. */
    private static final int PAUSE_FACTOR = 3;

    /** A very long scan has waited for a rate limit. A pause in proportion would raise the alert for outdated metrics. */
    private static final Duration SCALED_PAUSE_MAX = Duration.ofMinutes(10);

    private final Namespace namespace;
    private final GroupSource groups;
    private final String name;
    private final ScanConfig config;
    private final BooleanSupplier active;
    private final Loop loop;
    private final PeriodicTask scans;

    private volatile ScanResult result = ScanResult.EMPTY;
    // The end of the last complete scan, or the last time at which this janitor was on standby.
    private volatile long resultNanos;
    private Duration pause = STANDBY_INTERVAL;

    /**
     * Creates metrics that stay empty until they are started.
     *
     * @param namespace the namespace, which the caller closes after this object
     * @param groups reads the Kafka consumer groups of the namespace
     * @param name the name of the namespace, which is a tag of every series
     * @param config the interval of the scans, and the limits on the number of series
     * @param active returns whether the janitor of this process is the active one
     * @param loop runs the scans
     */
    public NamespaceMetrics(
            Namespace namespace,
            GroupSource groups,
            String name,
            ScanConfig config,
            BooleanSupplier active,
            Loop loop) {
        this.namespace = namespace;
        this.groups = groups;
        this.name = name;
        this.config = config;
        this.active = active;
        this.loop = loop;
        this.resultNanos = loop.clock().nanos();
        this.scans = new PeriodicTask(loop, "scan for the metrics of namespace " + name, () -> pause, this::scan);
    }

    /** Starts to scan the streams whenever the janitor is active. */
    public void start() {
        scans.start(Duration.ZERO);
    }

    private boolean isActive() {
        return active.getAsBoolean() && !scans.isClosed();
    }

    private Promise<Void> scan() {
        long startNanos = loop.clock().nanos();
        if (!isActive()) {
            result = ScanResult.EMPTY;
            resultNanos = startNanos;
            pause = STANDBY_INTERVAL;
            return loop.completed(null);
        }
        pause = config.interval();
        Leadership leadership = new Leadership();
        return new StreamScan(namespace, groups, config, result, leadership, loop)
                .run()
                .thenAccept(next -> {
                    long endNanos = loop.clock().nanos();
                    if (leadership.getAsBoolean()) {
                        result = next;
                        resultNanos = endNanos;
                        // Failed streams take long because of timeouts, not because of load, and their recovery must
                        // show soon.
                        long factor = next.failedStreams() == 0 ? PAUSE_FACTOR : 0;
                        long scaledNanos = Math.min(factor * (endNanos - startNanos), SCALED_PAUSE_MAX.toNanos());
                        pause = Collections.max(List.of(pause, Duration.ofNanos(scaledNanos)));
                    }
                });
    }

    /** Stays false once the janitor was seen inactive, because the scan has then skipped streams. */
    private final class Leadership implements BooleanSupplier {
        private boolean lost;

        @Override
        public boolean getAsBoolean() {
            lost |= !isActive();
            return !lost;
        }
    }

    /**
     * Adds the series that exist now.
     *
     * @param snapshot the metrics of one scrape
     */
    public void addTo(Metrics snapshot) {
        boolean exporting = isActive();
        snapshot.gauge("daybook.janitor.active", NAMESPACE, name).set(exporting ? 1 : 0);
        if (!exporting) {
            return;
        }
        ScanResult last = result;
        snapshot.gauge("daybook.janitor.scan.age.seconds", NAMESPACE, name)
                .set(TimeUnit.NANOSECONDS.toSeconds(loop.clock().nanos() - resultNanos));
        snapshot.gauge("daybook.janitor.scan.failed.streams", NAMESPACE, name).set(last.failedStreams());
        snapshot.gauge("daybook.janitor.omitted.streams", NAMESPACE, name).set(last.omittedStreams());
        snapshot.gauge("daybook.janitor.omitted.cursors", NAMESPACE, name).set(last.omittedCursors());
        snapshot.gauge("daybook.janitor.omitted.group.offsets", NAMESPACE, name).set(last.omittedGroupOffsets());
        ExposureScan.Result exposure = last.exposure();
        snapshot.gauge("daybook.archive.exposure.seconds", NAMESPACE, name).set(exposure.ageMillis() / 1_000);
        snapshot.gauge("daybook.archive.exposure.bytes", NAMESPACE, name).set(exposure.bytes());
        snapshot.gauge("daybook.archive.exposure.exceeded.streams", NAMESPACE, name)
                .set(exposure.exceeded());
        last.streams().forEach(stream -> add(stream, snapshot));
        last.consumers().forEach(consumer -> add(consumer, snapshot));
    }

    private void add(StreamSample stream, Metrics snapshot) {
        String[] tags = {NAMESPACE, name, "stream", stream.name()};
        snapshot.gauge("daybook.stream.size.bytes", tags).set(stream.bytes());
        snapshot.gauge("daybook.stream.head.offset", tags).set(stream.head());
        snapshot.gauge("daybook.stream.tail.offset", tags).set(stream.tail());
    }

    private void add(ConsumerSample consumer, Metrics snapshot) {
        if (consumer.lag() instanceof GroupLag group) {
            addGroup(consumer, group, snapshot);
        } else if (consumer.lag() instanceof CursorLag cursor) {
            addCursor(consumer, cursor, snapshot);
        }
    }

    private void addCursor(ConsumerSample cursor, CursorLag lag, Metrics snapshot) {
        String[] tags = {NAMESPACE, name, "stream", cursor.stream().name(), "cursor", lag.name()};
        snapshot.gauge("daybook.cursor.offset", tags).set(lag.offset());
        snapshot.gauge("daybook.cursor.lag.records", tags).set(lag.records());
        snapshot.gauge("daybook.cursor.truncated.records", tags).set(lag.truncated());
        snapshot.gauge("daybook.cursor.held", tags).set(lag.state() == State.HELD ? 1 : 0);
        snapshot.gauge("daybook.cursor.expired", tags).set(lag.state() == State.EXPIRED ? 1 : 0);
        cursor.lagMillis()
                .ifPresent(millis ->
                        snapshot.gauge("daybook.cursor.lag.seconds", tags).set(millis / 1_000));
    }

    private void addGroup(ConsumerSample sample, GroupLag lag, Metrics snapshot) {
        GroupOffset position = lag.position();
        String partition = Integer.toString(position.partition());
        String[] tags = {
            NAMESPACE,
            name,
            "stream",
            position.stream(),
            "topic",
            position.topic(),
            "partition",
            partition,
            "group",
            lag.name()
        };
        if (position.isCommitted()) {
            snapshot.gauge("daybook.group.offset", tags).set(lag.offset());
        }
        snapshot.gauge("daybook.group.lag.records", tags).set(lag.records());
        snapshot.gauge("daybook.group.truncated.records", tags).set(lag.truncated());
        sample.lagMillis()
                .ifPresent(millis ->
                        snapshot.gauge("daybook.group.lag.seconds", tags).set(millis / 1_000));
        snapshot.gauge("daybook.group.members", NAMESPACE, name, "group", lag.name())
                .set(position.group().members());
    }

    /** Stops scanning and exporting. */
    @Override
    public void close() {
        scans.close();
    }
}
