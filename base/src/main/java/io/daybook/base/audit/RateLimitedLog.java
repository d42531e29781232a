package io.daybook.base.audit;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Logs events that clients can cause at any rate. Output is limited to ten lines in ten seconds, and the next line
 * after a suppression reports how many were suppressed. Thread-safe.
 */
public final class RateLimitedLog {
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
    // The maximum number of lines per period.
    private static final int LINES_MAX = 10;
    private static final int LENGTH_MAX = 600;

    private final Consumer<String> lines;
    // The start of the current period. This field and those below are guarded by this.
    private long periodStartNanos;
    private int logged;
    private long suppressed;

    /**
     * Creates a log with its own rate limit.
     *
     * @param lines receives the lines that are not suppressed
     */
    public RateLimitedLog(Consumer<String> lines) {
        this.lines = lines;
    }

    /**
     * Logs an event, subject to the rate limit.
     *
     * @param event the start of the line, which must not contain untrusted input
     * @param detail the end of the line, which may contain untrusted input
     * @param nowNanos the time of a monotonic clock
     */
    public void log(String event, String detail, long nowNanos) {
        long suppressedBefore = tryAcquire(nowNanos);
        if (suppressedBefore >= 0) {
            lines.accept("%s%s: %s"
                    .formatted(
                            event, suppressedBefore == 0 ? "" : " suppressed=" + suppressedBefore, sanitize(detail)));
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
    static String sanitize(String text) {
        String visible = text.replaceAll("\\p{Cntrl}", "?");
        return visible.length() > LENGTH_MAX ? visible.substring(0, LENGTH_MAX) + "…" : visible;
    }
}
