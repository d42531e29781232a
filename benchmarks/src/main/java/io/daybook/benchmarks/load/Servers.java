package io.daybook.benchmarks.load;

import java.io.IOException;
import java.util.List;

/** The server processes under test, for measuring their resource usage and for restarting them. */
public interface Servers extends AutoCloseable {

    /** External servers whose processes are unknown. */
    Servers UNKNOWN = of(List.of());

    /** Returns servers that run on this machine but were not started by this process. The list may be empty. */
    static Servers of(List<Long> pids) {
        List<Long> copy = List.copyOf(pids);
        return () -> copy;
    }

    /** Returns the process ids of the storage servers on this machine, or an empty list if they are unknown. */
    List<Long> pids();

    /**
     * Returns human-readable descriptions of the servers that this object started and that have exited unexpectedly.
     */
    default List<String> exitedServers() throws IOException {
        return List.of();
    }

    /** Returns whether {@link #restart} is supported. */
    default boolean canRestart() {
        return false;
    }

    /** Stops the storage servers gracefully, starts them again with the same data, and waits until they are ready. */
    default void restart() throws IOException {
        throw new UnsupportedOperationException("cannot restart servers that this process did not start");
    }

    /** Stops the servers that this object started. */
    @Override
    default void close() {}
}
