package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the streams that this proxy's clients are reading, if the owning proxy has failed, or a writer has released
 * the stream without closing its segment. Otherwise the last acknowledged records could stay invisible until the next
 * append. Streams without readers and writers are left to the janitor.
 *
 * <p>Thread safety: confined to the main loop, except {@link #start} and {@link #close}.
 */
final class RecoveryForReaders {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryForReaders.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** The scan interval for {@link #FAILOVER_TIME} after a proxy has gone, while its readers reconnect here. */
    private static final Duration FAILOVER_INTERVAL = Duration.ofMillis(200);

    private static final Duration FAILOVER_TIME = Duration.ofSeconds(10);

    /** Well below the concurrency limit of {@link WriterOpener}, so that streams with waiting appends get permits. */
    private static final int PARALLELISM = 16;

    /** How long a scan waits for one acquisition before it starts the next. The acquisition continues. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(1);

    private final OwnershipContext context;
    private final Loop loop;
    private final PeriodicTask scans;
    // A separate task, so that ownerless streams that cannot be recovered do not delay a failover.
    private final PeriodicTask ownerlessScans;
    private Deadline failoverEnd;

    RecoveryForReaders(OwnershipContext context) {
        this.context = context;
        this.loop = context.loop();
        this.failoverEnd = Deadline.after(loop.clock(), Duration.ZERO);
        this.scans = new PeriodicTask(
                loop,
                "the recovery of streams for their readers",
                () -> failoverEnd.expired(loop.clock()) ? INTERVAL : FAILOVER_INTERVAL,
                this::scan);
        this.ownerlessScans = new PeriodicTask(
                loop,
                "the recovery of released streams for their readers",
                INTERVAL,
                () -> forStreamsBeingRead(Optional::isEmpty, this::recoverOwnerless));
    }

    void start() {
        context.registered().addListener((current, ended) -> {
            if (!ended.isEmpty()) {
                failoverEnd = Deadline.after(loop.clock(), FAILOVER_TIME);
                scans.trigger();
            }
        });
        scans.start(INTERVAL);
        ownerlessScans.start(INTERVAL);
    }

    void close() {
        scans.close();
        ownerlessScans.close();
    }

    private Promise<Void> scan() {
        return forStreamsBeingRead(owner -> owner.filter(this::isFailedProxy).isPresent(), target -> {
            OwnershipTable table = context.tables().of(target.id());
            return Async.on(table.loop(), () -> acquire(table, target));
        });
    }

    private Promise<Void> forStreamsBeingRead(
            Predicate<Optional<StreamOwner>> owners, Function<Target, Promise<Void>> recovery) {
        return loop.<Map<StreamId, String>>adopt(context.namespace().cache().streamsBeingRead(owners))
                .thenCompose(streams -> Async.forEach(
                        loop,
                        streams.entrySet(),
                        PARALLELISM,
                        stream -> recovery.apply(Target.named(stream.getValue())
                                .withId(stream.getKey().value()))));
    }

    private boolean isFailedProxy(StreamOwner owner) {
        return Redirects.isProxy(owner.address()) && !context.registered().contains(owner.instanceId());
    }

    /** Closes the segment that a failed writer left open. Does not acquire the stream: a direct writer may return. */
    private Promise<Void> recoverOwnerless(Target target) {
        return loop.<Void>adopt(context.namespace().cache().recoverIfOwnerless(new StreamId(target.id())))
                .recover(StreamException.class, failure -> {
                    LOG.debug("stream {} was not recovered: {}", target.name(), failure.getMessage());
                    return null;
                });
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
