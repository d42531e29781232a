package io.daybook.ledger.transport;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The settings of a {@link ConnectionPool}.
 *
 * @param wire which protocol version each kind of request uses
 * @param connectTimeout how long opening a connection may take, including address resolution
 * @param queueSizeMax the size of a connection's send queue. When the queue is full, requests wait. Any number of adds
 *     may wait. Other requests are rejected once {@code queueSizeMax} bytes of them are waiting.
 * @param retryDelayMin the backoff after a failed connection attempt, which doubles with each further failure
 * @param retryDelayMax the maximum backoff
 */
public record PoolConfig(
        WireChoice wire,
        Duration connectTimeout,
        DataSize queueSizeMax,
        Duration retryDelayMin,
        Duration retryDelayMax) {

    /** Version 2 for adds and reads, a 3 s connect timeout, a 64 MiB queue, and a backoff from 50 ms to 5 s. */
    public static final PoolConfig DEFAULT = of(WireChoice.V2_FOR_ADDS_AND_READS);

    public PoolConfig {
        Check.argument(!connectTimeout.isNegative() && !connectTimeout.isZero(), "connect-timeout must be above 0");
        Check.argument(
                !retryDelayMin.isNegative() && retryDelayMax.compareTo(retryDelayMin) >= 0,
                "retry-delay-max is %s but must be at least retry-delay-min, %s",
                retryDelayMax,
                retryDelayMin);
    }

    /** Returns the defaults with the given protocol choice. */
    public static PoolConfig of(WireChoice wire) {
        return of(wire, DataSize.mebibytes(64));
    }

    /** Returns the defaults with the given protocol choice and queue size. */
    public static PoolConfig of(WireChoice wire, DataSize queueSizeMax) {
        return new PoolConfig(wire, Duration.ofSeconds(3), queueSizeMax, Duration.ofMillis(50), Duration.ofSeconds(5));
    }
}
