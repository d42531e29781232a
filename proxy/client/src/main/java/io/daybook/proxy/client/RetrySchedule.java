package io.daybook.proxy.client;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.config.Durations;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a series of consecutive failures, and decides when to retry and when to give up. Logs one warning if the
 * failures continue for five seconds.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class RetrySchedule {
    private static final Logger LOG = LoggerFactory.getLogger(RetrySchedule.class);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(10), Duration.ofSeconds(1));
    private static final Duration WARN_AFTER = Duration.ofSeconds(5);

    /** A failover ends within this time, so the backoff stays short until then. */
    private static final Duration FAILOVER_TIME = Duration.ofSeconds(5);

    private static final Backoff FAILOVER_BACKOFF = Backoff.exponential(Duration.ofMillis(10), Duration.ofMillis(200));

    /** How long a request with a rejected token is retried, because the token file may be renewed a moment late. */
    private static final Duration TOKEN_GRACE = Duration.ofSeconds(3);

    private final ProxyPool pool;
    private final Supplier<String> operation;
    private int failures;
    private long firstFailureNanos;
    private boolean warned;

    /** Starts with the first rejection of a token, which can come late in the series. */
    private @Nullable Deadline tokenGrace;

    /** Creates a schedule. {@code operation} completes the sentence "cannot ...". */
    RetrySchedule(ProxyPool pool, Supplier<String> operation) {
        this.pool = pool;
        this.operation = operation;
    }

    /** Creates the log that the schedules of a pool share, because a failover can delay thousands of streams. */
    static RateLimitedLog newWarnings() {
        return new RateLimitedLog(LOG::warn);
    }

    /** Returns whether the same request may succeed later, or through another proxy. */
    static boolean isTransient(StreamException failure) {
        return failure instanceof StreamException.Unavailable || failure instanceof StreamException.Throttled;
    }

    /** Returns the number of retries that were scheduled in this series. */
    int failures() {
        return failures;
    }

    /** Returns whether the series of failures has lasted so long that {@code failure} must not be retried. */
    boolean isExhausted(StreamException failure) {
        return hasTimedOut()
                || (failure instanceof StreamException.Unauthenticated
                        && tokenGrace != null
                        && tokenGrace.expired(pool.loop().clock()));
    }

    /** Returns whether the series is so short that a failover may still be in progress. */
    private boolean isWithinFailover() {
        return !hasLasted(FAILOVER_TIME);
    }

    /** Returns whether the series has lasted for the retry timeout. */
    boolean hasTimedOut() {
        return hasLasted(pool.config().retryTimeout());
    }

    /** Returns the part of the retry timeout that the series has not used. It is negative after the timeout. */
    Duration timeLeft() {
        return pool.config()
                .retryTimeout()
                .minusNanos(failures == 0 ? 0 : pool.loop().clock().nanos() - firstFailureNanos);
    }

    /** Runs {@code retry} on the loop after a backoff. */
    Loop.Timer retryLater(StreamException failure, Runnable retry) {
        if (failures++ == 0) {
            firstFailureNanos = pool.loop().clock().nanos();
        }
        if (tokenGrace == null && failure instanceof StreamException.Unauthenticated) {
            tokenGrace = Deadline.after(pool.loop().clock(), TOKEN_GRACE);
        }
        if (!warned && hasLasted(WARN_AFTER)) {
            warned = true;
            pool.retryWarnings()
                    .log(
                            suppressed -> "cannot %s, retrying for up to %s: %s%s"
                                    .formatted(
                                            operation.get(),
                                            Durations.format(pool.config().retryTimeout()),
                                            failure.getMessage(),
                                            suppressed == 0
                                                    ? ""
                                                    : " (%d similar warnings were suppressed)".formatted(suppressed)),
                            pool.loop().clock().nanos());
        }
        return pool.loop().schedule(backoff(failure).toNanos(), retry);
    }

    /** Returns the delay after {@code failure}, which is the latest of the series. */
    Duration backoff(StreamException failure) {
        return (isWithinFailover() ? FAILOVER_BACKOFF : BACKOFF).delay(failures, failure);
    }

    /** Starts a new series, usually after a success. */
    void reset() {
        failures = 0;
        warned = false;
        tokenGrace = null;
    }

    private boolean hasLasted(Duration duration) {
        return failures > 0 && pool.loop().clock().nanos() - firstFailureNanos >= duration.toNanos();
    }
}
