package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.curator.utils.ZookeeperFactory;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the ZooKeeper handles for Curator, and replaces a handle that is stuck. Curator uses one handle at a time,
 * which is not enough in the following two cases. In both, this class opens additional handles, called spares, and
 * makes Curator switch to a spare that works.
 *
 * <ul>
 *   <li>A server accepts connections but does not respond. The ZooKeeper client would try the next server only after
 *       the session timeout divided by the number of servers. Until a new session is established, this class therefore
 *       opens a spare to the next server every 500 ms. Curator gets the first handle that receives a response, which
 *       may still be the handle to a slow server.
 *   <li>The servers were restored from a backup. They disconnect a client that has seen a higher transaction id (zxid)
 *       than their own, but never report its session as expired. While a session is suspended, a spare therefore probes
 *       the servers. If their zxid is lower than the last one that this client saw, the spare replaces the session.
 * </ul>
 *
 * <p>Thread safety: confined to the session's loop. Connection events are passed to Curator on that loop, so Curator
 * also replaces expired handles there.
 */
final class HandleFactory implements ZookeeperFactory {
    private static final Logger LOG = LoggerFactory.getLogger(HandleFactory.class);
    private static final long SPARE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final MetadataUri uri;
    private final int timeoutMillis;
    private final Logins logins;
    private final ZooKeeperConnector connector;
    private final ServerResolver resolver;
    private final ZooKeeperSession session;
    private final Loop loop;
    private final List<Handle> spares = new ArrayList<>();

    /** Curator's handle. Other threads may read it. */
    private volatile @Nullable Handle current;
    /** The spare that the next call of {@link #newZooKeeper} returns. */
    private @Nullable Handle winner;

    private Loop.Timer nextSpare = () -> {};

    HandleFactory(
            MetadataUri uri,
            int timeoutMillis,
            Logins logins,
            ZooKeeperConnector connector,
            ZooKeeperSession session,
            Loop loop) {
        this.connector = connector;
        this.resolver = new ServerResolver(uri.servers(), InetAddress::getAllByName);
        this.uri = uri;
        this.timeoutMillis = timeoutMillis;
        this.logins = logins;
        this.session = session;
        this.loop = loop;
    }

    @Override
    public ZooKeeper newZooKeeper(String servers, int timeout, Watcher curator, boolean readOnly) throws IOException {
        session.suspend();
        closeSpares();
        current = null;
        Handle next = winner;
        winner = null;
        if (next == null) {
            List<InetSocketAddress> addresses = resolver.resolve();
            nextSpare = loop.schedule(SPARE_DELAY_NANOS, () -> tryServer(addresses, 1));
            next = new Handle(addresses);
        }
        next.curator = curator;
        current = next;
        return next.client;
    }

    /** Returns Curator's handle, or null if none could be created. */
    @Nullable
    ZxidClient client() {
        Handle handle = current;
        return handle == null ? null : handle.client;
    }

    /** Returns Curator's handle and the spares. */
    List<ZxidClient> clients() {
        return Stream.concat(Stream.ofNullable(current), spares.stream())
                .map(handle -> handle.client)
                .toList();
    }

    ServerResolver resolver() {
        return resolver;
    }

    /** Starts probing the servers for a restore. */
    void onSuspended() {
        closeSpares();
        nextSpare = loop.schedule(SPARE_DELAY_NANOS, this::probe);
    }

    /** Closes all spares, and opens no more until the next suspension or the next handle. */
    void closeSpares() {
        nextSpare.cancel();
        spares.forEach(spare -> spare.client.close());
        spares.clear();
    }

    private void tryServer(List<InetSocketAddress> addresses, int index) {
        if (current == null) {
            session.replaceHandle();
        } else if (index < addresses.size()) {
            List<InetSocketAddress> rotated = new ArrayList<>(addresses);
            Collections.rotate(rotated, -index);
            openSpare(rotated);
            nextSpare = loop.schedule(SPARE_DELAY_NANOS, () -> tryServer(addresses, index + 1));
        }
    }

    private void probe() {
        spares.removeIf(spare -> !spare.client.getState().isAlive());
        if (spares.isEmpty()) {
            openSpare(resolver.resolve());
        }
        nextSpare = loop.schedule(PROBE_INTERVAL_NANOS, this::probe);
    }

    private void openSpare(List<InetSocketAddress> addresses) {
        try {
            spares.add(new Handle(addresses));
        } catch (IOException failure) {
            LOG.warn("cannot open a second connection to ZooKeeper: {}", failure.getMessage());
        }
    }

    private void onSpareResponded(Handle spare, boolean succeeded) {
        if (!spares.remove(spare)) {
            return;
        }
        ZxidClient stuck = client();
        boolean suspended = stuck != null && session.id() != 0 && stuck.getSessionId() == session.id();
        long seenZxid = spare.zxidSeenBefore;
        // Creating the spare's session advances the zxid, so the spare normally sees a higher zxid than the suspended
        // handle, and is discarded. If its zxid is not higher, the servers have lost transactions.
        if (!succeeded || suspended && spare.client.lastZxid() > seenZxid) {
            spare.client.close();
            return;
        }
        if (suspended) {
            LOG.warn(
                    "ZooKeeper is at transaction 0x{}, but this client has seen 0x{}: it was restored from a backup or has"
                            + " lost data; opening a new session",
                    Long.toHexString(spare.client.lastZxid()),
                    Long.toHexString(seenZxid));
        }
        winner = spare;
        session.replaceHandle();
        // Curator has missed the spare's SyncConnected event, so repeat that event.
        spare.onEvent(new WatchedEvent(EventType.None, KeeperState.SyncConnected, null));
    }

    /** A ZooKeeper client, together with the watcher that receives its connection events. */
    private final class Handle {
        private final ZxidClient client;
        /**
         * The last zxid that Curator's handle had seen when this one was opened. Its current zxid is no reference, because
         * it may have reconnected since, and seen the creation of this handle's session.
         */
        private final long zxidSeenBefore;
        /** Curator's watcher, or null while this is a spare. */
        private @Nullable Watcher curator;
        /** Whether the SASL login that the settings require has failed. */
        private boolean loginFailed;

        /** Fails if the process has no file descriptor left, or the SASL password cannot be read. */
        Handle(List<InetSocketAddress> addresses) throws IOException {
            ZxidClient previous = client();
            zxidSeenBefore = previous == null ? 0 : previous.lastZxid();
            client = new ZxidClient(
                    uri.connectString(),
                    timeoutMillis,
                    event -> ZooKeeperSession.post(loop, () -> onEvent(event)),
                    new ServerAddresses(resolver, addresses, ServerProbe::responds),
                    connector.clientConfig());
            logins.logIn(client);
        }

        void onEvent(WatchedEvent event) {
            if (session.closed() || loginFailed) {
                return;
            }
            loginFailed = connector.requiresSasl() && event.getState() == KeeperState.AuthFailed;
            if (curator == null && event.getState() == KeeperState.SyncConnected) {
                client.sync(
                        "/",
                        (code, path, context) ->
                                ZooKeeperSession.post(loop, () -> onSpareResponded(this, code == Code.OK.intValue())),
                        null);
            } else if (curator != null && this == current && event.getState() != KeeperState.AuthFailed) {
                curator.process(event);
            } else if (this == current && (loginFailed || !client.getState().isAlive())) {
                // Curator does not replace a handle that a failed login has killed. A handle that survives a failed
                // login continues without one, which is acceptable only if the settings do not ask for SASL.
                session.onRefused(Code.AUTHFAILED);
                session.suspend();
                closeSpares();
                nextSpare = loop.schedule(SPARE_DELAY_NANOS, session::replaceHandle);
            }
        }
    }
}
