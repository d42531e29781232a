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
    private @Nullable CompletableFuture<Opened> opened;
    // Guarded by this.
    private boolean closed;

    /** An open connection. The objects in {@code access} are confined to {@link #loop}. */
    record Opened(Cluster cluster, RepairAccess access) {
        Loop loop() {
            return access.home().loop();
        }
    }

    ClusterAccess(MetadataUri uri, ClientConfig config) {
        this.uri = uri;
        this.config = config;
    }

    /**
     * Connects if necessary, and runs {@code operation} on the connection's loop. The result fails if the operation
     * fails, or with a {@code MetaException} if the metadata store is unavailable.
     */
    <T> CompletableFuture<T> ask(Function<Opened, CompletionStage<T>> question) {
        return connect().thenCompose(there -> Async.on(there.loop(), () -> question.apply(there)));
    }

    private synchronized CompletableFuture<Opened> connect() {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("the admin server is closed"));
        }
        CompletableFuture<Opened> known = opened;
        if (known == null || known.isCompletedExceptionally()) {
            known = Cluster.open(uri, config)
                    .thenCompose(cluster -> cluster.openRepairs().handle((access, failure) -> {
                        if (access == null) {
                            cluster.close();
                            throw new java.util.concurrent.CompletionException(failure);
                        }
                        return new Opened(cluster, access);
                    }));
            opened = known;
        }
        return known;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (opened != null) {
            opened.thenAccept(there -> {
                there.access().close();
                there.cluster().close();
            });
        }
    }
}
