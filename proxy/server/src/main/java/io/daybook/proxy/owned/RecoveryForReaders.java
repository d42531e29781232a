package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a new owner for the streams of failed proxies that this proxy's clients read. Their last acknowledged records could otherwise stay
 * invisible until the next append. Streams without readers and writers are left to the janitor.
 *
 * <p>Thread safety: confined to the main loop, except {@link #start} and {@link #close}.
 */
final class RecoveryForReaders {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryForReaders.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** The interval while the readers of a failed proxy arrive, which they do for the {@link #FAILOVER_TIME}. */
    private static final Duration FAILOVER_INTERVAL = Duration.ofMillis(200);

    private static final Duration FAILOVER_TIME = Duration.ofSeconds(10);

    /** Leaves most turns of the {@link WriterOpener} to streams with waiting appends. */
    private static final int PARALLELISM = 16;

    /** How long one stream can hold up the others. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(1);

    private final Namespace namespace;
    private final RegisteredProxies registered;
    private final OwnershipTables tables;
    private final Loop loop;
    private final PeriodicTask scans;
    private Deadline failoverEnd;

    RecoveryForReaders(Namespace namespace, RegisteredProxies registered, OwnershipTables tables, Loop loop) {
        this.namespace = namespace;
        this.registered = registered;
        this.tables = tables;
        this.loop = loop;
        this.failoverEnd = Deadline.after(loop.clock(), Duration.ZERO);
        this.scans = new PeriodicTask(
                loop,
                "the recovery of streams for their readers",
                () -> failoverEnd.expired(loop.clock()) ? INTERVAL : FAILOVER_INTERVAL,
                this::scan);
    }

    void start() {
        registered.addListener((current, ended) -> {
            if (!ended.isEmpty()) {
                failoverEnd = Deadline.after(loop.clock(), FAILOVER_TIME);
                scans.trigger();
            }
        });
        scans.start(INTERVAL);
    }

    void close() {
        scans.close();
    }

    private Promise<Void> scan() {
        return loop.<Map<StreamId, String>>adopt(namespace.cache().streamsBeingRead(this::needsRecovery))
                .thenCompose(streams -> Async.forEach(loop, streams.entrySet(), PARALLELISM, stream -> {
                    Target target = Target.named(stream.getValue())
                            .withId(stream.getKey().value());
                    OwnershipTable table = tables.of(target.id());
                    return Async.on(table.loop(), () -> acquire(table, target));
                }));
    }

    /** A proxy releases a stream with an open segment if it has given up during an outage of the bookies. */
    private boolean needsRecovery(StreamOwner lastOwner, boolean released) {
        return Redirects.isProxy(lastOwner.address()) && (released || !registered.contains(lastOwner.instanceId()));
    }

    private static Promise<Void> acquire(OwnershipTable table, Target target) {
        if (table.closed
                || table.get(target.name()) != null
                || table.backoffFailure(target.name(), target.id()) != null) {
            return table.loop().completed(null);
        }
        Promise<Void> settled = Async.delay(table.loop(), WAIT_MAX);
        OwnedStream stream = table.acquire(target, OwnedStream.State.OFFERING);
        stream.waiters.add(() -> {
            if (stream.failure != null) {
                LOG.debug("stream {} was not recovered here: {}", stream.name, stream.failure.getMessage());
            }
            settled.complete(null);
        });
        return settled;
    }
}
