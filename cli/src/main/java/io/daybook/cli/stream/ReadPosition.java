package io.daybook.cli.stream;

import io.daybook.base.config.Durations;
import io.daybook.base.time.CheckedClock;
import io.daybook.cli.connection.Connection;
import io.daybook.stream.StartPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;

/**
 * The position at which a command starts or stops reading.
 *
 * @param relative whether it is a time that was computed from the local clock, such as {@code -10m}
 */
public record ReadPosition(StartPosition start, boolean relative) {

    /**
     * Corrects a relative time for the difference between the local clock and the cluster's clock, and warns if they
     * differ.
     *
     * @param localAheadMillis measures how far the local clock is ahead; called only for a relative time
     */
    ReadPosition corrected(LongSupplier localAheadMillis) {
        return corrected(localAheadMillis, "from");
    }

    private ReadPosition corrected(LongSupplier localAheadMillis, String preposition) {
        long aheadMillis = relative ? localAheadMillis.getAsLong() : 0;
        if (Math.abs(aheadMillis) <= CheckedClock.TOLERANCE.toMillis()) {
            return this;
        }
        Instant time = Instant.ofEpochMilli(start.value()).minusMillis(aheadMillis);
        System.err.printf(
                "warning: the clock of this machine is %s %s the cluster; reading %s %s%n",
                Durations.format(Duration.ofSeconds(Math.abs(aheadMillis) / 1_000)),
                aheadMillis > 0 ? "ahead of" : "behind",
                preposition,
                time);
        return new ReadPosition(StartPosition.time(time), false);
    }

    /** @param preposition how the warning refers to this position: "from" or "up to" */
    ReadPosition corrected(Connection connection, String preposition) {
        return corrected(() -> localAheadMillis(connection), preposition);
    }

    private static long localAheadMillis(Connection connection) {
        long clusterMillis = connection.checkedClock().millis();
        return connection.loop().clock().millis() - clusterMillis;
    }
}
