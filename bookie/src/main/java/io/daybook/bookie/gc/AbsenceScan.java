package io.daybook.bookie.gc;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Deletes this bookie's copies of ledgers whose metadata was deleted without a tombstone. BookKeeper clients delete
 * ledgers in this way.
 *
 * <p>A ledger is deleted only if all of these conditions hold (R66):
 *
 * <ul>
 *   <li>It was stored on this bookie before the ledgers in the metadata were listed.
 *   <li>It is missing from that listing, and the listing is complete.
 *   <li>It is still missing from a listing at least {@link GcConfig#absenceConfirmation} later.
 *   <li>A linearizable read of its metadata finds nothing.
 * </ul>
 *
 * <p>Thread safety: confined to its loop.
 */
final class AbsenceScan {
    private static final int PAGE_SIZE = 10_000;

    private final TieredEntryStore store;
    private final LedgerMetadataStore metadataStore;
    private final LocalLedgers ledgers;
    private final Duration confirmation;
    private final BooleanSupplier deletionAllowed;
    private final Loop loop;
    private final DeletionLog log =
            new DeletionLog("they have been missing from the metadata for bookie.gc.absence-confirmation");
    // The ledgers that were missing in the last scan, each with the time in nanoseconds when it was first missing.
    private final TreeMap<Long, Long> missingSinceNanos = new TreeMap<>();

    AbsenceScan(
            TieredEntryStore store,
            LedgerMetadataStore metadataStore,
            LocalLedgers ledgers,
            Duration confirmation,
            BooleanSupplier deletionAllowed,
            Loop loop) {
        this.deletionAllowed = deletionAllowed;
        this.store = store;
        this.metadataStore = metadataStore;
        this.ledgers = ledgers;
        this.confirmation = confirmation;
        this.loop = loop;
    }

    /** Runs one scan. If a listing is incomplete, the promise fails and no ledger is deleted. */
    Promise<Void> run() {
        return listLocalLedgers()
                .thenCompose(localIds ->
                        metadataStore.list(loop).thenApply(metadataIds -> updateMissing(localIds, metadataIds)))
                .thenCompose(absent -> Async.forEachWhile(loop, absent, 1, deletionAllowed, this::deleteIfAbsent))
                .whenComplete((done, failure) -> log.endRound());
    }

    /** Lists the ledgers in this bookie's index, in ascending order. The index has only flushed ledgers. */
    Promise<long[]> listLocalLedgers() {
        return listLocalLedgers(-1, new ArrayList<>());
    }

    private Promise<long[]> listLocalLedgers(long after, List<long[]> pages) {
        return store.ledgers(after, PAGE_SIZE, loop).thenCompose(page -> {
            pages.add(page);
            return page.length == PAGE_SIZE
                    ? listLocalLedgers(page[PAGE_SIZE - 1], pages)
                    : loop.completed(
                            pages.stream().flatMapToLong(Arrays::stream).toArray());
        });
    }

    /**
     * Updates the set of missing ledgers, and returns those that have been missing for the confirmation period. Both
     * arrays must be sorted in ascending order.
     */
    private List<Long> updateMissing(long[] localIds, long[] metadataIds) {
        long now = loop.clock().nanos();
        TreeMap<Long, Long> stillMissing = new TreeMap<>();
        int index = 0;
        for (long id : localIds) {
            while (index < metadataIds.length && metadataIds[index] < id) {
                index++;
            }
            if (index == metadataIds.length || metadataIds[index] != id) {
                stillMissing.put(id, missingSinceNanos.getOrDefault(id, now));
            }
        }
        missingSinceNanos.clear();
        missingSinceNanos.putAll(stillMissing);
        return missingSinceNanos.entrySet().stream()
                .filter(each -> now - each.getValue() >= confirmation.toNanos())
                .map(each -> each.getKey())
                .toList();
    }

    private Promise<Void> deleteIfAbsent(long id) {
        return metadataStore
                .readLinearizable(new LedgerId(id), loop)
                .thenCompose(metadata ->
                        metadata == null && deletionAllowed.getAsBoolean() ? delete(id) : loop.completed(null));
    }

    /** Deletes a ledger's entries. If that fails, the next scan finds the ledger again. */
    private Promise<Void> delete(long id) {
        Promise<Status> deleted = loop.promise();
        ledgers.markDeleted(id, deleted::complete);
        return deleted.thenAccept(status -> {
            if (status == Status.OK) {
                log.deleted(id);
            }
        });
    }
}
