package io.daybook.zookeeper;

import java.util.concurrent.CompletableFuture;

/** A ZooKeeper server in this process, standalone or in an ensemble. All methods may be called from any thread. */
interface MetadataServer extends AutoCloseable {
    /** The tick time. Sessions expire at multiples of it, and the timeouts of an ensemble are counted in it. */
    int TICK_MILLIS = 500;

    int SESSION_MILLIS_MIN = 1000;
    int SESSION_MILLIS_MAX = 60_000;

    /** Returns the port on which the server accepts clients. */
    int port();

    /** Returns the server's recent state, without blocking. */
    ServerStatus status();

    /** Returns a future that completes when the server serves clients for the first time. */
    CompletableFuture<Void> serving();

    /** Returns a future that completes after {@link #close}, or fails if the server has stopped because of an error. */
    CompletableFuture<Void> ended();

    /** Stops the server, and blocks until it has released its ports and files. */
    @Override
    void close();
}
