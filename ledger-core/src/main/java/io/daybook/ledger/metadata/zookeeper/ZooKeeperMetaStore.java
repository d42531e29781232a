package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.Internal;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.common.PathUtils;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Metadata in ZooKeeper.
 *
 * <p>Each write is carried out at most once: when its reply is lost it fails with AMBIGUOUS, and the caller reads back. While no server answers, an
 * operation waits for a connection, as long as a session lasts without one, then fails with UNAVAILABLE; reads are also repeated for that long.
 *
 * <p><b>Threads.</b> Safe from any thread; promises, watchers and listeners run on the loop the caller names. {@link #close} waits for the farewell to
 * the server, a second at most.
 *
 * @hidden
 */
@Internal
public final class ZooKeeperMetaStore implements MetaStore {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperMetaStore.class);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int WRITE_BYTES_MAX = 1_000_000; // the server drops a connection that sends 1 MiB
    private static final int SUSPECT_BYTES = 50_000; // nobody sets a server's limit lower than that
    // What each of many adds to its path and data: header, version, access list
    private static final int OPERATION_BYTES = 80;
    private static final int PROTECTED_AT_ONCE = 100;
    private static final long ACCESS_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final byte[] EMPTY = {};

    private final MetadataUri uri;
    private final NodeAccess access;
    private final ZooKeeperWatches watches;
    private final ZooKeeperSession session;
    private final QuorumBarrier barrier;
    private final long onlySession; // 0: whichever there is

    private ZooKeeperMetaStore(MetadataUri uri, Duration sessionTimeout) {
        this.uri = uri;
        this.access = new NodeAccess(uri.root());
        this.watches = new ZooKeeperWatches();
        this.session = new ZooKeeperSession(uri, sessionTimeout, watches::connected);
        this.barrier = new QuorumBarrier();
        this.onlySession = 0;
    }

    private ZooKeeperMetaStore(ZooKeeperMetaStore whole, long onlySession) {
        this.uri = whole.uri;
        this.access = whole.access;
        this.watches = whole.watches;
        this.session = whole.session;
        this.barrier = whole.barrier;
        this.onlySession = onlySession;
    }

    /** Connects, waiting up to 5 seconds; see {@link #open(MetadataUri, Duration, Duration, Loop)}. */
    public static Promise<ZooKeeperMetaStore> open(MetadataUri uri, Duration sessionTimeout, Loop loop) {
        return open(uri, sessionTimeout, CONNECT_TIMEOUT, loop);
    }

    /**
     * Connects. Completes on {@code loop}; fails with UNAVAILABLE, leaving nothing behind, when no server has answered after {@code connectTimeout},
     * and with REFUSED when one did that would not serve us. A server that is silent delays it by half a second.
     *
     * @param sessionTimeout after which the servers take a silent client for dead, and we give up waiting for them
     */
    public static Promise<ZooKeeperMetaStore> open(
            MetadataUri uri, Duration sessionTimeout, Duration connectTimeout, Loop loop) {
        Promise<ZooKeeperMetaStore> opened = loop.promise();
        try {
            ZooKeeperSession.login(uri);
        } catch (IOException unusable) {
            opened.completeExceptionally(new MetaException(
                    Kind.REFUSED, "cannot log in to ZooKeeper with " + FileReason.of(unusable), unusable));
            return opened;
        }
        ZooKeeperMetaStore store = new ZooKeeperMetaStore(uri, sessionTimeout);
        Watch once = store.session.watch(
                state -> {
                    ZooKeeper server = store.session.live();
                    if (state == Session.CONNECTED && uri.credentials() == null) {
                        opened.complete(store);
                    } else if (state == Session.CONNECTED && server != null) {
                        store.access.follow(
                                server,
                                () -> ZooKeeperSession.post(loop, () -> {
                                    if (opened.complete(store)) {
                                        store.followAccess(loop);
                                    }
                                }));
                    }
                },
                loop);
        loop.schedule(connectTimeout.toNanos(), () -> {
            if (opened.completeExceptionally(store.unopened(connectTimeout))) {
                store.close();
            }
        });
        opened.whenComplete((done, failure) -> once.close());
        store.session.start();
        return opened;
    }

    private void followAccess(Loop loop) {
        loop.schedule(ACCESS_NANOS, () -> {
            ZooKeeper server = session.live();
            if (server != null) {
                access.follow(server, () -> {});
            }
            if (!session.closed()) {
                followAccess(loop);
            }
        });
    }

    private MetaException unopened(Duration connectTimeout) {
        Code refusal = session.refusal();
        return refusal != null
                ? Replies.failure(refusal, "connecting to ZooKeeper at " + uri.connectString())
                : new MetaException(
                        Kind.UNAVAILABLE,
                        "no ZooKeeper server answered at %s within %s s; is one running there? './daybook dev' starts a whole cluster, './daybook zookeeper' a server alone"
                                .formatted(uri.connectString(), seconds(connectTimeout)));
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return read("reading " + path, loop, (server, call) -> getData(server, path, call));
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return read("reading " + path, loop, (server, call) -> {
            PathUtils.validatePath(path); // Later, the exception would be thrown on ZooKeeper's thread.
            barrier.await(server, code -> {
                if (code == Code.OK) {
                    getData(server, path, call);
                } else {
                    call.failed(code);
                }
            });
        });
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return write(
                "creating " + path,
                data.length,
                loop,
                (server, call) -> server.create(
                        path,
                        data,
                        access.list(),
                        createMode(mode),
                        (rc, asked, context, name) -> call.answered(Replies.code(rc), name),
                        null));
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        Promise<@Nullable Object> done = read(
                "creating " + path,
                loop,
                (server, call) -> server.exists(
                        path,
                        false,
                        (rc, asked, context, stat) -> {
                            if (Replies.code(rc) == Code.NONODE) {
                                createWithParents(server, path, call);
                            } else {
                                call.answered(Replies.code(rc), null);
                            }
                        },
                        null));
        return done.thenAccept(made -> {});
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return write(
                "writing " + path,
                data.length,
                loop,
                (server, call) -> server.setData(
                        path,
                        data,
                        expectedVersion,
                        (rc, asked, context, stat) ->
                                call.answered(Replies.code(rc), stat == null ? null : stat.getVersion()),
                        null));
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        Promise<@Nullable Object> done = write(
                "deleting " + path,
                0,
                loop,
                (server, call) -> server.delete(
                        path, expectedVersion, (rc, asked, context) -> call.answered(Replies.code(rc), null), null));
        return done.thenAccept(deleted -> {});
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        List<org.apache.zookeeper.Op> all = operations.stream().map(this::op).toList();
        String paths = String.join(", ", operations.stream().map(Op::path).toList());
        Promise<@Nullable Object> done = write(
                "changing " + paths,
                bytes(operations),
                loop,
                (server, call) ->
                        server.multi(all, (rc, path, context, results) -> call.answered(Replies.code(rc), null), null));
        return done.thenAccept(changed -> {});
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return read(
                "listing " + path,
                loop,
                (server, call) -> server.getChildren(
                        path, false, (rc, asked, context, names) -> answerNames(call, rc, names), null));
    }

    /** Where several say so at once, or some nodes are deleted meanwhile, the others are protected all the same. */
    @Override
    public Promise<Void> protect(String path, Loop loop) {
        Promise<Void> done = loop.promise();
        if (uri.credentials() == null) {
            done.completeExceptionally(new MetaException(
                    Kind.REFUSED,
                    "nobody could use the metadata any more: this client has no credentials; name their file behind the metadata URI, as in %s?credentials=FILE"
                            .formatted(uri)));
        } else {
            access.close();
            ArrayDeque<String> left = new ArrayDeque<>(List.of(path));
            loop.run(() -> protectNext(left, new AtomicInteger(), done, loop));
        }
        return done;
    }

    private void protectNext(ArrayDeque<String> left, AtomicInteger busy, Promise<Void> done, Loop loop) {
        while (!left.isEmpty() && busy.get() < PROTECTED_AT_ONCE) {
            String path = left.removeLast(); // the newest: else a million names wait
            busy.incrementAndGet();
            Promise<@Nullable List<String>> below =
                    read("protecting " + path, loop, (server, call) -> protectOne(server, path, call));
            Futures.whenDone(below, loop, (names, failure) -> {
                busy.decrementAndGet();
                if (failure != null) {
                    done.completeExceptionally(failure);
                    left.clear();
                } else if (names != null) {
                    names.forEach(name -> left.add(path + "/" + name));
                }
                protectNext(left, busy, done, loop);
            });
        }
        if (left.isEmpty() && busy.get() == 0) {
            done.complete(null);
        }
    }

    private void protectOne(ZooKeeper server, String path, Call<@Nullable List<String>> call) {
        server.setACL(
                path,
                access.list(),
                -1,
                (rc, asked, context, stat) -> {
                    Code code = Replies.code(rc);
                    if (code == Code.OK) {
                        server.getChildren(
                                path, false, (got, same, nothing, names) -> answerNames(call, got, names), null);
                    } else {
                        call.answered(code == Code.NONODE ? Code.OK : code, null);
                    }
                },
                null);
    }

    private static void answerNames(Call<@Nullable List<String>> call, int rc, @Nullable List<String> names) {
        Code code = Replies.code(rc);
        call.answered(
                code == Code.NONODE ? Code.OK : code,
                names == null ? null : names.stream().sorted().toList());
    }

    @Override
    public Watch watch(String path, Runnable changed, Loop loop) {
        return watches.add(path, changed, loop);
    }

    @Override
    public long sessionId() {
        return session.id();
    }

    @Override
    public Duration sessionTimeout(Duration asked) {
        return session.timeout();
    }

    @Override
    public MetaStore inSession(long id) {
        return new ZooKeeperMetaStore(this, id);
    }

    @Override
    public Watch watchSession(SessionListener listener, Loop loop) {
        return session.watch(listener, loop);
    }

    @Override
    public void close() {
        if (!session.closed()) {
            session.close();
        }
    }

    @Override
    public String toString() {
        return uri.toString();
    }

    /** The connection below, or null while there is none: a test ends its session with it. */
    @Nullable
    ZooKeeper connection() {
        return session.live();
    }

    // ---- one operation

    /** Hands one request to ZooKeeper, which answers {@code call} on its own thread. */
    private interface Request<T extends @Nullable Object> {
        void send(ZooKeeper server, Call<T> call);
    }

    private <T extends @Nullable Object> Promise<T> read(String what, Loop loop, Request<T> request) {
        return new Call<>(what, true, 0, loop, request).begin();
    }

    private <T extends @Nullable Object> Promise<T> write(String what, long bytes, Loop loop, Request<T> request) {
        Call<T> call = new Call<>(what, false, bytes, loop, request);
        if (bytes > WRITE_BYTES_MAX) {
            call.promise.completeExceptionally(new MetaException(
                    Kind.REFUSED,
                    "%s: %d bytes are more than the %d that ZooKeeper takes at once"
                            .formatted(what, bytes, WRITE_BYTES_MAX)));
            return call.promise;
        }
        return call.begin();
    }

    /** One operation until its promise completes. */
    private final class Call<T extends @Nullable Object> {
        private final String what;
        private final boolean repeatable;
        private final long bytes; // of data to be written
        private final Loop loop;
        private final Request<T> request;
        private final Promise<T> promise;
        private final Deadline deadline;

        Call(String what, boolean repeatable, long bytes, Loop loop, Request<T> request) {
            this.what = what;
            this.repeatable = repeatable;
            this.bytes = bytes;
            this.loop = loop;
            this.request = request;
            this.promise = loop.promise();
            this.deadline = Deadline.after(loop.clock(), session.timeout());
        }

        Promise<T> begin() {
            attempt();
            return promise;
        }

        private void attempt() {
            ZooKeeper server = session.live();
            if (session.closed()) {
                fail(new MetaException(Kind.REFUSED, what + ": the metadata client is closed"));
            } else if (server == null) {
                later();
            } else if (onlySession != 0 && server.getSessionId() != onlySession) {
                fail(new MetaException(Kind.UNAVAILABLE, what + ": the session with ZooKeeper has ended"));
            } else {
                try {
                    request.send(server, this);
                } catch (IllegalArgumentException malformed) {
                    fail(new MetaException(Kind.REFUSED, what + ": " + malformed.getMessage(), malformed));
                }
            }
        }

        void answered(Code code, @Nullable T value) {
            if (code == Code.OK) {
                ZooKeeperSession.post(loop, () -> promise.complete(value));
            } else {
                failed(code);
            }
        }

        void failed(Code code) {
            if (code == Code.THROTTLEDOP || repeatable && Replies.lost(code)) { // a throttled one was not carried out
                ZooKeeperSession.post(loop, this::later);
            } else {
                if (bytes > SUSPECT_BYTES && Replies.lost(code)) {
                    LOG.warn(
                            "{}: the connection to ZooKeeper was lost over {} bytes; if that happens again, jute.maxbuffer of its servers is too small:"
                                    + " leave it at its default of 1 MiB or raise it",
                            what,
                            bytes);
                }
                fail(Replies.failure(code, what));
            }
        }

        private void later() {
            if (!session.closed() && deadline.expired(loop.clock())) {
                fail(new MetaException(
                        Kind.UNAVAILABLE,
                        "%s: no ZooKeeper server answered at %s for %s s"
                                .formatted(what, uri.connectString(), seconds(session.timeout()))));
            } else {
                loop.schedule(PAUSE_NANOS, this::attempt);
            }
        }

        private void fail(MetaException failure) {
            ZooKeeperSession.post(loop, () -> promise.completeExceptionally(failure));
        }
    }

    // ---- what ZooKeeper is asked

    private static void getData(ZooKeeper server, String path, Call<@Nullable Node> call) {
        server.getData(
                path,
                false,
                (int rc, String asked, Object context, byte[] data, Stat stat) -> {
                    Code code = Replies.code(rc);
                    call.answered(
                            code == Code.NONODE ? Code.OK : code,
                            code != Code.OK
                                    ? null
                                    : new Node(
                                            data == null ? EMPTY : data,
                                            stat.getVersion(),
                                            stat.getCversion(),
                                            stat.getCtime(),
                                            stat.getEphemeralOwner()));
                },
                null);
    }

    /** Makes {@code path}, after its parent if need be. Every step may be repeated, so a lost reply begins anew. */
    private void createWithParents(ZooKeeper server, String path, Call<@Nullable Object> call) {
        server.create(
                path,
                EMPTY,
                access.list(),
                CreateMode.PERSISTENT,
                (rc, asked, context, name) -> {
                    Code code = Replies.code(rc);
                    int slash = path.lastIndexOf('/');
                    if (code == Code.NONODE && slash > 0) {
                        createParent(server, path, path.substring(0, slash), call);
                    } else {
                        call.answered(code == Code.NODEEXISTS ? Code.OK : code, null);
                    }
                },
                null);
    }

    private void createParent(ZooKeeper server, String path, String parent, Call<@Nullable Object> call) {
        server.create(
                parent,
                EMPTY,
                access.list(),
                CreateMode.PERSISTENT,
                (rc, asked, context, name) -> {
                    Code code = Replies.code(rc);
                    int slash = parent.lastIndexOf('/');
                    if (code == Code.NONODE && slash > 0) {
                        createParent(server, path, parent.substring(0, slash), call);
                    } else if (code == Code.OK || code == Code.NODEEXISTS) {
                        createWithParents(server, path, call); // one level is there; begin again at the bottom
                    } else {
                        call.failed(code);
                    }
                },
                null);
    }

    private org.apache.zookeeper.Op op(Op operation) {
        if (operation instanceof Op.Create create) {
            return org.apache.zookeeper.Op.create(
                    create.path(), create.data(), access.list(), createMode(create.mode()));
        }
        if (operation instanceof Op.Set set) {
            return org.apache.zookeeper.Op.setData(set.path(), set.data(), set.expectedVersion());
        }
        if (operation instanceof Op.Delete delete) {
            return org.apache.zookeeper.Op.delete(delete.path(), delete.expectedVersion());
        }
        return org.apache.zookeeper.Op.check(operation.path(), ((Op.CheckVersion) operation).expectedVersion());
    }

    private static long bytes(List<Op> operations) {
        long bytes = 0;
        for (Op operation : operations) {
            bytes += OPERATION_BYTES + operation.path().length();
            bytes += operation instanceof Op.Create create
                    ? create.data().length
                    : operation instanceof Op.Set set ? set.data().length : 0;
        }
        return bytes;
    }

    private static CreateMode createMode(Mode mode) {
        return switch (mode) {
            case PERSISTENT -> CreateMode.PERSISTENT;
            case EPHEMERAL -> CreateMode.EPHEMERAL;
            case EPHEMERAL_SEQUENTIAL -> CreateMode.EPHEMERAL_SEQUENTIAL;
        };
    }

    private static String seconds(Duration duration) {
        return duration.toMillis() % 1000 == 0
                ? Long.toString(duration.toSeconds())
                : Double.toString(duration.toMillis() / 1000.0);
    }
}
