package io.daybook.bookie.server;

import io.daybook.base.error.DaybookException;
import io.daybook.base.seam.HostPort;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the connections that this bookie closes, with the reason. The log is rate-limited to a few lines per minute,
 * because a rejected client usually reconnects. Thread-safe.
 */
final class ClosedConnectionLog {
    private static final Logger LOG = LoggerFactory.getLogger(ClosedConnectionLog.class);
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
    // The maximum number of lines per period.
    private static final int LINES_MAX = 10;

    // The start of the current period. All mutable fields are guarded by this.
    private long periodStartNanos;
    private int lines;
    private int suppressed;

    void add(HostPort peer, DaybookException cause, long nowNanos) {
        String line = line(peer, cause, nowNanos);
        if (line != null) {
            LOG.warn("{}", line);
        }
    }

    /** Returns the line to log, or null if the rate limit suppresses it. */
    synchronized @Nullable String line(HostPort peer, DaybookException cause, long nowNanos) {
        if (lines > 0 && nowNanos - periodStartNanos >= PERIOD_NANOS) {
            lines = 0;
        }
        if (lines == LINES_MAX) {
            suppressed++;
            return null;
        }
        if (lines++ == 0) {
            periodStartNanos = nowNanos;
        }
        String others = suppressed == 0 ? "" : "; %d more since the last such line".formatted(suppressed);
        suppressed = 0;
        return "closed the connection of a client: %s%s peer=%s".formatted(cause.getMessage(), others, peer);
    }
}
