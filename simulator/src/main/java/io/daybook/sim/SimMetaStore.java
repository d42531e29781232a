package io.daybook.sim;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.TreeListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One node's client of the {@link SimMetadata} service. Requests and responses are delayed and can be lost, and
 * requests are served in the order in which they were sent. Non-linearizable reads may be stale, but never return an
 * older state than an earlier response did.
 */
public final class SimMetaStore implements MetaStore {
    private final SimWorld world;
    private final SimMetadata service;
    private final SimNode node;
    private final SimProcess process;
    private final SimRandom random;
    private final SimLink requestLink;
    private final SimLink responseLink;
    private final Runnable linkChanged = this::linkChanged;
    private final List<Watcher> watchers = new ArrayList<>();
    private final List<SessionWatch> sessionWatches = new ArrayList<>();
    private final List<TreeWatch> trees = new ArrayList<>();
    private long lastEpoch;
    private long requests;
    private Consumer<Call> observer = call -> {};
    private long session;
    // The number of the latest change that this client has seen in a response.
    private long lastSeenChange;
    private long lastArrival;
    private long lastReply;
    // Incremented on every disconnect and reconnect, so that a delayed action can detect that it is obsolete.
    private long connectionEpoch;
    private long connectionChanges;
    private boolean connected = true;
    private boolean suspended;
    private boolean renewing;
    private boolean closed;

    SimMetaStore(SimWorld world, SimNode node, SimProcess process, SimRandom random) {
        this.world = world;
        this.service = world.metadata();
        this.node = node;
        this.process = process;
        this.random = random;
        this.requestLink = world.network().link(node.name(), SimWorld.METADATA);
        this.responseLink = world.network().link(SimWorld.METADATA, node.name());
        this.session = service.openSession(this);
        requestLink.watch(linkChanged);
        responseLink.watch(linkChanged);
        service.watchOutage(linkChanged);
        linkChanged();
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return send("get", path, false, loop, () -> service.get(path, drawReadPosition()));
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return send("sync+get", path, false, loop, () -> service.get(path, latest()));
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        long requestSession = session;
        return send("create", path, true, loop, () -> service.create(path, data, mode, requestSession));
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return send("ensure", path, true, loop, () -> {
            service.ensure(path);
            return null;
        });
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return send("set", path, true, loop, () -> service.set(path, data, expectedVersion));
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return send("delete", path, true, loop, () -> {
            service.delete(path, expectedVersion);
            return null;
        });
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        List<Op> all = List.copyOf(operations);
        long requestSession = session;
        return send("multi", all.isEmpty() ? "/" : all.get(0).path(), true, loop, () -> {
            service.multi(all, requestSession);
            return null;
        });
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return send("children", path, false, loop, () -> service.children(path, drawReadPosition()));
    }

    @Override
    public Watch watch(String path, Runnable changed, Loop loop) {
        Watcher watcher = new Watcher(path, changed, (SimLoop) IsolatedLoop.unwrap(loop));
        if (!closed && process.alive()) {
            watchers.add(watcher);
            service.findOrAdd(path).watch(watcher);
        }
        return watcher;
    }

    @Override
    public Watch watchTree(String root, TreeListener listener, Loop loop) {
        TreeWatch tree = new TreeWatch(root + "/", listener, (SimLoop) IsolatedLoop.unwrap(loop));
        if (!closed && process.alive() && service.supportsTreeWatches()) {
            trees.add(tree);
            service.watchTrees(this);
            tree.resume();
        }
        return tree;
    }

    @Override
    public long eventEpoch(String path) {
        for (TreeWatch tree : trees) {
            if (path.startsWith(tree.prefix)) {
                return tree.epoch;
            }
        }
        return NO_EVENTS;
    }

    @Override
    public MetaStore inSession(long id) {
        return new SimSessionView(this, id);
    }

    @Override
    public long sessionId() {
        return session;
    }

    @Override
    public long connectionId() {
        return connectionChanges;
    }

    @Override
    public Watch watchSession(SessionListener listener, Loop loop) {
        SessionWatch watch = new SessionWatch(listener, (SimLoop) IsolatedLoop.unwrap(loop));
        sessionWatches.add(watch);
        return watch;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            notifySessionListeners(Session.CLOSED);
            removeWatches();
            long sessionToEnd = session;
            if (requestLink.isCut()) {
                endLater(sessionToEnd);
            } else {
                world.after(requestLink.delay(), false, () -> service.endSession(sessionToEnd));
            }
        }
    }

    /** Returns the number of requests that this client has sent. */
    public long requests() {
        return requests;
    }

    /**
     * A request that has just been sent.
     *
     * @param operation such as "get", "sync+get" for a linearizable read, or "multi"
     */
    public record Call(String operation, String path, Promise<?> response) {}

    /** Reports each further request to {@code observer}. */
    public void observeRequests(Consumer<Call> observer) {
        this.observer = observer;
    }

    /** Returns the number of open watches of all kinds. */
    public int watches() {
        return watchers.size() + trees.size() + sessionWatches.size();
    }

    /** Holds back the responses and the notifications of tree watches, as a stalled connection does. */
    public void stall(Duration time) {
        lastReply = Math.max(lastReply, world.now() + time.toNanos());
    }

    // ---- for the simulator

    SimNode node() {
        return node;
    }

    /** Reports a change to the tree watches. */
    void onChanged(String path) {
        long change = service.change();
        for (TreeWatch tree : trees) {
            if (connected && tree.armed && path.startsWith(tree.prefix)) {
                sendInOrder(lateness(), () -> {
                    lastSeenChange = Math.max(lastSeenChange, change);
                    tree.call(listener -> listener.onChanged(path));
                });
            }
        }
    }

    private long lateness() {
        return world.injects(SimFault.META_LATE_WATCH, world.faults().metaLateWatch)
                ? world.chaos().between(1_000_000_000L, 5_000_000_000L)
                : 0;
    }

    /** Sends a notification that no later response overtakes. */
    private void sendInOrder(long latenessNanos, Runnable delivery) {
        lastReply = Math.max(lastReply + 1, world.now() + responseLink.delay() + latenessNanos);
        world.after(lastReply - world.now(), false, delivery);
    }

    /** Handles the death of the process. The session stays open until it times out. */
    void drop() {
        if (!closed) {
            closed = true;
            removeWatches();
            endLater(session);
        }
    }

    /** Suspends the connection during an outage now, instead of after a third of the session timeout. */
    void disconnect() {
        suspend(connectionEpoch);
    }

    /** Expires the session on the server side. */
    void expire() {
        if (!closed) {
            trees.forEach(TreeWatch::interrupt);
            service.endSession(session);
            if (connected && !renewing) {
                renewSoon();
            }
        }
    }

    // ---- requests

    private <T> Promise<T> send(String operation, String path, boolean write, Loop loop, Supplier<T> action) {
        Promise<T> promise = loop.promise();
        Request<T> request =
                new Request<>(operation, path, write, (SimLoop) IsolatedLoop.unwrap(loop), promise, action, session);
        if (closed) {
            request.fail(Kind.REFUSED, "the metadata client is closed");
        } else if (process.alive()) {
            requests++;
            observer.accept(new Call(operation, path, promise));
            lastArrival = Math.max(lastArrival + 1, world.now() + requestLink.delay());
            world.add(request, lastArrival - world.now());
        }
        return promise;
    }

    /** A request in transit to the service. */
    private final class Request<T> extends SimEvent {
        private final String operation;
        private final String path;
        private final boolean write;
        private final SimLoop loop;
        private final Promise<T> promise;
        private final Supplier<T> action;
        private final long requestSession;

        Request(
                String operation,
                String path,
                boolean write,
                SimLoop loop,
                Promise<T> promise,
                Supplier<T> action,
                long requestSession) {
            this.operation = operation;
            this.path = path;
            this.write = write;
            this.loop = loop;
            this.promise = promise;
            this.action = action;
            this.requestSession = requestSession;
        }

        @Override
        void fire() {
            SimFaults faults = world.faults();
            world.note(node.name(), operation, path.hashCode(), requestSession);
            if (requestLink.isCut()
                    || service.isInOutage()
                    || world.injects(SimFault.META_UNAVAILABLE, faults.metaUnavailable)) {
                failLater(Kind.UNAVAILABLE, "no metadata server answers; nothing was written");
                return;
            }
            if (world.injects(SimFault.META_EXPIRY, faults.metaExpiry)) {
                expire();
            }
            if (!service.isOpen(requestSession)) {
                failLater(Kind.UNAVAILABLE, "the metadata session has expired; nothing was written");
                return;
            }
            Boolean lost = write ? service.loseReply() : null;
            if (Boolean.FALSE.equals(lost)) {
                failLater(Kind.AMBIGUOUS, "the reply was lost");
                return;
            }
            T result;
            try {
                result = action.get();
                if (write) {
                    lastSeenChange = service.change();
                }
            } catch (MetaException refused) {
                reply(() -> promise.completeExceptionally(refused), lost);
                return;
            }
            reply(() -> promise.complete(result), lost);
        }

        private void reply(Runnable completion, @Nullable Boolean lost) {
            if (lost != null || responseLink.isCut()) {
                failLater(
                        write ? Kind.AMBIGUOUS : Kind.UNAVAILABLE,
                        write ? "the reply was lost" : "no metadata server answers; nothing was written");
                return;
            }
            lastReply = Math.max(lastReply + 1, world.now() + responseLink.delay());
            world.after(lastReply - world.now(), false, () -> {
                world.note(node.name(), "reply", path.hashCode(), 0);
                loop.executeIfAlive(completion);
            });
        }

        private void failLater(Kind kind, String reason) {
            long wait = world.schedule().between(100_000_000L, 4_000_000_000L);
            world.after(wait, false, () -> fail(kind, reason));
        }

        void fail(Kind kind, String reason) {
            world.note(node.name(), "meta fails", kind.ordinal(), path.hashCode());
            loop.executeIfAlive(() -> promise.completeExceptionally(
                    new MetaException(kind, "%s of %s: %s".formatted(operation, path, reason), null)));
        }
    }

    private long latest() {
        lastSeenChange = service.change();
        return lastSeenChange;
    }

    /** Returns the number of the change at which a non-linearizable read is served. */
    private long drawReadPosition() {
        long newest = service.change();
        if (world.injects(SimFault.META_STALE_READ, world.faults().metaStaleRead)) {
            newest = random.between(Math.max(lastSeenChange, newest - 8), newest);
        }
        lastSeenChange = Math.max(lastSeenChange, newest);
        return lastSeenChange;
    }

    // ---- session and connection

    private void linkChanged() {
        boolean up = !requestLink.isCut() && !responseLink.isCut() && !service.isInOutage();
        if (up == connected || closed) {
            return;
        }
        connected = up;
        long epoch = ++connectionEpoch;
        if (!up) {
            trees.forEach(TreeWatch::interrupt);
            long timeout = service.sessionTimeout().toNanos();
            world.after(timeout / 3, true, () -> suspend(epoch));
            world.after(timeout, true, () -> {
                if (epoch == connectionEpoch && !service.isInOutage()) {
                    service.endSession(session);
                }
            });
        } else if (!service.isOpen(session)) {
            renewSoon();
        } else {
            if (suspended) {
                connectionChanges++;
            }

            world.after(responseLink.delay(), false, () -> reconnected(epoch));
        }
    }

    private void suspend(long epoch) {
        if (epoch == connectionEpoch && !closed && !suspended) {
            suspended = true;
            connectionChanges++;
            notifySessionListeners(Session.SUSPENDED);
        }
    }

    private void reconnected(long epoch) {
        if (epoch == connectionEpoch && !closed) {
            if (suspended) {
                suspended = false;
                notifySessionListeners(Session.CONNECTED);
            }
            notifyAllWatchers();
        }
    }

    private void renewSoon() {
        renewing = true;
        world.after(requestLink.delay() + responseLink.delay(), false, () -> {
            renewing = false;
            if (closed || !connected || service.isOpen(session)) {
                return;
            }
            suspended = false;
            connectionChanges++;
            session = service.openSession(this);
            world.note(node.name(), "session renewed", session, 0);
            notifySessionListeners(Session.RENEWED);
            notifyAllWatchers();
        });
    }

    private void endLater(long sessionToEnd) {
        world.after(service.sessionTimeout().toNanos(), true, () -> service.endSession(sessionToEnd));
    }

    private void removeWatches() {
        requestLink.unwatch(linkChanged);
        responseLink.unwatch(linkChanged);
        service.unwatchOutage(linkChanged);
        service.unwatchTrees(this);
        List.copyOf(trees).forEach(TreeWatch::close);
        for (Watcher watcher : List.copyOf(watchers)) {
            watcher.close();
        }
    }

    private void notifyAllWatchers() {
        trees.forEach(TreeWatch::resume);
        List.copyOf(watchers).forEach(Watcher::changed);
    }

    private void notifySessionListeners(Session state) {
        for (SessionWatch watch : List.copyOf(sessionWatches)) {
            watch.loop.executeIfAlive(() -> watch.deliver(state));
        }
    }

    /** A watch on one path. */
    final class Watcher implements Watch {
        private final String path;
        private final Runnable callback;
        private final SimLoop loop;
        // True while a notification is in transit.
        private boolean notificationPending;
        private long notifiedChange;
        private boolean stopped;

        Watcher(String path, Runnable callback, SimLoop loop) {
            this.path = path;
            this.callback = callback;
            this.loop = loop;
        }

        SimMetaStore client() {
            return SimMetaStore.this;
        }

        /** Sends a change notification. A disconnected client is notified when it reconnects instead. */
        void changed() {
            notifiedChange = service.change();
            if (notificationPending || stopped || !connected) {
                return;
            }
            notificationPending = true;
            Runnable delivery = () -> {
                notificationPending = false;
                // Later reads must show the change, because the server that reports it has applied it.
                lastSeenChange = Math.max(lastSeenChange, notifiedChange);
                call();
            };
            if (eventEpoch(path) != NO_EVENTS) {
                sendInOrder(lateness(), delivery);
                return;
            }
            SimFaults faults = world.faults();
            long delay = responseLink.delay() + lateness();
            world.after(delay, false, delivery);
            if (world.injects(SimFault.META_DOUBLE_WATCH, faults.metaDoubleWatch)) {
                world.after(delay + responseLink.delay(), false, this::call);
            }
        }

        void restart() {
            notificationPending = false;
            call();
        }

        private void call() {
            world.note(node.name(), "watch", path.hashCode(), 0);
            loop.executeIfAlive(() -> {
                if (!stopped) {
                    callback.run();
                }
            });
        }

        @Override
        public void close() {
            if (!stopped) {
                stopped = true;
                watchers.remove(this);
                service.findOrAdd(path).unwatch(this);
            }
        }
    }

    /** A watch on all paths with a prefix. It misses the changes while the client is disconnected. */
    private final class TreeWatch implements Watch {
        private final String prefix;
        private final TreeListener listener;
        private final SimLoop loop;
        private long epoch = NO_EVENTS;
        private int attempt;
        private boolean armed;
        private boolean stopped;

        TreeWatch(String prefix, TreeListener listener, SimLoop loop) {
            this.prefix = prefix;
            this.listener = listener;
            this.loop = loop;
        }

        void interrupt() {
            attempt++;
            armed = false;
            epoch = Math.min(epoch, EVENTS_INTERRUPTED);
        }

        void resume() {
            if (!connected || !service.isOpen(session)) {
                return;
            }
            int started = ++attempt;
            armed = true;
            sendInOrder(0, () -> {
                if (started == attempt) {
                    epoch = ++lastEpoch;
                    // Responses may overtake notifications sent before the interruption, so notify again in order.
                    List.copyOf(watchers).stream()
                            .filter(watcher -> watcher.path.startsWith(prefix))
                            .forEach(Watcher::restart);
                    call(TreeListener::onResumed);
                }
            });
        }

        void call(Consumer<TreeListener> event) {
            loop.executeIfAlive(() -> {
                if (!stopped) {
                    event.accept(listener);
                }
            });
        }

        @Override
        public void close() {
            stopped = true;
            interrupt();
            trees.remove(this);
        }
    }

    private final class SessionWatch implements Watch {
        private final SessionListener listener;
        private final SimLoop loop;
        private boolean stopped;

        SessionWatch(SessionListener listener, SimLoop loop) {
            this.listener = listener;
            this.loop = loop;
        }

        void deliver(Session state) {
            if (!stopped) {
                listener.onSession(state);
            }
        }

        @Override
        public void close() {
            stopped = true;
            sessionWatches.remove(this);
        }
    }
}
