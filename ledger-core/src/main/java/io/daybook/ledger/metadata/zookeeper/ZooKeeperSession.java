package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.config.Durations;
import io.daybook.base.config.Secret;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.exec.Threads;
import io.daybook.base.seam.MetaStore.Session;
import io.daybook.base.seam.MetaStore.SessionListener;
import io.daybook.base.seam.MetaStore.Watch;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.curator.RetryPolicy;
import org.apache.curator.RetrySleeper;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.api.Backgroundable;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.curator.framework.api.Pathable;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the Curator client: sends requests through it, and reports its connection states as {@link Session} states.
 *
 * <p>Curator tracks the connection and opens a new session when the old one has expired. It also gives up a
 * session that has been suspended for the session timeout. A connection is used only after its server has caught up
 * with the leader, so a new session sees everything that an earlier one has seen.
 *
 * <p>Curator never repeats or queues a request. Its retry policy allows no retry, and {@link #send} calls it only while
 * it is connected.
 *
 * <p>Thread safety: may be called from any thread, unless a method says otherwise. Requests and connection events reach
 * Curator on one loop, so the session cannot change between the check and the sending of a request.
 */
final class ZooKeeperSession {
    /** The value for {@code requiredSession} that lets a request use whichever session is current. */
    static final long ANY_SESSION = 0;

    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperSession.class);
    private static final long SYNC_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long CLOSE_TIMEOUT_MILLIS = 1000;

    private final MetadataUri uri;
    private final Logins logins;
    private final NodeAccess access;
    private final Duration requestedTimeout;
    private final ThreadLoop loop = ThreadLoop.start("db-zookeeper", SystemClock.INSTANCE, this::onLoopFailed);
    private final ZooKeeperConnector connector;
    private final HandleFactory handles;
    private final CuratorFramework curator;
    private final List<SessionListener> listeners = new CopyOnWriteArrayList<>();

    private volatile boolean connected;
    private volatile long id;
    private final AtomicLong connectionChanges = new AtomicLong();
    private volatile Duration timeout;
    private volatile @Nullable Code refusal;
    private volatile boolean closed;

    /** Starts one background operation of Curator with the given callback. */
    interface Request {
        void start(CuratorFramework curator, BackgroundCallback callback) throws Exception;

        /** Returns the request that applies one of Curator's builders to {@code path}. */
        static Request of(String path, Function<CuratorFramework, Backgroundable<? extends Pathable<?>>> builder) {
            return (curator, callback) ->
                    builder.apply(curator).inBackground(callback).forPath(path);
        }
    }

    /** A request was not sent, so it has had no effect. */
    static final class NotSentException extends Exception {
        private static final long serialVersionUID = 1;

        /** True if the required session has ended, false if there is no connection. */
        final boolean sessionEnded;

        NotSentException(boolean sessionEnded) {
            super(null, null, false, false);
            this.sessionEnded = sessionEnded;
        }
    }

    /** A retry policy that never retries. With it, Curator passes every failure to the callback and logs no error. */
    private static final class NeverRetry implements RetryPolicy {
        @Override
        public boolean allowRetry(int retries, long elapsedMillis, RetrySleeper sleeper) {
            return false;
        }

        @Override
        public boolean allowRetry(Throwable failure) {
            return false;
        }
    }

    ZooKeeperSession(
            MetadataUri uri,
            Duration requestedTimeout,
            Logins logins,
            ZooKeeperConnector connector,
            NodeAccess access) {
        this.uri = uri;
        this.logins = logins;
        this.access = access;
        this.connector = connector;
        int timeoutMillis = Math.toIntExact(requestedTimeout.toMillis());
        this.requestedTimeout = requestedTimeout;
        this.timeout = requestedTimeout;
        this.handles = new HandleFactory(uri, timeoutMillis, logins, connector, this, loop);
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(uri.connectString())
                // Do not track the ensemble: the addresses that the servers use among themselves may be unreachable
                // from this client.
                .ensembleTracker(false)
                .sessionTimeoutMs(timeoutMillis)
                // Curator would queue a request for this long while it is disconnected. Zero prevents the queuing.
                .connectionTimeoutMs(0)
                .retryPolicy(new NeverRetry())
                .aclProvider(access)
                .zookeeperFactory(handles)
                .threadFactory(Threads.factory("db-curator", FailureHandler.logging()))
                .runSafeService(loop);
        this.curator = builder.build();
        curator.getConnectionStateListenable().addListener((client, state) -> post(loop, () -> onStateChanged(state)));
    }

    /** Completes when the server names are resolved and the first connection attempt has begun. */
    CompletableFuture<Void> start() {
        return CompletableFuture.runAsync(
                () -> {
                    curator.start();
                    new SilentServerWatch(handles, loop).tick();
                },
                loop);
    }

    /**
     * Sends a request at most once. Requests are sent in the order of the calls.
     *
     * @param requiredSession the session that the request must reach, or {@link #ANY_SESSION}
     * @param expected a result code that counts as success, besides OK
     * @return a future that completes on any thread, and fails with {@link KeeperException}, {@link NotSentException}
     *     or, for a malformed request, {@link IllegalArgumentException}
     */
    CompletableFuture<CuratorEvent> send(long requiredSession, Code expected, Request request) {
        CompletableFuture<CuratorEvent> response = new CompletableFuture<>();
        boolean posted = post(loop, () -> {
            if (closed || !connected) {
                response.completeExceptionally(new NotSentException(false));
            } else if (requiredSession != ANY_SESSION && requiredSession != id) {
                response.completeExceptionally(new NotSentException(true));
            } else {
                sendNow(request, expected, response);
            }
        });
        return posted ? response : CompletableFuture.failedFuture(new NotSentException(false));
    }

    private void sendNow(Request request, Code expected, CompletableFuture<CuratorEvent> response) {
        try {
            if (!curator.getZookeeperClient().isConnected()) {
                throw new NotSentException(false);
            }
            request.start(curator, (client, event) -> {
                Code code = Code.get(event.getResultCode());
                if (code == Code.OK || code == expected) {
                    response.complete(event);
                } else {
                    response.completeExceptionally(KeeperException.create(code));
                }
            });
        } catch (Exception failure) {
            response.completeExceptionally(failure);
        }
    }

    /** Reads the ACL of the ledgers root, which new nodes then follow. Only on the loop. */
    CompletableFuture<Void> readRootAcl() {
        CompletableFuture<CuratorEvent> response = new CompletableFuture<>();
        sendNow(Request.of(uri.root(), CuratorFramework::getACL), Code.NONODE, response);
        return response.thenAccept(found -> {
            if (IdempotentRequests.exists(found)) {
                access.follow(found.getACLList());
            }
        });
    }

    /** Returns the content of the credentials file, or null if there is none. */
    @Nullable
    Secret login() {
        return logins.current();
    }

    /** Reads the credentials file again, and logs in with a new password. Only on the loop. */
    void reloadLogin() {
        logins.reload(handles.clients());
    }

    /** Logs in with another password as well, before the requests that are sent after this call. */
    void addLogin(Secret login) {
        post(loop, () -> logins.add(login, handles.clients()));
    }

    /** Returns the address from which this client connects, for messages. */
    String localHost() {
        ZxidClient client = handles.client();
        return client == null ? "an unknown host" : client.localHost();
    }

    /** Returns the loop on which requests are sent. */
    Loop loop() {
        return loop;
    }

    /** Returns the handle in use, or null while there is no connection. */
    @Nullable
    ZooKeeper connection() {
        return connected ? handles.client() : null;
    }

    /** Returns the id of the last session that was connected, or 0 before the first one. */
    long id() {
        return id;
    }

    /** Returns how often a connection was established or lost, in all sessions. */
    long connectionChanges() {
        return connectionChanges.get();
    }

    /** Returns the session timeout that the server has granted, or the requested one before the first connection. */
    Duration timeout() {
        return timeout;
    }

    /** Returns why a server has rejected the last attempt to open a session, or null if none has. */
    @Nullable
    Code refusal() {
        return refusal;
    }

    /** Returns what is known about the servers that this client cannot connect to, one description for each. */
    List<String> connectionProblems() {
        List<String> problems = new ArrayList<>(connector.failures().descriptions());
        handles.resolver().unresolved().forEach(server -> problems.add(server + ": the host name does not resolve"));
        return problems;
    }

    /** Returns the last known addresses of the servers. */
    List<InetSocketAddress> addresses() {
        return handles.resolver().known();
    }

    boolean closed() {
        return closed;
    }

    Watch watch(SessionListener listener, Loop listenerLoop) {
        SessionListener entry = state -> post(listenerLoop, () -> listener.onSession(state));
        listeners.add(entry);
        return () -> listeners.remove(entry);
    }

    /** Ends the session and stops all threads. If the server does not respond within a second, the session expires. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        post(loop, () -> {
            closeCurator().whenComplete((done, failure) -> ended.complete(failure == null));
            loop.close();
        });
        if (!ended.completeOnTimeout(false, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join()) {
            LOG.info("ZooKeeper did not confirm the end of the session; it expires after {}", timeout);
        }
        notifyListeners(Session.CLOSED);
    }

    /** Runs on the loop's thread after a bug has ended the loop. */
    private void onLoopFailed(String name, Throwable failure) {
        FailureHandler.logging().onFailure(name, failure);
        closed = true;
        closeCurator();
        notifyListeners(Session.CLOSED);
    }

    private CompletableFuture<Void> closeCurator() {
        connected = false;
        handles.closeSpares();
        curator.close();
        connector.close();
        ZxidClient client = handles.client();
        return client == null || client.getSessionId() == 0 ? CompletableFuture.completedFuture(null) : client.closed();
    }

    // ---- connection states; only on the loop

    private void onStateChanged(ConnectionState state) {
        if (state.isConnected()) {
            catchUp();
        } else if (suspend() && state == ConnectionState.SUSPENDED) {
            handles.onSuspended();
        }
    }

    /**
     * Waits until the server has caught up with the leader. If the response is lost, no retry is needed here: Curator
     * reports the next connection, which calls this method again.
     */
    private void catchUp() {
        if (closed) {
            return;
        }
        ZxidClient client = handles.client();
        CompletableFuture<CuratorEvent> synced = new CompletableFuture<>();
        sendNow(Request.of("/", CuratorFramework::sync), Code.OK, synced);
        loop.adopt(synced)
                .thenCompose(response -> catchUpWithAcl())
                .onComplete(response -> onCaughtUp(client), failure -> {
                    Code code = ResultCodes.of(failure);
                    if (code != null && !ResultCodes.isResponseLost(code)) {
                        onRefused(code);
                        loop.schedule(SYNC_BACKOFF_NANOS, this::catchUp);
                    }
                });
    }

    /** The ACL may have changed while this client was away, so it is read before any node is created. */
    private CompletableFuture<Void> catchUpWithAcl() {
        if (!ClusterAcl.hasCredentials(uri)) {
            return CompletableFuture.completedFuture(null);
        }
        // A client with the wrong password learns that from its first request.
        return readRootAcl()
                .exceptionallyCompose(failure -> ResultCodes.of(failure) == Code.NOAUTH
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }

    private void onCaughtUp(@Nullable ZxidClient client) {
        if (closed || connected || client == null || client != handles.client()) {
            return;
        }
        handles.closeSpares();
        long previous = id;
        id = client.getSessionId();
        connectionChanges.incrementAndGet();
        refusal = null;
        setTimeout(Duration.ofMillis(client.getSessionTimeout()));
        connected = true;
        boolean renewed = previous != 0 && previous != id;
        if (previous != 0) {
            // This has the level of the loss, so that a log does not show an outage without its end.
            LOG.warn(
                    "reconnected to ZooKeeper {}",
                    renewed ? "in a new session, because the old one has expired" : "in the same session");
        }
        notifyListeners(renewed ? Session.RENEWED : Session.CONNECTED);
    }

    /** Stops sending requests. Returns whether the session was connected until now. Only on the loop. */
    boolean suspend() {
        if (!connected) {
            return false;
        }
        connected = false;
        connectionChanges.incrementAndGet();
        LOG.warn("lost the connection to ZooKeeper; open ledgers continue, but nothing new can be created");
        notifyListeners(Session.SUSPENDED);
        return true;
    }

    /** Records that a server has rejected the session. Only on the loop. */
    void onRefused(Code code) {
        if (code != refusal && code != Code.THROTTLEDOP) {
            refusal = code;
            LOG.warn("{}", ResultCodes.failure(code, "opening a session", uri).getMessage());
        }
    }

    /** Makes Curator close its handle and take a new one from {@link HandleFactory}. Only on the loop. */
    void replaceHandle() {
        try {
            curator.getZookeeperClient().reset();
        } catch (Exception failure) {
            LOG.warn("cannot create a ZooKeeper client, retrying: {}", failure.getMessage());
        }
    }

    private void setTimeout(Duration granted) {
        if (!granted.equals(requestedTimeout) && !granted.equals(timeout)) {
            LOG.warn(
                    "ZooKeeper granted a session timeout of {} instead of {}, which is {} than its servers allow; set"
                            + " metadata.session-timeout within their limits, or change their minSessionTimeout and"
                            + " maxSessionTimeout (2 and 20 times tickTime by default)",
                    Durations.format(granted),
                    Durations.format(requestedTimeout),
                    granted.compareTo(requestedTimeout) > 0 ? "less" : "more");
        }
        timeout = granted;
    }

    private void notifyListeners(Session state) {
        listeners.forEach(listener -> listener.onSession(state));
    }

    /** Runs {@code task} on {@code target}. Returns false, and drops the task, if that loop is closed. */
    static boolean post(Loop target, Runnable task) {
        try {
            target.execute(task);
            return true;
        } catch (RejectedExecutionException loopClosed) {
            return false;
        }
    }
}
