package io.daybook.sim.ledger;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.SuspectScan;
import io.daybook.bookie.ledger.WriteGate;
import io.daybook.bookie.membership.Registration;
import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.bookie.memory.MemoryEntryStore;
import io.daybook.bookie.memory.MemoryReplay;
import io.daybook.bookie.server.RequestDispatcher;
import io.daybook.bookie.server.ServerLimits;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.sim.SimNode;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A simulated bookie that runs the production request handling on top of an in-memory journal and entry store. Only
 * synced records survive a crash.
 */
final class MemoryBookie implements SimBookie {
    static final int PORT = 3181;
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);
    private static final long RETRY_BACKOFF_NANOS = 200_000_000L;

    private final SimNode node;
    private final BookieId id;
    private final ClusterLayout layout;
    private final LedgerPlan plan;
    private final long syncNanos;
    private final ServerLimits limits;
    private final BookieChecker checker;
    private final MemoryDurableLog.DurableRecords durableRecords = new MemoryDurableLog.DurableRecords();

    // The store, the journal and the write gate are replaced on every start.
    private MemoryEntryStore store = new MemoryEntryStore(0);
    private MemoryDurableLog log;
    private WriteGate gate = new WriteGate();
    private Runnable retire = () -> {};
    private boolean readsFail;
    private String labels = "";
    private int incarnation = 1;

    MemoryBookie(SimNode node, ClusterLayout layout, LedgerPlan plan, long syncNanos, LedgerChecker checker) {
        this.node = node;
        this.id = new BookieId(node.name());
        this.layout = layout;
        this.plan = plan;
        this.syncNanos = syncNanos;
        this.limits = new ServerLimits(
                DataSize.mebibytes(2),
                DataSize.mebibytes(4),
                DataSize.mebibytes(1),
                10_000,
                1_000,
                plan.residentLedgers());
        this.checker = checker.bookie(id);
        this.checker.setDurableRecords(durableRecords);
        this.log = new MemoryDurableLog(durableRecords, node.loop("journal"), 0);
        node.program(restarted -> start());
    }

    /** Sets the location labels, such as {@code rack=r1}, that the bookie registers from its next start on. */
    void labels(String where) {
        labels = where;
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
        readsFail = false;
        gate = new WriteGate();
        store = new MemoryEntryStore(64 << 20);
        log = new MemoryDurableLog(durableRecords, node.loop("journal"), 10_000, syncNanos);
        Loops loops = node.loops("db", plan.bookieLoops());
        Loop control = node.loop("control");
        EntryStore watched = new WatchedStore(store);
        DurableLog journal = log;
        Futures.whenDone(MemoryReplay.into(watched, durableRecords, control), control, (replayed, failure) -> {
            if (failure != null) {
                throw new IllegalStateException("cannot replay the in-memory journal", failure);
            }
            if (durableRecords.hasLoss()) {
                markSuspectLedgers(loops, control, watched, journal);
            } else {
                durableRecords.clearLoss();
                serve(loops, control, watched, journal);
            }
        });
    }

    /**
     * Marks the affected ledgers as suspect after a data loss, and only then accepts connections, as a real bookie does
     * (R80).
     */
    private void markSuspectLedgers(Loops loops, Loop control, EntryStore entries, DurableLog journal) {
        LedgerMetadataStore ledgers = new LedgerMetadataStore(node.metaStore(), layout, node.entropy());
        Futures.whenDone(SuspectScan.run(ledgers, id, entries, journal, loops, control), control, (marked, failure) -> {
            if (failure != null) {
                control.schedule(RETRY_BACKOFF_NANOS, () -> markSuspectLedgers(loops, control, entries, journal));
            } else {
                durableRecords.clearLoss();
                serve(loops, control, entries, journal);
            }
        });
    }

    private void serve(Loops loops, Loop control, EntryStore entries, DurableLog journal) {
        LedgerLookup lookup = plan.looksUpMetadata()
                ? LedgerLookup.in(new LedgerMetadataStore(node.metaStore(), layout, node.entropy()), id, node.clock())
                : LedgerLookup.OFF;
        StockDeferredSync deferredSync = plan.deferredSync() ? new StockDeferredSync(journal) : null;
        RequestDispatcher dispatcher = new RequestDispatcher(
                loops,
                new LedgerServices(entries, deferredSync == null ? journal : deferredSync, lookup, gate),
                limits,
                MemoryBookie::space,
                node.world().allocator());
        HostPort address = new HostPort(node.name(), PORT);
        Futures.whenDone(
                node.transport(1 << 20, loops)
                        .listen(address, new BookieTap(dispatcher, checker, deferredSync), control),
                control,
                (listener, failure) -> {
                    if (failure != null) {
                        throw new IllegalStateException("cannot listen on the simulated port", failure);
                    }
                    register(address, control);
                });
    }

    private void register(HostPort address, Loop control) {
        Futures.whenDone(
                Registration.start(
                        id,
                        BookieServiceInfo.of(address, properties()),
                        false,
                        new BookieRegistry(node.metaStore(), layout),
                        node.metaStore(),
                        SESSION_TIMEOUT,
                        control),
                control,
                (registered, failure) -> {
                    if (registered == null) {
                        control.schedule(RETRY_BACKOFF_NANOS, () -> register(address, control));
                    } else {
                        retire = () -> control.execute(() -> registered.readOnly(true));
                    }
                });
    }

    private TreeMap<String, String> properties() {
        List<String> features = new ArrayList<>();
        if (plan.durableFences()) {
            features.add(BookieServiceInfo.DURABLE_FENCE);
        }
        if (plan.supportsGroupAdds(id)) {
            features.add(BookieServiceInfo.GROUP_ADD);
        }
        if (plan.stridedReads()) {
            features.add(BookieServiceInfo.STRIPED_BATCH_READ);
        }
        features.add(BookieServiceInfo.ENTRY_LIST_RANGE);
        TreeMap<String, String> properties = new TreeMap<>();
        properties.put(BookieServiceInfo.FEATURES, String.join(",", features));
        properties.put(BookieServiceInfo.INCARNATION, Integer.toString(incarnation));
        if (!labels.isEmpty()) {
            properties.put(BookieServiceInfo.LABELS, labels);
        }
        return properties;
    }

    private static Promise<Disk.Space> space(Loop caller) {
        Promise<Disk.Space> result = caller.promise();
        result.complete(new Disk.Space(1L << 40, 1L << 40));
        return result;
    }

    // ---- faults

    @Override
    public void crash() {
        node.crash();
    }

    @Override
    public void loseData(int extent) {
        node.crash();
        incarnation++;
        durableRecords.lose(extent == 0 ? Integer.MAX_VALUE : extent);
        checker.onDataLoss();
    }

    @Override
    public void kill() {
        // Unsynced records exist only in the process's memory, so they are lost as in a crash.
        node.kill();
    }

    @Override
    public void readOnly(boolean on) {
        gate.readOnly(on);
    }

    /** Rejects new entries and registers as read-only until the next start, like a bookie that is being drained. */
    void retire() {
        gate.readOnly(true);
        retire.run();
    }

    @Override
    public void overloaded(boolean on) {
        log.overloaded(on);
    }

    @Override
    public void corruptResponses(boolean on) {
        checker.corruptResponses(on);
    }

    @Override
    public void readsFail(boolean on) {
        readsFail = on;
    }

    /** Adds a dummy entry to the store, where it stays until the next start. */
    void put(LedgerId ledger, long entry) {
        store.put(ledger.value(), entry, Unpooled.wrappedBuffer(new byte[32]), node.loop("main"));
    }

    /** Makes one entry unreadable until the next start. */
    void damage(LedgerId ledger, long entry) {
        store.damage(ledger.value(), entry, "a sector cannot be read");
    }

    @Override
    public void failSync() {
        log.failNextSync("the disk is gone");
    }

    @Override
    public void clearFaults() {
        readsFail = false;
        gate.readOnly(false);
        log.overloaded(false);
        checker.corruptResponses(false);
        if (node.alive() && log.failed()) {
            crash();
        }
    }

    // ---- for checks

    @Override
    public Map<Long, byte[]> bodies(long ledgerId) {
        return store.bodies(ledgerId);
    }

    /** An entry store that reports each stored entry to the checker, and fails reads on demand. */
    private final class WatchedStore extends ForwardingStore {
        WatchedStore(EntryStore store) {
            super(store);
        }

        @Override
        public boolean put(long ledgerId, long entryId, io.netty.buffer.ByteBuf body, Loop owner) {
            boolean done = super.put(ledgerId, entryId, body, owner);
            if (done) {
                checker.onEntryStored(ledgerId, entryId, io.daybook.ledger.digest.EntryHeader.lastAddConfirmed(body));
            }
            return done;
        }

        @Override
        public io.netty.buffer.@Nullable ByteBuf cached(long ledgerId, long entryId, Loop owner) {
            return readsFail ? null : super.cached(ledgerId, entryId, owner);
        }

        @Override
        public Promise<io.daybook.bookie.ReadOutcome> read(long ledgerId, long entryId, Loop owner) {
            if (!readsFail) {
                return super.read(ledgerId, entryId, owner);
            }
            Promise<io.daybook.bookie.ReadOutcome> damaged = owner.promise();
            owner.execute(() -> damaged.complete(new io.daybook.bookie.ReadOutcome.Damaged("a sector cannot be read")));
            return damaged;
        }

        @Override
        public Promise<io.daybook.bookie.StoredRecords> readRecords(
                long ledgerId, long firstEntry, int stride, int countMax, long bytesMax, Loop owner) {
            if (!readsFail) {
                return super.readRecords(ledgerId, firstEntry, stride, countMax, bytesMax, owner);
            }
            Promise<io.daybook.bookie.StoredRecords> damaged = owner.promise();
            owner.execute(() -> damaged.completeExceptionally(
                    new io.daybook.bookie.BookieException.Damaged("a sector cannot be read", null)));
            return damaged;
        }
    }
}
