package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An in-memory index from each bookie to the ledgers whose ensembles include it. The first {@link #refresh} reads the
 * metadata of all ledgers. Later ones read only the ledgers that are new, were not closed, or were marked as stale.
 *
 * <p>Thread safety: not thread-safe; an instance belongs to its loop.
 */
public final class LedgersByBookie {
    private static final Logger LOG = LoggerFactory.getLogger(LedgersByBookie.class);
    private static final int READ_PARALLELISM = 64;

    private final LedgerMetadataStore metadataStore;
    private final Loop loop;
    private final Map<BookieId, LedgerSet> ledgers = new TreeMap<>();
    private final LedgerSet unreadable = new LedgerSet();
    // The closed ledgers whose indexed ensembles are current, so that a refresh can skip them.
    private LedgerSet upToDate = new LedgerSet();

    public LedgersByBookie(LedgerMetadataStore metadataStore, Loop loop) {
        this.metadataStore = metadataStore;
        this.loop = loop;
    }

    /** Returns the bookies in the index. This can include bookies that ledgers no longer list. */
    public Set<BookieId> bookies() {
        return Collections.unmodifiableSet(ledgers.keySet());
    }

    /** Returns whether any ledger has malformed metadata, so that its bookies are unknown. */
    public boolean hasUnreadable() {
        return !unreadable.isEmpty();
    }

    /**
     * Makes the next {@link #refresh} read {@code ledger} again, because a repair may change it although it is closed.
     */
    public void markStale(LedgerId ledger) {
        upToDate.remove(ledger.value());
    }

    /** Makes the next {@link #refresh} read all ledgers again. */
    public void markAllStale() {
        upToDate = new LedgerSet();
    }

    /**
     * Reads the ledgers that are new, open or stale, and passes each to {@code visitor}. If this fails, the ledgers
     * that were read until then stay in the index.
     */
    public Promise<Void> refresh(Visitor visitor) {
        return metadataStore.list(loop).thenCompose(all -> {
            LongPredicate exists = id -> Arrays.binarySearch(all, id) >= 0;
            upToDate.retain(exists);
            unreadable.retain(exists);
            ledgers.values().forEach(ids -> ids.retain(exists));
            ledgers.values().removeIf(LedgerSet::isEmpty);
            return visit(Arrays.stream(all).filter(id -> !upToDate.contains(id)), visitor, () -> true);
        });
    }

    /** Processes one ledger. A ledger counts against the limit of concurrent reads until its stage completes. */
    @FunctionalInterface
    public interface Visitor {
        CompletionStage<?> visit(LedgerId ledger, LedgerMetadata metadata);
    }

    /**
     * Reads the ledgers that the index lists for {@code bookie} again, and passes those that still list the bookie to
     * {@code visitor}.
     *
     * @param proceed checked before each ledger; the remaining ledgers are skipped once it returns false
     */
    public Promise<Void> forEachLedgerOn(BookieId bookie, Visitor visitor, BooleanSupplier proceed) {
        return visit(
                ledgers.getOrDefault(bookie, new LedgerSet()).stream(),
                (ledger, metadata) ->
                        listsBookie(metadata, bookie) ? visitor.visit(ledger, metadata) : loop.completed(null),
                proceed);
    }

    /** Returns whether any ensemble of the ledger includes {@code bookie}. */
    public static boolean listsBookie(LedgerMetadata metadata, BookieId bookie) {
        return metadata.fragments().stream()
                .anyMatch(fragment -> fragment.bookies().contains(bookie));
    }

    private void index(long id, @Nullable LedgerMetadata metadata) {
        ledgers.values().forEach(ids -> ids.remove(id));
        upToDate.remove(id);
        unreadable.remove(id);
        if (metadata == null) {
            return;
        }
        for (Fragment fragment : metadata.fragments()) {
            fragment.bookies()
                    .forEach(bookie -> ledgers.computeIfAbsent(bookie, first -> new LedgerSet())
                            .add(id));
        }
        if (metadata.closed()) {
            upToDate.add(id);
        }
    }

    private Promise<Void> visit(LongStream ids, Visitor visitor, BooleanSupplier proceed) {
        Iterable<LedgerId> all = ids.mapToObj(LedgerId::new)::iterator;
        return Async.forEachWhile(
                loop,
                all,
                READ_PARALLELISM,
                proceed,
                ledger -> metadataStore
                        .read(ledger, loop)
                        .thenCompose(found -> {
                            index(ledger.value(), found == null ? null : found.value());
                            return found == null
                                    ? loop.<Void>completed(null)
                                    : visitor.visit(ledger, found.value()).thenRun(() -> {});
                        })
                        .recoverWith(Exception.class, failure -> {
                            if (!(failure.getCause() instanceof MalformedMetadataException)) {
                                return loop.failed(failure);
                            }
                            // Malformed metadata of one ledger must not prevent the repair of the others.
                            LOG.error("ledger={} is excluded from repairs: {}", ledger, failure.getMessage());
                            upToDate.add(ledger.value());
                            unreadable.add(ledger.value());
                            return loop.completed(null);
                        }));
    }
}
