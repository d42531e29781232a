package io.daybook.bookie.ledger;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background task that requests the repair of this bookie's suspect ledgers, and clears their suspect flag afterwards
 * (R82).
 *
 * <p>The suspect flag on the bookie's disk durably records that entries of a ledger may be missing here. Each round
 * clears the flag of every closed ledger whose entries can all be read, and requests the repair of the other ledgers.
 * The bookie therefore needs no auditor to repeat a request that was lost, or to notice that repaired entries were lost
 * again. Each round also reports how many suspect ledgers remain.
 *
 * <p>Ledgers are reviewed one at a time. After each ledger, the task pauses for as long as the review took. Confined to
 * its loop.
 */
public final class SuspectReview {
    private static final Logger LOG = LoggerFactory.getLogger(SuspectReview.class);
    private static final Duration INTERVAL_MIN = Duration.ofSeconds(2);
    private static final Duration INTERVAL_MAX = Duration.ofMinutes(1);
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(10);
    private static final int PAGE_LEDGERS = 1000;

    /** The metadata operations that the review needs. Both are idempotent, and complete on the review's loop. */
    public interface Cluster {
        /** Requests the re-replication of this bookie's copies of {@code ledger}. */
        Promise<Void> requestRepair(LedgerId ledger);

        /** Publishes the number of ledgers of which this bookie may lack copies. */
        Promise<Void> report(long suspectLedgers);
    }

    private final TieredEntryStore store;
    private final LedgerMetadataStore ledgers;
    private final BookieId self;
    private final Loops owners;
    private final LongConsumer clearSuspect;
    private final Cluster cluster;
    private final Loop loop;
    private final PeriodicTask rounds;

    /** Ledgers that became suspect while this process runs. The index lists them only after the next flush. */
    private final LedgerSet recentSuspects = new LedgerSet();

    /**
     * Ledgers in which damage was found during the current round. The round may have read those entries before the
     * damage occurred, so it must not clear these ledgers.
     */
    private LedgerSet damagedDuringRound = new LedgerSet();

    /** The ledgers of which this bookie may lack copies, as of the last round. */
    private LedgerSet incomplete = new LedgerSet();

    private Duration interval = INTERVAL_MIN;
    private boolean firstRound = true;
    private long cleared;

    /**
     * Whether this round has seen a suspect ledger that is not closed. An ensemble change may still add this bookie to
     * such a ledger.
     */
    private boolean sawOpenLedger;

    /**
     * Creates the task.
     *
     * @param clearSuspect clears the flag of a ledger, on the loop that owns it; see {@link HostedLedger#clearSuspect}
     */
    public SuspectReview(
            TieredEntryStore store,
            LedgerMetadataStore ledgers,
            BookieId self,
            Loops owners,
            LongConsumer clearSuspect,
            Cluster cluster,
            Loop loop) {
        this.store = store;
        this.ledgers = ledgers;
        this.self = self;
        this.owners = owners;
        this.clearSuspect = clearSuspect;
        this.cluster = cluster;
        this.loop = loop;
        this.rounds = new PeriodicTask(loop, "the review of suspect ledgers", () -> interval, this::runRound);
    }

    public void start() {
        rounds.start(INTERVAL_MIN);
    }

    /** Adds a ledger that has just been made suspect. */
    public void onSuspect(long ledgerId) {
        damagedDuringRound.add(ledgerId);
        if (!recentSuspects.contains(ledgerId)) {
            recentSuspects.add(ledgerId);
            interval = INTERVAL_MIN;
            rounds.trigger();
        }
    }

    /** Runs a round, and completes with the ledgers that are still suspect and whose metadata lists this bookie. */
    public Promise<List<LedgerId>> reviewNow() {
        return rounds.runNow()
                .thenApply(done -> incomplete.stream().mapToObj(LedgerId::new).toList());
    }

    public void close() {
        rounds.close();
    }

    private Promise<Void> runRound() {
        LedgerSet suspects = new LedgerSet();
        LedgerSet remaining = new LedgerSet();
        recentSuspects.stream().forEach(suspects::add);
        damagedDuringRound = new LedgerSet();
        cleared = 0;
        sawOpenLedger = false;
        interval = interval.equals(IDLE_INTERVAL) ? INTERVAL_MIN : min(interval.multipliedBy(2), INTERVAL_MAX);
        return listSuspects(-1, suspects)
                .thenCompose(listed -> reportNew(suspects))
                .thenCompose(done -> Async.forEachWhile(
                        loop,
                        () -> suspects.stream().iterator(),
                        1,
                        () -> !rounds.isClosed(),
                        (Long id) -> reviewAndPause(id, remaining)))
                .thenCompose(done -> rounds.isClosed() ? loop.<Void>completed(null) : endRound(remaining));
    }

    private Promise<Void> listSuspects(long after, LedgerSet suspects) {
        return store.suspects(after, PAGE_LEDGERS, loop).thenCompose(ids -> {
            for (long id : ids) {
                suspects.add(id);
            }
            return ids.length < PAGE_LEDGERS ? loop.<Void>completed(null) : listSuspects(ids[ids.length - 1], suspects);
        });
    }

    /** Reports the number of suspect ledgers before reviewing them, because the review can take a long time. */
    private Promise<Void> reportNew(LedgerSet suspects) {
        return incomplete.isEmpty() && (!recentSuspects.isEmpty() || (firstRound && !suspects.isEmpty()))
                ? cluster.report(suspects.stream().count())
                : loop.completed(null);
    }

    private Promise<Void> endRound(LedgerSet remaining) {
        damagedDuringRound.stream().forEach(remaining::add);
        incomplete = remaining;
        firstRound = false;
        long count = remaining.stream().count();
        if (cleared > 0) {
            LOG.info("{} suspect ledgers have all their entries again; {} remain suspect", cleared, count);
            interval = INTERVAL_MIN;
        }
        return cluster.report(count).thenRun(() -> {
            if (count == 0 && !sawOpenLedger) {
                interval = IDLE_INTERVAL;
            }
        });
    }

    private Promise<Void> reviewAndPause(long id, LedgerSet remaining) {
        long startNanos = loop.clock().nanos();
        return review(id)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.debug("ledger={} stays suspect: {}", id, failure.getMessage());
                    return true;
                })
                .thenCompose(lacksCopies -> {
                    if (lacksCopies) {
                        remaining.add(id);
                    } else if (!damagedDuringRound.contains(id)) {
                        recentSuspects.remove(id);
                    }
                    return Async.delay(loop, Duration.ofNanos(loop.clock().nanos() - startNanos));
                });
    }

    /** Completes with whether this bookie may still lack copies of the ledger. */
    private Promise<Boolean> review(long id) {
        Loop owner = owners.of(id);
        return loop.adopt(Async.on(owner, () -> store.load(id, owner))).thenCompose(stored -> {
            // The index still lists a ledger that was cleared since the last flush.
            if (!recentSuspects.contains(id) && (stored == null || !stored.suspect())) {
                return loop.completed(false);
            }
            return ledgers.readLinearizable(new LedgerId(id), loop)
                    .thenCompose(found -> found == null ? loop.completed(false) : review(id, found.value(), owner));
        });
    }

    private Promise<Boolean> review(long id, LedgerMetadata metadata, Loop owner) {
        sawOpenLedger |= !metadata.closed();
        Promise<Boolean> complete = metadata.closed()
                ? loop.adopt(new LocalCopies(store, id, metadata, self, owner).allReadable())
                : loop.completed(false);
        return complete.thenCompose(readable -> {
            if (readable && !damagedDuringRound.contains(id)) {
                cleared++;
                owner.execute(() -> clearSuspect.accept(id));
                return loop.completed(false);
            }
            return LedgersByBookie.listsBookie(metadata, self)
                    ? cluster.requestRepair(new LedgerId(id)).thenApply(requested -> true)
                    : loop.completed(false);
        });
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
