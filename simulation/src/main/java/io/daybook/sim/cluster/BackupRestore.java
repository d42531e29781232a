package io.daybook.sim.cluster;

import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.ledger.BookieId;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a backup, loses all metadata at any later time, and follows the restore procedure of the manual. Writers keep
 * appending throughout, and no acknowledgement is forgotten.
 */
final class BackupRestore {
    /** After this time, every running bookie has written a heartbeat that the files lack. With younger files, the proxies are stopped. */
    static final Duration FILES_AGE_MIN = Duration.ofSeconds(6);

    /** The longest time for which ZooKeeper is down while its files are replaced. */
    private static final Duration FILES_OUTAGE_MAX = Duration.ofSeconds(20);

    /** Longer than any downtime of a server that {@link ClusterFaults} has stopped. */
    private static final Duration RESTART_TIME = Duration.ofSeconds(61);

    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final int RUNS_MAX = 6;
    private static final Pattern LOST_RANGE = Pattern.compile("offsets \\d+ to (\\d+)");

    private final SimCluster cluster;
    private final SimWorld world;
    private final Catalog catalog;
    private final RestoreTool tool;
    private final byte[] file;
    private final SimMetadata.@Nullable Backup zooKeeperFiles;
    private final long takenNanos;
    private final Map<StreamId, Long> heads = new HashMap<>();
    private Map<BookieId, Long> incarnations = Map.of();
    private int runs;

    /** Takes the backup, or copies ZooKeeper's own files if they are to be restored {@code inPlace}. */
    BackupRestore(SimCluster cluster, Catalog catalog, boolean inPlace) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.catalog = catalog;
        this.tool = new RestoreTool(cluster);
        this.zooKeeperFiles = inPlace ? world.metadata().backup() : null;
        this.file = inPlace ? new byte[0] : tool.backUp();
        this.takenNanos = world.now();
    }

    /** Returns the heads of the streams when the metadata was lost. */
    Map<StreamId, Long> heads() {
        return heads;
    }

    /** Replaces the metadata store with an empty one, and loads the backup after a while. */
    void loseAndLoad(Duration outage) {
        world.metadata().outage(true);
        catalog.streams()
                .values()
                .forEach(stream -> heads.put(
                        stream.handle().id(),
                        Objects.requireNonNull(cluster.stored(stream)).getHead()));
        Catalog.NAMES.forEach(catalog::beginChange);
        world.tolerate(BackupRestore::isRejectedChange);
        if (zooKeeperFiles != null && world.now() - takenNanos < FILES_AGE_MIN.toNanos()) {
            restoreWithoutProxies(zooKeeperFiles, outage);
            return;
        }
        if (zooKeeperFiles != null) {
            restoreInPlace(zooKeeperFiles, outage);
            return;
        }
        cluster.loseMetadata();
        world.metadata().outage(false);
        world.runFor(outage);
        incarnations = tool.load(file).incarnations();
    }

    /**
     * A surviving owner's change may not fit the restored metadata of its stream. {@link StreamMetadataHandle} expects
     * this, and rejects the change without storing it.
     */
    private static boolean isRejectedChange(Throwable failure) {
        return failure instanceof BrokenInvariantException
                && Stream.of(failure.getStackTrace())
                        .limit(2)
                        .anyMatch(frame -> frame.getClassName().equals(StreamMetadata.class.getName()));
    }

    private void restoreInPlace(SimMetadata.Backup files, Duration untilCommand) {
        SimRandom random = world.random("rollback");
        long outageNanos = random.between(0, FILES_OUTAGE_MAX.toNanos());
        world.runFor(Duration.ofNanos(outageNanos));
        boolean brief = outageNanos < world.metadata().sessionTimeout().toNanos();
        long survivalPercent = brief ? 50 * random.between(0, 2) : 0;
        // Only a bookie that still has its disks can detect the restore.
        List<ClusterBookie> witnesses =
                cluster.bookies().stream().filter(bookie -> !bookie.isWiped()).toList();
        world.metadata().restore(files, node -> random.between(0, 99) < survivalPercent);
        world.metadata().outage(false);
        world.runFor(untilCommand);
        tool.holdInPlace(witnesses.stream()
                .allMatch(bookie -> bookie.isRetired() || !bookie.node().alive()));
    }

    /** The bookies may have no evidence of this rollback, so the operator stops the proxies until the streams are held. */
    private void restoreWithoutProxies(SimMetadata.Backup files, Duration untilCommand) {
        world.runFor(RESTART_TIME);
        cluster.proxies().forEach(proxy -> proxy.node().kill());
        world.metadata().restore(files);
        world.metadata().outage(false);
        world.runFor(untilCommand);
        tool.forceHoldInPlace();
        cluster.proxies().forEach(proxy -> proxy.node().restart());
    }

    /** Runs the command once, and names the bookies that were drained. */
    Findings reconcile(List<BookieId> drained, boolean acceptDataLoss) {
        if (zooKeeperFiles != null && runs++ > 0) {
            tool.holdInPlace(acceptDataLoss);
        }
        Findings findings =
                tool.reconcile(new RestoreOptions(incarnations, List.of(), drained, WAIT, true, false, acceptDataLoss));
        for (LedgerOutcome row : findings.outcomes()) {
            if (row.outcome().equals(LedgerOutcome.CONTESTED) && !catalog.wasReused(row.stream())) {
                throw Invariant.PROGRESS.violation("only one stream has had the contested name " + row.stream());
            }
        }
        return findings;
    }

    /** Checks that the command fails, and releases no stream that has had records. */
    void checkFails(List<BookieId> drained) {
        // A stream without any ledger is released at once, and can get its first records while the command runs.
        List<TrackedStream> written = catalog.streams().values().stream()
                .filter(stream -> stream.acknowledgedTail() > 0)
                .toList();
        reconcile(drained, false);
        for (TrackedStream stream : written) {
            StreamRecord stored = cluster.stored(stream);
            if (stored != null && stored.getConfig().getWriters() != AllowedWriters.NONE_UNTIL_RECONCILED) {
                throw Invariant.LOSS_REPORTED.violation(
                        "%s was released although an ack quorum of bookies lacks data".formatted(stream));
            }
        }
    }

    /**
     * Repeats the command until no stream is held. The operator accepts a loss of data after the transient faults have ended, if a bookie
     * is permanently lost or repeating does not help. The later checks verify that no record was lost.
     */
    void reconcileAll(List<BookieId> drained, boolean bookieLost) {
        for (int run = 0; run <= RUNS_MAX; run++) {
            boolean accepting = run > (bookieLost ? 0 : RUNS_MAX / 2);
            Findings findings = reconcile(drained, accepting);
            List<LedgerOutcome> lost = findings.outcomes().stream()
                    .filter(row -> row.outcome().equals(LedgerOutcome.LOST))
                    .toList();
            if (!lost.stream().allMatch(this::mayBeTruncation) || (accepting && !bookieLost && lost.isEmpty())) {
                throw Invariant.LOSS_REPORTED.violation("nothing was lost, but the restore had to accept " + lost);
            }
            if (findings.count(LedgerOutcome.HELD) == 0) {
                checkHeads();
                return;
            }
            world.runFor(WAIT);
        }
        throw Invariant.PROGRESS.violation("streams stay held");
    }

    /**
     * Bookies delete ledgers in any order, so a deletion that the loss has interrupted can look like a gap. A stream
     * that was deleted after the backup has also lost its objects in the archive, and so its end.
     */
    private boolean mayBeTruncation(LedgerOutcome loss) {
        Matcher range = LOST_RANGE.matcher(loss.reason());
        boolean endUnknown = loss.reason().endsWith("lacks the stream's info");
        long lastOffset = endUnknown ? Long.MAX_VALUE : range.find() ? Long.parseLong(range.group(1)) : 0;
        return (endUnknown || loss.reason().startsWith("no bookie"))
                && catalog.streams().values().stream().noneMatch(stream -> {
                    StreamRecord stored = cluster.stored(stream);
                    return stored != null
                            && stored.getName().equals(loss.stream())
                            && heads.getOrDefault(stream.handle().id(), 0L) <= lastOffset;
                });
    }

    /** Runs the command with {@code --accept-data-loss}, and returns the reasons for which streams stay held. */
    List<String> acceptLoss(List<BookieId> drained) {
        return reconcile(drained, true).outcomes().stream()
                .filter(row -> row.outcome().equals(LedgerOutcome.HELD))
                .map(LedgerOutcome::reason)
                .toList();
    }

    /** Checks that each stream with records is marked as one that may have lost some. */
    void checkShortened() {
        for (TrackedStream stream : catalog.streams().values()) {
            StreamRecord stored = cluster.stored(stream);
            if (stored != null && stream.acknowledgedTail() > 0 && !stored.hasShortenedEnd()) {
                throw Invariant.LOSS_REPORTED.violation("%s is not marked as shortened".formatted(stream));
            }
        }
        checkHeads();
    }

    /** Checks that nothing has truncated a stream further than before the loss. */
    void checkHeads() {
        for (TrackedStream stream : catalog.streams().values()) {
            StreamRecord stored = cluster.stored(stream);
            Long before = heads.get(stream.handle().id());
            if (stored != null && before != null && stored.getHead() > Math.max(before, stream.truncatedBefore())) {
                throw Invariant.RESTORE_SAFE.violation("the head of %s was %d before the loss, and is %d now"
                        .formatted(stream, before, stored.getHead()));
            }
        }
    }

    void resumeCollection() {
        checkHeads();
        // The operator accepts the risk that a lost bookie has entries. The checks of the records show if that was
        // wrong.
        List<LedgerOutcome> needed = tool.neededLedgers().stream()
                .filter(row -> !row.reason().startsWith(Reconciliation.UNANSWERED))
                .toList();
        if (!needed.isEmpty()) {
            throw Invariant.RESTORE_SAFE.violation("the restore has left out " + needed);
        }
        tool.resumeCollection();
    }
}
