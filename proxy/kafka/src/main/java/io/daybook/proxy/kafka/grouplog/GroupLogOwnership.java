package io.daybook.proxy.kafka.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.SystemStreams;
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
 * This proxy's part in the ownership of one group stream. Every proxy watches the stream's metadata and the
 * registration of its owner, and runs a check after each change:
 *
 * <ul>
 *   <li>A proxy that does not own the stream tries to open the writer. One proxy therefore takes over as soon as the
 *       owner releases the stream or its session expires.
 *   <li>The owner verifies that the metadata still names it. An idle writer notices a takeover only after minutes,
 *       during which two proxies would assign the partitions of one group.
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
    private final SystemStreams system;
    private final Loop loop;
    private final Loop streamLoop;
    private final PeriodicTask checks;
    private final Runnable stopStreamWatch;

    private boolean accepting;
    private boolean failing;
    private boolean checkSoon;
    private int epoch;
    private String watchedInstance = "";
    private Runnable stopOwnerWatch = () -> {};

    // Null unless this proxy owns the stream.
    private @Nullable GroupLog log;

    // Completes when the last writer is closed.
    private Promise<Void> released;

    // Completes when this proxy may compete again. After a failure, the other proxies get the first chance.
    private Promise<Void> eligible;

    GroupLogOwnership(
            int index,
            LogStream stream,
            ProxyComponents components,
            String self,
            SnapshotPolicy policy,
            GroupLogs.Listener listener) {
        this.index = index;
        this.stream = stream;
        this.self = self;
        this.policy = policy;
        this.listener = listener;
        this.system = components.namespace().systemStreams();
        this.loop = components.loop();
        this.streamLoop = components.loop(stream.id());
        this.released = loop.completed(null);
        this.eligible = released;
        this.checks = new PeriodicTask(
                loop,
                "the check of the owner of stream " + stream.name(),
                () -> failing || checkSoon ? RETRY_BACKOFF : CHECK_INTERVAL,
                this::check);
        this.stopStreamWatch = system.watchMetadata(stream.id(), checks::trigger);
    }

    LogStream stream() {
        return stream;
    }

    boolean isOwned() {
        return log != null;
    }

    /** Starts to compete for the stream. */
    void accept() {
        accepting = true;
        checks.trigger();
    }

    /** Stops competing for the stream. The promise completes when this proxy has released the stream. */
    Promise<Void> decline() {
        accepting = false;
        if (log != null) {
            release(log, Duration.ZERO);
        }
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
        checkSoon = false;
        Promise<Void> checked = log != null ? verifyOwnership(log) : eligible.thenCompose(waited -> acquire());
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

    private Promise<Void> verifyOwnership(GroupLog owned) {
        return loop.<Optional<StreamOwner>>adopt(system.owner(stream.id())).thenAccept(owner -> {
            if (owned.equals(log) && (owner.isEmpty() || !owner.get().address().equals(self))) {
                LOG.warn("this proxy has lost the groups of stream {} to another proxy or to a restore", stream.name());
                release(owned, Duration.ZERO);
            }
        });
    }

    private Promise<Void> acquire() {
        if (!accepting) {
            return loop.completed(null);
        }
        return loop.<StreamWriter>adopt(stream.openWriter(WRITER_OPTIONS))
                .thenAccept(this::onOpened)
                .recover(StreamException.Owned.class, other -> {
                    watchOwner(other.owner());
                    return null;
                });
    }

    private void watchOwner(StreamOwner owner) {
        boolean changed = !owner.instanceId().equals(watchedInstance);
        // A new owner may have disappeared before the watch is set. No watch reports the end of this proxy's own claim.
        checkSoon = changed || owner.address().equals(self);
        if (changed && !checks.isClosed()) {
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
        eligible = released.thenCompose(closed -> Async.delay(loop, backoff));
        checks.trigger();
    }
}
