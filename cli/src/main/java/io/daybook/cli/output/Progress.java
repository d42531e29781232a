package io.daybook.cli.output;

import io.daybook.base.time.Clock;
import java.time.Duration;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a long command on standard error. On a terminal it draws a bar with the rate and the remaining
 * time; otherwise it prints a line every two seconds. Not thread-safe.
 */
public final class Progress implements AutoCloseable {
    private static final long LINE_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();
    private static final int BAR_INTERVAL_MILLIS = 250;

    /**
     * The width of the terminal on standard error, which the launcher sets only if there is one. Java itself can detect
     * a terminal only if standard input and output are both connected to it.
     */
    private static final String COLUMNS_PROPERTY = "daybook.terminal.columns";

    private final String task;
    private final long total;
    private final String unit;
    private final Clock clock;
    private final @Nullable ProgressBar bar;
    private final long startNanos;

    private long done;
    private long lastLineNanos;

    /**
     * Starts to show progress.
     *
     * @param total the total number of steps, or 0 or less if it is unknown
     */
    public Progress(String task, String unit, long total, Clock clock) {
        this.task = task;
        this.unit = unit;
        this.total = total;
        this.clock = clock;
        this.startNanos = clock.nanos();
        this.lastLineNanos = startNanos;
        int columns = Integer.getInteger(COLUMNS_PROPERTY, 0);
        this.bar = columns > 0
                ? new ProgressBarBuilder()
                        .setTaskName(task)
                        .setInitialMax(total > 0 ? total : -1)
                        .setUnit(" " + unit, 1)
                        .setStyle(ProgressBarStyle.ASCII)
                        .showSpeed()
                        .setUpdateIntervalMillis(BAR_INTERVAL_MILLIS)
                        .continuousUpdate()
                        .setConsumer(StatusLine.open(columns, total > 0))
                        .build()
                : null;
    }

    public void step(long count) {
        done += count;
        if (bar != null) {
            bar.stepBy(count);
            return;
        }
        if ((done & 1023) < count) {
            // Read the clock only once every 1024 steps, to keep this method cheap.
            lineIfDue();
        }
    }

    /**
     * Sets the number of completed steps. Meant for callers that report a few times per second, not after each step.
     */
    public void reach(long completed) {
        long more = completed - done;
        done = completed;
        if (bar != null) {
            bar.stepBy(more);
        } else {
            lineIfDue();
        }
    }

    private void lineIfDue() {
        long now = clock.nanos();
        if (now - lastLineNanos >= LINE_INTERVAL_NANOS) {
            lastLineNanos = now;
            System.err.println(line(now));
        }
    }

    String line(long now) {
        double seconds = (now - startNanos) / 1e9;
        double rate = done / seconds;
        // A total can be an estimate that turns out too low.
        boolean known = total > 0 && done <= total;
        String left = known && rate > 0 ? ", %.0f s left".formatted((total - done) / rate) : "";
        return "%s: %,d%s %s, %,.0f/s%s"
                .formatted(task, done, known ? " of %,d".formatted(total) : "", unit, rate, left);
    }

    @Override
    public void close() {
        if (bar != null) {
            bar.close();
        }
    }
}
