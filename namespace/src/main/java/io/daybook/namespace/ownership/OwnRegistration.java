package io.daybook.namespace.ownership;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.base.seam.MetaStore.Session;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.proto.InstanceRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the ephemeral node that registers this process, and creates it again after a session expiry. A process that
 * allows eviction also watches its node, to respond to a {@link Challenger} and to register again if evicted.
 *
 * <p>Thread safety: confined to the loop.
 */
final class OwnRegistration {
    private static final Logger LOG = LoggerFactory.getLogger(OwnRegistration.class);
    private static final Backoff BACKOFF = Backoff.fixed(Duration.ofMillis(200));
    static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

    /** How long the response timeout stays raised after an eviction. */
    private static final Duration PROBATION = Duration.ofMinutes(10);

    /** The watch reports challenges and evictions. The periodic check is needed only to end the {@link #PROBATION}. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    private static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(10);

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final String path;
    private final InstanceRecord.Builder record;
    private final SettlingTime reconnection;
    private final Loop loop;
    private final List<MetaStore.Watch> watches = new ArrayList<>();

    /** The session in which the node was last created, or 0 if the node is known to be missing. */
    private long registeredSession;

    private Deadline probationEnd;
    private boolean closed;

    OwnRegistration(
            MetaStore store,
            NamespaceLayout layout,
            String instanceId,
            InstanceRecord initial,
            SettlingTime reconnection,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.path = layout.instance(instanceId);
        this.record = initial.toBuilder();
        this.reconnection = reconnection;
        this.loop = loop;
        this.probationEnd = Deadline.after(loop.clock(), Duration.ZERO);
    }

    Promise<Void> register(Duration timeout) {
        watches.add(store.watchSession(this::onSession, loop));
        return create(timeout);
    }

    private void onSession(Session state) {
        if (state == Session.RENEWED) {
            create(NO_TIMEOUT)
                    .onComplete(created -> {}, failure -> LOG.debug("cannot register this process again", failure));
        }
    }

    /** Changes the content of the node. If the node is missing, retries until it has been created again. */
    Promise<Void> update(Consumer<InstanceRecord.Builder> change, Duration timeout) {
        change.accept(record);
        return retrying("this process could not update its registration", timeout, this::write);
    }

    private Promise<Void> write() {
        return closed
                ? loop.completed(null)
                : store.cas(path, encode(), MetaStore.ANY_VERSION, loop).thenRun(() -> {});
    }

    /** See {@link ProcessRegistry#allowEviction}. */
    void allowEviction(Duration responseTimeout, Supplier<CompletableFuture<Void>> responsive, Runnable onReturn) {
        if (closed) {
            return;
        }
        PeriodicTask checks = new PeriodicTask(
                loop,
                "the check of this proxy's registration",
                CHECK_INTERVAL,
                () -> retrying(
                        "this process could not check its registration",
                        NO_TIMEOUT,
                        () -> loop.<Void>adopt(responsive.get())
                                .thenCompose(checked -> check(responseTimeout, onReturn))));
        watches.add(checks::close);
        watches.add(store.watch(path, checks::trigger, loop));
        watches.add(store.watchSession(state -> checks.trigger(), loop));
        checks.trigger();
    }

    private Promise<Void> check(Duration responseTimeout, Runnable onReturn) {
        if (closed) {
            return loop.completed(null);
        }
        if (probationEnd.expired(loop.clock())) {
            record.setProbation(false).setResponseTimeoutMs(Math.toIntExact(responseTimeout.toMillis()));
        }
        long registeredBefore = registeredSession;
        return readForCheck().thenCompose(node -> {
            reconnection.onResponse();
            if (node != null) {
                // Writing the node's own content is the response to a challenge.
                return Arrays.equals(node.data(), encode()) ? loop.completed(null) : write();
            }
            // A node that disappears while its session is alive was deleted by another proxy: this is an eviction.
            if (registeredBefore == store.sessionId() && !closed) {
                startProbation();
                onReturn.run();
            }
            return tryCreate();
        });
    }

    /**
     * Reads this process's node. If a plain read already shows a challenge, the linearizable read is skipped, so that
     * the response needs one transaction less than the eviction that it races with.
     */
    private Promise<MetaStore.@Nullable Node> readForCheck() {
        return store.get(path, loop)
                .thenCompose(node -> node == null || Arrays.equals(node.data(), encode())
                        ? store.getLinearizable(path, loop)
                        : loop.<MetaStore.@Nullable Node>completed(node));
    }

    private void startProbation() {
        registeredSession = 0;
        long before = record.getResponseTimeoutMs();
        long limit =
                Math.max(before, store.sessionTimeout(DEFAULT_SESSION_TIMEOUT).toMillis());
        record.setProbation(true).setResponseTimeoutMs(Math.toIntExact(Math.min(2 * before, limit)));
        probationEnd = Deadline.after(loop.clock(), PROBATION);
        LOG.warn(
                "this proxy was evicted and registers again; it now has {} ms to respond to a challenge; check it for pauses and overload",
                record.getResponseTimeoutMs());
    }

    /** Deletes the node. Also succeeds if the deletion fails, because the node then expires with the session. */
    Promise<Void> close() {
        closed = true;
        watches.forEach(MetaStore.Watch::close);
        return store.delete(path, MetaStore.ANY_VERSION, loop).recover(MetaException.class, expiresWithSession -> null);
    }

    private Promise<Void> create(Duration timeout) {
        return retrying("this process could not register", timeout, this::tryCreate);
    }

    private Promise<Void> tryCreate() {
        if (closed) {
            return loop.completed(null);
        }
        record.setStartedMs(loop.clock().millis());
        long session = store.sessionId();
        return store.ensure(layout.instances(), loop)
                .thenCompose(
                        ready -> closed ? loop.completed(path) : store.create(path, encode(), Mode.EPHEMERAL, loop))
                .thenRun(() -> {})
                .recoverIf(MetaException.Kind.NODE_EXISTS::matches, failure -> keepOrReplace())
                .thenRun(() -> registeredSession = session);
    }

    /**
     * Keeps the existing node if it belongs to the current session. Otherwise replaces it atomically, so that this
     * process never seems to have ended.
     */
    private Promise<Void> keepOrReplace() {
        return store.getLinearizable(path, loop).thenCompose(node -> {
            if (node == null || closed) {
                return tryCreate();
            }
            return node.ephemeralOwner() == store.sessionId()
                    ? loop.completed(null)
                    : store.multi(
                            List.of(new Op.Delete(path, node.version()), new Op.Create(path, encode(), Mode.EPHEMERAL)),
                            loop);
        });
    }

    private byte[] encode() {
        return record.build().toByteArray();
    }

    /** Retries a request about registrations; fails with Unavailable after {@code timeout}. Thread-safe. */
    <T extends @Nullable Object> Promise<T> retrying(String problem, Duration timeout, Supplier<Promise<T>> attempt) {
        return Retry.<T>until(
                        loop, Deadline.after(loop.clock(), timeout), BACKOFF, OwnRegistration::isRetryable, attempt)
                .recover(
                        MetaException.class,
                        Outages.unavailable(Outcome.NOT_APPLIED, "%s at %s".formatted(problem, layout.root())));
    }

    private static boolean isRetryable(Throwable failure) {
        return failure instanceof MetaException meta && meta.kind() != MetaException.Kind.REFUSED;
    }
}
