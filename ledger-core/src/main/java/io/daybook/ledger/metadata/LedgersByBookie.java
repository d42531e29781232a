package io.daybook.ledger.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which ledgers name which bookies. Read once from all records; later only what is new, was not closed, or may have been repaired since is read again. Belongs to its loop.
 */
public final class LedgersByBookie {
    private static final Logger LOG = LoggerFactory.getLogger(LedgersByBookie.class);
    private static final int READS_MAX = 64;

    private final LedgerMetadataStore records;
    private final Loop loop;
    private final Map<BookieId, LedgerSet> ledgers = new TreeMap<>();
    private final LedgerSet unreadable = new LedgerSet();
    private LedgerSet settled = new LedgerSet(); // closed, and read since their last repair

    public LedgersByBookie(LedgerMetadataStore records, Loop loop) {
        this.records = records;
        this.loop = loop;
    }

    /** Bookies that are named by a ledger, or were. */
    public Set<BookieId> bookies() {
        return Collections.unmodifiableSet(ledgers.keySet());
    }

    /** Whether there are records that cannot be read: nobody knows which bookies those name. */
    public boolean hasUnreadable() {
        return !unreadable.isEmpty();
    }

    /** The record of {@code ledger} may change though it is closed. */
    public void unsettle(LedgerId ledger) {
        settled.remove(ledger.value());
    }

    /** The next {@link #refresh} reads everything, as the first one. */
    public void forget() {
        settled = new LedgerSet();
    }

    /** Takes in what is new, and gives it to {@code each}. Completes or fails as a whole; what was read stays. */
    public Promise<Boolean> refresh(Step each) {
        Promise<Boolean> done = loop.promise();
        Futures.whenDone(records.list(loop), loop, (all, failure) -> {
            if (all == null) {
                done.completeExceptionally(failure);
                return;
            }
            settled.retain(id -> Arrays.binarySearch(all, id) >= 0);
            unreadable.retain(id -> Arrays.binarySearch(all, id) >= 0);
            ledgers.values().forEach(named -> named.retain(id -> Arrays.binarySearch(all, id) >= 0));
            ledgers.values().removeIf(LedgerSet::isEmpty);
            var fresh = Arrays.stream(all).filter(id -> !settled.contains(id)).iterator();
            new Reading(fresh, each, () -> true, done).go();
        });
        return done;
    }

    /** What is done about a ledger; the next ones wait for it. */
    @FunctionalInterface
    public interface Step {
        Promise<Boolean> about(LedgerId ledger, LedgerMetadata record);
    }

    /**
     * Reads the records of the ledgers that named {@code bookie} when last read, and gives those that still do to {@code each}.
     *
     * @param wanted whether to go on
     */
    public Promise<Boolean> of(BookieId bookie, Step each, BooleanSupplier wanted) {
        Promise<Boolean> done = loop.promise();
        LedgerSet its = ledgers.getOrDefault(bookie, new LedgerSet());
        new Reading(
                        its.stream().iterator(),
                        (ledger, record) -> names(record, bookie) ? each.about(ledger, record) : loop.completed(true),
                        wanted,
                        done)
                .go();
        return done;
    }

    public static boolean names(LedgerMetadata record, BookieId bookie) {
        return record.fragments().stream()
                .anyMatch(fragment -> fragment.bookies().contains(bookie));
    }

    private void read(long id, @Nullable LedgerMetadata record) {
        ledgers.values().forEach(named -> named.remove(id));
        settled.remove(id);
        unreadable.remove(id);
        if (record == null) {
            return;
        }
        for (Fragment fragment : record.fragments()) {
            fragment.bookies()
                    .forEach(bookie -> ledgers.computeIfAbsent(bookie, first -> new LedgerSet())
                            .add(id));
        }
        if (record.closed()) {
            settled.add(id);
        }
    }

    /** Reads records, some at a time. */
    private final class Reading {
        private final PrimitiveIterator.OfLong ids;
        private final Step each;
        private final BooleanSupplier wanted;
        private final Promise<Boolean> done;
        private int open;

        Reading(PrimitiveIterator.OfLong ids, Step each, BooleanSupplier wanted, Promise<Boolean> done) {
            this.ids = ids;
            this.each = each;
            this.wanted = wanted;
            this.done = done;
        }

        void go() {
            while (open < READS_MAX && ids.hasNext() && !done.isDone() && wanted.getAsBoolean()) {
                LedgerId ledger = new LedgerId(ids.nextLong());
                open++;
                Promise<Boolean> step = records.read(ledger, loop).thenCompose(found -> {
                    read(ledger.value(), found == null ? null : found.value());
                    return found == null ? loop.completed(true) : each.about(ledger, found.value());
                });
                Futures.whenDone(step, loop, (stepped, failure) -> {
                    open--;
                    if (failure != null && !(failure.getCause() instanceof MalformedMetadataException)) {
                        done.completeExceptionally(failure);
                        return;
                    }
                    if (failure != null) { // one that cannot be read keeps no other from being repaired
                        LOG.error("ledger={} is left out of repairs: {}", ledger, failure.getMessage());
                        settled.add(ledger.value());
                        unreadable.add(ledger.value());
                    }
                    go();
                });
            }
            if (open == 0 && !done.isDone()) {
                done.complete(true);
            }
        }
    }
}
