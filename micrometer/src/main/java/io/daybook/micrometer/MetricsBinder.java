package io.daybook.micrometer;

import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.SystemClock;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Exposes the metrics of a Daybook client or server in a Micrometer registry, including metrics that are created later.
 *
 * <pre>{@code
 * new MetricsBinder(client.metrics()).bindTo(registry);
 * }</pre>
 *
 * <p>Counters and gauges keep their names. A timer such as {@code daybook.journal.sync.seconds} is exposed with its
 * count and sum. It also gets a gauge such as {@code daybook.journal.sync.recent.seconds}, whose tag {@code quantile}
 * selects the median, the 99th percentile or the maximum of the last minute.
 *
 * <p>Values are read only when the registry is scraped, so binding adds no cost to the code that updates them. If you
 * bind several {@link Metrics} with the same metric names to one registry, give each binder a distinct tag.
 */
public final class MetricsBinder implements MeterBinder {
    private static final String UNIT = ".seconds";
    private static final String[] QUANTILES = {"0.5", "0.99", "1"};

    private final LastMinute recent;
    private final Tags tags;
    private final Queue<Meter> bound = new ConcurrentLinkedQueue<>();
    private volatile boolean unbound;

    /**
     * Creates a binder.
     *
     * @param metrics the metrics to expose
     * @param tags additional tags for every metric, as alternating names and values
     */
    public MetricsBinder(Metrics metrics, String... tags) {
        this(new LastMinute(metrics, SystemClock.INSTANCE), tags);
    }

    /**
     * Creates a binder that shares an existing one-minute window with other users of the metrics.
     *
     * @param recent the metrics to expose, and their values of the last minute
     * @param tags additional tags for every metric, as alternating names and values
     */
    public MetricsBinder(LastMinute recent, String... tags) {
        this.recent = recent;
        this.tags = Tags.of(tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        recent.metrics().onSeries(series -> bind(registry, series));
    }

    /**
     * Removes this binder's metrics from a registry, which would otherwise keep reporting their last values. The binder
     * cannot be bound again afterwards.
     *
     * @param registry the registry that was passed to {@link #bindTo}
     */
    public void unbindFrom(MeterRegistry registry) {
        unbound = true;
        bound.forEach(registry::remove);
        bound.clear();
    }

    private void bind(MeterRegistry registry, Metrics.Series series) {
        if (unbound) {
            return;
        }
        Tags allTags = tags.and(series.tags().toArray(String[]::new));
        String description = MetricDescriptions.of(series.name());
        switch (series.kind()) {
            case COUNTER ->
                bound.add(FunctionCounter.builder(series.name(), series, Metrics.Series::value)
                        .tags(allTags)
                        .description(description)
                        .register(registry));
            case GAUGE ->
                bound.add(Gauge.builder(series.name(), series, Metrics.Series::value)
                        .tags(allTags)
                        .description(description)
                        .register(registry));
            case TIMER -> bindTimer(registry, series, allTags, description);
        }
    }

    private void bindTimer(MeterRegistry registry, Metrics.Series series, Tags allTags, String description) {
        bound.add(FunctionTimer.builder(
                        series.name(),
                        series,
                        timer -> timer.distribution().count(),
                        timer -> timer.distribution().sumNanos(),
                        TimeUnit.NANOSECONDS)
                .tags(allTags)
                .description(description)
                .register(registry));
        String name = series.name().endsWith(UNIT)
                ? series.name().substring(0, series.name().length() - UNIT.length())
                : series.name();
        for (String quantile : QUANTILES) {
            double fraction = Double.parseDouble(quantile);
            bound.add(Gauge.builder(
                            name + ".recent" + UNIT,
                            series,
                            timer -> recent.durations(timer).quantileNanos(fraction) / 1e9)
                    .tags(allTags.and("quantile", quantile))
                    .description("Quantiles of the last minute. " + description)
                    .register(registry));
        }
    }
}
