package io.daybook.bookie.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.FailureDomain;
import io.daybook.ledger.placement.Topology;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The move of one bookie's copies of a closed ledger to another bookie. It covers every fragment that lists
 * {@code from}, because a bookie frees the space of a ledger only when no fragment lists it any more (R68).
 */
record CopyMove(BookieId from, BookieId to) {
    /** The headers of an entry and of its record in an entry log, its digest, and its index entry. */
    static final int ENTRY_OVERHEAD_BYTES = 80;

    /** Estimates the payload bytes that {@code bookie} stores of a closed ledger, from the average entry size. */
    static long bytesOn(BookieId bookie, LedgerMetadata metadata) {
        return bytesOn(bookie, metadata, 0);
    }

    /** Estimates the disk space of the same copies, which is much larger if the entries are small. */
    static long diskBytesOn(BookieId bookie, LedgerMetadata metadata) {
        return bytesOn(bookie, metadata, ENTRY_OVERHEAD_BYTES);
    }

    private static long bytesOn(BookieId bookie, LedgerMetadata metadata, int overheadBytes) {
        double entryBytes = overheadBytes + (double) metadata.length() / Math.max(1, metadata.lastEntry() + 1);
        long bytes = 0;
        for (EntrySpan span : EntrySpan.sealed(metadata)) {
            int slot = span.fragment().bookies().indexOf(bookie);
            if (slot >= 0) {
                long entries = metadata.replication().held(slot, span.fragment().firstEntry(), span.end());
                bytes += Math.round(entries * entryBytes);
            }
        }
        return bytes;
    }

    /**
     * Returns whether no ensemble would list {@code to} twice, and no write set would be spread less widely over zones
     * or racks. The policy of the ledger's writer is unknown, and this rule satisfies all policies.
     */
    boolean keepsPlacement(LedgerMetadata metadata, Topology topology) {
        for (Fragment fragment : metadata.fragments()) {
            List<BookieId> before = fragment.bookies();
            if (before.contains(from)
                    && (before.contains(to) || narrowsSpread(metadata.replication(), before, topology))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the metadata after this move. A fragment that already lists {@code to} is not changed. */
    LedgerMetadata applyTo(LedgerMetadata metadata) {
        return metadata.withFragments(metadata.fragments().stream()
                .map(fragment -> fragment.bookies().contains(to)
                        ? fragment
                        : new Fragment(fragment.firstEntry(), replaceIn(fragment.bookies())))
                .toList());
    }

    private List<BookieId> replaceIn(List<BookieId> ensemble) {
        return ensemble.stream()
                .map(bookie -> bookie.equals(from) ? to : bookie)
                .toList();
    }

    private boolean narrowsSpread(Replication replication, List<BookieId> ensemble, Topology topology) {
        List<BookieId> next = replaceIn(ensemble);
        for (FailureDomain kind : FailureDomain.values()) {
            for (int first = 0; first < replication.ensemble(); first++) {
                Collection<Integer> before = copiesPerDomain(replication, ensemble, first, topology, kind);
                Collection<Integer> after = copiesPerDomain(replication, next, first, topology, kind);
                if (after.size() < before.size() || Collections.max(after) > Collections.max(before)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Counts the bookies in each failure domain of the write set that starts at the slot {@code first}. */
    private static Collection<Integer> copiesPerDomain(
            Replication replication, List<BookieId> ensemble, int first, Topology topology, FailureDomain kind) {
        Map<String, Integer> copies = new TreeMap<>();
        for (int i = 0; i < replication.writeQuorum(); i++) {
            copies.merge(topology.domain(ensemble.get(replication.slot(first, i)), kind), 1, Integer::sum);
        }
        return copies.values();
    }
}
