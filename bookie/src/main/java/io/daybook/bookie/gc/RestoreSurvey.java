package io.daybook.bookie.gc;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.ledger.KeyRecord;
import io.daybook.bookie.ledger.LedgerGuard;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the ledgers that a bookie stores with the metadata, to find the ledgers that a restore has lost. It deletes
 * nothing, but reports reused ledger ids to the {@link LedgerGuard}.
 *
 * <p>Thread safety: confined to the control loop.
 */
final class RestoreSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreSurvey.class);
    private static final int PAGE_SIZE = 10_000;
    private static final int PARALLELISM = 64;

    private final BookieId self;
    private final TieredEntryStore store;
    private final Loops ledgerLoops;
    private final LedgerMetadataStore metadataStore;
    private final LedgerGuard guard;
    private final Loop loop;

    RestoreSurvey(
            BookieId self,
            TieredEntryStore store,
            Loops ledgerLoops,
            LedgerMetadataStore metadataStore,
            LedgerGuard guard,
            Loop loop) {
        this.self = self;
        this.store = store;
        this.ledgerLoops = ledgerLoops;
        this.metadataStore = metadataStore;
        this.guard = guard;
        this.loop = loop;
    }

    /** Compares every ledger in the store's files with its metadata. Fails if any comparison fails. */
    Promise<RestoreReport> run() {
        SortedMap<Reason, SortedSet<Long>> found = new TreeMap<>();
        return surveyAfter(-1, found).thenApply(done -> {
            SortedMap<Reason, LedgerRanges> ledgers = new TreeMap<>();
            found.forEach((reason, ids) -> ledgers.put(reason, LedgerRanges.of(ids)));
            return new RestoreReport(self, true, ledgers);
        });
    }

    /** Reports to the guard all ledgers in the store's files whose ids are greater than {@code after}. */
    Promise<Void> findHighestAfter(long after) {
        return store.ledgers(after, PAGE_SIZE, loop).thenCompose(page -> {
            Arrays.stream(page).forEach(guard::noteLedger);
            return page.length == PAGE_SIZE ? findHighestAfter(page[PAGE_SIZE - 1]) : loop.completed(null);
        });
    }

    private Promise<Void> surveyAfter(long after, SortedMap<Reason, SortedSet<Long>> found) {
        return store.ledgers(after, PAGE_SIZE, loop)
                .thenCompose(page -> Async.forEach(
                                loop,
                                Arrays.stream(page).boxed().toList(),
                                PARALLELISM,
                                id -> classify(id).thenAccept(reason -> {
                                    if (reason != null) {
                                        found.computeIfAbsent(reason, first -> new TreeSet<>())
                                                .add(id);
                                    }
                                }))
                        .thenCompose(done -> page.length == PAGE_SIZE
                                ? surveyAfter(page[PAGE_SIZE - 1], found)
                                : loop.completed(null)));
    }

    /** Returns why the metadata does not account for a ledger; null if it does, or if the ledger is not stored. */
    Promise<@Nullable Reason> classify(long id) {
        LedgerId ledger = new LedgerId(id);
        return load(id).thenCompose(stored -> {
            if (stored == null || stored.isDeleted()) {
                return loop.<@Nullable Reason>completed(null);
            }
            return metadataStore
                    .readLinearizable(ledger, loop)
                    .thenCompose(metadata -> metadata == null
                            ? metadataStore
                                    .deleted(ledger, loop)
                                    .<@Nullable Reason>thenApply(deleted -> deleted ? Reason.DELETED : Reason.MISSING)
                            : loop.<@Nullable Reason>completed(compare(id, stored, metadata.value())));
        });
    }

    /** Returns the creation token of a stored ledger, or 0 if it is unknown. */
    Promise<Long> creationToken(long id) {
        return load(id).thenApply(stored -> stored == null ? 0 : creationToken(id, stored));
    }

    private @Nullable Reason compare(long id, StoredLedger stored, LedgerMetadata metadata) {
        if (guard.compare(id, creationToken(id, stored), metadata.creationToken())) {
            return Reason.REUSED;
        }
        boolean listed = metadata.fragments().stream()
                .anyMatch(fragment -> fragment.bookies().contains(self));
        return listed || stored.lastEntry() < 0 ? null : Reason.UNASSIGNED;
    }

    private static long creationToken(long id, StoredLedger stored) {
        byte[] key = stored.masterKey();
        try {
            return key == null || stored.isDeleted()
                    ? 0
                    : KeyRecord.decode(id, key).creationToken();
        } catch (BookieException.Damaged damaged) {
            // All requests for a ledger with a damaged key record fail, so its entries cannot be mixed with those of a
            // newer ledger.
            LOG.warn("cannot compare a ledger with its metadata: {}", damaged.getMessage());
            return 0;
        }
    }

    private Promise<@Nullable StoredLedger> load(long id) {
        Loop owner = ledgerLoops.of(id);
        return loop.adopt(Async.on(owner, () -> store.load(id, owner)));
    }
}
