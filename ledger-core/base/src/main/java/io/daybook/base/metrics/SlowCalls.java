package io.daybook.base.metrics;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells people of calls that take over a second: once when they begin to, and once when a minute has passed without one. Its gauge is 1 meanwhile. Belongs to one loop.
 */
public final class SlowCalls {
    private static final Logger LOG = LoggerFactory.getLogger(SlowCalls.class);
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Gauge slow;
    private final String calls;
    private boolean on;
    private long lastNanos; // when the last slow call ended

    /**
     * @param slow 1 while calls are slow
     * @param calls what they are, such as {@code syncs of journal /data/journal}
     */
    public SlowCalls(Gauge slow, String calls) {
        this.slow = slow;
        this.calls = calls;
    }

    /**
     * One call took {@code nanos} and ended at {@code nowNanos}.
     *
     * @param what the call with its size and file, such as {@code one of 512 KiB}; asked for only when it is told
     */
    public void took(long nanos, long nowNanos, Supplier<String> what) {
        if (nanos >= SLOW_NANOS) {
            lastNanos = nowNanos;
            if (!on) {
                on = true;
                slow.set(1);
                LOG.warn("{} are slow: {} took {} ms", calls, what.get(), TimeUnit.NANOSECONDS.toMillis(nanos));
            }
        } else if (on && nowNanos - lastNanos >= QUIET_NANOS) {
            on = false;
            slow.set(0);
            LOG.info("{} are fast again", calls);
        }
    }
}
