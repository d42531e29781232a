package io.daybook.bookie.gc;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Tombstones;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the room of deleted ledgers, round after round: learns which were deleted, then has the store empty and delete files.
 *
 * <p>Deletions by Daybook's clients are heard of within a minute, and before each flush, so that what was deleted while it was in memory is never written to an
 * entry log. While room is short, a round follows the other; ledgers that were deleted without a word are looked for as seldom as otherwise, since that takes a list of all
 * ledgers of the cluster. Belongs to its loop.
 */
public final class GarbageCollection {
    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollection.class);
    private static final Duration SWEEP = Duration.ofMinutes(1);
    private static final Duration SWEEP_REST = Duration.ofSeconds(10);
    private static final Duration WAIT_HURRIED = Duration.ofSeconds(10);

    private final GcConfig config;
    private final TieredEntryStore store;
    private final TombstoneSweep sweep;
    private final AbsenceScan scan;
    private final Loop loop;
    private final GcMetrics metrics;

    private BooleanSupplier permitted = () -> true;
    private long sweptNanos; // when the last look began
    private boolean swept;
    private long scannedNanos; // when the last scan for ledgers that are merely missing began
    private boolean scanDue = true; // whatever the time
    private boolean hurried;
    private boolean suspended;
    private boolean running; // a round
    private boolean again;
    private boolean closed;
    private Loop.@Nullable Timer nextSweep;
    private Loop.@Nullable Timer nextRound;

    /** Without meters that anybody reads. */
    public GarbageCollection(
            GcConfig config,
            TieredEntryStore store,
            Tombstones tombstones,
            LedgerMetadataStore records,
            LocalLedgers ledgers,
            Loop loop) {
        this(config, store, tombstones, records, ledgers, loop, new Metrics());
    }

    public GarbageCollection(
            GcConfig config,
            TieredEntryStore store,
            Tombstones tombstones,
            LedgerMetadataStore records,
            LocalLedgers ledgers,
            Loop loop,
            Metrics metrics) {
        this.config = config;
        this.store = store;
        this.sweep = new TombstoneSweep(tombstones, records, ledgers, this::mayDelete, loop);
        this.scan = new AbsenceScan(store, records, ledgers, config.absenceConfirmation(), this::mayDelete, loop);
        this.loop = loop;
        this.metrics = new GcMetrics(metrics);
    }

    /** Deletes ledgers only while {@code watch} permits it. Entry logs are compacted regardless. */
    public void obey(RestoreWatch watch) {
        permitted = watch::permitsDeletion;
        watch.onStopOrResume(sweep::forgetVersions);
    }

    private boolean mayDelete() {
        return permitted.getAsBoolean();
    }

    /** Begins. The first look comes soon: there may be deletions that nobody heard of while the bookie was down. */
    public void start() {
        store.beforeFlush(caller -> {
            Promise<Void> heard = caller.promise();
            loop.execute(() -> heard.follow(closed || sweptJustNow() ? loop.completed(null) : sweep()));
            return heard;
        });
        sweepLater();
        roundLater();
    }

    public void close() {
        closed = true;
        sweep.close();
        for (Loop.Timer timer : new Loop.@Nullable Timer[] {nextSweep, nextRound}) {
            if (timer != null) {
                timer.cancel();
            }
        }
    }

    /** Says whether room is short: then rounds come one after the other. */
    public void hurry(boolean on) {
        if (on != hurried && !closed) {
            hurried = on;
            if (on) {
                roundNow();
            }
        }
    }

    /** Begins a round at once, or another one after that which is under way. */
    public void collect() {
        scanDue = true;
        roundNow();
    }

    private void roundNow() {
        if (running) {
            again = true;
        } else if (nextRound != null) {
            nextRound.cancel();
            round();
        }
    }

    /** Frees nothing more until it is told to go on; what is deleted in memory is still never written. */
    public void suspend(boolean on) {
        suspended = on;
        if (on) {
            store.endCompaction();
        }
    }

    private void sweepLater() {
        if (!closed) {
            nextSweep = loop.schedule(
                    SWEEP.toNanos(), () -> Futures.whenDone(sweep(), loop, (done, failure) -> sweepLater()));
        }
    }

    private Promise<Void> sweep() {
        sweptNanos = loop.clock().nanos();
        swept = true;
        return sweep.run();
    }

    /** Flushes may follow each other quickly, and a look costs some hundred small reads. */
    private boolean sweptJustNow() {
        return swept && loop.clock().nanos() - sweptNanos < SWEEP_REST.toNanos();
    }

    private Promise<Void> scan() {
        long now = loop.clock().nanos();
        if (!mayDelete() || (!scanDue && now - scannedNanos < config.every().toNanos())) {
            return loop.completed(null);
        }
        scanDue = false;
        scannedNanos = now;
        return scan.run();
    }

    private void roundLater() {
        running = false;
        if (!closed) {
            Duration wait = again ? Duration.ZERO : hurried ? WAIT_HURRIED : config.every();
            again = false;
            nextRound = loop.schedule(wait.toNanos(), this::round);
        }
    }

    /** What fails now is tried again in the next round. */
    private void round() {
        nextRound = null;
        if (suspended || closed) {
            roundLater();
            return;
        }
        running = true;
        long begun = loop.clock().nanos();
        boolean shortOfRoom = hurried;
        Promise<Void> heard = sweptJustNow() ? loop.completed(null) : sweep();
        Futures.whenDone(heard.thenCompose(all -> scan()), loop, (done, unlisted) -> {
            if (unlisted != null) {
                LOG.info("deleted ledgers could not be looked for, trying again later: {}", unlisted.getMessage());
            }
            if (closed) {
                return;
            }
            Futures.whenDone(store.compact(shortOfRoom, loop), loop, (freed, failure) -> {
                metrics.rounds.record(loop.clock().nanos() - begun);
                if (failure != null) {
                    metrics.failures.increment();
                    LOG.warn(
                            "the room of deleted ledgers is not free yet, trying again later: {}",
                            failure.getMessage());
                } else if (freed > 0) {
                    LOG.info("{} bytes of deleted ledgers were freed", freed);
                }
                roundLater();
            });
        });
    }
}
