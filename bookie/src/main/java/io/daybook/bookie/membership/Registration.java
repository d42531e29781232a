package io.daybook.bookie.membership;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a running bookie in the bookie registry, as either writable or read-only, across metadata sessions.
 *
 * <p>The registration is an ephemeral node. It is written at startup, when the bookie switches between writable and
 * read-only, when the session is replaced, and when another process deletes or changes the node. A failed write is
 * retried.
 *
 * <p>A node of another session, such as that of the bookie's previous process, is removed first
 * ({@link EarlierRegistration}). If the process that owns that node is still alive, this bookie must not start, or must
 * stop (see {@link #replaced}).
 *
 * <p>The metadata store must reject operations if a different cluster appears at the same address. The bookie then
 * stays unregistered, and continues to serve its ledgers.
 *
 * <p>Thread safety: confined to its loop. Instance methods must be called on that loop, and promises complete on it.
 */
public final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);

    /** The interval of the periodic check. It can be long, because watches report all changes. */
    private static final Duration CHECK_INTERVAL = Duration.ofHours(1);

    /** Added to the session timeout, because ZooKeeper servers only check for expired sessions periodically. */
    private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(5);

    private final BookieId bookie;
    private final BookieServiceInfo info;
    private final BookieRegistry registry;
    private final MetaStore store;
    private final EarlierRegistration earlierRegistration;
    private final Supplier<Promise<Void>> precondition;
    private final Loop loop;
    private final Deadline startDeadline;
    private final Promise<Registration> started;
    private final Promise<Refused> replaced;
    private final PeriodicTask task;
    private final List<MetaStore.Watch> watches = new ArrayList<>();

    /**
     * The promises that {@link #readOnly(boolean)} has returned, which complete at the next successful registration.
     */
    private List<Promise<Void>> waiters = new ArrayList<>();

    /** The state that the registry should show. */
    private boolean readOnly;

    /** Whether the next run must write the registration. Otherwise it first checks the existing node. */
    private boolean writeNeeded = true;

    private @Nullable String lastLoggedProblem;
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
        this.earlierRegistration = new EarlierRegistration(bookie, info, registry, store, loop);
        this.loop = loop;
        this.startDeadline = Deadline.after(loop.clock(), sessionTimeout.plus(EXPIRY_MARGIN));
        this.started = loop.promise();
        this.replaced = loop.promise();
        this.task = new PeriodicTask(
                loop, "the bookie's registration", () -> writeNeeded ? RETRY_BACKOFF : CHECK_INTERVAL, this::reconcile);
    }

    /**
     * Registers a bookie. The promise completes when the bookie is in the registry. It fails with {@link Refused} if
     * another live process is registered with the same id, and with {@link MetaException} if the metadata store stays
     * unavailable for longer than {@code sessionTimeout}.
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
     * Registers a bookie, and waits for {@code precondition} each time before it registers, also in later sessions.
     *
     * @param precondition called on {@code loop}; its failure is handled like a failure of the metadata store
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
        loop.run(registration::watchAndRegister);
        return registration.started;
    }

    /**
     * Removes the registrations of this bookie's earlier processes. That can take more than a second, so the bookie
     * calls this method early in its startup. The promise never fails: {@link #start} removes any node that remains.
     */
    public static Promise<Void> prepare(
            BookieId bookie, BookieServiceInfo info, BookieRegistry registry, MetaStore store, Loop loop) {
        return new EarlierRegistration(bookie, info, registry, store, loop)
                .remove()
                .handle((removed, failure) -> {
                    LOG.debug("bookie {}: earlier registrations removed: {}", bookie, removed, failure);
                    return null;
                });
    }

    /**
     * Returns a promise that completes, with an explanation for the operator, if another live process has registered
     * with this bookie's id. That can happen while this process is paused or has no session. This process must then
     * exit: clients now use the other process, and would not find the entries that this one accepts. The identity check
     * at the next start decides which copy of the directories is current.
     */
    public Promise<Refused> replaced() {
        return replaced;
    }

    /** Returns whether the bookie is registered as read-only, or is about to be. */
    public boolean readOnly() {
        return readOnly;
    }

    /** Registers the bookie as read-only or writable. Completes when the registry shows the last requested state. */
    public Promise<Void> readOnly(boolean next) {
        readOnly = next;
        Promise<Void> registered = loop.promise();
        waiters.add(registered);
        requestWrite();
        return registered;
    }

    /**
     * Unregisters the bookie permanently. The promise also completes if the node cannot be deleted; the node then
     * expires with the session.
     */
    public Promise<Void> stop() {
        if (stopped == null) {
            watches.forEach(MetaStore.Watch::close);
            task.close();
            stopped = task.stopped().thenCompose(idle -> unregister());
        }
        return stopped;
    }

    private void watchAndRegister() {
        watches.add(store.watchSession(this::onSessionChange, loop));
        watches.add(store.watch(registry.path(bookie, false), task::trigger, loop));
        watches.add(store.watch(registry.path(bookie, true), task::trigger, loop));
        task.trigger();
    }

    private void onSessionChange(Session state) {
        if (state == Session.RENEWED) {
            LOG.warn("the metadata session of bookie {} expired; registering again", bookie);
            requestWrite();
        }
    }

    private void requestWrite() {
        writeNeeded = true;
        task.trigger();
    }

    private Promise<Void> reconcile() {
        Promise<Boolean> upToDate = writeNeeded ? loop.completed(false) : checkNode();
        return upToDate.thenCompose(yes -> yes || task.isClosed() ? loop.<Void>completed(null) : register())
                .exceptionally(failure -> {
                    onFailure(Futures.cause(failure));
                    return null;
                });
    }

    /**
     * Completes with whether the node is up to date. Another process may have changed it to probe whether this process
     * is alive. That process waits only briefly, so the change is reverted with one plain read and one write.
     */
    private Promise<Boolean> checkNode() {
        String path = registry.path(bookie, readOnly);
        return store.get(path, loop)
                .thenCompose(node -> node != null && isOwn(node) && !hasOwnData(node)
                        ? store.cas(path, info.encode(), node.version(), loop).thenApply(reverted -> true)
                        : store.getLinearizable(path, loop)
                                .thenApply(latest -> latest != null && isOwn(latest) && hasOwnData(latest)))
                .thenCompose(current -> current ? isAbsentFromOtherList() : loop.completed(false))
                .exceptionally(failure -> false);
    }

    /** A rollback of the metadata can bring back a node that this session has deleted. */
    private Promise<Boolean> isAbsentFromOtherList() {
        return store.get(registry.path(bookie, !readOnly), loop).thenApply(node -> node == null || !isOwn(node));
    }

    private boolean isOwn(Node node) {
        return node.ephemeralOwner() == store.sessionId();
    }

    private boolean hasOwnData(Node node) {
        return Arrays.equals(node.data(), info.encode());
    }

    private Promise<Void> register() {
        writeNeeded = false;
        return precondition
                .get()
                .thenCompose(met -> registry.move(bookie, info, readOnly, loop))
                .thenCompose(registered -> {
                    if (registered && !writeNeeded && !task.isClosed()) {
                        onRegistered();
                    }
                    return registered || task.isClosed() ? loop.completed(null) : removeOtherSession();
                });
    }

    private void onRegistered() {
        lastLoggedProblem = null;
        List<Promise<Void>> satisfied = waiters;
        waiters = new ArrayList<>();
        if (!started.isDone()) {
            LOG.info("bookie {} is registered as {}", bookie, readOnly ? "read-only" : "writable");
            started.complete(this);
        }
        satisfied.forEach(waiter -> waiter.complete(null));
    }

    private Promise<Void> removeOtherSession() {
        return earlierRegistration.remove().thenCompose(removed -> {
            if (removed) {
                requestWrite();
                return loop.completed(null);
            }
            // The address is needed only for the error message, so a failed lookup is ignored.
            return registry.find(bookie, loop)
                    .handle((other, failure) ->
                            other == null || other.address() == null ? "" : " at " + other.address())
                    .thenAccept(this::onDuplicateProcess);
        });
    }

    private void onDuplicateProcess(String location) {
        if (task.isClosed()) {
            return;
        }
        String problem =
                "another process is registered as bookie %s%s and is still running".formatted(bookie, location);
        if (started.isDone()) {
            stop();
            replaced.complete(new Refused(problem + "; this process exits, because each would lack the entries that the"
                    + " other accepts; stop the process that you do not want, and restart the other"));
        } else {
            failStart(new Refused(problem + "; stop it, or, if this is meant to be a second bookie, give this one its"
                    + " own id and directories"));
        }
    }

    private void onFailure(Throwable failure) {
        if (task.isClosed()) {
            return;
        }
        writeNeeded = true;
        boolean retryable = failure instanceof MetaException meta
                && (meta.kind() == MetaException.Kind.UNAVAILABLE || meta.kind() == MetaException.Kind.NO_NODE);
        String problem = String.valueOf(failure.getMessage());
        if (!started.isDone() && (!retryable || startDeadline.expired(loop.clock()))) {
            failStart(failure);
        } else if (!problem.equals(lastLoggedProblem)) {
            lastLoggedProblem = problem;
            LOG.warn(
                    "bookie {} cannot register and will retry; it continues to serve its ledgers: {}", bookie, problem);
        }
    }

    private void failStart(Throwable failure) {
        started.completeExceptionally(failure);
        stop();
    }

    private Promise<Void> unregister() {
        waiters.forEach(waiter -> waiter.completeExceptionally(new Refused("bookie %s is stopping".formatted(bookie))));
        waiters.clear();
        return registry.unregister(bookie, loop).exceptionally(failure -> {
            LOG.warn(
                    "cannot unregister bookie {}; it stays registered until its session expires: {}",
                    bookie,
                    Futures.cause(failure).getMessage());
            return null;
        });
    }
}
