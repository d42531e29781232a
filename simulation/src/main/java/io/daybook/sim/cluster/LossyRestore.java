package io.daybook.sim.cluster;

import io.daybook.ledger.BookieId;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Loses the disks of more bookies than the replication tolerates, together with the metadata. The restore must fail
 * until the operator accepts the loss, and must then keep every segment that is evicted, or that the other bookies
 * have. The run ends there, because the cluster cannot restore all copies.
 */
final class LossyRestore {
    private static final Duration FLUSH_TIME = Duration.ofSeconds(30);
    private static final String LOCATION_ADVICE = "run 'daybook archive init LOCATION --take-over'";

    private final SimCluster cluster;
    private final SimWorld world;
    private final Catalog catalog;
    private final StreamChecks streams;

    LossyRestore(SimCluster cluster, Catalog catalog, StreamChecks streams) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.catalog = catalog;
        this.streams = streams;
    }

    /** Runs the loss and the restore. All other faults must have ended. */
    void run(
            BackupRestore restore,
            Operator operator,
            ClusterArchive archive,
            List<ClusterBookie> victims,
            List<BookieId> drained) {
        world.runFor(FLUSH_TIME);
        SortedMap<String, StreamInfo> before = new TreeMap<>();
        catalog.streams().keySet().forEach(name -> before.put(name, streams.describe(name)));
        victims.forEach(ClusterBookie::wipe);
        SortedSet<Long> complete = completeLedgers();
        boolean hasLocation = complete.containsAll(archive.locationLedgers());
        archive.beginRestore();
        restore.loseAndLoad(Duration.ofSeconds(1));
        victims.stream().map(ClusterBookie::node).filter(node -> !node.alive()).forEach(SimNode::restart);

        restore.checkFails(drained);
        List<String> holds = restore.acceptLoss(drained);
        boolean asksForLocation = !hasLocation && holds.stream().anyMatch(reason -> reason.contains(LOCATION_ADVICE));
        if (asksForLocation) {
            archive.nameLocation();
            holds = restore.acceptLoss(drained);
        }
        if (!holds.isEmpty()) {
            throw Invariant.PROGRESS.violation("streams stay held although the loss is accepted: " + holds);
        }
        restore.checkShortened();
        boolean findsArchive = hasLocation || asksForLocation;
        operator.renameContested();

        StreamChecks restarted = new StreamChecks(cluster, catalog, "second checker");
        before.forEach((name, info) -> {
            TrackedStream stream = Objects.requireNonNull(catalog.find(name));
            long head = Math.max(stream.truncatedBefore(), restore.heads().getOrDefault(info.id(), 0L));
            info.segments().stream()
                    .filter(segment -> (segment.ledger() < 0 ? findsArchive : complete.contains(segment.ledger()))
                            && segment.endOffset() > Math.max(head, segment.startOffset()))
                    .forEach(segment ->
                            restarted.checkRange(stream, Math.max(head, segment.startOffset()), segment.endOffset()));
        });
    }

    /** Returns the closed ledgers of which the bookies have every entry. */
    private SortedSet<Long> completeLedgers() {
        SortedSet<Long> complete = new TreeSet<>();
        cluster.ledgers().forEach((ledger, metadata) -> {
            long held = cluster.bookies().stream()
                    .flatMapToLong(bookie -> Arrays.stream(bookie.flushedEntries(ledger)))
                    .filter(entry -> entry <= metadata.lastEntry())
                    .distinct()
                    .count();
            if (metadata.closed() && held == metadata.lastEntry() + 1) {
                complete.add(ledger);
            }
        });
        return complete;
    }
}
