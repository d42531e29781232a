package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.MetricsByLoop;
import io.daybook.base.metrics.SlowCalls;
import io.daybook.base.metrics.Timer;
import io.daybook.base.seam.MetaException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the latency and the failures of metadata requests, and warns when the store becomes slow.
 *
 * <p>Thread safety: may be called from any loop.
 */
final class MetadataMetrics {

    /** The kinds that count as failures. The others, such as NO_NODE, are normal responses. */
    private static final Set<MetaException.Kind> FAILURES =
            Set.of(MetaException.Kind.AMBIGUOUS, MetaException.Kind.UNAVAILABLE, MetaException.Kind.REFUSED);

    private final MetricsByLoop<LoopMetrics> byLoop;

    MetadataMetrics(Metrics metrics, MetadataUri uri) {
        this.byLoop = new MetricsByLoop<>(() -> new LoopMetrics(
                Arrays.stream(Call.values())
                        .map(call -> metrics.timer("daybook.metadata.seconds", "kind", call.label()))
                        .toList(),
                metrics.counter("daybook.metadata.failures"),
                new SlowCalls(
                        metrics.gauge("daybook.metadata.slow"),
                        "calls to the metadata store at " + uri.connectString())));
    }

    /** The type of a request. */
    enum Call {
        READ,
        WRITE,
        LIST;

        private String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The metrics of one loop.
     *
     * @param times the timers, indexed by the ordinal of {@link Call}
     */
    private record LoopMetrics(List<Timer> times, Counter failures, SlowCalls slow) {}

    /**
     * Records a request that has ended after {@code nanos}, with or without a failure. Must be called on {@code loop}.
     */
    void record(Call call, Loop loop, long nanos, @Nullable Throwable failure) {
        LoopMetrics loopMetrics = byLoop.of(loop);
        loopMetrics.times.get(call.ordinal()).record(nanos);
        if (failure instanceof MetaException meta && FAILURES.contains(meta.kind())) {
            loopMetrics.failures.increment();
        }
        loopMetrics.slow.took(nanos, loop.clock().nanos(), () -> "a " + call.label());
    }
}
