package io.daybook.bookie.membership;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Session;
import io.daybook.base.time.Deadline;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a running bookie on the cluster's lists: in one of them as long as it runs, whatever becomes of sessions.
 *
 * <p>It compares what is registered with what should be, and acts on the difference: at the start, when it changes between writable and read-only, when its
 * session was renewed, when its node has vanished or was changed, and again after a failure. A node that another session owns, such as that of this bookie's
 * last process, is removed first ({@link EarlierRegistration}), unless its process lives: then this one must end ({@link #replaced}).
 *
 * <p>It must be given a store that knows another cluster from its own: out of that one the bookie stays, and goes on serving what it holds.
 *
 * <p><b>Threads.</b> All belongs to the loop, which promises complete on; public methods are called there.
 */
public final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    // ZooKeeper servers look for silent clients only so often
    private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(5);

    private final BookieId bookie;
    private final BookieServiceInfo info;
    private final BookieRegistry registry;
    private final MetaStore store;
    private final EarlierRegistration earlier;
    private final Supplier<Promise<Void>> precondition;
    private final Loop loop;
    private final Deadline startUntil;
    private final Promise<Registration> started;
    private final Promise<Refused> replaced;
    private final List<MetaStore.Watch> watches = new ArrayList<>();

    private List<Promise<Void>> waiting = new ArrayList<>(); // for the next time that all is as it should be
    private boolean readOnly; // as it should be
    private boolean acting;
    private boolean again; // something changed meanwhile
    private @Nullable String problem; // as last logged
    private Loop.@Nullable Timer retry;
    private @Nullable Promise<Void> stopped;

    private Registration(
            BookieId bookie,
            BookieServiceInfo info,
            boolean readOnly,
            BookieRegistry registry,
            MetaStore store,
            Duration sessionTimeout,
            Supplier<Promise<Void>> precondition,
            Loop loop) {
        this.precondition = precondition;
        this.bookie = bookie;
        this.info = info;
        this.readOnly = readOnly;
        this.registry = registry;
        this.store = store;
        this.earlier = new EarlierRegistration(bookie, info, registry, store, loop);
        this.loop = loop;
        this.startUntil = Deadline.after(loop.clock(), sessionTimeout.plus(EXPIRY_MARGIN));
        this.started = loop.promise();
        this.replaced = loop.promise();
    }

    /**
     * Registers. Completes once the bookie is on its list; fails with {@link Refused} when another process is there as the same bookie, and with {@link
     * MetaException} when the store cannot be asked for {@code sessionTimeout}.
     */
    public static Promise<Registration> start(
            BookieId bookie,
            BookieServiceInfo info,
            boolean readOnly,
            BookieRegistry registry,
            MetaStore store,
            Duration sessionTimeout,
            Loop loop) {
        return start(bookie, info, readOnly, registry, store, sessionTimeout, () -> loop.completed(null), loop);
    }

    /**
     * Registers, and waits for {@code precondition} before every write of the registration, also in later sessions.
     *
     * @param precondition called on {@code loop}; a failure is handled like one of the metadata store
     */
    public static Promise<Registration> start(
            BookieId bookie,
            BookieServiceInfo info,
            boolean readOnly,
            BookieRegistry registry,
            MetaStore store,
            Duration sessionTimeout,
            Supplier<Promise<Void>> precondition,
            Loop loop) {
        Registration registration =
                new Registration(bookie, info, readOnly, registry, store, sessionTimeout, precondition, loop);
        loop.run(registration::begin);
        return registration.started;
    }

    /**
     * Removes what earlier processes of this bookie left on the lists, which takes a moment, while the bookie makes itself ready. Completes whatever comes of it:
     * {@link #start} sees to what is still there.
     */
    public static Promise<Void> prepare(
            BookieId bookie, BookieServiceInfo info, BookieRegistry registry, MetaStore store, Loop loop) {
        Promise<Void> prepared = loop.promise();
        Futures.whenDone(
                new EarlierRegistration(bookie, info, registry, store, loop).remove(), loop, (removed, failure) -> {
                    LOG.debug("bookie {}: earlier registrations removed: {}", bookie, removed, failure);
                    prepared.complete(null);
                });
        return prepared;
    }

    /**
     * Completes, with what to do, once another living process stands on the lists as this bookie, which was taken for dead or had lost its session. Clients go to that
     * one now, and would miss there what this one still takes: it must end. Its next start decides whose directories count.
     */
    public Promise<Refused> replaced() {
        return replaced;
    }

    /** Whether it is, or is about to be, on the read-only list. */
    public boolean readOnly() {
        return readOnly;
    }

    /** Moves the bookie to the other list, if it is not there yet; completes once it has moved. */
    public Promise<Void> readOnly(boolean next) {
        readOnly = next;
        Promise<Void> done = loop.promise();
        waiting.add(done);
        act();
        return done;
    }

    /** Takes the bookie off the lists for good. Completes once it is off, or will be when the session ends. */
    public Promise<Void> stop() {
        if (stopped == null) {
            stopped = loop.promise();
            watches.forEach(MetaStore.Watch::close);
            watches.clear();
            if (!acting) {
                leave(stopped);
            }
        }
        return stopped;
    }

    private void begin() {
        watches.add(store.watchSession(this::onSession, loop));
        watches.add(store.watch(registry.path(bookie, false), this::onNode, loop));
        watches.add(store.watch(registry.path(bookie, true), this::onNode, loop));
        act();
    }

    private void onSession(Session state) {
        if (state == Session.RENEWED) {
            LOG.warn("the metadata session of bookie {} expired; registering again", bookie);
            act();
        }
    }

    /**
     * One of the two nodes changed, perhaps by our own doing. What another wrote into ours is put right: that tells it that we live. It does not wait long, so this
     * takes one plain read and one write; whatever else is found is looked at again with care.
     */
    private void onNode() {
        if (stopped != null || acting) {
            again = true;
            return;
        }
        String path = registry.path(bookie, readOnly);
        Futures.whenDone(store.get(path, loop), loop, (node, failure) -> {
            if (stopped != null || acting) {
                again = true;
            } else if (node != null && isOwn(node) && !isRight(node)) {
                putRight(path, node);
            } else {
                compare(path);
            }
        });
    }

    private void putRight(String path, Node changed) {
        acting = true;
        again = false;
        Futures.whenDone(store.cas(path, info.encode(), changed.version(), loop), loop, (written, failure) -> {
            acting = false;
            if (stopped != null) {
                leave(stopped);
            } else if (failure != null || again) {
                act();
            }
        });
    }

    private void compare(String path) {
        Futures.whenDone(store.getLinearizable(path, loop), loop, (node, failure) -> {
            if (failure == null && !(node != null && isOwn(node) && isRight(node))) {
                act();
            }
        });
    }

    private boolean isOwn(Node node) {
        return node.ephemeralOwner() == store.sessionId();
    }

    private boolean isRight(Node node) {
        return Arrays.equals(node.data(), info.encode());
    }

    private void act() {
        if (stopped != null) {
            return;
        }
        if (acting) {
            again = true;
            return;
        }
        acting = true;
        again = false;
        boolean wanted = readOnly;
        Promise<Boolean> moved = precondition.get().thenCompose(met -> registry.move(bookie, info, wanted, loop));
        Futures.whenDone(moved, loop, (entered, failure) -> {
            acting = false;
            if (stopped != null) {
                leave(stopped);
            } else if (failure != null) {
                failed(failure);
            } else if (Boolean.TRUE.equals(entered)) {
                entered(wanted);
            } else {
                held();
            }
        });
    }

    private void entered(boolean asReadOnly) {
        if (again || asReadOnly != readOnly) {
            act(); // what was just done may be out of date
            return;
        }
        problem = null;
        List<Promise<Void>> done = waiting;
        waiting = new ArrayList<>();
        if (started.complete(this)) {
            LOG.info("bookie {} is registered as {}", bookie, asReadOnly ? "read-only" : "writable");
        }
        done.forEach(promise -> promise.complete(null));
    }

    /** Another session is on the lists. */
    private void held() {
        acting = true;
        Futures.whenDone(earlier.remove(), loop, (removed, failure) -> {
            acting = false;
            if (stopped != null) {
                leave(stopped);
            } else if (failure != null) {
                failed(failure);
            } else if (Boolean.TRUE.equals(removed)) {
                act();
            } else {
                findTwin();
            }
        });
    }

    private void findTwin() {
        acting = true;
        Futures.whenDone(registry.find(bookie, loop), loop, (other, unknown) -> {
            acting = false;
            if (stopped != null) {
                leave(stopped);
            } else {
                HostPort address = other == null ? null : other.address();
                meetTwin(address == null ? "" : " at " + address);
            }
        });
    }

    private void meetTwin(String where) {
        if (!started.isDone()) {
            giveUp(new Refused(
                    "another process is registered as bookie %s%s and goes on living; stop it, or if it is another machine, start this one with directories and a name of its own"
                            .formatted(bookie, where)));
            return;
        }
        stop();
        replaced.complete(new Refused(
                "another process is registered as bookie %s%s now and goes on living, so this one ends, since each would lack entries that the other takes; stop the one that is not wanted, and start the other again"
                        .formatted(bookie, where)));
    }

    private void failed(Throwable failure) {
        boolean mayPass = failure instanceof MetaException refused
                && (refused.kind() == MetaException.Kind.UNAVAILABLE || refused.kind() == MetaException.Kind.NO_NODE);
        if (!started.isDone() && (!mayPass || startUntil.expired(loop.clock()))) {
            giveUp(failure);
            return;
        }
        warn(failure);
        if (retry != null) {
            retry.cancel();
        }
        retry = loop.schedule(RETRY_NANOS, this::act);
    }

    private void warn(Throwable failure) {
        String why = String.valueOf(failure.getMessage());
        if (!why.equals(problem)) {
            problem = why;
            LOG.warn(
                    "bookie {} is not on the list of bookies, and goes on serving what it holds; it tries again: {}",
                    bookie,
                    why);
        }
    }

    private void giveUp(Throwable failure) {
        started.completeExceptionally(failure);
        waiting.forEach(promise -> promise.completeExceptionally(failure));
        waiting.clear();
        stop();
    }

    private void leave(Promise<Void> left) {
        waiting.forEach(
                promise -> promise.completeExceptionally(new Refused("bookie %s is stopping".formatted(bookie))));
        waiting.clear();
        Futures.whenDone(registry.unregister(bookie, loop), loop, (off, failure) -> {
            if (failure != null) {
                LOG.warn("bookie {} stays on the list until its session ends: {}", bookie, failure.getMessage());
            }
            left.complete(null);
        });
    }
}
