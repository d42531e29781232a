package io.daybook.relay;

import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The bandwidth and latency of one direction of a relay.
 *
 * @param bytesPerSecond the bandwidth shared by all connections, or {@link Long#MAX_VALUE} for no limit
 * @param latency the additional delay of each frame
 */
public record LinkSpeed(long bytesPerSecond, Duration latency) {
    /** No bandwidth limit and no additional latency. */
    public static final LinkSpeed UNLIMITED = new LinkSpeed(Long.MAX_VALUE, Duration.ZERO);

    public LinkSpeed {
        Check.argument(bytesPerSecond > 0, "the bandwidth must be positive, not %s", bytesPerSecond);
        Check.argument(!latency.isNegative(), "the latency must not be negative: %s", latency);
    }

    boolean isUnlimited() {
        return bytesPerSecond == Long.MAX_VALUE && latency.isZero();
    }

    /** Returns the time needed to transmit {@code bytes} bytes. */
    long transmitNanos(int bytes) {
        return bytesPerSecond == Long.MAX_VALUE ? 0 : (long) (bytes * 1e9 / bytesPerSecond);
    }
}
