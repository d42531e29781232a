package io.daybook.bookie.gc;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops this bookie's copies of closed ledgers whose metadata no longer lists the bookie (R68). Such copies remain
 * after a drain, or when the ledgers were re-replicated while the bookie was down.
 *
 * <p>The ledgers are checked one at a time with a delay between them, so the load on the metadata store does not grow
 * with their number. A copy is dropped only if all of these conditions hold:
 *
 * <ul>
 *   <li>The metadata still does not list this bookie after {@link GcConfig#absenceConfirmation}.
 *   <li>No repair or recovery has written entries of the ledger to this bookie in that time.
 *   <li>The ledger is neither marked for repair nor being repaired.
 * </ul>
 *
 * <p>Thread safety: confined to its loop.
 */
public final class MovedCopies {
    private static final Logger LOG = LoggerFactory.getLogger(MovedCopies.class);
    private static final Duration STEP_DELAY = Duration.ofMillis(200);
    private static final Duration LOW_SPACE_STEP_DELAY = Duration.ofMillis(20);
    private static final int PAGE_SIZE = 1000;
    // Limits memory use, because the state of each candidate ledger stays in memory.
    private static final int MAX_CANDIDATES = 10_000;

    private final TieredEntryStore store;
    private final LedgerMetadataStore metadataStore;
    private final RepairLocks locks;
    private final RepairMarks marks;
    private final LocalLedgers ledgers;
    private final BookieId self;
    private final Duration confirmation;
    private final Loop loop;
    private final PeriodicTask steps;
    // The ledgers whose copies may be dropped, each with the time in nanoseconds when it was found, oldest first.
    private final LinkedHashMap<Long, Long> candidates = new LinkedHashMap<>();

    private long[] page = {};
    private int pageIndex;
    // The earliest start of the next pass over all ledgers.
    private long nextPassNanos;
    private BooleanSupplier deletionAllowed = () -> true;
    private boolean lowOnSpace;
    private boolean suspended;

    /**
     * Creates an instance that does nothing until it is started.
     *
     * @param confirmation how long a ledger's metadata must have omitted this bookie before the copy is dropped
     */
    public MovedCopies(
            TieredEntryStore store,
            LedgerMetadataStore metadataStore,
            RepairLocks locks,
            RepairMarks marks,
            LocalLedgers ledgers,
            BookieId self,
            Duration confirmation,
            Loop loop) {
        this.store = store;
        this.metadataStore = metadataStore;
        this.locks = locks;
        this.marks = marks;
        this.ledgers = ledgers;
        this.self = self;
        this.confirmation = confirmation;
        this.loop = loop;
        this.steps = new PeriodicTask(loop, "the removal of moved copies", this::nextDelay, this::step);
    }

    /** Drops copies only while {@code watch} permits it. */
    public void guardWith(RestoreWatch watch) {
        deletionAllowed = watch::permitsDeletion;
    }

    public void start() {
        nextPassNanos = loop.clock().nanos();
        steps.start(nextDelay());
    }

    public void close() {
        steps.close();
    }

    /** Sets whether disk space is low, in which case ledgers are checked at a higher rate. */
    public void setLowOnSpace(boolean on) {
        lowOnSpace = on;
    }

    /** Suspends or resumes the removal of copies. */
    public void suspend(boolean on) {
        suspended = on;
    }

    private Duration nextDelay() {
        return Duration.ofNanos(Math.max((lowOnSpace ? LOW_SPACE_STEP_DELAY : STEP_DELAY).toNanos(), idleNanos()));
    }

    /** Returns the time until the next step has work to do; zero or less if it has work now. */
    private long idleNanos() {
        if (pageIndex < page.length || page.length == PAGE_SIZE) {
            return 0;
        }
        Map.Entry<Long, Long> oldestCandidate = oldestCandidate();
        long next = oldestCandidate == null
                ? nextPassNanos
                : Math.min(nextPassNanos, oldestCandidate.getValue() + confirmation.toNanos());
        return next - loop.clock().nanos();
    }

    private Map.@Nullable Entry<Long, Long> oldestCandidate() {
        return candidates.isEmpty() ? null : candidates.entrySet().iterator().next();
    }

    private Promise<Void> step() {
        if (suspended || !deletionAllowed.getAsBoolean()) {
            return loop.completed(null);
        }
        long now = loop.clock().nanos();
        Map.Entry<Long, Long> oldestCandidate = oldestCandidate();
        Promise<Void> done;
        if (oldestCandidate != null && now - oldestCandidate.getValue() >= confirmation.toNanos()) {
            candidates.remove(oldestCandidate.getKey());
            done = drop(oldestCandidate.getKey());
        } else if (pageIndex < page.length) {
            done = check(page[pageIndex++]);
        } else {
            done = loadNextPage(now);
        }
        return done.exceptionally(failure -> {
            LOG.debug("cannot check for a moved copy, will retry in the next round: {}", failure.getMessage());
            return null;
        });
    }

    /**
     * Loads the next page of ledger ids. After the last page, starts again with the first when the next pass is due.
     */
    private Promise<Void> loadNextPage(long now) {
        boolean lastPage = page.length < PAGE_SIZE;
        if (lastPage && now < nextPassNanos) {
            return loop.completed(null);
        }
        if (lastPage) {
            nextPassNanos = now + confirmation.toNanos();
        }
        return store.ledgers(lastPage ? -1 : page[PAGE_SIZE - 1], PAGE_SIZE, loop)
                .thenAccept(next -> {
                    page = next;
                    pageIndex = 0;
                });
    }

    private Promise<Void> check(long id) {
        if (candidates.containsKey(id)) {
            // Do not mark the ledger again: a new mark would erase the evidence of any write since the first mark.
            return loop.completed(null);
        }
        return metadataStore.read(new LedgerId(id), loop).thenAccept(metadata -> {
            if (isMoved(metadata) && candidates.size() < MAX_CANDIDATES) {
                ledgers.markSurplus(id);
                candidates.put(id, loop.clock().nanos());
            }
        });
    }

    private boolean isMoved(@Nullable Versioned<LedgerMetadata> metadata) {
        return metadata != null
                && metadata.value().closed()
                && metadata.value().fragments().stream()
                        .noneMatch(fragment -> fragment.bookies().contains(self));
    }

    private Promise<Void> drop(long id) {
        LedgerId ledger = new LedgerId(id);
        return locks.take(ledger, loop).thenCompose(lock -> {
            if (lock == null) {
                // A repair holds the lock, and may be copying entries to this bookie.
                return loop.<Void>completed(null);
            }
            Promise<Void> dropped = dropLocked(ledger);
            return dropped.exceptionally(failure -> null)
                    .thenCompose(finished -> locks.release(lock, loop))
                    .thenCompose(released -> dropped);
        });
    }

    private Promise<Void> dropLocked(LedgerId ledger) {
        return marks.read(ledger, loop)
                .thenCompose(mark -> metadataStore
                        .readLinearizable(ledger, loop)
                        .thenCompose(metadata -> mark == null && isMoved(metadata) && deletionAllowed.getAsBoolean()
                                ? deleteEntries(ledger)
                                : loop.<Void>completed(null)));
    }

    private Promise<Void> deleteEntries(LedgerId ledger) {
        Promise<Status> dropped = loop.promise();
        ledgers.dropSurplus(ledger.value(), dropped::complete);
        return dropped.thenAccept(status -> {
            if (status == Status.OK) {
                Deletions.LOG.info(
                        "deleted the entries of a ledger because its copies are on other bookies now: ledger={}",
                        ledger);
            }
        });
    }
}
