package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Threads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a session away from a server that has been silent for about 2 s. ZooKeeper's client would wait for two thirds of
 * the session timeout.
 *
 * <p>An unanswered ping is only a suspicion, because it queues behind the session's writes. The connection is closed if
 * the server also fails several {@linkplain ServerProbe probes}, and another server passes one. A server that is busy, or
 * the only one within reach, therefore keeps its clients. Ticks and probes are counted instead of elapsed time, so a pause
 * of this process costs the server at most one of them.
 *
 * <p>Thread safety: confined to the session's loop, with which it ends. Probes block, and run on a temporary thread.
 */
final class SilentServerWatch {
    private static final Logger LOG = LoggerFactory.getLogger(SilentServerWatch.class);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int SILENT_TICKS = 2;
    private static final int PROBES = 3;
    private static final Executor PROBE_THREADS = Threads.threadPerTask("db-zookeeper-probe");

    private final HandleFactory handles;
    private final Loop loop;
    private CompletableFuture<Void> ping = CompletableFuture.completedFuture(null);
    private boolean probing;
    private long lastZxid;
    private int silentTicks;

    SilentServerWatch(HandleFactory handles, Loop loop) {
        this.handles = handles;
        this.loop = loop;
    }

    /** Checks the connection now, and then periodically. */
    void tick() {
        loop.schedule(TICK_NANOS, this::tick);
        ZxidClient client = handles.client();
        if (client == null
                || !client.getState().isConnected()
                || handles.resolver().size() < 2) {
            ping.complete(null);
        } else if (ping.isDone() || client.lastZxid() != lastZxid) {
            silentTicks = 0;
            lastZxid = client.lastZxid();
            ping = ping.isDone() ? client.ping() : ping;
        } else if (++silentTicks >= SILENT_TICKS && !probing) {
            startProbes(client, ping, lastZxid);
        }
    }

    private void startProbes(ZxidClient client, CompletableFuture<Void> unanswered, long zxid) {
        probing = true;
        silentTicks = 0;
        PROBE_THREADS.execute(() -> {
            try {
                leaveIfSilent(client, () -> unanswered.isDone() || client.lastZxid() != zxid);
            } catch (IOException failure) {
                LOG.warn("cannot close the connection to a silent ZooKeeper server: {}", failure.getMessage());
            } finally {
                ZooKeeperSession.post(loop, () -> probing = false);
            }
        });
    }

    private void leaveIfSilent(ZxidClient client, BooleanSupplier responded) throws IOException {
        InetSocketAddress server = client.server();
        if (server == null) {
            return;
        }
        for (int i = 0; i < PROBES; i++) {
            if (responded.getAsBoolean() || ServerProbe.responds(server)) {
                return;
            }
        }
        boolean hasAlternative = handles.resolver().known().stream()
                .anyMatch(other -> !other.equals(server) && ServerProbe.responds(other));
        if (hasAlternative && !responded.getAsBoolean()) {
            LOG.warn("ZooKeeper server {} does not respond; moving the session to another server", server);
            client.reconnect();
        }
    }
}
