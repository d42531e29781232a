package io.daybook.base.audit;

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

    private final RateLimitedLog lines;

    public AuditLog() {
        this(line -> LOG.warn("{}", line));
    }

    /** Creates a log that passes its lines to {@code lines} instead of the logger. */
    public AuditLog(Consumer<String> lines) {
        this.lines = new RateLimitedLog(lines);
    }

    /**
     * Logs a denied request, subject to the rate limit.
     *
     * @param identity the authenticated identity, or null if the peer has none
     * @param what the operation, such as {@code READ ledger=7}, or a reason; it is printed last because it may contain
     *     untrusted input
     */
    public void denied(@Nullable String identity, String peer, String what, long nowNanos) {
        String name = identity == null ? "none" : RateLimitedLog.sanitize(identity);
        lines.log("denied identity=" + name + " peer=" + peer, what, nowNanos);
    }
}
