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
 * Chooses which marked ledgers to repair next: those with the fewest remaining copies (R76).
 *
 * <p>It reads the metadata of each marked ledger once, and caches the number of copies in a few bits per ledger. A
 * large cache is rebuilt only after the bookie registry has changed. Rebuilds are spaced so that they take up at most
 * about 10% of the elapsed time.
 *
 * <p>Thread safety: confined to its loop.
 */
final class MarkOrder {
    /** The maximum number of ledgers in a batch, and of concurrent metadata reads. */
    static final int BATCH_SIZE = 256;

    // The cache is kept for at least this multiple of the time that it took to read the metadata.
    private static final int CACHE_LIFETIME_FACTOR = 10;

    private final ClientLoop client;
    private final Loop loop;
    private final Entropy entropy;
    private final long salt;
    // The cache: the ledgers, grouped by their number of remaining copies.
    private final SortedMap<Integer, LedgerSet> byCopiesLeft = new TreeMap<>();
    private boolean outdated;
    private long freshUntilNanos;

    MarkOrder(ClientLoop client, Entropy entropy) {
        this.client = client;
        this.loop = client.loop();
        this.entropy = entropy;
        this.salt = entropy.nextLong();
        this.freshUntilNanos = loop.clock().nanos();
    }

    /** Marks the cache as outdated, because a change of the bookie registry changes the number of available copies. */
    void onMembership() {
        outdated = true;
    }

    /** Returns the next batch from {@code due}, with the most urgent ledger first. */
    Promise<List<LedgerId>> next(List<LedgerId> due) {
        long startNanos = loop.clock().nanos();
        // If only a few ledgers are due, read them again every time, because a change of their metadata also changes
        // the number of copies.
        if (due.size() <= BATCH_SIZE || outdated && startNanos - freshUntilNanos >= 0) {
            byCopiesLeft.clear();
            outdated = false;
        }
        List<LedgerId> unknown =
                due.stream().filter(ledger -> copiesLeft(ledger) < 0).toList();
        return Async.forEach(loop, unknown, BATCH_SIZE, this::read).thenApply(read -> {
            if (!unknown.isEmpty()) {
                long nowNanos = loop.clock().nanos();
                freshUntilNanos = nowNanos + (nowNanos - startNanos) * CACHE_LIFETIME_FACTOR;
            }
            return choose(due);
        });
    }

    /** Caches a ledger's remaining copies. If the metadata cannot be read, the count stays unknown. */
    private Promise<Void> read(LedgerId ledger) {
        return client.metadata().read(ledger, loop).handle((metadata, failure) -> {
            if (failure == null) {
                int copies = metadata == null ? 0 : copiesLeft(metadata.value());
                byCopiesLeft.computeIfAbsent(copies, absent -> new LedgerSet()).add(ledger.value());
            }
            return null;
        });
    }

    private List<LedgerId> choose(List<LedgerId> due) {
        TreeMap<Integer, List<LedgerId>> byCopies =
                due.stream().collect(Collectors.groupingBy(this::copiesLeft, TreeMap::new, Collectors.toList()));
        List<LedgerId> chosen = new ArrayList<>();
        for (List<LedgerId> equallyUrgent : byCopies.values()) {
            int freeSlots = BATCH_SIZE - chosen.size();
            // Starts at a random position, so that the bookies choose different ledgers.
            int from = equallyUrgent.size() <= freeSlots
                    ? 0
                    : (int) Long.remainderUnsigned(entropy.nextLong(), equallyUrgent.size());
            List<LedgerId> selected = new ArrayList<>();
            for (int i = 0; i < Math.min(freeSlots, equallyUrgent.size()); i++) {
                selected.add(equallyUrgent.get((from + i) % equallyUrgent.size()));
            }
            selected.sort(Comparator.comparingLong(this::sortKey));
            chosen.addAll(selected);
        }
        return chosen;
    }

    /** Returns a sort key that differs from bookie to bookie, so that they rarely compete for the same lock. */
    private long sortKey(LedgerId ledger) {
        return (ledger.value() ^ salt) * 0x9E3779B97F4A7C15L;
    }

    /** Returns the cached number of remaining copies. Returns -1 if it is unknown, which sorts first. */
    private int copiesLeft(LedgerId ledger) {
        for (Map.Entry<Integer, LedgerSet> set : byCopiesLeft.entrySet()) {
            if (set.getValue().contains(ledger.value())) {
                return set.getKey();
            }
        }
        return -1;
    }

    /** Returns the smallest number of registered bookies in any write set of the ledger. */
    private int copiesLeft(LedgerMetadata metadata) {
        Replication replication = metadata.replication();
        int fewest = replication.writeQuorum();
        for (Fragment fragment : metadata.fragments()) {
            for (int first = 0; first < replication.ensemble(); first++) {
                int copies = 0;
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    BookieId bookie = fragment.bookies().get(replication.slot(first, i));
                    copies += client.candidates().registered(bookie) ? 1 : 0;
                }
                fewest = Math.min(fewest, copies);
            }
        }
        return fewest;
    }
}
