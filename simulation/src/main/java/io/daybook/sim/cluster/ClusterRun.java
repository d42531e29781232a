package io.daybook.sim.cluster;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of the whole stack. Importers append while an operator changes streams and faults are injected. Then the
 * faults end, and the cluster must converge without help to a state in which every {@link Invariant} holds.
 */
final class ClusterRun {
    private static final int STEPS = 14;

    /**
     * How long the cluster may take to recover. This exceeds one hour, because the auditor looks for unreported missing
     * copies in newly closed ledgers only once an hour.
     */
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(70);

    private static final Duration MERGE_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration MERGE_POLL_INTERVAL = Duration.ofMillis(5);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    /**
     * The entry log bytes that may remain on a bookie without ledgers. A bookie does not compact the file that is open
     * for writing.
     */
    private static final long EMPTY_BOOKIE_BYTES_MAX = 256 << 10;

    // The number of importers that append to one stream together under bulk load.
    private static final int BULK_IMPORTERS = 4;

    private final SimWorld world;
    private final SimRandom random;
    private final SimCluster cluster;
    private final Catalog catalog = new Catalog();
    private final Operator operator;
    private final ClusterFaults faults;
    private final StorageChecks storage;
    private final SortedMap<String, Importer> importers = new TreeMap<>();
    private final StreamChecks streams;
    private final NamePoller poller;
    private final ClusterArchive archive;

    /** The step before which the metadata is backed up and restored, or -1 if this run has no restore. */
    private final int restoreStep;

    private @Nullable BackupRestore reconciled;

    ClusterRun(SimWorld world) {
        this.world = world;
        this.random = world.random("cluster run");
        this.cluster = new SimCluster(world);
        this.operator = new Operator(cluster, catalog);
        this.restoreStep = random.flip() ? random.below(STEPS) : -1;
        this.faults = new ClusterFaults(cluster);
        this.storage = new StorageChecks(cluster);
        this.poller = new NamePoller(cluster, catalog);
        this.streams = new StreamChecks(cluster, catalog, "checker");
        this.archive = new ClusterArchive(cluster, catalog, operator);
    }

    void run() {
        if (cluster.isBulk()) {
            // With slow syncs, appends queue up in the journals.
            cluster.bookies()
                    .forEach(bookie -> bookie.node().disk().latency(Duration.ofNanos(10_000), Duration.ofMillis(3)));
        }
        if (operator.compactsStreams()) {
            // A sparse batch has up to a quarter of a frame, and must fit into the small journal files.
            cluster.limitFrames(DataSize.kibibytes(160));
            restartProxies();
        }
        startImporters();
        operator.create("a");
        operator.create("b");
        if (cluster.isBulk()) {
            appendInBulk("a");
        }
        if (random.flip()) {
            faults.startBackgroundFaults();
        }
        for (int step = 0; step < STEPS; step++) {
            boolean again = reconciled != null && random.below(STEPS * 2) == 0;
            if ((step == restoreStep || again) && world.happens("restore") && !restoreBackup()) {
                return;
            }
            step(Duration.ofSeconds(20));
        }
        faults.end();
        if (reconciled != null) {
            reconciled.resumeCollection();
        }
        checkRecovery();
        checkAppends();
        checkSpace();
    }

    private void startImporters() {
        for (String name : Catalog.NAMES) {
            String producer = "first-" + name;
            importers.put(name, new Importer(cluster, catalog, name, producer, Duration.ofMillis(500)));
            for (int i = 0; cluster.isBulk() && i < BULK_IMPORTERS; i++) {
                importers.put(name + i, new Importer(cluster, catalog, name, producer + i, Duration.ofMillis(1)));
            }
        }
    }

    private void step(Duration pauseMax) {
        String name = anyName();
        archive.step(name);
        if (random.flip()) {
            poller.maybeDelayWatches();
            command(name);
        } else {
            faults.injectFault();
        }
        operator.maybeCompact(name);
        pollNames();
        importer(random.flip() ? name : anyName()).append((int) random.magnitude(1, 30));
        if (cluster.isBulk() && random.below(3) == 0) {
            appendInBulk(name);
        }
        world.runFor(Duration.ofNanos(random.magnitude(10_000_000, pauseMax.toNanos())));
        streams.sampleHeads();
        pollNames();
    }

    private void pollNames() {
        Catalog.NAMES.forEach(poller::poll);
    }

    private void appendInBulk(String name) {
        for (int i = 0; i < BULK_IMPORTERS; i++) {
            importer(name + i).append(12);
        }
    }

    /** Returns false if records were lost, which ends the run. */
    private boolean restoreBackup() {
        if (random.below(6) == 0) {
            pauseDuringMerge();
        }
        BackupRestore restore = new BackupRestore(cluster, catalog, random.below(3) == 0);
        for (long steps = random.between(0, 12); steps > 0; steps--) {
            step(Duration.ofSeconds(20));
            if (random.below(4) == 0) {
                // Long enough for merges, repairs, and the deletion of ledgers.
                world.runFor(Duration.ofSeconds(random.between(30, 400)));
            }
        }
        BookieDrain drain = faults.drain();
        if (drain != null) {
            drain.suspend(true);
        }
        List<BookieId> drained = drain != null && drain.isDone() ? List.of(drain.bookie()) : List.of();
        int variant = random.below(8);
        if (variant == 0) {
            faults.end();
            importers.values().forEach(Importer::stop);
            new LossyRestore(cluster, catalog, streams).run(restore, operator, archive, anyBookies(), drained);
            return false;
        }
        archive.beginRestore();
        restore.loseAndLoad(Duration.ofNanos(random.magnitude(100_000_000, 60_000_000_000L)));
        if (variant == 1) {
            List<ClusterBookie> unreachable = anyBookies();
            unreachable.forEach(bookie -> world.network().cutBoth(bookie.node().name(), RestoreTool.NODE));
            restore.checkFails(drained);
            unreachable.forEach(bookie -> world.network().healBoth(bookie.node().name(), RestoreTool.NODE));
        } else if (random.flip()) {
            faults.injectTransientFault();
        }
        ClusterBookie victim = faults.victim();
        restore.reconcileAll(drained, victim != null && victim.isRetired());
        restartProxies();
        operator.repeatLostChanges(restore.heads());
        Catalog.NAMES.forEach(name -> catalog.endChange(name, catalog.find(name)));
        if (drain != null) {
            drain.suspend(false);
        }
        archive.endRestore();
        reconciled = restore;
        return true;
    }

    /** Leaves small segments, and pauses the proxies as soon as one of them has begun a replacement. */
    private void pauseDuringMerge() {
        operator.fragment(anyName());
        long deadline = world.now() + MERGE_TIMEOUT.toNanos();
        while (world.now() < deadline
                && catalog.streams().values().stream()
                        .map(cluster::stored)
                        .noneMatch(stream -> stream != null && stream.hasRewriteLedgerId())) {
            world.runFor(MERGE_POLL_INTERVAL);
        }
        cluster.proxies().stream()
                .map(ClusterProxy::node)
                .filter(SimNode::alive)
                .forEach(node -> node.pause(Duration.ofSeconds(1)));
    }

    /** Returns at least an ack quorum of the bookies that have not left. */
    private List<ClusterBookie> anyBookies() {
        List<ClusterBookie> chosen = new ArrayList<>(cluster.bookies());
        chosen.removeIf(ClusterBookie::isRetired);
        for (long count = random.between(2, 3); chosen.size() > count; ) {
            chosen.remove(random.below(chosen.size()));
        }
        return chosen;
    }

    private void command(String name) {
        String other = anyName();
        int kind = random.below(9);
        if (!world.happens("command")) {
            return;
        }
        world.note("operator", "command", kind, Catalog.NAMES.indexOf(name));
        switch (kind) {
            case 0 -> operator.create(name);
            case 1, 2 -> {
                operator.delete(name);
                operator.create(name);
            }
            case 3 -> {
                operator.rename(name, other);
                if (random.flip()) {
                    operator.create(name);
                }
            }
            case 4 -> operator.truncate(name);
            case 5 -> operator.limitRetention(name);
            case 6 -> operator.fragment(name);
            case 7 -> operator.changeReplication(name);
            default -> operator.recoverOpenSegment(name);
        }
    }

    private String anyName() {
        return Catalog.NAMES.get(random.below(Catalog.NAMES.size()));
    }

    private Importer importer(String name) {
        return Objects.requireNonNull(importers.get(name));
    }

    /**
     * Restarts the proxies, as the restore procedure requires: the backup may list a proxy as the owner of a stream
     * that the proxy has since released.
     */
    private void restartProxies() {
        for (ClusterProxy proxy : cluster.proxies()) {
            proxy.node().kill();
            proxy.node().restart();
        }
    }

    /** Checks that the cluster recovers without any new append, that is, while all writers are idle or dead. */
    private void checkRecovery() {
        await(Invariant.PROGRESS, this::busyImporter);
        BookieDrain drain = faults.drain();
        await(Invariant.PROGRESS, () -> drain == null || drain.isDone() ? null : drain.toString());
        await(Invariant.PROGRESS, streams::invisibleRecord);
        streams.checkRecords();
        await(Invariant.SPACE_FREED, streams::overdueRetention);
        await(Invariant.COPIES_RESTORED, () -> storage.missingCopy(neededLedgers()));
    }

    /** Checks that every stream is writable and still knows its producers. */
    private void checkAppends() {
        importers.values().forEach(importer -> importer.append(1));
        await(Invariant.PROGRESS, this::busyImporter);
        await(Invariant.PROGRESS, streams::invisibleRecord);
        streams.checkRecords();
    }

    private void checkSpace() {
        await(Invariant.ARCHIVE_PROGRESS, archive::remainingWork);
        archive.checkRecords(streams);
        await(Invariant.SPACE_FREED, () -> storage.garbage(neededLedgers()));
        streams.checkRecords();
        if (random.below(4) == 0) {
            Catalog.NAMES.forEach(operator::delete);
            await(Invariant.ARCHIVE_PROGRESS, archive::remainingWork);
            await(Invariant.SPACE_FREED, () -> storage.garbage(neededLedgers()));
            if (reconciled == null) {
                await(Invariant.SPACE_FREED, () -> storage.entryLogsLargerThan(EMPTY_BOOKIE_BYTES_MAX));
            }
        } else if (archive.exists() && world.happens("disaster")) {
            new Disaster(cluster, catalog, archive)
                    .run(() -> Catalog.NAMES.forEach(name -> importer(name).append((int) random.between(2, 10))));
        }
    }

    private Set<Long> neededLedgers() {
        Set<Long> ledgers = streams.segmentLedgers();
        ledgers.addAll(archive.locationLedgers());
        return ledgers;
    }

    private @Nullable String busyImporter() {
        return importers.values().stream()
                .filter(importer -> !importer.isIdle())
                .map(importer -> "appends do not succeed for " + importer)
                .findFirst()
                .orElse(null);
    }

    /** Runs the simulation until {@code problem} returns null. */
    private void await(Invariant invariant, Supplier<@Nullable String> problem) {
        long deadline = world.now() + SETTLE_TIMEOUT.toNanos();
        for (String found = problem.get(); found != null; found = problem.get()) {
            if (world.now() > deadline) {
                throw invariant.violation("after %d minutes, %s".formatted(SETTLE_TIMEOUT.toMinutes(), found));
            }
            world.runFor(POLL_INTERVAL);
        }
    }
}
