package io.daybook.benchmarks.scale;

import io.daybook.base.config.Durations;
import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.Latencies;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/** The parts that share one cluster with many streams. Not thread-safe; all methods block. */
final class StreamCountParts {
    private static final int STREAMS_TARGET = 100_000;
    private static final double LATENCY_RATIO_MAX = 1.5;
    private static final double IDLE_REQUESTS_PER_SECOND_MAX = 100;
    private static final double IDLE_CORES_MAX = 0.1;
    private static final double SHARE_PERCENT_MAX = 60;

    private static final Duration APPEND_INTERVAL = Duration.ofMillis(500);
    private static final Duration RELEASE_WAIT_MAX = Duration.ofMinutes(15);
    private static final Duration SCAN_WAIT_BASE = Duration.ofMinutes(15);
    private static final Duration SCAN_WAIT_PER_STREAM = Duration.ofMillis(10);
    private static final Duration RELEASE_CHECK_INTERVAL = Duration.ofSeconds(15);
    private static final int CREATES_PER_SECOND = 10;
    private static final int ACTIVE_STREAMS_MAX = 1000;
    private static final Duration ACTIVE_APPENDS_INTERVAL = Duration.ofMillis(10);

    private final ScalePlan plan;
    private final ScaleCluster cluster;
    private final ScaleReport report;
    private final Clock clock;
    private final List<VerifiedStream> streams;
    private final List<VerifiedStream> measured;
    private Histogram baseline = Latencies.histogram();

    StreamCountParts(ScalePlan plan, ScaleCluster cluster, ScaleReport report, Clock clock) {
        this.plan = plan;
        this.cluster = cluster;
        this.report = report;
        this.clock = clock;
        this.streams = VerifiedStream.numbered("stream", plan.streams(), VerifiedStream.SMALL_RECORD_BYTES);
        this.measured = streams.subList(0, ScalePlan.BASELINE_STREAMS);
    }

    /** Creates, writes and reads back all streams. The other parts of this class need them. */
    void populate(ClientFleet fleet) throws IOException {
        fleet.forEach("writing the first streams", measured, VerifiedStream::createAndAppend);
        if (plan.parts().contains(ScalePart.LATENCY)) {
            // The second measurement follows an append to every stream. Without as much work, the baseline would
            // measure the JIT compilers.
            int appends = streams.size() / measured.size();
            fleet.forEach("warming up", measured, (stream, client) -> stream.append(client, appends));
            baseline = measureAppends(fleet, "with %d streams".formatted(measured.size()), List.of());
        }
        fleet.forEach("reading the first streams", measured, VerifiedStream::readBack);
        List<VerifiedStream> others = streams.subList(measured.size(), streams.size());
        ClusterFootprint before = cluster.footprint();
        long start = clock.nanos();
        fleet.forEach("writing", others, VerifiedStream::createAndAppend);
        double writeSeconds = secondsSince(start);
        report.addCost("stream, written", others.size(), before, cluster.footprint());
        start = clock.nanos();
        fleet.forEach("reading back", others, VerifiedStream::readBack);
        double readSeconds = secondsSince(start);
        report.addCost("stream, written and read", others.size(), before, cluster.footprint());
        report.addCount(
                ScalePart.STREAMS,
                "streams written and read back",
                streams.size(),
                STREAMS_TARGET,
                "written in %d s, read in %d s, %d refusals"
                        .formatted(Math.round(writeSeconds), Math.round(readSeconds), fleet.refusals()));
    }

    void latency(ClientFleet fleet) {
        AtomicLong created = new AtomicLong();
        List<PacedClient> creators = new ArrayList<>();
        Histogram creates = Latencies.histogram();
        for (int i = 0; i < CREATES_PER_SECOND; i++) {
            ClientConnection client = fleet.client(i);
            creators.add(new PacedClient(
                    Duration.ofSeconds(1),
                    creates,
                    () -> new VerifiedStream("created-" + created.getAndIncrement(), VerifiedStream.SMALL_RECORD_BYTES)
                            .create(client, "{}")));
        }
        Histogram loaded = measureAppends(fleet, "with %d streams".formatted(streams.size()), creators);
        fleet.forEach("reading back", measured, VerifiedStream::readBack);
        report.addLimited(
                ScalePart.LATENCY,
                "append p99, all streams and creates / 100 streams",
                ScaleReport.ratio(loaded, baseline, 99),
                LATENCY_RATIO_MAX,
                "%s / %s, %d creates, %d refusals"
                        .formatted(
                                ScaleReport.describe(loaded, 99),
                                ScaleReport.describe(baseline, 99),
                                created.get(),
                                fleet.refusals()));
    }

    private Histogram measureAppends(ClientFleet fleet, String condition, List<PacedClient> background) {
        Histogram discarded = Latencies.histogram();
        Histogram latencies = Latencies.histogram();
        List<PacedClient> warming = new ArrayList<>();
        List<PacedClient> clients = new ArrayList<>();
        for (int i = 0; i < measured.size(); i++) {
            VerifiedStream stream = measured.get(i);
            ClientConnection client = fleet.client(i);
            // At the measured rate, the JIT compilers would still be at work during the baseline.
            warming.add(new PacedClient(Duration.ZERO, discarded, () -> stream.append(client)));
            clients.add(new PacedClient(APPEND_INTERVAL, latencies, () -> stream.append(client)));
            // The background clients stand between the others, so that their requests are spread evenly too.
            if (i % (measured.size() / CREATES_PER_SECOND) == 0 && !background.isEmpty()) {
                clients.add(background.get(i * CREATES_PER_SECOND / measured.size()));
            }
        }
        fleet.run("warming up " + condition, warming, plan.warmup());
        fleet.run("appending " + condition, clients, plan.duration());
        return latencies;
    }

    void idle(ClientFleet fleet) throws IOException {
        String release = awaitRelease(fleet);
        fleet.pause("waiting before the idle period", plan.warmup());
        long requestsBefore = cluster.zooKeeperRequests();
        Duration cpuBefore = cluster.cpuTime();
        long start = clock.nanos();
        fleet.pause("idle", plan.duration());
        Duration cpu = cluster.cpuTime().minus(cpuBefore);
        long requests = cluster.zooKeeperRequests() - requestsBefore;
        double seconds = secondsSince(start);
        report.addLimited(
                ScalePart.IDLE,
                "ZooKeeper requests per second",
                requests / seconds,
                IDLE_REQUESTS_PER_SECOND_MAX,
                release);
        report.addLimited(
                ScalePart.IDLE,
                "CPU of all servers, in cores",
                cpu.toNanos() / 1e9 / seconds,
                IDLE_CORES_MAX,
                "%d ms in %d s".formatted(cpu.toMillis(), Math.round(seconds)));
    }

    /** Waits for the release of the streams and a scan, and describes the load meanwhile. A short run does not wait. */
    private String awaitRelease(ClientFleet fleet) throws IOException {
        long owned = ownedStreams();
        if (streams.size() < STREAMS_TARGET) {
            return "the proxies still own %d streams".formatted(owned);
        }
        long requestsBefore = cluster.zooKeeperRequests();
        long start = clock.nanos();
        for (long left = owned; left > 0 && secondsSince(start) < RELEASE_WAIT_MAX.toSeconds(); left = ownedStreams()) {
            fleet.pause("waiting for the release of %d streams".formatted(left), RELEASE_CHECK_INTERVAL);
        }
        awaitMetricsScan(fleet);
        double seconds = secondsSince(start);
        return "before that, %d per second for %d s, until %d streams were released and a scan had ended"
                .formatted(
                        Math.round((cluster.zooKeeperRequests() - requestsBefore) / seconds),
                        Math.round(seconds),
                        owned - ownedStreams());
    }

    /** Waits until a scan for the janitor's metrics ends. The janitor pauses for minutes after a scan of this size. */
    private void awaitMetricsScan(ClientFleet fleet) throws IOException {
        Duration waitMax = SCAN_WAIT_BASE.plus(SCAN_WAIT_PER_STREAM.multipliedBy(streams.size()));
        long start = clock.nanos();
        do {
            if (secondsSince(start) >= waitMax.toSeconds()) {
                throw new IOException("no janitor finished a scan for its metrics in %d minutes; see the proxies' logs"
                        .formatted(waitMax.toMinutes()));
            }
            fleet.pause("waiting for the janitor's scan", RELEASE_CHECK_INTERVAL);
        } while (cluster.janitorScanAgeSeconds().orElse(Long.MAX_VALUE) >= secondsSince(start));
    }

    private long ownedStreams() throws IOException {
        return cluster.ownedStreams().stream().mapToLong(count -> count).sum();
    }

    void balance(ClientFleet fleet) throws IOException {
        // Proxies release idle streams, so some streams stay in use.
        List<VerifiedStream> active = streams.subList(0, Math.min(streams.size(), ACTIVE_STREAMS_MAX));
        fleet.forEach("appending before the restart", active, VerifiedStream::append);
        List<Long> before = cluster.ownedStreams();
        System.err.println("restarting the proxies");
        cluster.restartProxies();
        List<Long> restarted = cluster.ownedStreams();
        Histogram discarded = Latencies.histogram();
        List<PacedClient> clients = new ArrayList<>();
        for (int i = 0; i < active.size(); i++) {
            VerifiedStream stream = active.get(i);
            ClientConnection client = fleet.client(i);
            clients.add(new PacedClient(
                    ACTIVE_APPENDS_INTERVAL.multipliedBy(active.size()), discarded, () -> stream.append(client)));
        }
        fleet.run("appending after the restart", clients, plan.settle());
        List<Long> after = cluster.ownedStreams();
        fleet.forEach("reading back", active, VerifiedStream::readBack);
        report.addLimited(
                ScalePart.BALANCE,
                "largest share of streams after a restart, in %",
                ScaleReport.largestShare(after),
                SHARE_PERCENT_MAX,
                "%s before, %s after the restart, %s after %s"
                        .formatted(before, restarted, after, Durations.format(plan.settle())));
    }

    private double secondsSince(long startNanos) {
        return (clock.nanos() - startNanos) / 1e9;
    }
}
