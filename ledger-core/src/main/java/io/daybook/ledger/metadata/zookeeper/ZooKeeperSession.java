package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.config.Durations;
import io.daybook.base.config.Secret;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.MetaStore.Session;
import io.daybook.base.seam.MetaStore.SessionListener;
import io.daybook.base.seam.MetaStore.Watch;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The session with ZooKeeper, and the next one when it has expired.
 *
 * <p>A new session is asked for at one server, half a second later at the next one too, and so on until one has answered. So a server that takes
 * connections and is silent costs half a second, and one that is only slow is still waited for. Within a session ZooKeeper's client goes from server to
 * server by itself, and gives each an equal part of the session's time-out.
 *
 * <p>A new session counts once the server has caught up with the leader: what this process or another one has seen before is seen in it.
 *
 * <p>A server that was restored from a backup drops the connection of a client that has seen a newer transaction, and
 * never tells it that its session has expired. While the session is suspended, a second client therefore probes the
 * servers. If they are behind what the session has seen, the probe's session replaces it.
 *
 * <p><b>Threads.</b> Safe from any thread. The steps belong to a loop of the session's own; listeners run on theirs.
 */
final class ZooKeeperSession {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperSession.class);
    private static final String ANSWER_BYTES_MAX = Integer.toString(64 << 20); // the children of one node at most
    private static final long NEXT_SERVER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PROBE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PROBE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FAREWELL_MILLIS = 1000;
    private static final Pattern LOGIN = Pattern.compile("[^:\\s]+:\\S+");

    private final MetadataUri uri;
    private final Duration wanted;
    private final Consumer<ZooKeeper> connected;
    private final ZKClientConfig config = new ZKClientConfig();
    private final ThreadLoop loop = ThreadLoop.start("db-zookeeper", SystemClock.INSTANCE, this::broken);
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    private volatile @Nullable ZooKeeper
            live; // null while no server answers; written on the loop, as are the next three
    private volatile long id; // of the last session that was connected
    private volatile Duration timeout; // as wanted, then as the server gave it
    private volatile @Nullable Code refusal; // of the last server that answered and would not serve us
    private volatile boolean closed;

    private final List<Client> asking = new ArrayList<>(); // for a new session; the loop only, as are those below
    private List<InetSocketAddress> addresses = List.of();
    private @Nullable Client holder; // of the session
    private Loop.@Nullable Timer nextProbe;

    private record Listener(SessionListener told, Loop loop) {}

    /** @param connected called on the session's loop after each new connection, of the same session or a new one */
    ZooKeeperSession(MetadataUri uri, Duration wanted, Consumer<ZooKeeper> connected) {
        this.uri = uri;
        this.wanted = wanted;
        this.timeout = wanted;
        this.connected = connected;
        config.setProperty(ZKConfig.JUTE_MAXBUFFER, ANSWER_BYTES_MAX);
        config.setProperty(ZKClientConfig.DISABLE_AUTO_WATCH_RESET, "true"); // ZooKeeperWatches sees to them
    }

    void start() {
        loop.execute(this::begin);
    }

    /** User and password as ZooKeeper takes them, or null if {@code uri} names none. */
    static byte @Nullable [] login(MetadataUri uri) throws IOException {
        Path file = uri.credentials();
        if (file == null) {
            return null;
        }
        String login = Secret.in(file).reveal();
        if (!LOGIN.matcher(login).matches()) {
            throw new FileSystemException(
                    file.toString(), null, "it does not hold one line with a user, a colon and a password");
        }
        return login.getBytes(StandardCharsets.UTF_8);
    }

    /** The connection to use now, or null while no server answers. */
    @Nullable
    ZooKeeper live() {
        return live;
    }

    long id() {
        return id;
    }

    /** After which the servers take a silent client for dead. */
    Duration timeout() {
        return timeout;
    }

    /** Why a server that answered would not serve us, if one did so last. */
    @Nullable
    Code refusal() {
        return refusal;
    }

    boolean closed() {
        return closed;
    }

    Watch watch(SessionListener told, Loop on) {
        Listener listener = new Listener(told, on);
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Ends the session at the server, unless that does not answer within a second: then it ends by its time-out. */
    void close() {
        closed = true;
        live = null;
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        post(loop, () -> {
            end(() -> over.complete(true));
            loop.close();
        });
        if (!over.completeOnTimeout(false, FAREWELL_MILLIS, TimeUnit.MILLISECONDS)
                .join()) {
            LOG.info("no ZooKeeper server took the end of our session; it expires after {}", timeout);
        }
        tell(Session.CLOSED);
    }

    /** A bug ended the loop, on whose thread this runs: who asks hears that the session is over. */
    private void broken(String name, Throwable failure) {
        FailureHandler.logging().onFailure(name, failure);
        closed = true;
        live = null;
        end(() -> {});
        tell(Session.CLOSED);
    }

    private void end(Runnable then) {
        dismiss();
        if (holder == null) {
            then.run();
        } else {
            holder.close(then);
        }
    }

    // ---- asking for a session

    private void begin() {
        if (!closed) {
            dismiss();
            addresses = ServerAddresses.lookUp(uri.servers());
            ask(addresses, 0);
        }
    }

    /** Asks server {@code k}, which goes on asking the others if it refuses the connection, and after a while the next one. */
    private void ask(List<InetSocketAddress> round, int k) {
        if (closed || holder != null || round != addresses || k == round.size()) {
            return;
        }
        List<InetSocketAddress> fromHere = new ArrayList<>(round);
        Collections.rotate(fromHere, -k);
        try {
            asking.add(new Client(fromHere));
        } catch (IOException noSelector) {
            LOG.warn("ZooKeeper cannot be asked for a session, trying again: {}", noSelector.getMessage());
            loop.schedule(NEXT_SERVER_NANOS, () -> ask(round, k));
            return;
        }
        loop.schedule(NEXT_SERVER_NANOS, () -> ask(round, k + 1));
    }

    private void changed(Client client, KeeperState state) {
        switch (state) {
            case SyncConnected -> {
                if (client == holder) {
                    dismiss();
                    use(client.zooKeeper);
                } else {
                    catchUp(client);
                }
            }
            case Disconnected -> {
                if (client == holder) {
                    suspend();
                    probeAfter(PROBE_DELAY_NANOS);
                }
            }
            case Expired, AuthFailed -> {
                if (!client.zooKeeper.getState().isAlive()) { // it may go on without a login that failed
                    ended(client, state);
                }
            }
            default -> LOG.debug("ZooKeeper's client says {}", state);
        }
    }

    private void catchUp(Client client) {
        if (asking.contains(client)) {
            client.zooKeeper.sync(
                    "/", (rc, path, context) -> post(loop, () -> answered(client, Replies.code(rc))), null);
        }
    }

    /** A server that gave us a session has caught up, or would not. */
    private void answered(Client client, Code code) {
        if (closed || !asking.contains(client)) {
            return; // another one was faster
        }
        if (code == Code.OK) {
            refusal = null;
            if (holder != null && !replaceHolder(holder, client)) {
                return;
            }
            asking.remove(client);
            dismiss();
            holder = client;
            use(client.zooKeeper);
        } else if (!Replies.lost(code)) { // a lost connection is made again by the client itself
            if (code != Code.THROTTLEDOP) {
                refused(code);
            }
            loop.schedule(NEXT_SERVER_NANOS, () -> catchUp(client));
        }
    }

    private void probeAfter(long delayNanos) {
        if (nextProbe == null && asking.isEmpty()) {
            nextProbe = loop.schedule(delayNanos, this::probe);
        }
    }

    private void probe() {
        nextProbe = null;
        if (closed || holder == null || live != null) {
            return;
        }
        try {
            asking.add(new Client(ServerAddresses.lookUp(uri.servers())));
        } catch (IOException failure) {
            LOG.warn("cannot open a second connection to ZooKeeper, retrying: {}", failure.getMessage());
            probeAfter(PROBE_BACKOFF_NANOS);
        }
    }

    /** Closes the suspended session if the servers are behind it, and otherwise the probe. */
    private boolean replaceHolder(Client suspended, Client probe) {
        long seen = suspended.zooKeeper.lastZxid();
        long current = probe.zooKeeper.lastZxid();
        // The probe's own session is a transaction that the suspended client cannot have seen.
        if (current > seen) {
            dismiss();
            probeAfter(PROBE_BACKOFF_NANOS);
            return false;
        }
        LOG.warn(
                "ZooKeeper is at transaction 0x{}, but this client has seen 0x{}: it was restored from a backup or has"
                        + " lost data; opening a new session",
                Long.toHexString(current),
                Long.toHexString(seen));
        suspended.close(() -> {});
        return true;
    }

    private void dismiss() {
        if (nextProbe != null) {
            nextProbe.cancel();
            nextProbe = null;
        }
        asking.forEach(client -> client.close(() -> {}));
        asking.clear();
    }

    private void ended(Client client, KeeperState state) {
        if (state == KeeperState.AuthFailed) {
            refused(Code.AUTHFAILED);
        }
        if (client == holder) {
            suspend();
            holder = null;
            begin();
        } else if (asking.remove(client) && asking.isEmpty()) {
            if (holder == null) {
                loop.schedule(NEXT_SERVER_NANOS, this::begin);
            } else {
                probeAfter(PROBE_DELAY_NANOS);
            }
        }
    }

    private void refused(Code code) {
        if (refusal != code) {
            refusal = code;
            LOG.warn("{}", Replies.failure(code, "opening a session").getMessage());
        }
    }

    // ---- having one

    private void use(ZooKeeper zooKeeper) {
        if (closed) {
            return;
        }
        long before = id;
        id = zooKeeper.getSessionId();
        compare(Duration.ofMillis(zooKeeper.getSessionTimeout()));
        live = zooKeeper;
        boolean renewed = before != 0 && before != id;
        if (before != 0) {
            LOG.info(
                    "connected to ZooKeeper again, {}",
                    renewed ? "in a new session: the old one expired" : "in the same session");
        }
        tell(renewed ? Session.RENEWED : Session.CONNECTED);
        connected.accept(zooKeeper);
    }

    private void suspend() {
        if (live != null) {
            live = null;
            LOG.warn("no ZooKeeper server answers; ledgers that are open go on, nothing new can be created");
            tell(Session.SUSPENDED);
        }
    }

    /** The servers have bounds of their own for a session's time-out. */
    private void compare(Duration given) {
        Duration before = timeout;
        timeout = given;
        if (!given.equals(wanted) && !given.equals(before)) {
            LOG.warn(
                    "ZooKeeper ends a silent session after {}, not after {} as asked, which is {} than its servers allow; set metadata.session-timeout"
                            + " within their bounds, or change their minSessionTimeout and maxSessionTimeout (2 and 20 times tickTime by default)",
                    Durations.format(given),
                    Durations.format(wanted),
                    given.compareTo(wanted) > 0 ? "less" : "more");
        }
    }

    private void tell(Session state) {
        for (Listener listener : listeners) {
            post(listener.loop(), () -> listener.told().onSession(state));
        }
    }

    /** Runs {@code task} on {@code loop}, unless that was closed: then nobody waits any more. */
    static void post(Loop loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException loopClosed) {
            LOG.debug("an answer came after {} had closed", loop.name());
        }
    }

    /** One of ZooKeeper's clients: it asks for a session, keeps it, and is of no more use once that has expired. */
    private final class Client implements Watcher {
        private final ZxidClient zooKeeper;

        /** Fails when the process has no file descriptor left, or the credentials cannot be read. */
        Client(List<InetSocketAddress> servers) throws IOException {
            byte[] login = login(uri);
            zooKeeper = new ZxidClient(
                    uri.connectString(),
                    Math.toIntExact(wanted.toMillis()),
                    this,
                    new ServerAddresses(uri.servers(), servers),
                    config);
            if (login != null) {
                zooKeeper.addAuthInfo("digest", login);
            }
        }

        @Override
        public void process(WatchedEvent event) {
            if (event.getType() == Event.EventType.None) {
                post(loop, () -> changed(this, event.getState()));
            }
        }

        /** Says farewell on a thread of its own, which a silent server may hold until its connection times out. */
        void close(Runnable then) {
            ThreadLoop last = ThreadLoop.start("db-zookeeper-close", SystemClock.INSTANCE);
            last.execute(() -> {
                try {
                    zooKeeper.close();
                } catch (InterruptedException interrupted) {
                    LOG.debug("interrupted while closing a session", interrupted);
                }
                then.run();
                last.close();
            });
        }
    }
}
