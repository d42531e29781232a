package io.daybook.admin.cluster;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the progress of drains. A drain makes a bookie read-only, so this class counts the ledgers that remain on each
 * bookie that an operator has made read-only. Counts run in the background, and only while the API is in use. Confined
 * to its loop.
 */
final class DrainProgress {
    private static final Logger LOG = LoggerFactory.getLogger(DrainProgress.class);

    /** The minimum time between counts. A count is expensive, because it reads the metadata of all these ledgers. */
    private static final Duration COUNT_INTERVAL = Duration.ofSeconds(5);

    private final LedgersByBookie ledgers;
    private final Loop loop;
    private final CachedValue<Void> lastCount;
    private final Map<BookieId, WorkProgress> progress = new TreeMap<>();

    private List<BookieId> draining = List.of();

    DrainProgress(LedgersByBookie ledgers, Loop loop) {
        this.ledgers = ledgers;
        this.loop = loop;
        this.lastCount = new CachedValue<>(COUNT_INTERVAL, loop, () -> countAll(draining));
    }

    /** Returns the progress of the bookies that have been counted so far, and starts a new count if one is due. */
    Map<BookieId, WorkProgress> of(List<BookieOperation> operations) {
        draining = operations.stream()
                .filter(operation -> operation.kind() == BookieOperation.Kind.READ_ONLY)
                .map(BookieOperation::bookie)
                .toList();
        progress.keySet().retainAll(draining);
        if (!draining.isEmpty()) {
            lastCount.get();
        }
        return progress;
    }

    private Promise<Void> countAll(List<BookieId> bookies) {
        return ledgers.refresh((ledger, metadata) -> loop.completed(true))
                .thenCompose(refreshed -> Async.forEach(loop, bookies, 1, this::count))
                .recover(Exception.class, failure -> {
                    LOG.debug("cannot count the ledgers on {}, will retry: {}", bookies, failure.getMessage());
                    return null;
                });
    }

    private Promise<Void> count(BookieId bookie) {
        AtomicInteger count = new AtomicInteger();
        return ledgers.forEachLedgerOn(
                        bookie, (ledger, metadata) -> loop.completed(count.incrementAndGet()), () -> true)
                .thenRun(() -> progress.put(
                        bookie,
                        progress.getOrDefault(bookie, WorkProgress.NONE)
                                .update(count.get(), loop.clock().millis())));
    }
}
