package io.daybook.base.audit;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Logs events that clients can cause at any rate. Output is limited to ten lines per period, and the next line after a
 * suppression reports how many were suppressed. Thread-safe.
 */
public final class RateLimitedLog {
    private static final Duration DEFAULT_PERIOD = Duration.ofSeconds(10);
    // The maximum number of lines per period.
    private static final int LINES_MAX = 10;
    private static final int LENGTH_MAX = 600;

    private final Consumer<String> lines;
    private final long periodNanos;
    // The start of the current period. This field and those below are guarded by this.
    private long periodStartNanos;
    private int logged;
    private long suppressed;

    /**
     * Creates a log with a period of ten seconds.
     *
     * @param lines receives the lines that are not suppressed
     */
    public RateLimitedLog(Consumer<String> lines) {
        this(lines, DEFAULT_PERIOD);
    }

    /** Creates a log that passes at most ten lines per {@code period} to {@code lines}. */
    public RateLimitedLog(Consumer<String> lines, Duration period) {
        this.lines = lines;
        this.periodNanos = period.toNanos();
    }

    /**
     * Logs an event, subject to the rate limit.
     *
     * @param event the start of the line, which must not contain untrusted input
     * @param detail the end of the line, which may contain untrusted input
     * @param nowNanos the time of a monotonic clock
     */
    public void log(String event, String detail, long nowNanos) {
        log(count -> "%s%s: %s".formatted(event, count == 0 ? "" : " suppressed=" + count, sanitize(detail)), nowNanos);
    }

    /**
     * Logs a line in the caller's format, subject to the rate limit. The line is not sanitized.
     *
     * @param line creates the line from the number of lines that were suppressed before it
     * @param nowNanos the time of a monotonic clock
     */
    public void log(LongFunction<String> line, long nowNanos) {
        long suppressedBefore = tryAcquire(nowNanos);
        if (suppressedBefore >= 0) {
            lines.accept(line.apply(suppressedBefore));
        }
    }

    /** Applies the rate limit. Returns -1 to suppress this line, or else the number of lines suppressed before it. */
    private synchronized long tryAcquire(long now) {
        if (logged == 0 || now - periodStartNanos >= periodNanos) {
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
