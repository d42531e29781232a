package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.LeaderElection;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.WorkerRecord;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SegmentMerger}, a {@link KeyCompactor} and an {@link Archiver} in the background. Every process with
 * a janitor runs a worker, whether that janitor is elected or not. The registered workers {@linkplain WorkerShare
 * divide the streams} by rendezvous hashing. If two workers choose the same stream, one only wastes its work.
 *
 * <p>Thread safety: {@link #start} and {@link #close} may be called from any thread. All state is confined to the loop.
 */
final class RewriteWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RewriteWorker.class);

    /** The interval of non-urgent work (merging, and checking the registration), in janitor intervals. */
    private static final int JANITOR_ROUNDS_PER_ROUND = 10;

    private final JanitorContext context;

    private final Loop loop;
    private final String id;
    private final Rewrites rewrites;
    private final KeyCompactor compactor;
    private final Archiver archiver;
    private final RewriteScheduler scheduler;
    private final LeaderElection registration;
    private final PeriodicTask rounds;

    RewriteWorker(JanitorContext context, String address) {
        this.context = context;
        this.loop = context.loop();
        this.id = "%016x"
                .formatted(ProducerSequence.idOf(address + " " + loop.clock().nanos()));
        this.rewrites = new Rewrites(context, id);
        this.compactor = new KeyCompactor(context, rewrites);
        this.archiver = new Archiver(context, rewrites);
        Duration roundInterval = context.config().interval().multipliedBy(JANITOR_ROUNDS_PER_ROUND);
        SegmentMerger merger = new SegmentMerger(context.features(), rewrites, roundInterval, loop);
        this.scheduler = new RewriteScheduler(context, rewrites, List.of(merger, compactor, archiver));
        byte[] record = WorkerRecord.newBuilder()
                .setAddress(address)
                .addAllFeatures(StreamFeature.supported())
                .build()
                .toByteArray();
        // This worker is the only candidate. The election just recreates its ephemeral node in each new session.
        this.registration = LeaderElection.singleNode(
                context.store(), context.layout().workers() + "/" + id, record, loop, registered -> {});
        this.rounds = new PeriodicTask(
                loop, "the registration of a worker in " + context.layout().root(), roundInterval, this::runRound);
    }

    String id() {
        return id;
    }

    /** Retries failed compaction passes and archive copies without their backoff. May be called from any thread. */
    void retryFailed() {
        Async.run(loop, () -> {
            compactor.endBackoffs().forEach(scheduler::onStreamChanged);
            archiver.endBackoffs().forEach(scheduler::onStreamChanged);
        });
    }

    void start(RewriteLimits limits, NamespaceEvents events) {
        events.subscribe(new MetadataCache.Listener() {
            @Override
            public void onStreamChanged(StreamId stream) {
                Async.run(loop, () -> scheduler.onStreamChanged(stream));
            }

            @Override
            public void onUnknownChanges() {
                Async.run(loop, scheduler::onUnknownChanges);
            }
        });
        rewrites.setRate(limits.rate());
        Async.run(loop, () -> {
            compactor.setMemory(limits.compactionMemory());
            archiver.start(events, scheduler::onStreamChanged);
            scheduler.start(events);
        });
        registration.start();
        rounds.start(Duration.ZERO);
    }

    @Override
    public void close() {
        rounds.close();
        rewrites.close();
        Async.run(loop, scheduler::close);
        context.archive().close();
        registration
                .close()
                .onComplete(
                        done -> {},
                        failure -> LOG.debug(
                                "cannot delete the node of a worker; it will expire with its session", failure));
    }

    private Promise<Void> runRound() {
        return context.store()
                .ensure(context.layout().workers(), loop)
                .thenCompose(created -> registration.check())
                .thenCompose(registered -> rewrites.cancelUnfinished());
    }
}
