package io.daybook.admin.cluster;

import io.daybook.base.seam.HostPort;
import java.util.concurrent.CompletableFuture;

/** Requests the state of single ZooKeeper servers. May be called from any thread. */
@FunctionalInterface
interface ZooKeeperProbe extends AutoCloseable {
    /** Requests the state of {@code server}. The future fails if the server does not respond within a few seconds. */
    CompletableFuture<ZooKeeperMember> send(HostPort server);

    @Override
    default void close() {}
}
