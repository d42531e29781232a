package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.LeaderElection;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.proto.WorkerRecord;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SegmentMerger}, a {@link KeyCompactor} and an {@link Archiver} in the background. Every process with
 * a janitor runs one, whether that janitor is elected or not. The registered workers divide the buckets of streams
 * among them by rendezvous hashing. If two of them choose the same stream, one only wastes its work.
 *
 * <p>Thread safety: {@link #start} and {@link #close} may be called from any thread. All state is confined to the loop.
 */
final class RewriteWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RewriteWorker.class);

    /** The interval of the work that is not urgent: merging, and checking the registration. */
    private static final int JANITOR_ROUNDS_PER_ROUND = 10;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final StreamMetadataStore streams;

    private final Loop loop;
    private final String id;
    private final Rewrites rewrites;
    private final KeyCompactor compactor;
    private final Archiver archiver;
    private final RewriteScheduler scheduler;
    private final LeaderElection registration;
    private final PeriodicTask rounds;

    /** @param clock the janitor's clock, which the caller closes */
    RewriteWorker(
            MetaStore store,
            NamespaceLayout layout,
            StreamMetadataStore streams,
            LedgerClient ledgers,
            JanitorConfig config,
            String address,
            DutyProblems problems,
            ClusterClock clock,
            Entropy entropy,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.streams = streams;
        this.loop = loop;
        this.id = "%016x"
                .formatted(ProducerSequence.idOf(address + " " + loop.clock().nanos()));
        this.rewrites = new Rewrites(id, layout.root(), streams, ledgers, new RestoreGuard(store), config, clock, loop);
        Duration roundInterval = config.interval().multipliedBy(JANITOR_ROUNDS_PER_ROUND);
        CursorNodes cursors = new CursorNodes(store, layout);
        this.compactor = new KeyCompactor(
                cursors,
                new RestoreGuard(store),
                rewrites,
                problems,
                config.interval(),
                ledgers.metrics(),
                clock,
                entropy,
                loop);
        this.archiver = new Archiver(
                Objects.requireNonNull(streams.archive()),
                cursors,
                rewrites,
                problems,
                config,
                ledgers.metrics(),
                clock,
                entropy,
                loop);
        SegmentMerger merger =
                new SegmentMerger(new NamespaceFeatures(store, layout, loop), rewrites, roundInterval, loop);
        this.scheduler = new RewriteScheduler(
                List.of(merger, compactor, archiver), store, layout, streams, rewrites, config.interval(), clock, loop);
        byte[] record = WorkerRecord.newBuilder()
                .setAddress(address)
                .addAllFeatures(StreamFeature.supported())
                .build()
                .toByteArray();
        // An election with one candidate keeps an ephemeral node across sessions.
        this.registration =
                LeaderElection.singleNode(store, layout.workers() + "/" + id, record, loop, registered -> {});
        this.rounds = new PeriodicTask(
                loop, "the registration of a worker in " + layout.root(), roundInterval, this::runRound);
    }

    String id() {
        return id;
    }

    /** Ends the backoffs of failed passes and copies. May be called from any thread. */
    void retryFailed() {
        onLoop(() -> {
            compactor.endBackoffs().forEach(scheduler::onStreamChanged);
            archiver.endBackoffs().forEach(scheduler::onStreamChanged);
        });
    }

    void start(RewriteLimits limits, NamespaceEvents events) {
        events.subscribe(new MetadataCache.Listener() {
            @Override
            public void onStreamChanged(StreamId stream) {
                onLoop(() -> scheduler.onStreamChanged(stream));
            }

            @Override
            public void onUnknownChanges() {
                onLoop(scheduler::onUnknownChanges);
            }
        });
        rewrites.setRate(limits.rate());
        onLoop(() -> {
            compactor.setMemory(limits.compactionMemory());
            scheduler.start(events);
        });
        registration.start();
        rounds.start(Duration.ZERO);
    }

    @Override
    public void close() {
        rounds.close();
        rewrites.close();
        onLoop(scheduler::close);
        Objects.requireNonNull(streams.archive()).close();
        registration
                .close()
                .onComplete(
                        done -> {},
                        failure -> LOG.debug(
                                "cannot delete the node of a worker; it will expire with its session", failure));
    }

    private void onLoop(Runnable task) {
        Async.on(loop, () -> {
            task.run();
            return loop.completed(null);
        });
    }

    private Promise<Void> runRound() {
        return store.ensure(layout.workers(), loop)
                .thenCompose(created -> registration.check())
                .thenCompose(registered -> rewrites.cancelUnfinished());
    }
}
