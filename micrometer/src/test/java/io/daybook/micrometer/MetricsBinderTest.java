package io.daybook.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Metrics;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class MetricsBinderTest {
    private final Metrics metrics = new Metrics();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void exposesTheCurrentValuesOfCountersAndGauges() {
        Counter entries = metrics.counter("daybook.test.entries", "journal", "0");
        new MetricsBinder(metrics, "bookie", "b1").bindTo(registry);

        entries.add(5);
        // A second counter of the same series, as another loop would create.
        metrics.counter("daybook.test.entries", "journal", "0").add(2);
        metrics.gauge("daybook.test.queue.bytes", () -> 70);

        assertThat(registry.get("daybook.test.entries")
                        .tags("journal", "0", "bookie", "b1")
                        .functionCounter()
                        .count())
                .isEqualTo(7);
        assertThat(registry.get("daybook.test.queue.bytes").gauge().value()).isEqualTo(70);
    }

    @Test
    void describesEachMetric() {
        metrics.counter("daybook.journal.refused.appends");
        metrics.timer("daybook.flush.seconds");

        new MetricsBinder(metrics).bindTo(registry);

        assertThat(registry.get("daybook.journal.refused.appends")
                        .functionCounter()
                        .getId()
                        .getDescription())
                .startsWith("Appends rejected because the journal queue was full");
        assertThat(registry.get("daybook.flush.recent.seconds")
                        .tag("quantile", "1")
                        .gauge()
                        .getId()
                        .getDescription())
                .startsWith("Quantiles of the last minute. Duration of flushes");
    }

    @Test
    void showsTimersWithTheirLatestQuantiles() {
        new MetricsBinder(metrics).bindTo(registry);
        io.daybook.base.metrics.Timer syncs = metrics.timer("daybook.test.sync.seconds");

        for (int i = 0; i < 98; i++) {
            syncs.record(1_000_000);
        }
        syncs.record(500_000_000);
        syncs.record(500_000_000);

        FunctionTimer shown = registry.get("daybook.test.sync.seconds").functionTimer();
        assertThat(shown.count()).isEqualTo(100);
        assertThat(shown.totalTime(TimeUnit.MILLISECONDS)).isEqualTo(1098);
        assertThat(recent("0.5")).isBetween(0.001, 0.00113);
        assertThat(recent("0.99")).isEqualTo(0.5);
    }

    private double recent(String quantile) {
        return registry.get("daybook.test.sync.recent.seconds")
                .tag("quantile", quantile)
                .gauge()
                .value();
    }
}
