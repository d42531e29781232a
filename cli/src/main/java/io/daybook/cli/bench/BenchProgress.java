package io.daybook.cli.bench;

import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.ProgressMonitor;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.ShutdownSignal;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a benchmark on standard error, and cancels the benchmark when the process receives a shutdown
 * signal. Not thread-safe.
 */
final class BenchProgress implements ProgressMonitor, AutoCloseable {
    private final ShutdownSignal shutdown;

    private @Nullable Progress progress;

    BenchProgress(ShutdownSignal shutdown) {
        this.shutdown = shutdown;
    }

    @Override
    public void begin(String task, String unit, long total) {
        close();
        progress = new Progress(task, unit, total, SystemClock.INSTANCE);
    }

    @Override
    public void onProgress(long done) {
        if (progress != null) {
            progress.reach(done);
        }
    }

    @Override
    public boolean isCancelled() {
        return shutdown.received();
    }

    /** Returns a view that shows progress but ignores the shutdown signal, for cleanup that must always finish. */
    ProgressMonitor uncancellable() {
        return new ProgressMonitor() {
            @Override
            public void begin(String task, String unit, long total) {
                BenchProgress.this.begin(task, unit, total);
            }

            @Override
            public void onProgress(long done) {
                BenchProgress.this.onProgress(done);
            }

            @Override
            public boolean isCancelled() {
                return false;
            }
        };
    }

    @Override
    public void close() {
        if (progress != null) {
            progress.close();
            progress = null;
        }
    }
}
