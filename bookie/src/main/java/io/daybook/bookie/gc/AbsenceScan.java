package io.daybook.bookie.gc;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds ledgers of this bookie that were deleted without a tombstone, as stock clients do.
 *
 * <p>That a ledger is missing must be proved (R66): the ledgers here are listed before those in metadata; that list is complete, or nothing follows from it; the
 * ledger is missing in it again after {@link GcConfig#absenceConfirmation}; and a read of its record that cannot be stale finds none. Belongs to its loop.
 */
final class AbsenceScan {
    private static final Logger LOG = LoggerFactory.getLogger(AbsenceScan.class);
    private static final int PAGE = 10_000; // ledgers

    private final TieredEntryStore store;
    private final LedgerMetadataStore records;
    private final LocalLedgers ledgers;
    private final Duration confirmation;
    private final Loop loop;
    private final TreeMap<Long, Long> missing = new TreeMap<>(); // ledgers, since when (ns)

    AbsenceScan(
            TieredEntryStore store,
            LedgerMetadataStore records,
            LocalLedgers ledgers,
            Duration confirmation,
            Loop loop) {
        this.store = store;
        this.records = records;
        this.ledgers = ledgers;
        this.confirmation = confirmation;
        this.loop = loop;
    }

    /** Scans once; fails, with nothing concluded, if a list is not complete. */
    Promise<Void> run() {
        return local(-1, new ArrayList<>())
                .thenCompose(here -> records.list(loop).thenApply(listed -> compare(here, listed)))
                .thenCompose(gone -> confirm(gone, 0));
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

    /** Notes what is missing, and returns what has been for long enough. Both lists ascend. */
    private long[] compare(long[] here, long[] listed) {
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
                .mapToLong(each -> each.getKey())
                .toArray();
    }

    private Promise<Void> confirm(long[] gone, int from) {
        if (from == gone.length) {
            return loop.completed(null);
        }
        long id = gone[from];
        return records.readLinearizable(new LedgerId(id), loop)
                .thenCompose(record -> record != null ? loop.<Void>completed(null) : delete(id))
                .thenCompose(done -> confirm(gone, from + 1));
    }

    private Promise<Void> delete(long id) {
        Promise<Void> told = loop.promise();
        LOG.debug("a ledger is in no list of the cluster any more, and its entries are deleted ledger={}", id);
        ledgers.markDeleted(id, status -> loop.execute(() -> told.complete(null))); // if it could not be: the next scan
        return told;
    }
}
