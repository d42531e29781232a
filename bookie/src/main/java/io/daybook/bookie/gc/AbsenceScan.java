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
 * Deletes the ledgers of this bookie that were deleted from the metadata without a tombstone, as BookKeeper clients do.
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
    private static final int PAGE = 10_000;

    private final TieredEntryStore store;
    private final LedgerMetadataStore records;
    private final LocalLedgers ledgers;
    private final Duration confirmation;
    private final BooleanSupplier permitted;
    private final Loop loop;
    private final DeletionLog log =
            new DeletionLog("they have been missing from the metadata for bookie.gc.absence-confirmation");
    // The ledgers that were missing in the last scan, each with the time in nanoseconds when it was first missing.
    private final TreeMap<Long, Long> missing = new TreeMap<>();

    AbsenceScan(
            TieredEntryStore store,
            LedgerMetadataStore records,
            LocalLedgers ledgers,
            Duration confirmation,
            BooleanSupplier permitted,
            Loop loop) {
        this.permitted = permitted;
        this.store = store;
        this.records = records;
        this.ledgers = ledgers;
        this.confirmation = confirmation;
        this.loop = loop;
    }

    /** Runs one scan. If a listing is incomplete, the promise fails and no ledger is deleted. */
    Promise<Void> run() {
        return local(-1, new ArrayList<>())
                .thenCompose(here -> records.list(loop).thenApply(listed -> compare(here, listed)))
                .thenCompose(gone -> Async.forEachWhile(loop, gone, 1, permitted, this::confirm))
                .whenComplete((done, failure) -> log.endRound());
    }

    private Promise<long[]> local(long after, List<long[]> pages) {
        return store.ledgers(after, PAGE, loop).thenCompose(page -> {
            pages.add(page);
            return page.length == PAGE
                    ? local(page[PAGE - 1], pages)
                    : loop.completed(
                            pages.stream().flatMapToLong(Arrays::stream).toArray());
        });
    }

    /**
     * Updates the set of missing ledgers, and returns those that have been missing for the confirmation period. Both
     * arrays must be sorted in ascending order.
     */
    private List<Long> compare(long[] here, long[] listed) {
        long now = loop.clock().nanos();
        TreeMap<Long, Long> still = new TreeMap<>();
        int at = 0;
        for (long id : here) {
            while (at < listed.length && listed[at] < id) {
                at++;
            }
            if (at == listed.length || listed[at] != id) {
                still.put(id, missing.getOrDefault(id, now));
            }
        }
        missing.clear();
        missing.putAll(still);
        return missing.entrySet().stream()
                .filter(each -> now - each.getValue() >= confirmation.toNanos())
                .map(each -> each.getKey())
                .toList();
    }

    private Promise<Void> confirm(long id) {
        return records.readLinearizable(new LedgerId(id), loop)
                .thenCompose(record -> record == null && permitted.getAsBoolean() ? delete(id) : loop.completed(null));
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
