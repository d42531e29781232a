package io.daybook.proxy.console;

import io.daybook.admin.cluster.BookieLoad;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Distribution;
import io.daybook.base.metrics.Metrics;
import io.daybook.proxy.console.ConsoleResponses.ClusterHistory;
import io.daybook.proxy.console.ConsoleResponses.ClusterSample;
import io.daybook.proxy.console.ConsoleResponses.StreamTotals;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Records the load of the whole cluster for the console's charts. Confined to its loop. */
final class ClusterSampler {
    private static final String APPEND_METRIC = "daybook.client.append.seconds";

    private final StreamTracker streams;
    private final Supplier<CompletableFuture<BookieLoad>> bookies;
    private final Metrics metrics;
    private final Loop loop;
    private final LastHour<ClusterSample> history = new LastHour<>();

    private Distribution sampledAppends = Distribution.EMPTY;

    /** @param metrics the metrics of this proxy's ledger client */
    ClusterSampler(StreamTracker streams, Supplier<CompletableFuture<BookieLoad>> bookies, Metrics metrics, Loop loop) {
        this.streams = streams;
        this.bookies = bookies;
        this.metrics = metrics;
        this.loop = loop;
    }

    /** Adds one sample to the history. */
    Promise<Void> sample() {
        return loop.adopt(bookies.get())
                .thenAccept(load -> history.add(loop.clock().nanos(), sample(load)));
    }

    private ClusterSample sample(BookieLoad load) {
        Distribution allAppends = metrics.series().stream()
                .filter(series -> series.name().equals(APPEND_METRIC))
                .map(Metrics.Series::distribution)
                .reduce(Distribution.EMPTY, Distribution::plus);
        Distribution appends = allAppends.since(sampledAppends);
        sampledAppends = allAppends;
        StreamTotals totals = streams.lastScanSucceeded() ? streams.totals() : null;
        return new ClusterSample(
                loop.clock().millis(),
                totals == null ? null : appendRate(),
                totals == null ? null : totals.lag(),
                totals == null ? null : totals.bytes(),
                millis(appends, 0.5),
                millis(appends, 0.99),
                load.syncP50Millis(),
                load.syncP99Millis(),
                load.diskUsedPercent());
    }

    /** Returns the sum of the known rates, or null if there are streams but none has a rate yet. */
    private @Nullable Double appendRate() {
        if (streams.streams().isEmpty()) {
            return 0.0;
        }
        return streams.streams().stream()
                .map(TrackedStream::sampledRate)
                .filter(Objects::nonNull)
                .reduce(Double::sum)
                .orElse(null);
    }

    private static @Nullable Double millis(Distribution durations, double quantile) {
        return durations.count() == 0 ? null : Math.round(durations.quantileNanos(quantile) / 1e4) / 100.0;
    }

    ClusterHistory history() {
        return new ClusterHistory(loop.clock().millis(), history.samples());
    }
}
