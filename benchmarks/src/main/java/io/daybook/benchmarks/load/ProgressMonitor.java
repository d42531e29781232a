package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Receives progress reports from a benchmark run, and can cancel the run.
 *
 * <p>Thread safety: called by the thread that runs the workload, several times per second.
 */
public interface ProgressMonitor {
    /** The interval between progress reports. */
    long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A monitor that ignores progress and never cancels. */
    ProgressMonitor NONE = new ProgressMonitor() {
        @Override
        public void begin(String task, String unit, long total) {}

        @Override
        public void onProgress(long done) {}

        @Override
        public boolean isCancelled() {
            return false;
        }
    };

    /**
     * Called when a new phase of the run begins.
     *
     * @param task the name of the phase, such as "writing"
     * @param unit the plural noun for the items that are counted
     * @param total the expected number of items, or 0 or less if unknown
     */
    void begin(String task, String unit, long total);

    /** Reports how many items of the current phase are done. */
    void onProgress(long done);

    /** Returns whether the run should stop, for example because the user pressed Ctrl-C. */
    boolean isCancelled();

    /**
     * Waits for {@code future}, and reports {@code done} as the progress in the meantime.
     *
     * @throws CompletionException if the future fails
     * @throws CancellationException if the run is cancelled
     */
    default <T> T await(CompletableFuture<T> future, LongSupplier done) {
        while (true) {
            try {
                return future.get(TICK_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException stillWaiting) {
                tick(done);
            } catch (ExecutionException failed) {
                throw new CompletionException(failed.getCause());
            } catch (InterruptedException e) {
                throw new CancellationException("interrupted");
            }
        }
    }

    /** Waits for {@code future} like {@link #await(CompletableFuture, LongSupplier)}, but reports a progress of 0. */
    default <T> T await(CompletableFuture<T> future) {
        return await(future, () -> 0);
    }

    private void tick(LongSupplier done) {
        if (isCancelled()) {
            throw new CancellationException("the run was cancelled");
        }
        onProgress(done.getAsLong());
    }

    /**
     * Waits for {@code nanos}, and reports {@code done} as the progress in the meantime.
     *
     * @throws CompletionException as soon as {@code failed} completes; the cause is the value of that future
     * @throws CancellationException if the run is cancelled
     */
    default void waitFor(Clock clock, long nanos, CompletableFuture<Throwable> failed, LongSupplier done) {
        long end = clock.nanos() + nanos;
        for (long left = nanos; left > 0; left = end - clock.nanos()) {
            try {
                throw new CompletionException(failed.get(Math.min(left, TICK_NANOS), TimeUnit.NANOSECONDS));
            } catch (TimeoutException stillWaiting) {
                tick(done);
            } catch (ExecutionException never) {
                throw new CompletionException(never.getCause());
            } catch (InterruptedException e) {
                throw new CancellationException("interrupted");
            }
        }
    }
}
