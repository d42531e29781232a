package io.daybook.sim.cluster;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.FileUse;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.repair.AutoRecovery;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieLoops;
import io.daybook.bookie.server.BookieSeams;
import io.daybook.bookie.server.BookieServer;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.sim.SimNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** A complete bookie with its auto-recovery on a simulated node. It starts again whenever its node restarts. */
final class ClusterBookie {
    private static final Path DIRECTORY = Path.of("/bookie");
    private static final int PORT = 3181;
    private static final Duration RESTART_BACKOFF = Duration.ofMillis(500);
    private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(5);

    private final SimNode node;
    private final ClusterLayout layout;
    private final BookieId id;
    private final BookieConfig config;
    private EntryIndex index = EntryIndex.heap();
    private boolean wiped;
    private boolean retired;

    ClusterBookie(SimNode node, ClusterLayout layout, GcConfig gc, RepairConfig repair) {
        this.node = node;
        this.layout = layout;
        this.id = new BookieId(node.name());
        DataSize small = DataSize.kibibytes(64);
        DataSize large = DataSize.mebibytes(1);
        this.config = BookieConfig.builder(DIRECTORY, SimCluster.URI)
                .bind(new HostPort(node.name(), PORT))
                .advertised(node.name())
                .id(id)
                .loops(1)
                .memory(DataSize.mebibytes(32))
                .journal(new JournalConfig(DIRECTORY, small, DataSize.kibibytes(16), DataSize.mebibytes(2), true)
                        .with(List.of(DIRECTORY.resolve("journal"))))
                .storage(new StorageConfig(
                        List.of(DIRECTORY.resolve("data")), large, large, small, large, small, FLUSH_INTERVAL))
                .gc(gc)
                .repair(repair)
                .build();
        node.program(restarted -> start());
    }

    BookieId id() {
        return id;
    }

    SimNode node() {
        return node;
    }

    boolean isRetired() {
        return retired;
    }

    /** Returns the ids of the entries of a ledger that are in this bookie's entry logs, in ascending order. */
    long[] flushedEntries(long ledger) {
        return retired ? new long[0] : index.entries(ledger);
    }

    /** Returns the ledgers that have entries in this bookie's entry logs. */
    List<Long> flushedLedgers() {
        return Arrays.stream(index.ledgers(-1, Integer.MAX_VALUE, note -> true))
                .filter(ledger -> flushedEntries(ledger).length > 0)
                .boxed()
                .toList();
    }

    /** Returns the size of the entry logs. */
    long entryLogBytes() {
        return retired ? 0 : index.uses().stream().mapToLong(FileUse::bytes).sum();
    }

    /** Cuts the power and erases the disk. The bookie rejoins without its data when its node restarts. */
    void wipe() {
        node.crash();
        node.disk().wipe(DIRECTORY);
        index = EntryIndex.heap();
        wiped = true;
    }

    /** Returns whether the bookie has lost its disks, and has not completed a start since. */
    boolean isWiped() {
        return wiped;
    }

    /** Removes the bookie permanently. */
    void retire() {
        retired = true;
        node.crash();
    }

    void start() {
        if (retired) {
            return;
        }
        Loops serving = node.loops("db", 1);
        Loop control = node.loop("control");
        BookieLoops loops = new BookieLoops(
                serving,
                control,
                node.loops("journal", 1),
                node.loops("files", 1),
                node.loop("flush"),
                node.loops("read", 1));
        BookieSeams seams = new BookieSeams(
                loops,
                node.transport(5 << 20, serving),
                node.disk(),
                node.metaStore(),
                node.entropy(),
                node.host(),
                directories -> () -> {},
                this::newIndex,
                node.world().allocator());
        BookieServer.start(config.toBuilder().lossAccepted(wiped).build(), seams)
                .onComplete(
                        server -> startRepair(), refused -> control.schedule(RESTART_BACKOFF.toNanos(), this::start));
    }

    private EntryIndex newIndex() {
        index = EntryIndex.heap();
        return index;
    }

    private void startRepair() {
        wiped = false;
        ClusterClock.startVoter(
                new SameClusterStore(node.metaStore(), SimCluster.URI, layout, node.loop("control")),
                SimCluster.URI.root(),
                id,
                node.loop("control"),
                new Metrics());
        AutoRecovery.start(
                config.repair(),
                id,
                SimCluster.URI,
                node.metaStore(),
                node.transport(),
                node.loop("repair"),
                node.entropy(),
                new Metrics());
    }
}
