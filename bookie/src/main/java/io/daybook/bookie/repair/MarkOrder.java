package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Which of the marked ledgers come next: of all, those with the fewest copies left (R76). To know, it reads the record of each once, and keeps a few bits for it; again only after bookies have come or
 * gone, and then for a tenth of the time at most. Belongs to its loop.
 */
final class MarkOrder {
    /** Ledgers that are chosen, and records that are read, at once. */
    static final int AT_ONCE = 256;

    private static final int PAUSE = 10; // times as long as reading all records took

    private final ClientLoop home;
    private final Loop loop;
    private final Entropy entropy;
    private final long salt;
    private final SortedMap<Integer, LedgerSet> known = new TreeMap<>(); // by copies left
    private boolean outdated;
    private long freshUntilNanos;

    MarkOrder(ClientLoop home, Entropy entropy) {
        this.home = home;
        this.loop = home.loop();
        this.entropy = entropy;
        this.salt = entropy.nextLong();
        this.freshUntilNanos = loop.clock().nanos();
    }

    /** Bookies have come or gone, so that ledgers may have more or fewer copies. */
    void onMembership() {
        outdated = true;
    }

    /** The next ones of {@code due}, the most urgent first; all if they are few. */
    Promise<List<LedgerId>> next(List<LedgerId> due) {
        long beganNanos = loop.clock().nanos();
        // Few are read anew each time, since their records change, too.
        if (due.size() <= AT_ONCE || outdated && beganNanos - freshUntilNanos >= 0) {
            known.clear();
            outdated = false;
        }
        List<LedgerId> unknown =
                due.stream().filter(ledger -> copiesLeft(ledger) < 0).toList();
        return Async.forEach(loop, unknown, AT_ONCE, this::read).thenApply(read -> {
            if (!unknown.isEmpty()) {
                long nowNanos = loop.clock().nanos();
                freshUntilNanos = nowNanos + (nowNanos - beganNanos) * PAUSE;
            }
            return choose(due);
        });
    }

    /** Caches a ledger's remaining copies. If the metadata cannot be read, the count stays unknown. */
    private Promise<Void> read(LedgerId ledger) {
        return home.metadata().read(ledger, loop).handle((metadata, failure) -> {
            if (failure == null) {
                int copies = metadata == null ? 0 : copiesLeft(metadata.value());
                known.computeIfAbsent(copies, absent -> new LedgerSet()).add(ledger.value());
            }
            return null;
        });
    }

    private List<LedgerId> choose(List<LedgerId> due) {
        TreeMap<Integer, List<LedgerId>> byCopies =
                due.stream().collect(Collectors.groupingBy(this::copiesLeft, TreeMap::new, Collectors.toList()));
        List<LedgerId> chosen = new ArrayList<>();
        for (List<LedgerId> equal : byCopies.values()) {
            int room = AT_ONCE - chosen.size();
            // Not all from the beginning: other bookies look there, too.
            int from = equal.size() <= room ? 0 : (int) Long.remainderUnsigned(entropy.nextLong(), equal.size());
            List<LedgerId> some = new ArrayList<>();
            for (int i = 0; i < Math.min(room, equal.size()); i++) {
                some.add(equal.get((from + i) % equal.size()));
            }
            some.sort(Comparator.comparingLong(this::place));
            chosen.addAll(some);
        }
        return chosen;
    }

    /** Among equally urgent ledgers each bookie has an order of its own, so that they seldom want the same lock. */
    private long place(LedgerId ledger) {
        return (ledger.value() ^ salt) * 0x9E3779B97F4A7C15L;
    }

    /** As found when its record was read, −1 if it was not: that comes first. */
    private int copiesLeft(LedgerId ledger) {
        for (Map.Entry<Integer, LedgerSet> set : known.entrySet()) {
            if (set.getValue().contains(ledger.value())) {
                return set.getKey();
            }
        }
        return -1;
    }

    /** How many registered bookies should have the entry of the ledger that has the fewest. */
    private int copiesLeft(LedgerMetadata record) {
        Replication replication = record.replication();
        int fewest = replication.writeQuorum();
        for (Fragment fragment : record.fragments()) {
            for (int first = 0; first < replication.ensemble(); first++) {
                int copies = 0;
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    BookieId bookie = fragment.bookies().get(replication.slot(first, i));
                    copies += home.candidates().registered(bookie) ? 1 : 0;
                }
                fewest = Math.min(fewest, copies);
            }
        }
        return fewest;
    }
}
