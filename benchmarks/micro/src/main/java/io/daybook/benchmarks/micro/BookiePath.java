package io.daybook.benchmarks.micro;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.Journal;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.WriteGate;
import io.daybook.bookie.server.RequestDispatcher;
import io.daybook.bookie.server.ServerLimits;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.bookie.storage.StoreLoops;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Measures a bookie's write path, from request frame to response, on one thread. The loops are run manually and timed
 * separately. The connection handler, ledger state, write cache, journal, flush and index are production code, and only
 * the disk is replaced.
 *
 * <p>Entries are 1 KiB, go round robin to the ledgers, and arrive in full group add frames.
 */
final class BookiePath implements ManyLedgers.Path {
    // The number of entries that fit in a frame of 64 KiB.
    private static final int ENTRIES_PER_FRAME = 57;
    private static final int FRAMES_PER_JOURNAL_GROUP = 4;
    private static final int ENTRIES_PER_FLUSH = 48_000;
    private static final long FIRST_LEDGER = 5_000;
    private static final byte[] KEY = CodecsBenchmark.KEY;

    private final ByteBufAllocator buffers = PooledByteBufAllocator.DEFAULT;
    private final ManualLoop requestLoop = new ManualLoop();
    private final ManualLoop journalLoop = ManualLoop.withTimers();
    private final ManualLoop flushLoop = new ManualLoop();
    private final Conn conn = new DiscardingConn();
    private final EntryDigest digest = EntryDigest.of(DigestType.CRC32C, Password.EMPTY);
    private final byte[] payload = Bytes.array(ManyLedgers.PAYLOAD_BYTES);
    private final Runnable evictCpuCaches;
    private final TieredEntryStore store;
    private final ConnHandler session;
    // The number of entries written to each ledger.
    private final long[] written;
    private long frames;
    private int nextLedger;
    private int unflushedEntries;

    /**
     * @param index an empty directory for the entry index
     */
    BookiePath(int ledgers, Path index, Runnable evictCpuCaches) {
        this.written = new long[ledgers];
        this.evictCpuCaches = evictCpuCaches;
        Journal journal = JournalGroupBenchmark.open(JournalConfig.in(Path.of("/journal")), journalLoop);
        Loops owners = new Loops(List.of(requestLoop));
        StorageConfig config = new StorageConfig(
                List.of(Path.of("/data")),
                DataSize.mebibytes(160),
                DataSize.mebibytes(16),
                DataSize.mebibytes(1),
                DataSize.mebibytes(64),
                DataSize.gibibytes(1),
                Duration.ofSeconds(60));
        @Nullable TieredEntryStore[] opened = new TieredEntryStore[1];
        TieredEntryStore.open(
                        config,
                        new DiscardingDisk(),
                        new StoreLoops(owners, flushLoop, owners),
                        EntryIndex.rocks(index, DataSize.mebibytes(64), 256),
                        buffers,
                        failure -> {
                            throw failure;
                        },
                        flushLoop,
                        new Metrics())
                .thenAccept(done -> opened[0] = done);
        runLoops(null);
        store = Objects.requireNonNull(opened[0], "the store did not open");
        runLoops(store.replay(flushLoop).finish(flush -> {
            JournalPosition at = journal.writtenPosition();
            return flush.completed(caller -> journal.release(at, caller));
        }));
        RequestDispatcher dispatcher = new RequestDispatcher(
                owners,
                new LedgerServices(store, journal, BookiePath::lookUpLedger, new WriteGate()),
                ServerLimits.within(DataSize.mebibytes(64), DataSize.mebibytes(5)),
                caller -> caller.promise(),
                buffers);
        session = dispatcher.accept(conn);
        for (int entries = 0; entries < ledgers; entries += ENTRIES_PER_FRAME) {
            // Write to every ledger once, so that loading its state is not part of the measurement.
            session.onFrame(conn, frame());
            runLoops(null);
        }
        runLoops(store.flush(flushLoop));
    }

    private static Promise<LedgerLookup.@Nullable Facts> lookUpLedger(long ledger, Loop owner) {
        Promise<LedgerLookup.@Nullable Facts> facts = owner.promise();
        facts.complete(new LedgerLookup.Facts(true, true, KEY, DigestType.CRC32C));
        return facts;
    }

    @Override
    public List<String> stages() {
        return List.of("loop", "journal", "response", "flush");
    }

    @Override
    public long run(int entriesMin, long[] nanos) {
        long entries = 0;
        while (entries < entriesMin || unflushedEntries > 0) {
            ByteBuf[] group = new ByteBuf[FRAMES_PER_JOURNAL_GROUP];
            for (int i = 0; i < FRAMES_PER_JOURNAL_GROUP; i++) {
                group[i] = frame();
            }
            time(nanos, 0, () -> {
                for (ByteBuf frame : group) {
                    session.onFrame(conn, frame);
                }
                requestLoop.runPending();
            });
            time(nanos, 1, journalLoop::runPending);
            time(nanos, 2, requestLoop::runPending);
            entries += FRAMES_PER_JOURNAL_GROUP * ENTRIES_PER_FRAME;
            unflushedEntries += FRAMES_PER_JOURNAL_GROUP * ENTRIES_PER_FRAME;
            if (unflushedEntries >= ENTRIES_PER_FLUSH) {
                time(nanos, 3, () -> runLoops(store.flush(flushLoop)));
                unflushedEntries = 0;
            }
        }
        return entries;
    }

    private void time(long[] nanos, int stage, Runnable work) {
        evictCpuCaches.run();
        long startNanos = System.nanoTime();
        work.run();
        nanos[stage] += System.nanoTime() - startNanos;
    }

    /**
     * Runs all loops until {@code done} completes. If {@code done} is null, runs 100 rounds, which drains all pending
     * work.
     */
    private void runLoops(@Nullable Promise<Void> done) {
        for (int i = 0; i < 1_000_000 && (done == null ? i < 100 : !done.isDone()); i++) {
            flushLoop.runPending();
            requestLoop.runPending();
            journalLoop.runPending();
        }
        if (done != null) {
            done.join();
        }
    }

    private ByteBuf frame() {
        ByteBuf group = buffers.directBuffer(64 << 10);
        for (int i = 0; i < ENTRIES_PER_FRAME; i++) {
            long entry = written[nextLedger]++;
            group.writeInt(payload.length + digest.overhead());
            digest.packInto(
                    group,
                    FIRST_LEDGER + nextLedger,
                    entry,
                    entry - 1,
                    (entry + 1) * payload.length,
                    Unpooled.wrappedBuffer(payload));
            nextLedger = (nextLedger + 1) % written.length;
        }
        return WireV3.encode(
                new Request.GroupAdd(new Tag(Tag.V3, ++frames, 0), KEY, ENTRIES_PER_FRAME, group), buffers);
    }

    /** A connection that discards all responses. */
    private final class DiscardingConn implements Conn {
        @Override
        public Loop loop() {
            return requestLoop;
        }

        @Override
        public HostPort peer() {
            return new HostPort("127.0.0.1", 1);
        }

        @Override
        public void send(ByteBuf frame) {
            frame.release();
        }

        @Override
        public void send(ByteBuf head, ByteBuf body) {
            throw new AssertionError("this benchmark does not read entries");
        }

        @Override
        public boolean writable() {
            return true;
        }

        @Override
        public long queuedBytes() {
            return 0;
        }

        @Override
        public void reading(boolean on) {}

        @Override
        public void close() {
            throw new AssertionError("the bookie closed the connection");
        }
    }
}
