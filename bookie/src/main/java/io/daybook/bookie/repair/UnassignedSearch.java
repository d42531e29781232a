package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
import io.daybook.bookie.repair.CopyReader.Copy;
import io.daybook.bookie.repair.CopyReader.State;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the copies on a ledger's own bookies with the copies on <em>holders</em>: bookies that store entries of the
 * ledger although its metadata does not list them. Unlike {@link CopySearch}, it includes entries that are recorded as
 * lost, because repair did not know of the holders when it recorded the loss.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class UnassignedSearch {
    private final ClientLoop client;
    private final Loop loop;
    private final LedgerId ledger;
    private final LedgerMetadata metadata;
    private final Replication replication;
    private final CopyReader reader;
    private final List<BookieId> holders;
    private final Set<BookieId> unavailable = new TreeSet<>();
    private final Set<BookieId> holdersWithUnknownEnd = new TreeSet<>();
    private final Map<String, EntryRanges> foundByReason = new TreeMap<>();
    private long lastHeld = -1;

    UnassignedSearch(ClientLoop client, LedgerId ledger, LedgerMetadata metadata, List<BookieId> holders) {
        this.client = client;
        this.loop = client.loop();
        this.ledger = ledger;
        this.metadata = metadata;
        this.replication = metadata.replication();
        this.reader = new CopyReader(client, ledger, metadata);
        this.holders = new ArrayList<>(holders);
    }

    /** Returns the entries that would be lost, or might be lost, if the holders deleted their copies. */
    Promise<List<OnlyCopies>> lastCopies() {
        return queryHolders().thenCompose(queried -> {
            if (holders.isEmpty()) {
                return loop.completed(List.<OnlyCopies>of());
            }
            Iterable<Long> entries =
                    () -> LongStream.range(0, Math.max(EntrySpan.sealedEntries(metadata), lastHeld + 1))
                            .iterator();
            return Async.forEach(loop, entries, CopyReader.PARALLELISM, this::check)
                    .thenApply(done -> result());
        });
    }

    /**
     * Returns metadata in which holders replace the bookies that lack entries, or null if no holder can replace one.
     */
    Promise<@Nullable LedgerMetadata> reassigned() {
        List<Fragment> fragments = new ArrayList<>(metadata.fragments());
        return queryHolders()
                .thenCompose(queried -> Async.forEach(
                        loop,
                        holders.isEmpty() ? List.<EntrySpan>of() : EntrySpan.sealed(metadata),
                        1,
                        span -> reassign(span)
                                .thenAccept(next -> fragments.set(fragments.indexOf(span.fragment()), next))))
                .thenCompose(done -> fragments.equals(metadata.fragments())
                        ? loop.<@Nullable LedgerMetadata>completed(null)
                        : withoutFoundEntries(metadata.withFragments(fragments)));
    }

    /** Finds the highest entry on any holder, and removes the holders that certainly have no entries. */
    private Promise<Void> queryHolders() {
        return Async.forEach(
                loop,
                List.copyOf(holders),
                1,
                bookie -> read(bookie, CopyReader.LAST_ENTRY).thenAccept(last -> {
                    lastHeld = Math.max(lastHeld, last.entry());
                    if (last.state() == State.ABSENT) {
                        holders.remove(bookie);
                    } else if (last.state() != State.VALID) {
                        holdersWithUnknownEnd.add(bookie);
                    }
                }));
    }

    private Promise<Void> check(long entry) {
        boolean pastEnd = metadata.closed() && entry > metadata.lastEntry();
        return anyReturns(pastEnd ? List.of() : writeSet(metadata, entry), entry)
                .thenCompose(returned -> returned
                        ? loop.<Void>completed(null)
                        : Async.map(loop, holders, holders.size(), bookie -> read(bookie, entry))
                                .thenAccept(copies -> recordHolderCopies(entry, pastEnd, copies)));
    }

    private void recordHolderCopies(long entry, boolean pastEnd, List<Copy> copies) {
        List<String> holderStates = IntStream.range(0, holders.size())
                .filter(i -> copies.get(i).state() != State.ABSENT)
                .mapToObj(i -> copies.get(i).state() == State.VALID
                        ? "bookie %s has them".formatted(holders.get(i))
                        : "bookie %s %s".formatted(holders.get(i), copies.get(i).problem()))
                .toList();
        if (!holderStates.isEmpty()) {
            String problem = pastEnd ? "the ledger was closed before them" : "the ledger's bookies do not return them";
            foundByReason
                    .computeIfAbsent(problem + "; " + String.join(", ", holderStates), first -> new EntryRanges(1))
                    .add(entry);
        }
    }

    private List<OnlyCopies> result() {
        List<OnlyCopies> found = new ArrayList<>();
        foundByReason.forEach((reason, ranges) ->
                ranges.lastByFirst().forEach((first, last) -> found.add(new OnlyCopies(ledger, first, last, reason))));
        found.sort(Comparator.comparingLong(OnlyCopies::first));
        if (!metadata.closed() && !holdersWithUnknownEnd.isEmpty()) {
            found.add(new OnlyCopies(
                    ledger,
                    metadata.lastFragment().firstEntry(),
                    -1,
                    "the ledger is open, and the last entry on bookies %s is unknown"
                            .formatted(holdersWithUnknownEnd)));
        }
        return found;
    }

    private Promise<Fragment> reassign(EntrySpan span) {
        List<BookieId> ensemble = new ArrayList<>(span.fragment().bookies());
        List<Integer> slots = IntStream.range(0, ensemble.size()).boxed().toList();
        return Async.forEach(loop, slots, 1, slot -> {
                    List<BookieId> candidates = new ArrayList<>(holders);
                    candidates.removeAll(ensemble);
                    candidates.add(0, ensemble.get(slot));
                    return firstWithAll(candidates, span, slot).thenAccept(bookie -> {
                        if (bookie != null) {
                            ensemble.set(slot, bookie);
                        }
                    });
                })
                .thenApply(done -> new Fragment(span.fragment().firstEntry(), ensemble));
    }

    /** Returns the first of {@code bookies} that returns every entry of a slot intact, or null. */
    private Promise<@Nullable BookieId> firstWithAll(List<BookieId> bookies, EntrySpan span, int slot) {
        if (bookies.isEmpty()) {
            return loop.<@Nullable BookieId>completed(null);
        }
        BookieId bookie = bookies.get(0);
        Set<Long> lacking = new TreeSet<>();
        return Async.forEach(
                        loop,
                        span,
                        CopyReader.PARALLELISM,
                        entry -> !lacking.isEmpty() || !replication.holds(slot, entry)
                                ? loop.<Void>completed(null)
                                : read(bookie, entry).thenAccept(copy -> {
                                    if (copy.state() != State.VALID) {
                                        lacking.add(entry);
                                    }
                                }))
                .thenCompose(done -> lacking.isEmpty()
                        ? loop.<@Nullable BookieId>completed(bookie)
                        : firstWithAll(bookies.subList(1, bookies.size()), span, slot));
    }

    /**
     * Updates the entries that are recorded as lost in {@code next}: an entry that one of its bookies returns is no
     * longer lost.
     */
    private Promise<@Nullable LedgerMetadata> withoutFoundEntries(LedgerMetadata next) {
        EntryRanges stillLost = new EntryRanges(1);
        LongPredicate recordedAsLost = DamagedEntries.lostIn(next);
        Iterable<Long> entries = () -> LongStream.range(0, EntrySpan.sealedEntries(next))
                .filter(recordedAsLost)
                .iterator();
        return Async.forEach(
                        loop,
                        entries,
                        CopyReader.PARALLELISM,
                        entry -> anyReturns(writeSet(next, entry), entry).thenAccept(returned -> {
                            if (!returned) {
                                stillLost.add(entry);
                            }
                        }))
                .<@Nullable LedgerMetadata>thenApply(
                        done -> DamagedEntries.withLostEntries(DamagedEntries.cleared(next), stillLost.lastByFirst()));
    }

    private List<BookieId> writeSet(LedgerMetadata of, long entry) {
        List<BookieId> ensemble = of.fragmentOf(entry).bookies();
        return IntStream.range(0, replication.writeQuorum())
                .mapToObj(i -> ensemble.get(replication.slot(entry, i)))
                .toList();
    }

    private Promise<Boolean> anyReturns(List<BookieId> bookies, long entry) {
        if (bookies.isEmpty()) {
            return loop.completed(false);
        }
        return read(bookies.get(0), entry)
                .thenCompose(copy -> copy.state() == State.VALID
                        ? loop.completed(true)
                        : anyReturns(bookies.subList(1, bookies.size()), entry));
    }

    private Promise<Copy> read(BookieId bookie, long entry) {
        if (unavailable.contains(bookie) || !client.candidates().registered(bookie)) {
            return loop.completed(new Copy(State.UNAVAILABLE, -1, CopyReader.NO_RESPONSE));
        }
        return reader.read(bookie, entry).thenApply(copy -> {
            if (copy.state() == State.UNAVAILABLE) {
                unavailable.add(bookie);
            }
            return copy;
        });
    }
}
