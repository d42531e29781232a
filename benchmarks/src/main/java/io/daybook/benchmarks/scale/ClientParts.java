package io.daybook.benchmarks.scale;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.Latencies;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** The parts that measure HTTP clients, and the cost of segments. Not thread-safe; all methods block. */
final class ClientParts {
    private static final int CLIENTS_TARGET = 10_000;
    private static final double READ_RATIO_MAX = 1;

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);
    private static final int SEGMENTED_STREAMS = 20;
    private static final String SMALL_SEGMENTS = "{\"segmentSize\":\"64KiB\",\"codec\":\"NONE\"}";

    private final ScalePlan plan;
    private final ScaleCluster cluster;
    private final ScaleReport report;
    private final Clock clock;

    ClientParts(ScalePlan plan, ScaleCluster cluster, ScaleReport report, Clock clock) {
        this.plan = plan;
        this.cluster = cluster;
        this.report = report;
        this.clock = clock;
    }

    void segments(ClientFleet fleet) throws IOException {
        int count = Math.min(SEGMENTED_STREAMS, plan.segments());
        List<VerifiedStream> streams = VerifiedStream.numbered("segmented", count, VerifiedStream.LARGE_RECORD_BYTES);
        // Two appends make the proxies load the code that closes a segment before the first footprint.
        fleet.forEach(
                "creating",
                streams,
                (stream, client) ->
                        stream.create(client, SMALL_SEGMENTS).thenCompose(created -> stream.append(client, 2)));
        long segmentsBefore = countSegments(fleet, streams);
        ClusterFootprint before = cluster.footprint();
        int appends = (plan.segments() + count - 1) / count;
        fleet.forEach("filling segments", streams, (stream, client) -> stream.append(client, appends));
        long added = countSegments(fleet, streams) - segmentsBefore;
        if (added <= 0) {
            throw new IOException("the appends started no segment; use a larger --segments");
        }
        report.addCost("segment", added, before, cluster.footprint());
        fleet.forEach("reading back", streams, VerifiedStream::readBack);
    }

    private static long countSegments(ClientFleet fleet, List<VerifiedStream> streams) {
        AtomicLong sum = new AtomicLong();
        fleet.forEach(
                "counting segments",
                streams,
                (stream, client) -> stream.segments(client).thenAccept(sum::addAndGet));
        return sum.get();
    }

    /** Measures through each proxy separately, because the median of a mix of direct and forwarded requests is unstable. */
    void read(ClientFleet fleet) {
        List<VerifiedStream> streams = VerifiedStream.numbered("last", 1, VerifiedStream.SMALL_RECORD_BYTES);
        VerifiedStream stream = streams.get(0);
        fleet.forEach("creating", streams, VerifiedStream::createAndAppend);
        double worst = 0;
        List<String> details = new ArrayList<>();
        AtomicLong stale = new AtomicLong();
        for (int proxy = 0; proxy < ScaleCluster.PROXIES; proxy++) {
            ClientConnection client = fleet.client(proxy);
            Histogram appends = Latencies.histogram();
            Histogram reads = Latencies.histogram();
            List<PacedClient> alternating = List.of(new PacedClient(
                    Duration.ZERO,
                    Latencies.histogram(),
                    () -> timed(appends, () -> stream.append(client))
                            .thenCompose(appended -> timed(reads, () -> stream.readLast(client)))
                            .thenAccept(fresh -> stale.addAndGet(fresh ? 0 : 1))));
            fleet.run("warming up proxy " + proxy, alternating, plan.warmup().dividedBy(ScaleCluster.PROXIES));
            appends.reset();
            reads.reset();
            fleet.run("reading on proxy " + proxy, alternating, plan.duration().dividedBy(ScaleCluster.PROXIES));
            worst = Math.max(worst, ScaleReport.ratio(reads, appends, 50));
            details.add("%s / %s".formatted(ScaleReport.describe(reads, 50), ScaleReport.describe(appends, 50)));
        }
        fleet.forEach("reading back", streams, VerifiedStream::readBack);
        report.addLimited(
                ScalePart.READ,
                "p50, read of the last record / append",
                worst,
                READ_RATIO_MAX,
                "%s, %d stale reads".formatted(String.join(" and ", details), stale.get()));
    }

    private <T> CompletableFuture<T> timed(Histogram latencies, Supplier<CompletableFuture<T>> request) {
        long start = clock.nanos();
        return request.get()
                .whenComplete((result, failure) -> latencies.recordValue(Latencies.clamp(clock.nanos() - start)));
    }

    void clients(ClientFleet fleet) throws IOException {
        int pairs = plan.clients() / 2;
        List<VerifiedStream> streams = VerifiedStream.numbered("followed", pairs, VerifiedStream.SMALL_RECORD_BYTES);
        fleet.forEach("creating", streams, VerifiedStream::createAndAppend);
        List<EventFollower> followers = streams.stream().map(EventFollower::new).toList();
        // Half of the followers use the same proxy as the appender of their stream.
        List<ClientConnection> following =
                IntStream.range(0, pairs).mapToObj(i -> fleet.client(i / 2)).toList();
        List<ClientConnection> appending =
                IntStream.range(0, pairs).mapToObj(fleet::client).toList();

        ClusterFootprint before = cluster.footprint();
        int connected = countCaughtUp(
                fleet,
                "connecting",
                pairs,
                CONNECT_TIMEOUT,
                i -> followers.get(i).start(following.get(i)));
        report.addCost("follower", connected, before, cluster.footprint());
        fleet.forEachNumber(
                "connecting", "appenders", pairs, i -> streams.get(i).append(appending.get(i)));

        fleet.run("warming up", appenders(streams, appending, Latencies.histogram()), plan.warmup());
        Histogram latencies = Latencies.histogram();
        List<PacedClient> appenders = appenders(streams, appending, latencies);
        fleet.run("appending and following", appenders, plan.duration());
        long onSchedule =
                appenders.stream().filter(client -> client.missed() == 0).count();
        fleet.pause("waiting for the followers", CATCH_UP_TIMEOUT);
        int caughtUp = countCaughtUp(
                fleet, "checking", pairs, Duration.ZERO, i -> followers.get(i).catchUp());
        String dropped = followers.stream()
                .map(EventFollower::dropReason)
                .filter(Objects::nonNull)
                .findFirst()
                .map(reason -> "; a follower was dropped: " + reason)
                .orElse("");
        report.addCount(
                ScalePart.CLIENTS,
                "connected clients that kept up",
                onSchedule + caughtUp,
                CLIENTS_TARGET,
                "%d appenders and %d followers of %d each, append p99 %s, %d refusals%s"
                        .formatted(
                                onSchedule,
                                caughtUp,
                                pairs,
                                ScaleReport.describe(latencies, 99),
                                fleet.refusals(),
                                dropped));
        if (caughtUp < pairs) {
            fleet.forEach("reading back", streams, VerifiedStream::readBack);
        }
    }

    private static List<PacedClient> appenders(
            List<VerifiedStream> streams, List<ClientConnection> clients, Histogram latencies) {
        return IntStream.range(0, streams.size())
                .mapToObj(i -> new PacedClient(
                        Duration.ofSeconds(1), latencies, () -> streams.get(i).append(clients.get(i))))
                .toList();
    }

    /** Counts the followers that catch up. It stops waiting when none has done so for the timeout. */
    private int countCaughtUp(
            ClientFleet fleet,
            String task,
            int followers,
            Duration timeout,
            IntFunction<CompletableFuture<Boolean>> catchUp) {
        AtomicInteger count = new AtomicInteger();
        AtomicLong lastProgressNanos = new AtomicLong(clock.nanos());
        fleet.forEachNumber(task, "followers", followers, i -> {
            CompletableFuture<Boolean> caughtUp = catchUp.apply(i);
            long leftNanos = lastProgressNanos.get() + timeout.toNanos() - clock.nanos();
            fleet.schedule(Math.max(0, leftNanos), () -> caughtUp.complete(false));
            return caughtUp.thenAccept(success -> {
                if (success) {
                    count.incrementAndGet();
                    lastProgressNanos.set(clock.nanos());
                }
            });
        });
        return count.get();
    }
}
