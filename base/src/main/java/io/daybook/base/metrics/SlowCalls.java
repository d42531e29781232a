package io.daybook.base.metrics;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when operations start to take a second or more, and another message once a minute has passed without a
 * slow operation. A gauge is 1 from the warning until that second message. Must be used on one loop.
 */
public final class SlowCalls {
    private static final Logger LOG = LoggerFactory.getLogger(SlowCalls.class);
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Gauge slow;
    private final String calls;
    private boolean isSlow;
    // When the last slow operation ended.
    private long lastNanos;

    /**
     * Creates a monitor.
     *
     * @param slow the gauge that is set to 1 while operations are slow
     * @param calls names the operations in log messages, such as {@code syncs of journal /data/journal}
     */
    public SlowCalls(Gauge slow, String calls) {
        this.slow = slow;
        this.calls = calls;
    }

    /**
     * Records an operation that took {@code nanos} and ended at {@code nowNanos}.
     *
     * @param description describes the operation, such as its size and file; called only if a warning is logged
     */
    public void took(long nanos, long nowNanos, Supplier<String> description) {
        if (nanos >= SLOW_NANOS) {
            lastNanos = nowNanos;
            if (!isSlow) {
                isSlow = true;
                slow.set(1);
                LOG.warn("{} are slow: {} took {} ms", calls, description.get(), TimeUnit.NANOSECONDS.toMillis(nanos));
            }
        } else if (isSlow && nowNanos - lastNanos >= QUIET_NANOS) {
            isSlow = false;
            slow.set(0);
            LOG.info("{} are fast again", calls);
        }
    }
}
