package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;

/**
 * A ZooKeeper client that exposes the last transaction id (zxid) it has seen, and closes without blocking. It never
 * uses a read-only server.
 */
final class ZxidClient extends ZooKeeper {
    /** Limits the response that lists the children of one node. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    ZxidClient(String servers, int sessionTimeoutMillis, Watcher watcher, HostProvider hosts) throws IOException {
        super(servers, sessionTimeoutMillis, watcher, false, hosts, config());
    }

    private static ZKClientConfig config() {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(RESPONSE_BYTES_MAX));
        // ZooKeeperWatches registers all watches again after a reconnection.
        config.setProperty(ZKClientConfig.DISABLE_AUTO_WATCH_RESET, "true");
        return config;
    }

    long lastZxid() {
        return cnxn.getLastZxid();
    }

    /** Returns a future that completes when {@link #close} has ended the session or given up. */
    CompletableFuture<Void> closed() {
        return closed;
    }

    /**
     * Closes the client on a separate thread, because with an unresponsive server, closing blocks until the connection
     * times out.
     */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized")
    public void close() {
        ThreadLoop thread = ThreadLoop.start("db-zookeeper-close", SystemClock.INSTANCE);
        thread.execute(() -> {
            try {
                super.close();
                closed.complete(null);
            } catch (InterruptedException interrupted) {
                closed.completeExceptionally(interrupted);
            }
            thread.close();
        });
    }
}
