package io.daybook.cli.input;

import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Progress;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of appending standard input. For a file it counts bytes, whose total is known; for a pipe it
 * counts appends. It shows nothing while the user types the input. Not thread-safe.
 */
public final class ImportProgress implements AutoCloseable {
    private static final String TASK = "appending";

    /** Larger files are counted in MiB instead of KiB, so that the numbers leave space for the bar. */
    private static final long KIB_FILE_BYTES_MAX = 10L << 20;

    private final @Nullable Progress progress;
    private final @Nullable StandardInput file;
    private final long unitBytes;

    private long unitsShown;

    /**
     * Starts to show progress.
     *
     * @param unit what is appended, such as "records"
     */
    public ImportProgress(String unit) {
        StandardInput input = System.in instanceof StandardInput standard ? standard : null;
        long fileBytes = input == null ? 0 : input.fileBytes();
        boolean large = fileBytes > KIB_FILE_BYTES_MAX;
        unitBytes = large ? 1 << 20 : 1 << 10;
        file = fileBytes > 0 ? input : null;
        if (file != null) {
            progress = new Progress(TASK, large ? "MiB" : "KiB", units(fileBytes), SystemClock.INSTANCE);
        } else {
            progress = System.console() == null ? new Progress(TASK, unit, -1, SystemClock.INSTANCE) : null;
        }
    }

    /** Notes that one more append has been started. */
    public void step() {
        if (progress == null) {
            return;
        }
        if (file == null) {
            progress.step(1);
            return;
        }
        long units = units(file.bytesRead());
        if (units != unitsShown) {
            unitsShown = units;
            progress.reach(units);
        }
    }

    private long units(long bytes) {
        return (bytes + unitBytes - 1) / unitBytes;
    }

    @Override
    public void close() {
        if (progress != null) {
            progress.close();
        }
    }
}
