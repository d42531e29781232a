package io.daybook.benchmarks.scale;

import io.daybook.benchmarks.load.Latencies;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Measures a quiet client beside greedy ones. Not thread-safe; all methods block. */
final class FairnessPart {
    private static final double QUIET_RATIO_MAX = 5;
    private static final Duration QUIET_INTERVAL = Duration.ofMillis(200);
    private static final int GREEDY_CLIENTS = 128;
    private static final int GREEDY_RECORD_BYTES = 8 << 10;
    private static final String RATE_LIMIT = "proxy.stream-rate=16KiB";
    // The history has 32 MiB, which is more than a proxy keeps of a stream's newest records.
    private static final int HISTORY_RECORDS = 512;

    private final ScalePlan plan;
    private final ScaleCluster cluster;
    private final ScaleReport report;
    private final VerifiedStream quiet = new VerifiedStream("quiet", VerifiedStream.SMALL_RECORD_BYTES);
    private final VerifiedStream history = new VerifiedStream("history", VerifiedStream.LARGE_RECORD_BYTES);
    private final List<VerifiedStream> written = VerifiedStream.numbered("greedy", GREEDY_CLIENTS, GREEDY_RECORD_BYTES);
    private final AtomicLong greedyBytes = new AtomicLong();
    private long quietRefusals;

    FairnessPart(ScalePlan plan, ScaleCluster cluster, ScaleReport report) {
        this.plan = plan;
        this.cluster = cluster;
        this.report = report;
    }

    /** Leaves the proxies with a rate limit, so this part needs a cluster of its own. */
    void run(ClientFleet fleet) throws IOException {
        List<VerifiedStream> all = new ArrayList<>(written);
        all.addAll(List.of(quiet, history));
        fleet.forEach("creating", all, VerifiedStream::createAndAppend);
        fleet.forEach(
                "writing a history", List.of(history), (stream, client) -> stream.append(client, HISTORY_RECORDS - 1));

        compare(fleet, "readers", readers(fleet));
        // An event stream ends only at the end of a sealed stream.
        fleet.forEach("sealing the history", List.of(history), VerifiedStream::seal);
        compare(fleet, "event streams", eventStreams(fleet));
        compare(fleet, "writers", writers(fleet));
        System.err.println("restarting the proxies with " + RATE_LIMIT);
        cluster.restartProxies(RATE_LIMIT);
        compare(fleet, "writers over their limit", writers(fleet));

        report.addLimited(
                ScalePart.FAIRNESS,
                "refusals of the quiet client",
                (double) quietRefusals,
                0,
                "%d refusals of the greedy clients".formatted(fleet.refusals()));
        fleet.forEach("reading back", all, VerifiedStream::readBack);
    }

    private List<PacedClient> readers(ClientFleet fleet) {
        return greedy(fleet, (number, client) -> {
            AtomicLong position = new AtomicLong((long) number * HISTORY_RECORDS / GREEDY_CLIENTS);
            return () -> history.readPage(client, position.get()).thenAccept(next -> {
                greedyBytes.addAndGet((next - position.get()) * VerifiedStream.LARGE_RECORD_BYTES);
                position.set(next % HISTORY_RECORDS);
            });
        });
    }

    private List<PacedClient> eventStreams(ClientFleet fleet) {
        return greedy(
                fleet,
                (number, client) -> () -> new EventFollower(history, (long) number * HISTORY_RECORDS / GREEDY_CLIENTS)
                        .replay(client, records -> greedyBytes.addAndGet(records * VerifiedStream.LARGE_RECORD_BYTES)));
    }

    private List<PacedClient> writers(ClientFleet fleet) {
        return greedy(
                fleet,
                (number, client) -> () ->
                        written.get(number).append(client).thenRun(() -> greedyBytes.addAndGet(GREEDY_RECORD_BYTES)));
    }

    private static List<PacedClient> greedy(
            ClientFleet fleet, BiFunction<Integer, ClientConnection, Supplier<CompletableFuture<?>>> operation) {
        Histogram discarded = Latencies.histogram();
        return IntStream.range(0, GREEDY_CLIENTS)
                .mapToObj(i -> new PacedClient(Duration.ZERO, discarded, operation.apply(i, fleet.client(i))))
                .toList();
    }

    private void compare(ClientFleet fleet, String kind, List<PacedClient> greedy) {
        // On the loop of the greedy clients, the quiet one would measure the queue of the load generator.
        try (ClientFleet own = fleet.separate()) {
            ClientConnection client = own.client(0);
            fleet.run("warming up the " + kind, greedy, plan.warmup().dividedBy(2));
            runQuiet(own, client, "warming up", Duration.ZERO, plan.warmup().dividedBy(2));
            Histogram alone = runQuiet(own, client, "alone", QUIET_INTERVAL, plan.duration());

            greedyBytes.set(0);
            CompletableFuture<?> load = fleet.start(greedy, plan.duration());
            Histogram beside = runQuiet(own, client, "beside " + kind, QUIET_INTERVAL, plan.duration());
            double megabytesPerSecond =
                    greedyBytes.get() / 1e3 / plan.duration().toMillis();
            load.join();

            quietRefusals += client.refusals();
            report.addLimited(
                    ScalePart.FAIRNESS,
                    "quiet p99, beside %d %s / alone".formatted(GREEDY_CLIENTS, kind),
                    ScaleReport.ratio(beside, alone, 99),
                    QUIET_RATIO_MAX,
                    "%s / %s, p50 beside them %s, the others got %d MB/s"
                            .formatted(
                                    ScaleReport.describe(beside, 99),
                                    ScaleReport.describe(alone, 99),
                                    ScaleReport.describe(beside, 50),
                                    Math.round(megabytesPerSecond)));
        }
    }

    private Histogram runQuiet(
            ClientFleet fleet, ClientConnection client, String condition, Duration interval, Duration duration) {
        Histogram latencies = Latencies.histogram();
        PacedClient paced = new PacedClient(
                interval, latencies, () -> quiet.append(client).thenCompose(appended -> quiet.readLast(client)));
        fleet.run("a quiet client " + condition, List.of(paced), duration);
        return latencies;
    }
}
