package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.SystemStreams.Claim;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires, monitors and releases one group stream for this proxy. Every proxy watches the stream's metadata and the
 * registration of its owner, and runs a check after each change:
 *
 * <ul>
 *   <li>A proxy that does not own the stream remembers the owner, so that it can name the coordinator without the
 *       metadata store. If the owner has released the stream or lost its registration, the proxy tries to open the
 *       writer after the delay that {@link GroupLogSuccession} assigns to it.
 *   <li>The owner verifies that the metadata still has its epoch, and otherwise gives up the groups.
 * </ul>
 *
 * <p>Thread safety: confined to the main loop.
 */
final class GroupLogOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLogOwnership.class);
    private static final WriterOptions WRITER_OPTIONS = WriterOptions.DEFAULT.withOrdered(true);

    // Each check costs transactions of the metadata store, and the watches make frequent checks unnecessary.
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private final int index;
    private final LogStream stream;
    private final String self;
    private final SnapshotPolicy policy;
    private final GroupLogs.Listener listener;
    private final GroupLogSuccession succession;
    private final SystemStreams system;
    private final Loop loop;
    private final Loop streamLoop;
    private final PeriodicTask checks;
    private final Runnable stopStreamWatch;

    private boolean accepting;
    private boolean failing;
    private Duration nextCheck = CHECK_INTERVAL;
    private int epoch;
    private String watchedInstance = "";
    private Runnable stopOwnerWatch = () -> {};

    // Null unless this proxy owns the stream.
    private @Nullable GroupLog log;

    // Completes when the last writer is closed.
    private Promise<Void> released;

    // Completes when this proxy may compete again. After a failure, the other proxies get the first chance.
    private Promise<Void> eligible;

    // The address of the owner, if the last check found a live one at another address.
    private @Nullable String otherOwner;

    // Null unless the last check found no live owner.
    private @Nullable Vacancy vacancy;

    /** When this proxy noticed that the ownership of an epoch had ended. */
    private record Vacancy(long epoch, long sinceNanos) {}

    GroupLogOwnership(
            int index,
            LogStream stream,
            ProxyComponents components,
            String self,
            SnapshotPolicy policy,
            GroupLogSuccession succession,
            GroupLogs.Listener listener) {
        this.index = index;
        this.stream = stream;
        this.self = self;
        this.policy = policy;
        this.succession = succession;
        this.listener = listener;
        this.system = components.namespace().systemStreams();
        this.loop = components.loop();
        this.streamLoop = components.loop(stream.id());
        this.released = loop.completed(null);
        this.eligible = released;
        this.checks = new PeriodicTask(
                loop,
                "the check of the owner of stream " + stream.name(),
                () -> failing ? RETRY_BACKOFF : nextCheck,
                this::check);
        this.stopStreamWatch = system.watchMetadata(stream.id(), checks::trigger);
        checks.trigger();
    }

    LogStream stream() {
        return stream;
    }

    /** Completes with the address of the live owner, if known. If that is this proxy, confirms the ownership first. */
    Promise<Optional<String>> owner() {
        return log == null
                ? loop.completed(Optional.ofNullable(otherOwner))
                : loop.<Void>adopt(log.confirmOwnership())
                        .thenApply(confirmed -> Optional.of(self))
                        .recover(StreamException.class, unconfirmed -> Optional.empty());
    }

    /** Returns the address of the owner, if the last check found another proxy to be the live owner. */
    Optional<String> otherOwner() {
        return Optional.ofNullable(otherOwner);
    }

    boolean isOwner() {
        return log != null;
    }

    /** Returns whether the last check found another proxy with this URL to be the live owner. */
    boolean isOwnedBy(String address) {
        return address.equals(otherOwner);
    }

    /** Releases the stream if this proxy owns it. The proxies then compete in {@link GroupLogSuccession} order. */
    void handOver() {
        if (log != null) {
            release(log, Duration.ZERO);
        }
    }

    /** Checks an ownerless stream again, because a change of the proxies may have shortened this proxy's delay. */
    void onSuccessionChanged() {
        if (vacancy != null) {
            checks.trigger();
        }
    }

    /** Starts to compete for the stream. */
    void accept() {
        accepting = true;
        checks.trigger();
    }

    /** Stops competing for the stream. The promise completes when this proxy has released the stream. */
    Promise<Void> decline() {
        accepting = false;
        handOver();
        return released;
    }

    /** Ends the watches, and releases the stream permanently. */
    void close() {
        checks.close();
        stopStreamWatch.run();
        stopOwnerWatch.run();
        decline();
    }

    private Promise<Void> check() {
        nextCheck = CHECK_INTERVAL;
        Promise<Void> checked = loop.<Claim>adopt(system.claim(stream.id())).thenCompose(claim -> {
            verifyOwnership(claim);
            return log != null ? loop.<Void>completed(null) : follow(claim);
        });
        return checked.thenRun(() -> failing = false).recover(StreamException.class, failure -> {
            if (!failing && accepting) {
                LOG.warn(
                        "cannot determine the owner of stream {}, and will retry: {}",
                        stream.name(),
                        failure.toString());
            }
            failing = true;
            return null;
        });
    }

    /** Releases the stream if the claim is not this proxy's. Compares the address too, as a restore reuses epochs. */
    private void verifyOwnership(Claim claim) {
        StreamOwner owner = claim.owner();
        if (log != null
                && (claim.epoch() != log.writerEpoch()
                        || owner == null
                        || !owner.address().equals(self))) {
            LOG.warn("this proxy has lost the groups of stream {} to another proxy or to a restore", stream.name());
            release(log, Duration.ZERO);
        }
    }

    private Promise<Void> follow(Claim claim) {
        StreamOwner owner = claim.owner();
        if (owner == null) {
            return acquireInTurn(claim);
        }
        watchOwner(owner);
        return loop.<Boolean>adopt(system.isLive(owner, stream.id())).thenCompose(live -> {
            if (!live) {
                return acquireInTurn(claim);
            }
            vacancy = null;
            otherOwner = owner.address().equals(self) ? null : owner.address();
            // If the metadata still names this proxy, poll: no watch reports the end of its previous writer.
            return checkAfter(otherOwner == null ? RETRY_BACKOFF : CHECK_INTERVAL);
        });
    }

    private Promise<Void> acquireInTurn(Claim ended) {
        long now = loop.clock().nanos();
        otherOwner = null;
        if (vacancy == null || vacancy.epoch() != ended.epoch()) {
            vacancy = new Vacancy(ended.epoch(), now);
        }
        if (!accepting || !eligible.isDone()) {
            return loop.completed(null);
        }
        long waitNanos = vacancy.sinceNanos() + succession.delayNanos(stream.name()) - now;
        if (waitNanos > 0) {
            return checkAfter(Duration.ofNanos(waitNanos));
        }
        return loop.<StreamWriter>adopt(stream.openWriter(WRITER_OPTIONS))
                .thenAccept(this::onOpened)
                .recoverWith(StreamException.Owned.class, other -> checkAfter(RETRY_BACKOFF))
                .recover(StreamException.class, failure -> {
                    competeAfter(RETRY_BACKOFF);
                    throw failure;
                });
    }

    private Promise<Void> checkAfter(Duration delay) {
        nextCheck = delay;
        return loop.completed(null);
    }

    private void watchOwner(StreamOwner owner) {
        if (!owner.instanceId().equals(watchedInstance) && !checks.isClosed()) {
            stopOwnerWatch.run();
            stopOwnerWatch = system.watchOwner(owner, checks::trigger);
            watchedInstance = owner.instanceId();
        }
    }

    private void onOpened(StreamWriter writer) {
        GroupLog opened = new GroupLog(index, ++epoch, stream, writer, policy, streamLoop);
        if (!accepting) {
            closeLog(opened, Duration.ZERO);
            return;
        }
        log = opened;
        vacancy = null;
        LOG.info("this proxy now coordinates the groups of stream {}", stream.name());
        listener.onAcquired(opened);
        loop.adopt(opened.ended()).thenRun(() -> {
            if (opened.equals(log)) {
                release(opened, RETRY_BACKOFF);
            }
        });
    }

    private void release(GroupLog owned, Duration backoff) {
        log = null;
        closeLog(owned, backoff);
        listener.onLost(owned);
    }

    private void closeLog(GroupLog owned, Duration backoff) {
        released = loop.adopt(owned.close());
        competeAfter(backoff);
        checks.trigger();
    }

    private void competeAfter(Duration backoff) {
        eligible = released.thenCompose(closed -> Async.delay(loop, backoff));
        eligible.thenRun(checks::trigger);
    }
}
