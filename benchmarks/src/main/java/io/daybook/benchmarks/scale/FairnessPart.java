package io.daybook.benchmarks.scale;

import io.daybook.base.config.Durations;
import io.daybook.benchmarks.load.Figures;
import io.daybook.benchmarks.load.Latencies;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Measures quiet clients beside greedy ones. Not thread-safe; all methods block. */
final class FairnessPart {
    private static final double QUIET_RATIO_MAX = 3;
    // Together they run 100 operations a second, so the default duration gives each p99 6,000 samples.
    private static final int QUIET_CLIENTS = 20;
    private static final Duration QUIET_INTERVAL = Duration.ofMillis(200);
    // The time after the start of the greedy clients that is reported separately.
    private static final Duration ONSET = Duration.ofSeconds(5);
    private static final int NEW_PROXY_WARMUPS = 4;
    private static final int GREEDY_CLIENTS = 128;
    private static final int GREEDY_RECORD_BYTES = 8 << 10;
    private static final String RATE_LIMIT = "proxy.stream-rate=16KiB";
    // The history has 32 MiB, which is more than a proxy keeps of a stream's newest records.
    private static final int HISTORY_RECORDS = 512;

    private final ScalePlan plan;
    private final ScaleCluster cluster;
    private final ScaleReport report;
    private final List<VerifiedStream> quiet =
            VerifiedStream.numbered("quiet", QUIET_CLIENTS, VerifiedStream.SMALL_RECORD_BYTES);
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
        all.addAll(quiet);
        all.add(history);
        fleet.forEach("creating", all, VerifiedStream::createAndAppend);
        fleet.forEach(
                "writing a history", List.of(history), (stream, client) -> stream.append(client, HISTORY_RECORDS - 1));

        warmUpNewProxies(fleet);
        compare(fleet, "readers", readers(fleet));
        // An event stream ends only at the end of a sealed stream.
        fleet.forEach("sealing the history", List.of(history), VerifiedStream::seal);
        compare(fleet, "event streams", eventStreams(fleet));
        compare(fleet, "writers", writers(fleet));
        System.err.println("restarting the proxies with " + RATE_LIMIT);
        cluster.restartProxies(RATE_LIMIT);
        warmUpNewProxies(fleet);
        compare(fleet, "writers over their limit", writers(fleet));

        report.addLimited(
                ScalePart.FAIRNESS,
                "refusals of the quiet client",
                (double) quietRefusals,
                0,
                "%d refusals of the greedy clients".formatted(fleet.refusals()));
        fleet.forEach("reading back", all, VerifiedStream::readBack);
    }

    /** JIT compilers that are still at work would inflate the baseline, and so lower the ratio. */
    private void warmUpNewProxies(ClientFleet fleet) {
        // The refusals of the shared fleet are reported as those of the greedy clients.
        try (ClientFleet own = fleet.separate()) {
            List<ClientConnection> clients =
                    IntStream.range(0, QUIET_CLIENTS).mapToObj(own::client).toList();
            Histogram discarded = Latencies.histogram();
            own.run(
                    "warming up the proxies",
                    quiet(clients, Duration.ZERO, due -> discarded),
                    plan.warmup().multipliedBy(NEW_PROXY_WARMUPS));
        }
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
        // On the loop of the greedy clients, the quiet ones would measure the queue of the load generator.
        try (ClientFleet own = fleet.separate()) {
            List<ClientConnection> clients =
                    IntStream.range(0, QUIET_CLIENTS).mapToObj(own::client).toList();
            Duration warmup = plan.warmup().dividedBy(2);
            Histogram discarded = Latencies.histogram();
            fleet.run("warming up the " + kind, greedy, warmup);
            own.run("warming up the quiet clients", quiet(clients, Duration.ZERO, due -> discarded), warmup);
            Histogram alone = Latencies.histogram();
            own.run("quiet clients alone", quiet(clients, QUIET_INTERVAL, due -> alone), plan.duration());

            Duration onset = Collections.min(List.of(ONSET, plan.duration()));
            Duration total = onset.plus(plan.duration());
            Histogram first = Latencies.histogram();
            Histogram steady = Latencies.histogram();
            List<PacedClient> beside = quiet(clients, QUIET_INTERVAL, due -> due < onset.toNanos() ? first : steady);
            greedyBytes.set(0);
            CompletableFuture<?> load = fleet.start(greedy, total);
            own.run("quiet clients beside " + kind, beside, total);
            double megabytesPerSecond = greedyBytes.get() / 1e3 / total.toMillis();
            load.join();

            quietRefusals += own.refusals();
            report.addLimited(
                    ScalePart.FAIRNESS,
                    "quiet p99, beside %d %s / alone".formatted(GREEDY_CLIENTS, kind),
                    ScaleReport.ratio(steady, alone, 99),
                    QUIET_RATIO_MAX,
                    "%s / %s, p50 beside them %s, the others got %d MB/s"
                            .formatted(
                                    ScaleReport.describe(steady, 99),
                                    ScaleReport.describe(alone, 99),
                                    ScaleReport.describe(steady, 50),
                                    Math.round(megabytesPerSecond)));
            report.addLimited(
                    ScalePart.FAIRNESS,
                    "quiet p99, first %s of %d %s / alone".formatted(Durations.format(onset), GREEDY_CLIENTS, kind),
                    ScaleReport.ratio(first, alone, 99),
                    QUIET_RATIO_MAX,
                    "%s / %s, maximum %s ms"
                            .formatted(
                                    ScaleReport.describe(first, 99),
                                    ScaleReport.describe(alone, 99),
                                    Figures.round(first.getMaxValue() / 1e6, 2)));
        }
    }

    /** Returns clients that each append a record to their own stream and read it. */
    private List<PacedClient> quiet(
            List<ClientConnection> clients, Duration interval, LongFunction<Histogram> latencies) {
        return IntStream.range(0, QUIET_CLIENTS)
                .mapToObj(i -> {
                    VerifiedStream stream = quiet.get(i);
                    ClientConnection client = clients.get(i);
                    return new PacedClient(
                            interval,
                            latencies,
                            () -> stream.append(client).thenCompose(appended -> stream.readLast(client)));
                })
                .toList();
    }
}
