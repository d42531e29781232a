package io.daybook.bookie.gc;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Deadline;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Tombstones;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the disk space of deleted ledgers. Each round finds the ledgers that were deleted, and then asks the entry
 * store to delete or compact its entry logs.
 *
 * <p>Deletions by Daybook clients leave tombstones, which {@link TombstoneSweep} reads every minute and before a flush.
 * The flush can then skip the cached entries of deleted ledgers. Deletions without a tombstone are found by
 * {@link AbsenceScan}.
 *
 * <p>While disk space is low, a round runs every ten seconds. The absence scan keeps its configured interval, because
 * it lists all ledgers of the cluster.
 *
 * <p>Thread safety: confined to its loop.
 */
public final class GarbageCollection {
    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollection.class);
    private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(1);
    private static final Duration LOW_SPACE_INTERVAL = Duration.ofSeconds(10);

    /** Limits the rate of sweeps. Flushes can be frequent, and a sweep costs a few hundred metadata reads. */
    private static final Duration MIN_SWEEP_INTERVAL = Duration.ofSeconds(10);

    private final GcConfig config;
    private final TieredEntryStore store;
    private final TombstoneSweep tombstoneSweep;
    private final AbsenceScan absenceScan;
    private final Loop loop;
    private final GcMetrics metrics;
    private final PeriodicTask sweeps;
    private final PeriodicTask rounds;
    private BooleanSupplier deletionAllowed = () -> true;
    private Deadline nextSweep;
    private Deadline nextScan;
    private boolean started;
    private boolean lowOnSpace;
    private boolean suspended;
    private boolean compacting;
    // Whether an operator has requested the next round.
    private boolean requested;

    public GarbageCollection(
            GcConfig config,
            TieredEntryStore store,
            Tombstones tombstones,
            LedgerMetadataStore metadataStore,
            LocalLedgers ledgers,
            Loop loop,
            Metrics metrics) {
        this.config = config;
        this.store = store;
        this.absenceScan =
                new AbsenceScan(store, metadataStore, ledgers, config.absenceConfirmation(), this::mayDelete, loop);
        this.tombstoneSweep = new TombstoneSweep(
                tombstones, metadataStore, ledgers, absenceScan::listLocalLedgers, this::mayDelete, loop);
        this.loop = loop;
        this.metrics = new GcMetrics(metrics);
        this.sweeps = new PeriodicTask(loop, "the search for deleted ledgers", SWEEP_INTERVAL, this::sweep);
        this.rounds = new PeriodicTask(
                loop, "garbage collection", () -> lowOnSpace ? LOW_SPACE_INTERVAL : config.every(), this::runRound);
        this.nextSweep = Deadline.after(loop.clock(), Duration.ZERO);
        this.nextScan = nextSweep;
    }

    /** Deletes ledgers only while {@code watch} permits it. Entry logs are compacted regardless. */
    public void guardWith(RestoreWatch watch) {
        deletionAllowed = watch::permitsDeletion;
        watch.onStopOrResume(tombstoneSweep::forgetVersions);
    }

    /** Starts the periodic work. The first sweep also finds the ledgers that were deleted while the bookie was down. */
    public void start() {
        started = true;
        store.beforeFlush(flushLoop -> flushLoop.adopt(Async.on(loop, this::sweepIfDue)));
        sweeps.start(SWEEP_INTERVAL);
        rounds.start(lowOnSpace ? LOW_SPACE_INTERVAL : config.every());
    }

    public void close() {
        sweeps.close();
        rounds.close();
    }

    /** Sets whether disk space is low. Rounds then run more often and compact more entry logs. */
    public void setLowOnSpace(boolean low) {
        if (low && !lowOnSpace && started) {
            if (compacting && !suspended) {
                // This joins the current round, which reports the result.
                store.compact(true, loop);
            }
            rounds.trigger();
        }
        lowOnSpace = low;
    }

    /**
     * Requests a round that includes an absence scan, and that waits for no periodic sweep or flush. It starts now, or
     * when the current round has finished.
     */
    public void collect() {
        nextScan = Deadline.after(loop.clock(), Duration.ZERO);
        if (started) {
            requested = true;
            store.expediteCompaction();
            rounds.trigger();
        }
    }

    /** Suspends or resumes the rounds. Sweeps continue, so flushes still skip the entries of deleted ledgers. */
    public void suspend(boolean on) {
        suspended = on;
        if (on) {
            store.endCompaction();
        }
    }

    private boolean mayDelete() {
        return !rounds.isClosed() && deletionAllowed.getAsBoolean();
    }

    private Promise<Void> runRound() {
        boolean expedited = requested;
        requested = false;
        if (suspended) {
            return loop.completed(null);
        }
        long startNanos = loop.clock().nanos();

        // A sweep in progress may already have passed the latest tombstones, so a requested round starts its own.
        Promise<Void> search = expedited ? tombstoneSweep.idle().thenCompose(idle -> sweep()) : sweepIfDue();
        return search.thenCompose(swept -> scanIfDue())
                .exceptionally(failure -> {
                    LOG.info(
                            "cannot search for deleted ledgers, will retry: {}",
                            Futures.cause(failure).getMessage());
                    return null;
                })
                .thenCompose(scanned -> expedited && !rounds.isClosed() ? flushDeletions() : loop.completed(null))
                .thenCompose(flushed -> rounds.isClosed() || suspended
                        ? loop.completed(null)
                        : compact(expedited || requested, startNanos));
    }

    /**
     * Flushes the write caches, because compaction selects files by the index, which learns of a deletion only from a
     * flush. The round continues after a failure, because compaction can free space on a full disk without a flush.
     */
    private Promise<Void> flushDeletions() {
        return store.flush(loop).exceptionally(failure -> {
            LOG.info(
                    "cannot flush before garbage collection, so recent deletions may free no space yet: {}",
                    Futures.cause(failure).getMessage());
            return null;
        });
    }

    private Promise<Void> sweepIfDue() {
        return nextSweep.expired(loop.clock()) ? sweep() : loop.completed(null);
    }

    private Promise<Void> sweep() {
        nextSweep = Deadline.after(loop.clock(), MIN_SWEEP_INTERVAL);
        return tombstoneSweep.run();
    }

    private Promise<Void> scanIfDue() {
        if (!mayDelete() || !nextScan.expired(loop.clock())) {
            return loop.completed(null);
        }
        nextScan = Deadline.after(loop.clock(), config.every());
        return absenceScan.run();
    }

    private Promise<Void> compact(boolean expedited, long roundStartNanos) {
        compacting = true;
        Promise<Long> compaction = store.compact(lowOnSpace, loop);
        if (expedited) {
            store.expediteCompaction();
        }
        return compaction.handle((freedBytes, failure) -> {
            compacting = false;
            metrics.rounds.record(loop.clock().nanos() - roundStartNanos);
            if (failure != null) {
                metrics.failures.increment();
                LOG.warn(
                        "cannot free the disk space of deleted ledgers, will retry: {}",
                        Futures.cause(failure).getMessage());
            } else if (freedBytes > 0) {
                LOG.info("freed {} bytes of deleted ledgers", freedBytes);
            }
            return null;
        });
    }
}
