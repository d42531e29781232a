package io.daybook.sim.ledger;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieLoops;
import io.daybook.bookie.server.BookieSeams;
import io.daybook.bookie.server.BookieServer;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BookieId;
import io.daybook.sim.SimNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A complete bookie on a simulated node, with its journal, entry logs and index on the simulated disk. */
final class DiskBookie implements SimBookie {
    private static final long RESTART_BACKOFF_NANOS = 500_000_000L;

    private static final Path DIRECTORY = Path.of("/bookie");

    private final SimNode node;
    private final BookieId id;
    private final LedgerPlan plan;
    private final BookieConfig config;
    private final BookieChecker checker;
    // One directory per data disk.
    private final List<Path> data = new ArrayList<>();
    // One directory per journal disk.
    private final List<Path> journals = new ArrayList<>();
    private boolean journalFailed;

    DiskBookie(SimNode node, LedgerPlan plan, LedgerChecker checker) {
        this.node = node;
        this.plan = plan;
        this.id = new BookieId(node.name() + ":" + MemoryBookie.PORT);
        this.checker = checker.bookie(id);
        Path directory = DIRECTORY;
        journals.add(directory.resolve("journal"));
        if (plan.bookieLoops() > 1
                && node.world().random("journals of " + node.name()).flip()) {
            journals.add(directory.resolve("journal-1"));
        }
        JournalConfig journal = new JournalConfig(
                        directory, DataSize.kibibytes(64), DataSize.kibibytes(16), DataSize.mebibytes(2), true)
                .with(journals);
        // A bookie with several data disks uses no bulk files.
        int disks = plan.bulk()
                ? 1
                : Math.max(1, node.world().random("disks of " + node.name()).below(4));
        for (int i = 0; i < disks; i++) {
            data.add(directory.resolve(i == 0 ? "data" : "data-" + i));
        }
        StorageConfig storage = new StorageConfig(
                data,
                DataSize.mebibytes(plan.bulk() ? 2 : 1),
                DataSize.mebibytes(1),
                DataSize.kibibytes(64),
                DataSize.mebibytes(1),
                DataSize.kibibytes(64),
                Duration.ofNanos(plan.spanNanos() / 3));
        BookieConfig base = BookieConfig.in(directory, ClientNode.CLUSTER, MemoryBookie.PORT);
        config = new BookieConfig(
                new HostPort(node.name(), MemoryBookie.PORT),
                node.name(),
                id,
                base.frameSizeMax(),
                plan.looksUpMetadata(),
                false,
                true,
                plan.bookieLoops(),
                DataSize.mebibytes(32),
                base.metadata(),
                base.sessionTimeout(),
                journal,
                storage,
                base.labels(),
                new GcConfig(Duration.ofNanos(plan.spanNanos() / 4), Duration.ofNanos(plan.spanNanos() / 8)),
                base.repair());
        if (plan.bulk()) {
            // The disk is busy for most of the time, so that a fault often interrupts a write or a sync.
            node.disk()
                    .latency(Duration.ofNanos(10_000), Duration.ofNanos(Math.min(plan.spanNanos() / 150, 2_000_000)));
        }
        node.program(restarted -> start());
    }

    @Override
    public SimNode node() {
        return node;
    }

    @Override
    public BookieId id() {
        return id;
    }

    @Override
    public void start() {
        Loops serving = node.loops("db", plan.bookieLoops());
        Loop control = node.loop("control");
        BookieLoops loops = new BookieLoops(
                serving, control, loops("journal"), loops("files"), node.loop("flush"), node.loops("read", 1));
        BookieSeams seams = new BookieSeams(
                loops,
                new TappedTransport(node.transport(5 << 20, serving)),
                node.disk(),
                node.metaStore(),
                node.entropy(),
                node.host(),
                layout -> () -> {},
                EntryIndex::heap,
                node.world().allocator());
        Futures.whenDone(BookieServer.start(config, seams), control, (server, startFailure) -> {
            if (startFailure != null) {
                // Retry, as a process supervisor would.
                control.schedule(RESTART_BACKOFF_NANOS, this::start);
            }
        });
    }

    /** Creates one loop per journal. */
    private Loops loops(String name) {
        List<Loop> loops = new ArrayList<>(List.of(node.loop(name)));
        for (int i = 1; i < journals.size(); i++) {
            loops.add(node.loop(name + "-" + i));
        }
        return new Loops(loops);
    }

    @Override
    public void crash() {
        node.crash();
    }

    @Override
    public void loseData(int extent) {
        Path journal = journals.get(extent / 2 % journals.size());
        if (journals.size() > 1 && extent > 3) {
            // The journal's disk fails while the bookie is running.
            node.disk().fail(journal, extent == 6);
            journalFailed = true;
            checker.onDataLoss();
            return;
        }
        Path disk = data.get(extent % data.size());
        if (data.size() > 1 && extent > 2) {
            node.disk().fail(disk, extent == 6);
            checker.onDataLoss();
            return;
        }
        node.crash();
        node.disk().wipe(extent == 0 ? DIRECTORY : extent % 2 == 0 ? journal : disk);
        checker.onDataLoss();
    }

    @Override
    public void kill() {
        node.kill();
    }

    @Override
    public void readsFail(boolean on) {
        if (on) {
            node.disk().failNextRead("a sector cannot be read");
        }
    }

    @Override
    public void failSync() {
        node.disk().failNextSync("the disk is gone");
    }

    @Override
    public void readOnly(boolean on) {
        // Not injected: this bookie's own disk monitor decides when it is read-only.
    }

    @Override
    public void overloaded(boolean on) {
        // The real journal has no way to simulate a full queue. A bulk file can find the disk full instead. If the
        // next write is to a prewritten file, its journal fails.
        if (on && plan.bulk()) {
            node.disk().fullForNextWrite();
            journalFailed = true;
        }
    }

    @Override
    public void corruptResponses(boolean on) {
        checker.corruptResponses(on);
    }

    @Override
    public void clearFaults() {
        checker.corruptResponses(false);
        if (journalFailed && node.alive()) {
            // An operator who replaces the journal disk also restarts the bookie.
            node.kill();
        }
    }

    @Override
    public @Nullable Map<Long, byte[]> bodies(long ledgerId) {
        return null;
    }

    /** A transport that wraps every accepted connection in a {@link BookieTap}. */
    private final class TappedTransport implements Transport {
        private final Transport transport;

        TappedTransport(Transport transport) {
            this.transport = transport;
        }

        @Override
        public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
            return transport.listen(at, new BookieTap(acceptor, checker, null), loop);
        }

        @Override
        public Promise<io.daybook.base.seam.Conn> connect(
                HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
            return transport.connect(to, loop, handler, timeout);
        }

        @Override
        public void close() {
            transport.close();
        }
    }
}
