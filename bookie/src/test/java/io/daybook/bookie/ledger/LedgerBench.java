package io.daybook.bookie.ledger;

import io.daybook.base.exec.Promise;
import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.bookie.memory.MemoryEntryStore;
import io.daybook.bookie.memory.MemoryReplay;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.Status;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A test fixture with a bookie's ledgers on one simulated loop, backed by an in-memory store and journal. */
final class LedgerBench {
    static final Password PASSWORD = Password.of("secret");
    static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    static final byte[] OTHER_KEY = LedgerKeys.masterKey(Password.of("other"));
    static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    static final LedgerLookup.Facts OPEN_HERE = new LedgerLookup.Facts(true, true, KEY, DigestType.CRC32C);

    final SimWorld world;
    final SimNode node;
    final MemoryDurableLog.DurableRecords platter = new MemoryDurableLog.DurableRecords();
    final WriteGate gate = new WriteGate();
    final List<ByteBuf> given = new ArrayList<>();

    SimLoop loop;
    MemoryEntryStore store;
    MemoryDurableLog log;
    LedgerRegistry registry;
    LedgerLookup firstTouch = LedgerLookup.OFF;
    // The result of every metadata lookup, if lookups are enabled.
    LedgerLookup.@Nullable Facts facts;
    int lookups;

    LedgerBench(long seed) {
        world = new SimWorld(seed);
        node = world.node("b1");
        open(1 << 20);
    }

    /** Creates a fixture whose metadata lookups return {@code facts} for every ledger. */
    static LedgerBench withFacts(long seed, LedgerLookup.@Nullable Facts facts) {
        LedgerBench bench = new LedgerBench(seed);
        bench.facts = facts;
        bench.firstTouch = (ledgerId, owner) -> {
            bench.lookups++;
            Promise<LedgerLookup.@Nullable Facts> answer = owner.promise();
            owner.execute(() -> answer.complete(bench.facts));
            return answer;
        };
        bench.open(1 << 20);
        return bench;
    }

    void open(long storeBytes) {
        loop = node.loop("ledgers");
        store = new MemoryEntryStore(storeBytes);
        log = new MemoryDurableLog(platter, node.loop("journal"), 1_000);
        registry = new LedgerRegistry(loop, new LedgerServices(store, log, firstTouch, gate), 4, 3);
    }

    /** Discards all unsynced data, and restarts from what is durable. */
    void crashAndRestart() {
        node.crash();
        node.restart();
        open(1 << 20);
        loop.enter(() -> MemoryReplay.into(store, platter, loop));
        settle();
    }

    /** Returns the registry's object for a ledger, which is a new one after an eviction. */
    HostedLedger current(long ledgerId) {
        HostedLedger[] ledger = new HostedLedger[1];
        loop.enter(() -> ledger[0] = registry.ledger(ledgerId));
        return ledger[0];
    }

    /** Evicts all idle ledgers. */
    void evictIdle() {
        loop.enter(() -> {
            // The first sweep only clears the flags for recent use.
            registry.sweep();
            registry.sweep();
        });
    }

    void settle() {
        world.runFor(Duration.ofMillis(40));
    }

    /** Builds an entry with its header. The cumulative length assumes that all earlier entries have the same size. */
    ByteBuf entry(long ledgerId, long entryId, long lac, String payload) {
        ByteBuf bytes = Unpooled.copiedBuffer(payload, StandardCharsets.UTF_8);
        long length = (entryId + 1) * bytes.readableBytes();
        ByteBuf packed = DIGEST.pack(ledgerId, entryId, lac, length, bytes, ByteBufAllocator.DEFAULT);
        given.add(packed);
        return packed;
    }

    RecordedAdd add(long ledgerId, long entryId, String payload) {
        return add(entry(ledgerId, entryId, entryId - 1, payload), ledgerId, entryId, KEY, false);
    }

    RecordedAdd recoveryAdd(long ledgerId, long entryId, String payload) {
        return add(entry(ledgerId, entryId, entryId - 1, payload), ledgerId, entryId, KEY, true);
    }

    RecordedAdd add(ByteBuf body, long ledgerId, long entryId, byte[] key, boolean recovery) {
        RecordedAdd call = new RecordedAdd(body, key, recovery);
        loop.enter(() -> registry.add(ledgerId, call));
        return call;
    }

    RecordedRead read(long ledgerId, long entryId) {
        RecordedRead look = new RecordedRead();
        loop.enter(() -> registry.reads().read(registry.ledger(ledgerId), entryId, false, look));
        return look;
    }

    Fence fence(long ledgerId, long entryId, byte[] key) {
        Fence fence = new Fence(registry.reads(), entryId);
        loop.enter(() -> registry.ledger(ledgerId).fence(key, fence));
        return fence;
    }

    RecordedPoll poll(long ledgerId, long previousLac, long timeoutMillis, Object asker) {
        RecordedPoll wait = new RecordedPoll();
        loop.enter(() -> registry.poll(ledgerId, previousLac, timeoutMillis, asker, wait));
        return wait;
    }

    Outcome writeLac(long ledgerId, long lac) {
        Outcome outcome = new Outcome();
        ByteBuf packet = DIGEST.packLac(ledgerId, lac, ByteBufAllocator.DEFAULT);
        byte[] bytes = ByteBufUtil.getBytes(packet);
        packet.release();
        loop.enter(() -> registry.writeLac(ledgerId, KEY, lac, bytes, null, outcome));
        return outcome;
    }

    /** An add that records its status. */
    static final class RecordedAdd extends AddGroup {
        @Nullable
        Status status;

        RecordedAdd(ByteBuf body, byte[] key, boolean recovery) {
            super(body, key, recovery, false);
        }

        @Override
        protected void onResult(int from, int number, Status answer) {
            if (status != null) {
                throw new AssertionError("answered twice: " + status + ", " + answer);
            }
            status = answer;
        }
    }

    /** A callback that records a status. */
    static final class Outcome implements StatusCallback {
        @Nullable
        Status status;

        @Override
        public void done(Status answer) {
            status = answer;
        }
    }

    /** A read callback that records the payload or the status. */
    static final class RecordedRead implements ReadCallback<ByteBuf> {
        @Nullable
        Status status;

        @Nullable
        String payload;

        @Override
        public void found(HostedLedger ledger, ByteBuf body) {
            status = Status.OK;
            payload = DIGEST_PAYLOAD.of(body);
        }

        @Override
        public void failed(HostedLedger ledger, Status answer) {
            status = answer;
        }
    }

    private interface PayloadOf {
        String of(ByteBuf body);
    }

    private static final PayloadOf DIGEST_PAYLOAD = body -> {
        String payload = body.toString(body.readerIndex() + 36, body.readableBytes() - 36, StandardCharsets.UTF_8);
        body.release();
        return payload;
    };

    /** A callback that records the progress of a fencing read. */
    static final class Fence implements FenceCallback {
        private final Reads reads;
        private final long entryId;
        final RecordedRead look = new RecordedRead();

        @Nullable
        Status refused;

        @Nullable
        Status durable;

        Fence(Reads reads, long entryId) {
            this.reads = reads;
            this.entryId = entryId;
        }

        @Override
        public void refused(Status status) {
            refused = status;
        }

        @Override
        public void set(HostedLedger ledger) {
            reads.read(ledger, entryId, true, look);
        }

        @Override
        public void durable(Status status) {
            durable = status;
        }
    }

    /** A callback that records the result of a long poll. */
    static final class RecordedPoll implements PollCallback {
        // Whether the requester has disconnected.
        boolean disconnected;
        boolean due;
        long maxLac;
        long updateMillis;

        @Nullable
        Status refused;

        @Override
        public boolean wanted() {
            return !disconnected;
        }

        @Override
        public void completed(HostedLedger ledger, long updated) {
            due = true;
            maxLac = ledger.maxLac();
            updateMillis = updated;
        }

        @Override
        public void refused(Status status) {
            refused = status;
        }
    }
}
