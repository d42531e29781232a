package io.daybook.benchmarks.load;

/** One kind of benchmark, including its preparation and verification. */
@FunctionalInterface
public interface Workload {

    /**
     * Runs the workload and blocks until it has finished. Even after a failure, {@code run} knows all logs that were
     * created, so the caller can delete them.
     *
     * @throws java.util.concurrent.CompletionException if the system under test fails
     * @throws java.util.concurrent.CancellationException if the run's progress monitor cancels it
     */
    LoadResult run(LoadRun run);
}
