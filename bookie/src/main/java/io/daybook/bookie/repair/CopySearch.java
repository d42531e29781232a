package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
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
import org.jspecify.annotations.Nullable;

/**
 * Searches for one readable copy of each entry of a ledger, and reports the entries that have none. A copy counts only
 * if a registered bookie returns it with a correct checksum.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class CopySearch {
    private final ClientLoop client;
    private final Loop loop;
    private final LedgerId ledger;
    private final LedgerMetadata metadata;
    private final Replication replication;
    private final @Nullable BookieId excluded;
    private final LongPredicate knownLost;
    private final CopyReader reader;

    /** The bookies that get no further requests, each with the reason. */
    private final Map<BookieId, String> unavailable = new TreeMap<>();

    /** The bookies of the open fragment that may hold acknowledged entries which the search cannot read. */
    private final Set<BookieId> uncertain = new TreeSet<>();

    private final Map<String, EntryRanges> unreadableByReason = new TreeMap<>();
    private long lastEntry = -1;

    /**
     * Creates a search.
     *
     * @param excluded a bookie whose copies do not count. Only the entries that it should store are searched. If null,
     *     all entries of sealed fragments are searched.
     */
    CopySearch(ClientLoop client, LedgerId ledger, LedgerMetadata metadata, @Nullable BookieId excluded) {
        this.client = client;
        this.loop = client.loop();
        this.ledger = ledger;
        this.metadata = metadata;
        this.replication = metadata.replication();
        this.excluded = excluded;
        this.knownLost = DamagedEntries.lostIn(metadata);
        this.reader = new CopyReader(client, ledger, metadata);
    }

    Promise<List<OnlyCopies>> run() {
        return Async.forEach(loop, EntrySpan.sealed(metadata), 1, span -> search(span, true))
                .thenCompose(done -> searchOpenFragment())
                .thenApply(done -> result());
    }

    private Promise<Void> searchOpenFragment() {
        Fragment fragment = metadata.lastFragment();
        if (!searchesOpenFragment()) {
            return loop.completed(null);
        }
        List<BookieId> others = fragment.bookies().stream()
                .filter(bookie -> !bookie.equals(excluded))
                .toList();
        return Async.forEach(loop, others, 1, this::findLastEntry)
                .thenCompose(done -> search(new EntrySpan(fragment, lastEntry + 1), false));
    }

    private Promise<Void> findLastEntry(BookieId bookie) {
        return read(bookie, CopyReader.LAST_ENTRY).thenCompose(last -> {
            lastEntry = Math.max(lastEntry, last.entry());
            if (last.state() != State.VALID && last.state() != State.ABSENT) {
                uncertain.add(bookie);
                return loop.<Void>completed(null);
            }
            // The last entry does not reveal whether the bookie may have lost entries.
            return EntryList.probe(client, ledger, bookie, last.entry() + 1).thenAccept(list -> {
                if (list.problem() != null) {
                    uncertain.add(bookie);
                }
            });
        });
    }

    private boolean searchesOpenFragment() {
        return !metadata.closed()
                && excluded != null
                && metadata.lastFragment().bookies().contains(excluded);
    }

    private Promise<Void> search(EntrySpan span, boolean sealed) {
        Fragment fragment = span.fragment();
        if (excluded != null && !fragment.bookies().contains(excluded)) {
            return loop.completed(null);
        }
        return Async.forEach(loop, span, CopyReader.PARALLELISM, entry -> {
            List<BookieId> writeSet = new ArrayList<>();
            for (int i = 0; i < replication.writeQuorum(); i++) {
                writeSet.add(fragment.bookies().get(replication.slot(entry, i)));
            }
            boolean wanted = (excluded == null || writeSet.remove(excluded)) && !knownLost.test(entry);
            return wanted ? search(entry, writeSet, sealed, new TreeSet<>()) : loop.completed(null);
        });
    }

    /**
     * Reads an entry from one bookie after another until a copy is valid. An entry of the open fragment may never have
     * been written, so it is reported only if a bookie has a damaged copy.
     */
    private Promise<Void> search(long entry, List<BookieId> bookies, boolean exists, Set<String> problems) {
        if (bookies.isEmpty()) {
            if (exists) {
                String none = excluded == null ? "no bookie has them" : "no other bookie has them";
                String reason = problems.isEmpty() ? none : String.join(", ", problems);
                unreadableByReason
                        .computeIfAbsent(reason, first -> new EntryRanges(1))
                        .add(entry);
            }
            return loop.completed(null);
        }
        BookieId bookie = bookies.get(0);
        return read(bookie, entry).thenCompose(copy -> {
            if (copy.state() == State.VALID) {
                return loop.<Void>completed(null);
            }
            if (copy.state() != State.ABSENT) {
                problems.add("bookie %s %s".formatted(bookie, copy.problem()));
            }
            return search(entry, bookies.subList(1, bookies.size()), exists || copy.state() == State.DAMAGED, problems);
        });
    }

    private Promise<CopyReader.Copy> read(BookieId bookie, long entry) {
        String problem = client.candidates().registered(bookie) ? unavailable.get(bookie) : CopyReader.NO_RESPONSE;
        if (problem != null) {
            uncertain.add(bookie);
            return loop.completed(new CopyReader.Copy(State.UNAVAILABLE, -1, problem));
        }
        return reader.read(bookie, entry).thenApply(copy -> {
            if (copy.state() == State.UNAVAILABLE) {
                unavailable.put(bookie, copy.problem());
                uncertain.add(bookie);
            }
            return copy;
        });
    }

    private List<OnlyCopies> result() {
        List<OnlyCopies> found = new ArrayList<>();
        unreadableByReason.forEach((reason, ranges) ->
                ranges.lastByFirst().forEach((first, last) -> found.add(new OnlyCopies(ledger, first, last, reason))));
        found.sort(Comparator.comparingLong(OnlyCopies::first));
        if (searchesOpenFragment() && !hasSeenAllAcknowledged()) {
            found.add(new OnlyCopies(
                    ledger,
                    metadata.lastFragment().firstEntry(),
                    -1,
                    "it is still open; close it with 'daybook ledger recover %s'".formatted(ledger)));
        }
        return found;
    }

    /**
     * Returns whether the search has seen every acknowledged entry of the open fragment. An acknowledged entry is
     * stored on an ack quorum of bookies. The search has therefore seen it if, in each write set, the excluded and
     * uncertain bookies are fewer than the ack quorum.
     */
    private boolean hasSeenAllAcknowledged() {
        List<BookieId> ensemble = metadata.lastFragment().bookies();
        for (int entry = 0; entry < replication.ensemble(); entry++) {
            int unknown = 0;
            boolean searched = false;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                BookieId bookie = ensemble.get(replication.slot(entry, i));
                searched |= bookie.equals(excluded);
                unknown += bookie.equals(excluded) || uncertain.contains(bookie) ? 1 : 0;
            }
            if (searched && unknown >= replication.ackQuorum()) {
                return false;
            }
        }
        return true;
    }
}
