package io.daybook.admin.cluster;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.repair.AuditState;
import io.daybook.ledger.metadata.repair.BookieStateStore;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.metadata.repair.RepairSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out, for each bookie that is down, how many ledgers have a copy on it and when their repair starts. Nothing is
 * read while all bookies are up. Confined to its loop.
 */
final class BookieOutages {
    private static final Logger LOG = LoggerFactory.getLogger(BookieOutages.class);

    /** The minimum time between counts. A count is expensive, because it reads the metadata of all these ledgers. */
    private static final Duration COUNT_INTERVAL = Duration.ofSeconds(30);

    /** The auditor stores the downtime of a bookie about this often. */
    private static final Duration AUDIT_INTERVAL = Duration.ofSeconds(10);

    private final LedgersByBookie ledgers;
    private final BookieStateStore<AuditState> audits;
    private final RepairSettings settings;
    private final Loop loop;
    private final Map<BookieId, Tracked> tracked = new TreeMap<>();

    /** The counts run one after another, because they share {@link #ledgers}. */
    private Promise<Void> lastCount;

    /**
     * What is known about a bookie that is down.
     *
     * @param ledgers the number of ledgers whose metadata lists the bookie; null until they have been counted
     * @param untilRepair the remainder of the lost-after delay, or zero if it has passed; null if it is unknown
     */
    record Outage(@Nullable Integer ledgers, @Nullable Duration untilRepair) {
        static final Outage UNKNOWN = new Outage(null, null);
    }

    private final class Tracked {
        private final CachedValue<Void> audit;
        private final CachedValue<Void> count;
        private @Nullable Integer ledgerCount;
        private @Nullable Duration untilRepair;

        Tracked(BookieId bookie) {
            audit = new CachedValue<>(
                    AUDIT_INTERVAL, loop, () -> logFailure(readDelay(bookie).thenAccept(left -> untilRepair = left)));
            count = new CachedValue<>(COUNT_INTERVAL, loop, () -> {
                lastCount = logFailure(
                        lastCount.thenCompose(idle -> count(bookie)).thenAccept(number -> ledgerCount = number));
                return lastCount;
            });
        }
    }

    BookieOutages(MetaStore store, ClusterLayout cluster, Loop loop) {
        this.ledgers = new LedgersByBookie(new LedgerMetadataStore(store, cluster, new SecureEntropy()), loop);
        this.audits = AuditState.in(store, cluster);
        this.settings = new RepairSettings(store, cluster);
        this.loop = loop;
        this.lastCount = loop.completed(null);
    }

    /** Tracks the given bookies and forgets all others. Completes when their state is current, and never fails. */
    Promise<Void> refresh(List<BookieId> down) {
        tracked.keySet().retainAll(down);
        return Async.forEach(loop, down, Integer.MAX_VALUE, bookie -> {
            Tracked outage = tracked.computeIfAbsent(bookie, Tracked::new);
            return outage.audit.get().thenCompose(read -> outage.count.get());
        });
    }

    Outage of(BookieId bookie) {
        Tracked outage = tracked.get(bookie);
        return outage == null ? Outage.UNKNOWN : new Outage(outage.ledgerCount, outage.untilRepair);
    }

    private Promise<@Nullable Duration> readDelay(BookieId bookie) {
        return settings.storedDelay(loop)
                .thenCompose(delay -> audits.read(bookie, loop).<@Nullable Duration>thenApply(audit -> {
                    if (audit.lost() || delay != null && delay.compareTo(audit.downFor()) <= 0) {
                        return Duration.ZERO;
                    }
                    return delay == null ? null : delay.minus(audit.downFor());
                }));
    }

    private Promise<Integer> count(BookieId bookie) {
        AtomicInteger count = new AtomicInteger();
        // A repair may have moved closed ledgers to the bookie since they were indexed.
        Tracked outage = tracked.get(bookie);
        if (outage != null && outage.ledgerCount == null) {
            ledgers.markAllStale();
        }
        return ledgers.refresh((ledger, metadata) -> loop.completed(true))
                .thenCompose(refreshed -> ledgers.forEachLedgerOn(
                        bookie, (ledger, metadata) -> loop.completed(count.incrementAndGet()), () -> true))
                .thenApply(done -> count.get());
    }

    private static Promise<Void> logFailure(Promise<Void> read) {
        return read.recover(Exception.class, failure -> {
            LOG.debug("cannot read the state of a bookie that is down, will retry: {}", failure.getMessage());
            return null;
        });
    }
}
