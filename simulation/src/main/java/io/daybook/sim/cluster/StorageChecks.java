package io.daybook.sim.cluster;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares the entry logs of the bookies with the ledger metadata. It reads both directly, and so does not depend on
 * the product's own audit. Each method returns a description of the first problem, or null if there is none.
 */
final class StorageChecks {
    private final SimCluster cluster;

    StorageChecks(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Finds an entry of one of {@code ledgers} that a bookie of its write set lacks. */
    @Nullable
    String missingCopy(Set<Long> ledgers) {
        for (Map.Entry<Long, LedgerMetadata> ledger : cluster.ledgers().entrySet()) {
            String missing = ledgers.contains(ledger.getKey()) ? missingCopy(ledger.getKey(), ledger.getValue()) : null;
            if (missing != null) {
                return missing;
            }
        }
        return null;
    }

    private @Nullable String missingCopy(long ledger, LedgerMetadata metadata) {
        Replication replication = metadata.replication();
        long last = metadata.closed() ? metadata.lastEntry() : lastStoredEntry(ledger);
        for (long entry = 0; entry <= last; entry++) {
            for (int copy = 0; copy < replication.writeQuorum(); copy++) {
                BookieId bookie = metadata.fragmentOf(entry).bookies().get(replication.slot(entry, copy));
                if (Arrays.binarySearch(cluster.bookie(bookie).flushedEntries(ledger), entry) < 0) {
                    return "bookie %s lacks entry %d of the %s ledger %d, whose fragments are %s"
                            .formatted(bookie, entry, metadata.state(), ledger, metadata.fragments());
                }
            }
        }
        return null;
    }

    private long lastStoredEntry(long ledger) {
        return cluster.bookies().stream()
                .flatMapToLong(bookie -> Arrays.stream(bookie.flushedEntries(ledger)))
                .max()
                .orElse(-1);
    }

    /** Finds a ledger that has entries on a bookie but is not in {@code needed}. */
    @Nullable
    String garbage(Set<Long> needed) {
        for (ClusterBookie bookie : cluster.bookies()) {
            for (long ledger : bookie.flushedLedgers()) {
                if (!needed.contains(ledger)) {
                    return "bookie %s still has ledger %d, whose metadata is %s"
                            .formatted(bookie.id(), ledger, cluster.ledgers().get(ledger));
                }
            }
        }
        return null;
    }

    /** Finds a bookie whose entry logs are larger than {@code bytes}. */
    @Nullable
    String entryLogsLargerThan(long bytes) {
        return cluster.bookies().stream()
                .filter(bookie -> bookie.entryLogBytes() > bytes)
                .map(bookie -> "bookie %s has %d bytes of entry logs".formatted(bookie.id(), bookie.entryLogBytes()))
                .findFirst()
                .orElse(null);
    }
}
