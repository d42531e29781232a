package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyAudit.Copies;
import io.daybook.bookie.repair.CopyReader.State;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.session.ClientLoop;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * Counts the missing and the damaged copies of one ledger on each of its bookies.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class CopyCensus {
    private final ClientLoop client;
    private final Loop loop;
    private final LedgerId ledger;
    private final LedgerMetadata metadata;
    private final List<EntrySpan> sealed;
    private final CopyReader reader;

    private final SortedMap<BookieId, EntryList> lists = new TreeMap<>();
    private final SortedMap<BookieId, Long> damaged = new TreeMap<>();
    private final SortedMap<BookieId, String> unchecked = new TreeMap<>();
    private final SortedSet<BookieId> suspect = new TreeSet<>();

    CopyCensus(ClientLoop client, LedgerId ledger, LedgerMetadata metadata) {
        this.client = client;
        this.loop = client.loop();
        this.ledger = ledger;
        this.metadata = metadata;
        this.sealed = EntrySpan.sealed(metadata);
        this.reader = new CopyReader(client, ledger, metadata);
    }

    /** Counts the missing copies from the bookies' lists of entries. */
    Promise<Copies> list(boolean partsOnly) {
        return fetchLists(partsOnly).thenApply(done -> result());
    }

    /** Counts the missing copies, and reads every listed copy to count the damaged ones. */
    Promise<Copies> verify() {
        return fetchLists(false)
                .thenCompose(done ->
                        Async.forEach(loop, lists.entrySet(), 1, list -> verify(list.getKey(), list.getValue())))
                .thenApply(done -> result());
    }

    private Promise<Void> fetchLists(boolean partsOnly) {
        SortedSet<BookieId> bookies = new TreeSet<>();
        metadata.fragments().forEach(fragment -> bookies.addAll(fragment.bookies()));
        return Async.forEach(
                loop,
                bookies,
                1,
                bookie -> fetchList(bookie, partsOnly).thenAccept(list -> {
                    String problem = list.problem();
                    if (problem == null) {
                        lists.put(bookie, list);
                    } else {
                        unchecked.put(bookie, problem);
                    }
                    if (list.suspect()) {
                        suspect.add(bookie);
                    }
                }));
    }

    private Promise<EntryList> fetchList(BookieId bookie, boolean partsOnly) {
        return partsOnly
                ? EntryList.fetch(client, ledger, bookie, EntrySpan.sealedEntries(metadata), true)
                : EntryList.ofSealed(client, ledger, metadata, bookie);
    }

    private Promise<Void> verify(BookieId bookie, EntryList list) {
        if (list.verified()) {
            return verifyOpenFragment(bookie);
        }
        return Async.forEach(loop, sealed, 1, span -> verify(bookie, span, list::contains, true))
                .thenCompose(done -> verifyOpenFragment(bookie));
    }

    private Promise<Void> verifyOpenFragment(BookieId bookie) {
        if (metadata.closed() || !metadata.lastFragment().bookies().contains(bookie)) {
            return loop.completed(null);
        }
        return reader.read(bookie, CopyReader.LAST_ENTRY).thenCompose(last -> {
            count(bookie, last, false);
            return verify(bookie, new EntrySpan(metadata.lastFragment(), last.entry() + 1), entry -> true, false);
        });
    }

    /**
     * Reads a bookie's copies of the {@code wanted} entries in {@code span}.
     *
     * @param listed whether the bookie has listed these entries; an absent copy then counts as damaged
     */
    private Promise<Void> verify(BookieId bookie, EntrySpan span, LongPredicate wanted, boolean listed) {
        int slot = span.fragment().bookies().indexOf(bookie);
        return Async.forEachWhile(
                loop,
                span,
                CopyReader.PARALLELISM,
                () -> slot >= 0 && !unchecked.containsKey(bookie),
                entry -> metadata.replication().holds(slot, entry) && wanted.test(entry)
                        ? reader.read(bookie, entry).thenAccept(copy -> count(bookie, copy, listed))
                        : loop.completed(null));
    }

    private void count(BookieId bookie, CopyReader.Copy copy, boolean listed) {
        if (copy.state() == State.UNAVAILABLE) {
            unchecked.put(bookie, copy.problem());
        } else if (copy.state() != State.VALID && (listed || copy.state() != State.ABSENT)) {
            damaged.merge(bookie, 1L, Long::sum);
        }
    }

    private Copies result() {
        SortedMap<BookieId, Long> missing = new TreeMap<>();
        lists.forEach((bookie, list) -> {
            long count = sealed.stream()
                    .mapToLong(span -> countMissing(bookie, list, span))
                    .sum();
            if (count > 0) {
                missing.put(bookie, count);
            }
        });
        return new Copies(ledger, EntrySpan.sealedEntries(metadata), missing, damaged, unchecked, suspect);
    }

    private long countMissing(BookieId bookie, EntryList list, EntrySpan span) {
        Replication replication = metadata.replication();
        int slot = span.fragment().bookies().indexOf(bookie);
        long first = span.fragment().firstEntry();
        return slot < 0
                ? 0
                : replication.held(slot, first, span.end())
                        - list.count(first, span.end(), (from, to) -> replication.held(slot, from, to));
    }
}
