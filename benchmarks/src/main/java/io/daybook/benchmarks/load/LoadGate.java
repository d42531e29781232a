package io.daybook.benchmarks.load;

import java.util.concurrent.CompletableFuture;

/**
 * The shared state that tells load generators when to record latencies and when to stop. It also holds the first
 * failure of the run. Thread-safe.
 */
final class LoadGate {
    private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

    private volatile boolean measuring;
    private volatile boolean isOpen = true;

    boolean isOpen() {
        return isOpen;
    }

    boolean measuring() {
        return measuring;
    }

    void setMeasuring(boolean on) {
        measuring = on;
    }

    void close() {
        isOpen = false;
    }

    /**
     * Records {@code failure}, unless there was an earlier one, and closes the gate, which stops all load generators.
     */
    void fail(Throwable failure) {
        failed.complete(failure);
        isOpen = false;
    }

    /** Returns a future whose value is the first failure. */
    CompletableFuture<Throwable> failed() {
        return failed;
    }
}
