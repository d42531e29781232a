package io.daybook.base.audit;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs denied requests to the logger {@code io.daybook.audit}. Output is limited to ten lines in ten seconds, and the
 * next line after a suppression reports how many were suppressed. Thread-safe.
 */
public final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger("io.daybook.audit");
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
    // The maximum number of lines per period.
    private static final int LINES_MAX = 10;
    private static final int LENGTH_MAX = 600;

    private final Consumer<String> lines;
    // The start of the current period. This field and those below are guarded by this.
    private long periodStartNanos;
    private int logged;
    private long suppressed;

    public AuditLog() {
        this(line -> LOG.warn("{}", line));
    }

    /** Creates a log that passes its lines to {@code lines} instead of the logger. */
    public AuditLog(Consumer<String> lines) {
        this.lines = lines;
    }

    /**
     * Logs a denied request, subject to the rate limit.
     *
     * @param identity the authenticated identity, or null if the peer has none
     * @param what the operation, such as {@code READ ledger=7}, or a reason; it is printed last because it may contain
     *     untrusted input
     */
    public void denied(@Nullable String identity, String peer, String what, long nowNanos) {
        long suppressedBefore = tryAcquire(nowNanos);
        if (suppressedBefore >= 0) {
            lines.accept("denied identity=%s peer=%s%s: %s"
                    .formatted(
                            identity == null ? "none" : sanitize(identity),
                            peer,
                            suppressedBefore == 0 ? "" : " suppressed=" + suppressedBefore,
                            sanitize(what)));
        }
    }

    /** Applies the rate limit. Returns -1 to suppress this line, or else the number of lines suppressed before it. */
    private synchronized long tryAcquire(long now) {
        if (logged == 0 || now - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = now;
            logged = 0;
        }
        if (logged == LINES_MAX) {
            suppressed++;
            return -1;
        }
        logged++;
        long before = suppressed;
        suppressed = 0;
        return before;
    }

    /** Truncates the text and replaces control characters, so that untrusted input cannot forge a log line. */
    private static String sanitize(String text) {
        String visible = text.replaceAll("\\p{Cntrl}", "?");
        return visible.length() > LENGTH_MAX ? visible.substring(0, LENGTH_MAX) + "…" : visible;
    }
}
