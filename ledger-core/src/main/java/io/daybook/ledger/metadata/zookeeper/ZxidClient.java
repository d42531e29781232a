package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper client that exposes the last transaction id (zxid) it has seen, and closes without blocking. It never
 * uses a read-only server.
 */
final class ZxidClient extends ZooKeeper {
    private static final Executor NEXT_POLL =
            CompletableFuture.delayedExecutor(2, TimeUnit.MILLISECONDS, Runnable::run);

    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    ZxidClient(String servers, int sessionTimeoutMillis, Watcher watcher, HostProvider hosts, ZKClientConfig config)
            throws IOException {
        super(servers, sessionTimeoutMillis, watcher, false, hosts, config);
    }

    /** Returns the address of this machine in the current connection. */
    String localHost() {
        return testableLocalSocketAddress() instanceof InetSocketAddress local
                ? local.getHostString()
                : "an unknown host";
    }

    /** Returns the address of the server in the current connection, or null if there is none. */
    @Nullable
    InetSocketAddress server() {
        return testableRemoteSocketAddress() instanceof InetSocketAddress remote ? remote : null;
    }

    /** Sends a cheap read. Completes when any response arrives, or the connection is lost. */
    CompletableFuture<Void> ping() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        exists("/", false, (code, path, context, stat) -> done.complete(null), null);
        return done;
    }

    /** Closes the connection, so that the session continues on the next server. May block. */
    void reconnect() throws IOException {
        getTestable().closeSocket();
        // The client's thread notices the closed socket only when it has something to send.
        exists("/", false, (code, path, context, stat) -> {}, null);
    }

    long lastZxid() {
        return cnxn.getLastZxid();
    }

    /** Returns a future that completes when {@link #close} has ended the session or given up. Call it after closing. */
    CompletableFuture<Void> closed() {
        pollState();
        return closed;
    }

    /**
     * ZooKeeper's client sleeps for 100 ms between the end of the session and the return of its close method. Only its
     * state shows the end earlier.
     */
    private void pollState() {
        if (!getState().isAlive()) {
            closed.complete(null);
        } else if (!closed.isDone()) {
            NEXT_POLL.execute(this::pollState);
        }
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
