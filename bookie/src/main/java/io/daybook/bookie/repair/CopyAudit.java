package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the bookies store the copies of a ledger that its metadata assigns to them. It serves the auditor and the
 * operator commands.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete on the loop of the
 * {@link RepairAccess}.
 */
public final class CopyAudit {
    /**
     * How often a ledger is checked at most. A check is repeated if it finds problems and the metadata has changed
     * meanwhile.
     */
    private static final int MAX_ATTEMPTS = 3;

    private final ClientLoop client;
    private final RepairMarks marks;
    private final Loop loop;

    public CopyAudit(RepairAccess access) {
        this.client = access.clientLoop();
        this.marks = new RepairMarks(access.store(), access.store().cluster());
        this.loop = client.loop();
    }

    /**
     * The state of one ledger's copies. The entries of an open fragment are never counted as missing, because they may
     * not have been acknowledged.
     *
     * @param entries the number of entries in sealed fragments
     * @param missing the number of missing copies, for each bookie that lacks some
     * @param damaged the number of copies that are listed but not returned intact, for each bookie that has some
     * @param unchecked the bookies whose copies could not be checked, each with the reason
     * @param suspect those of the unchecked bookies that report that they may have lost entries
     */
    public record Copies(
            LedgerId ledger,
            long entries,
            SortedMap<BookieId, Long> missing,
            SortedMap<BookieId, Long> damaged,
            SortedMap<BookieId, String> unchecked,
            SortedSet<BookieId> suspect) {

        public Copies {
            missing = Collections.unmodifiableSortedMap(new TreeMap<>(missing));
            damaged = Collections.unmodifiableSortedMap(new TreeMap<>(damaged));
            unchecked = Collections.unmodifiableSortedMap(new TreeMap<>(unchecked));
            suspect = Collections.unmodifiableSortedSet(new TreeSet<>(suspect));
        }

        /** Returns whether every copy is known to exist. */
        public boolean isComplete() {
            return missing.isEmpty() && damaged.isEmpty() && unchecked.isEmpty();
        }

        /** Returns the bookies that lack copies or are suspect. */
        public Set<BookieId> incomplete() {
            Set<BookieId> bookies = new TreeSet<>(missing.keySet());
            bookies.addAll(suspect);
            return bookies;
        }
    }

    /**
     * A range of entries for which no intact copy was found on the bookies that were searched.
     *
     * @param last the last entry, or -1 for the unknown end of an open ledger
     * @param why the responses of the bookies, for an operator
     */
    public record OnlyCopies(LedgerId ledger, long first, long last, String why) {}

    /**
     * The ledgers whose metadata lists one bookie.
     *
     * @param certain false if the metadata of some ledgers is unreadable, so that they may be on the bookie too
     */
    public record BookieLedgers(List<LedgerId> ledgers, boolean certain) {}

    /** Compares the bookies' lists of entries with the metadata. Completes with null for a deleted ledger. */
    public Promise<@Nullable Copies> of(LedgerId ledger) {
        return of(ledger, false);
    }

    /**
     * Compares the bookies' lists of entries with the metadata. Completes with null for a deleted ledger.
     *
     * @param partsOnly whether to avoid expensive lists: no bookie then lists a large ledger in a single response, and
     *     no entries are read from BookKeeper bookies
     */
    Promise<@Nullable Copies> of(LedgerId ledger, boolean partsOnly) {
        return check(ledger, metadata -> new CopyCensus(client, ledger, metadata).list(partsOnly), Copies::isComplete);
    }

    /** Reads every copy of every entry and verifies its checksum. Completes with null for a deleted ledger. */
    public Promise<@Nullable Copies> verify(LedgerId ledger) {
        return check(ledger, metadata -> new CopyCensus(client, ledger, metadata).verify(), Copies::isComplete);
    }

    /**
     * Finds the entries that {@code bookie} should store and that no other bookie returns with a correct checksum.
     * {@code bookie} itself is not queried. Entries that are already known to be lost are left out.
     */
    public Promise<List<OnlyCopies>> onlyOn(BookieId bookie, LedgerId ledger) {
        return search(ledger, bookie);
    }

    /** Finds the sealed entries that no bookie returns with a correct checksum, except those already known to be lost. */
    public Promise<List<OnlyCopies>> unreadable(LedgerId ledger) {
        return search(ledger, null);
    }

    /**
     * Marks a ledger for repair if a bookie lacks copies, has damaged ones or is suspect. Bookies that are down are left
     * to the auditor, which respects the lost-after delay.
     *
     * @return a promise of whether the ledger was marked
     */
    public Promise<Boolean> requestRepair(Copies copies) {
        if (copies.incomplete().isEmpty() && copies.damaged().isEmpty()) {
            return Async.on(loop, () -> loop.completed(false));
        }
        return Async.on(loop, () -> marks.prepare(loop))
                .thenCompose(ready -> mark(copies.ledger(), copies.damaged().keySet(), RepairReason.DAMAGED))
                .thenCompose(done -> mark(copies.ledger(), copies.incomplete(), RepairReason.INCOMPLETE))
                .thenApply(done -> true);
    }

    /** Finds the ledgers whose metadata lists {@code bookie}. */
    public Promise<BookieLedgers> ledgersOn(BookieId bookie) {
        return Async.on(loop, () -> {
            LedgersByBookie all = new LedgersByBookie(client.metadata(), loop);
            List<LedgerId> found = new ArrayList<>();
            return all.refresh((ledger, metadata) -> {
                        if (LedgersByBookie.listsBookie(metadata, bookie)) {
                            found.add(ledger);
                        }
                        return loop.completed(true);
                    })
                    .thenApply(done -> new BookieLedgers(found, !all.hasUnreadable()));
        });
    }

    /**
     * Returns those of {@code bookies} that appear in the metadata of any ledger. Returns all of them if some metadata
     * is unreadable.
     */
    public Promise<Set<BookieId>> inUse(Set<BookieId> bookies) {
        return Async.on(loop, () -> {
            LedgersByBookie all = new LedgersByBookie(client.metadata(), loop);
            return all.refresh((ledger, metadata) -> loop.completed(true)).thenApply(done -> {
                Set<BookieId> used = new TreeSet<>(bookies);
                used.removeIf(bookie -> !all.hasUnreadable() && !all.bookies().contains(bookie));
                return used;
            });
        });
    }

    private Promise<Void> mark(LedgerId ledger, Set<BookieId> bookies, RepairReason reason) {
        return bookies.isEmpty()
                ? loop.completed(null)
                : marks.renew(ledger, bookies, reason, loop.clock().millis(), loop);
    }

    private Promise<List<OnlyCopies>> search(LedgerId ledger, @Nullable BookieId without) {
        return this.<List<OnlyCopies>>check(
                        ledger, metadata -> new CopySearch(client, ledger, metadata, without).run(), List::isEmpty)
                .thenApply(found -> found == null ? List.of() : found);
    }

    private <T> Promise<@Nullable T> check(
            LedgerId ledger, Function<LedgerMetadata, Promise<T>> check, Predicate<T> isClean) {
        return Async.on(loop, () -> check(ledger, check, isClean, MAX_ATTEMPTS));
    }

    /**
     * Runs a check, and repeats it if it found problems and the metadata has changed meanwhile. A ledger that was
     * deleted or moved during the check is expected to lack copies on its old bookies.
     */
    private <T> Promise<@Nullable T> check(
            LedgerId ledger, Function<LedgerMetadata, Promise<T>> check, Predicate<T> isClean, int attempts) {
        return client.metadata().read(ledger, loop).thenCompose(before -> {
            if (before == null) {
                return loop.<@Nullable T>completed(null);
            }
            return check.apply(before.value()).thenCompose(result -> {
                if (isClean.test(result) || attempts == 1) {
                    return loop.<@Nullable T>completed(result);
                }
                return client.metadata()
                        .readLinearizable(ledger, loop)
                        .thenCompose(after -> after != null && after.version() == before.version()
                                ? loop.<@Nullable T>completed(result)
                                : check(ledger, check, isClean, attempts - 1));
            });
        });
    }
}
