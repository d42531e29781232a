package io.daybook.sim.cluster;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimWorld;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the metadata store's own files, restores them later without stopping the proxies, and checks how the bookies treat the ledgers that are missing from
 * the backup.
 */
final class MetadataRestore {
    /**
     * The minimum age of a restored backup. A bookie is guaranteed to detect a restore only if it has written a
     * heartbeat since the backup.
     */
    static final Duration BACKUP_AGE_MIN = Duration.ofSeconds(6);

    private static final Duration OUTAGE = Duration.ofSeconds(6);

    private final SimCluster cluster;
    private final SimWorld world;
    private final Catalog catalog;
    private final SimMetadata.Backup backup;
    private final long backupNanos;
    private final SortedMap<String, TrackedStream> streamsInBackup;

    private final List<Copy> forgottenCopies = new ArrayList<>();

    /**
     * The entries that a bookie held for a ledger that is missing from the backup.
     *
     * @param entries the number of entries
     * @param mustStay whether the ledger's metadata listed the bookie, which must then keep the entries
     */
    private record Copy(ClusterBookie bookie, long ledger, int entries, boolean mustStay) {}

    /** Takes the backup. */
    MetadataRestore(SimCluster cluster, Catalog catalog) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.catalog = catalog;
        this.backup = world.metadata().backup();
        this.backupNanos = world.now();
        this.streamsInBackup = catalog.streams();
    }

    /**
     * Returns whether the backup is recent enough to restore. After re-replication, a bookie deletes its old copy with
     * a delay. An older backup could list such a bookie although its copy is gone.
     */
    boolean isRecent() {
        return world.now() + OUTAGE.toNanos() - backupNanos < SimCluster.ABSENCE_CONFIRMATION.toNanos();
    }

    /** Stops the store, restores the backup, starts the store again, and rolls the catalog back. */
    void restore() {
        world.metadata().outage(true);
        world.runFor(OUTAGE);
        SortedMap<Long, LedgerMetadata> forgotten = cluster.ledgers();
        world.tolerate(MetadataRestore::isRejectedChange);
        world.metadata().restore(backup);
        world.metadata().outage(false);
        forgotten.keySet().removeAll(cluster.ledgers().keySet());
        forgotten.forEach(this::noteCopies);
        for (String name : Catalog.NAMES) {
            catalog.beginChange(name);
            catalog.endChange(name, streamsInBackup.get(name));
        }
        streamsInBackup.values().forEach(stream -> stream.rollBack(backupNanos));
    }

    private void noteCopies(long ledger, LedgerMetadata metadata) {
        for (ClusterBookie bookie : cluster.bookies()) {
            int entries = bookie.flushedEntries(ledger).length;
            boolean named = metadata.fragments().stream()
                    .anyMatch(fragment -> fragment.bookies().contains(bookie.id()));
            if (entries > 0) {
                forgottenCopies.add(new Copy(bookie, ledger, entries, named));
            }
        }
    }

    /** Checks that no new ledger reuses the id of a ledger whose entries a bookie still holds. */
    void checkIds(@Nullable ClusterBookie wiped) {
        Set<Long> existing = cluster.ledgers().keySet();
        for (Copy copy : forgottenCopies) {
            if (copy.bookie() != wiped && existing.contains(copy.ledger())) {
                throw Invariant.RESTORE_SAFE.violation("the id of ledger %d was issued again".formatted(copy.ledger()));
            }
        }
    }

    /** Checks that garbage collection has not deleted the ledgers that are missing from the backup. */
    void checkCopies(@Nullable ClusterBookie wiped) {
        for (Copy copy : forgottenCopies) {
            int entries = copy.bookie().flushedEntries(copy.ledger()).length;
            if (copy.mustStay() && copy.bookie() != wiped && entries < copy.entries()) {
                throw Invariant.RESTORE_SAFE.violation("bookie %s had %d entries of ledger %d, and has %d now"
                        .formatted(copy.bookie().id(), copy.entries(), copy.ledger(), entries));
            }
        }
    }

    /**
     * A surviving owner's change may not fit the restored metadata of its stream. {@link StreamMetadataHandle} expects
     * this, and rejects the change without storing it.
     */
    static boolean isRejectedChange(Throwable failure) {
        return failure instanceof BrokenInvariantException
                && Stream.of(failure.getStackTrace())
                        .limit(2)
                        .anyMatch(frame -> frame.getClassName().equals(StreamMetadata.class.getName()));
    }
}
