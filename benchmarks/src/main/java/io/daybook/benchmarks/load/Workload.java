package io.daybook.benchmarks.load;

/** One kind of benchmark, including its preparation and verification. */
@FunctionalInterface
public interface Workload {

    /**
     * Runs the workload and blocks until it has finished. Every log that is created is recorded in the given
     * {@link LoadRun}, even if the workload fails, so that the caller can delete the logs.
     *
     * @throws java.util.concurrent.CompletionException if the system under test fails
     * @throws java.util.concurrent.CancellationException if the run's progress monitor cancels it
     */
    LoadResult run(LoadRun run);
}
