package io.daybook.admin.bookie;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.MetadataUri;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The admin server's own client connection to the cluster. It is opened on first use, because most admin servers are
 * only asked about their own bookie.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class ClusterAccess implements AutoCloseable {
    private final MetadataUri uri;
    private final ClientConfig config;
    // Guarded by this. Replaced if the connection attempt has failed.
    private @Nullable CompletableFuture<Connected> connecting;
    // Guarded by this.
    private boolean closed;

    /** An open connection. The objects in {@code access} are confined to {@link #loop}. */
    record Connected(Cluster cluster, RepairAccess access) {
        Loop loop() {
            return access.clientLoop().loop();
        }
    }

    ClusterAccess(MetadataUri uri, ClientConfig config) {
        this.uri = uri;
        // Repairs and audits use only one loop.
        this.config = config.toBuilder().loops(1).build();
    }

    /**
     * Connects if necessary, and runs {@code operation} on the connection's loop. The result fails if the operation
     * fails, or with a {@code MetaException} if the metadata store is unavailable.
     */
    <T> CompletableFuture<T> call(Function<Connected, CompletionStage<T>> operation) {
        return connect().thenCompose(connected -> Async.on(connected.loop(), () -> operation.apply(connected)));
    }

    private synchronized CompletableFuture<Connected> connect() {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("the admin server is closed"));
        }
        CompletableFuture<Connected> current = connecting;
        if (current == null || current.isCompletedExceptionally()) {
            current = Cluster.open(
                    uri,
                    config,
                    opened ->
                            opened.thenCompose(cluster -> cluster.openRepairs().handle((access, failure) -> {
                                if (access == null) {
                                    cluster.close();
                                    throw new java.util.concurrent.CompletionException(failure);
                                }
                                return new Connected(cluster, access);
                            })));
            connecting = current;
        }
        return current;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (connecting != null) {
            connecting.thenAccept(connected -> {
                connected.access().close();
                connected.cluster().close();
            });
        }
    }
}
