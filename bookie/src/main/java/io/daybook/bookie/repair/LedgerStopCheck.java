package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.StopCheck.Consequence;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what stopping one bookie would do to one ledger. Only the write sets that include the bookie are examined.
 *
 * <ul>
 *   <li>An entry of a sealed fragment is on Qa bookies (I5). It therefore stays readable if Qw − Qa + 1 others of its
 *       write set are available and have lost nothing. Otherwise the bookies' lists of entries decide.
 *   <li>The open fragment stays recoverable if Qw − Qa + 1 others can be fenced and can report entries as absent (R12,
 *       R13), and if Qa bookies, including replacements, can accept the entries that are written back (R52).
 *   <li>The writer can continue if Qa bookies, including replacements, are writable and receive its entries.
 * </ul>
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class LedgerStopCheck {
    static final String DOWN = "is down";
    static final String READ_ONLY = "is read-only";

    /** How long a bookie may take to receive an entry that the stopping bookie already has. */
    private static final Duration CATCH_UP_TIME = Duration.ofSeconds(1);

    private final ClientLoop client;
    private final Loop loop;
    private final BookieId stopping;
    private final Others others;
    private final LedgerId ledger;
    private final LedgerMetadata metadata;
    private final Replication replication;
    private final Map<BookieId, Set<RepairReason>> marked;
    private final CopyReader reader;

    private final SortedMap<BookieId, EntryList> lists = new TreeMap<>();
    private final SortedMap<Consequence, String> found = new TreeMap<>();

    /**
     * The state of the other bookies.
     *
     * @param silent the registered bookies that do not respond properly, each with the reason
     * @param writable the bookies that are writable and respond
     * @param wiped the bookies that have lost data of ledgers that are not known yet
     * @param suspect the bookies that report lost or damaged entries of some ledgers
     */
    record Others(
            Membership members,
            Map<BookieId, String> silent,
            Set<BookieId> writable,
            Set<BookieId> wiped,
            Set<BookieId> suspect) {}

    LedgerStopCheck(
            ClientLoop client,
            BookieId stopping,
            Others others,
            LedgerId ledger,
            LedgerMetadata metadata,
            @Nullable RepairMark mark) {
        this.client = client;
        this.loop = client.loop();
        this.stopping = stopping;
        this.others = others;
        this.ledger = ledger;
        this.metadata = metadata;
        this.replication = metadata.replication();
        this.marked = mark == null ? Map.of() : mark.missing();
        this.reader = new CopyReader(client, ledger, metadata);
    }

    /** Completes with each consequence and its cause. The map is empty if the ledger does not need the bookie. */
    Promise<SortedMap<Consequence, String>> run() {
        return Async.forEach(loop, EntrySpan.sealed(metadata), 1, this::checkSealed)
                .thenCompose(done -> metadata.closed() ? loop.<Void>completed(null) : checkOpen())
                .thenApply(done -> found);
    }

    // ---- sealed fragments

    private Promise<Void> checkSealed(EntrySpan span) {
        List<BookieId> ensemble = span.fragment().bookies();
        Predicate<BookieId> intact =
                peer -> whyUnusable(peer) == null && !others.suspect().contains(peer) && !marked.containsKey(peer);
        if (span.end() <= span.fragment().firstEntry() || fewest(ensemble, intact) >= replication.absenceQuorum()) {
            return loop.completed(null);
        }
        return Async.forEach(loop, peers(ensemble), 1, this::fetchList).thenRun(() -> {
            if (fewest(ensemble, peer -> hasAllCopies(peer, span)) == 0 && hasOnlyCopy(span)) {
                SortedMap<BookieId, String> causes = unusable(ensemble);
                peers(ensemble).stream()
                        .filter(peer -> !hasAllCopies(peer, span))
                        .forEach(peer -> causes.putIfAbsent(peer, "lacks entries"));
                found.putIfAbsent(Consequence.UNREADABLE, cause(replication.writeQuorum() == 1 ? Map.of() : causes));
            }
        });
    }

    private Promise<Void> fetchList(BookieId peer) {
        return whyUnusable(peer) != null || lists.containsKey(peer)
                ? loop.completed(null)
                : EntryList.ofSealed(client, ledger, metadata, peer).thenAccept(list -> lists.put(peer, list));
    }

    private boolean hasAllCopies(BookieId peer, EntrySpan span) {
        EntryList list = lists.get(peer);
        int slot = span.fragment().bookies().indexOf(peer);
        long first = span.fragment().firstEntry();
        return list != null
                && list.problem() == null
                && list.count(first, span.end(), (from, to) -> replication.held(slot, from, to))
                        == replication.held(slot, first, span.end());
    }

    /** Returns whether an entry of the stopping bookie is in no other list, although it is not known to be lost. */
    private boolean hasOnlyCopy(EntrySpan span) {
        List<BookieId> ensemble = span.fragment().bookies();
        LongPredicate lost = DamagedEntries.lostIn(metadata);
        int own = ensemble.indexOf(stopping);
        for (long entry = span.fragment().firstEntry(); entry < span.end(); entry++) {
            boolean covered = !replication.holds(own, entry) || lost.test(entry);
            for (int i = 0; i < replication.writeQuorum() && !covered; i++) {
                EntryList list = lists.get(ensemble.get(replication.slot(entry, i)));
                covered = list != null && list.problem() == null && list.contains(entry);
            }
            if (!covered) {
                return true;
            }
        }
        return false;
    }

    // ---- the open fragment

    private Promise<Void> checkOpen() {
        List<BookieId> ensemble = metadata.lastFragment().bookies();
        if (!ensemble.contains(stopping)) {
            return loop.completed(null);
        }
        // A bookie refuses to list a ledger of which it may have lost entries.
        List<BookieId> suspects =
                peers(ensemble).stream().filter(others.suspect()::contains).toList();
        long spares = others.writable().stream()
                .filter(peer -> !ensemble.contains(peer))
                .count();
        return Async.forEach(loop, suspects, 1, this::fetchList).thenCompose(listed -> {
            SortedMap<BookieId, String> causes = unusable(ensemble);
            int usable = fewest(ensemble, peer -> !causes.containsKey(peer));
            if (usable < replication.absenceQuorum() || usable + spares < replication.ackQuorum()) {
                found.put(Consequence.UNRECOVERABLE, cause(causes));
                return loop.<Void>completed(null);
            }
            if (metadata.state() != LedgerState.OPEN || !isWritable(others.members(), stopping)) {
                return loop.<Void>completed(null);
            }
            peers(ensemble).stream()
                    .filter(peer -> !others.writable().contains(peer))
                    .forEach(peer -> causes.putIfAbsent(peer, READ_ONLY));
            return checkWriter(ensemble, causes, spares);
        });
    }

    private Promise<Void> checkWriter(List<BookieId> ensemble, SortedMap<BookieId, String> causes, long spares) {
        List<BookieId> candidates = peers(ensemble).stream()
                .filter(peer -> !causes.containsKey(peer))
                .toList();
        Promise<List<BookieId>> leftOut =
                spares >= replication.ackQuorum() ? loop.completed(List.of()) : leftOutByWriter(candidates);
        return leftOut.thenAccept(behind -> {
            behind.forEach(peer -> causes.put(peer, "is behind the writer"));
            if (fewest(ensemble, peer -> !causes.containsKey(peer)) + spares < replication.ackQuorum()) {
                found.put(Consequence.UNWRITABLE, cause(causes));
            }
        });
    }

    /**
     * Finds the bookies that lack the latest entries of the open fragment. The writer may not be using them: after a
     * failure, a bookie may get its slot back only when its quarantine has expired (R46f). An idle writer then starts
     * a new fragment (R46h), so only a ledger without a writer stays in this state permanently.
     */
    private Promise<List<BookieId>> leftOutByWriter(List<BookieId> candidates) {
        return lastEntry(stopping)
                .thenCompose(target -> behind(candidates, target)
                        .thenCompose(behind -> behind.isEmpty()
                                ? loop.completed(behind)
                                : Async.delay(loop, CATCH_UP_TIME).thenCompose(waited -> behind(behind, target))));
    }

    /** Returns the bookies that have received neither {@code target} nor their last entry before it. */
    private Promise<List<BookieId>> behind(List<BookieId> bookies, long target) {
        long expected = target - (replication.ensemble() - replication.writeQuorum());
        if (expected < metadata.lastFragment().firstEntry()) {
            return loop.completed(List.of());
        }
        return Async.map(loop, bookies, CopyReader.PARALLELISM, this::lastEntry)
                .thenApply(last -> IntStream.range(0, bookies.size())
                        .filter(i -> last.get(i) < expected)
                        .mapToObj(bookies::get)
                        .toList());
    }

    private Promise<Long> lastEntry(BookieId bookie) {
        return reader.read(bookie, CopyReader.LAST_ENTRY).thenApply(CopyReader.Copy::entry);
    }

    // ---- the other bookies

    /** Returns the lowest number of other bookies that match in any write set of the stopping bookie. */
    private int fewest(List<BookieId> ensemble, Predicate<BookieId> matches) {
        int own = ensemble.indexOf(stopping);
        return IntStream.range(0, ensemble.size())
                .filter(entry -> own >= 0 && replication.holds(own, entry))
                .map(entry -> (int) IntStream.range(0, replication.writeQuorum())
                        .mapToObj(i -> ensemble.get(replication.slot(entry, i)))
                        .filter(peer -> !peer.equals(stopping) && matches.test(peer))
                        .count())
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    private List<BookieId> peers(List<BookieId> ensemble) {
        return ensemble.stream().filter(peer -> !peer.equals(stopping)).toList();
    }

    private SortedMap<BookieId, String> unusable(List<BookieId> ensemble) {
        SortedMap<BookieId, String> causes = new TreeMap<>();
        for (BookieId peer : peers(ensemble)) {
            String problem = whyUnusable(peer);
            if (problem != null) {
                causes.put(peer, problem);
            }
        }
        return causes;
    }

    /** Returns why the responses of a bookie about this ledger are unavailable or unreliable, or null. */
    private @Nullable String whyUnusable(BookieId peer) {
        if (others.members().find(peer) == null) {
            return DOWN;
        }
        if (others.silent().containsKey(peer)) {
            return others.silent().get(peer);
        }
        if (others.wiped().contains(peer)) {
            return "has lost data";
        }
        if (marked.getOrDefault(peer, Set.of()).contains(RepairReason.DAMAGED)) {
            return RepairReason.DAMAGED.description();
        }
        EntryList list = lists.get(peer);
        return list == null ? null : list.problem();
    }

    private String cause(Map<BookieId, String> causes) {
        return causes.isEmpty()
                ? "replication %s cannot do without a bookie in this cluster".formatted(replication)
                : describe(causes);
    }

    static String describe(Map<BookieId, String> problems) {
        return problems.entrySet().stream()
                .map(each -> "bookie %s %s".formatted(each.getKey(), each.getValue()))
                .collect(Collectors.joining(", "));
    }

    static boolean isWritable(Membership members, BookieId bookie) {
        return members.find(bookie) != null && !members.readOnly().containsKey(bookie);
    }
}
