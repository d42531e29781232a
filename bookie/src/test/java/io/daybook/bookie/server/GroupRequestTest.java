package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.WriteGate;
import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.bookie.memory.MemoryEntryStore;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests group adds with entries of many ledgers, on a bookie with two serving loops. */
final class GroupRequestTest {
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    private static final HostPort ADDRESS = new HostPort("b1", 3181);
    private static final Tag TAG = new Tag(Tag.V3, 7, 0);

    private final SimWorld world = new SimWorld(3);
    private final SimNode node = world.node("b1");
    private final Loops loops = node.loops("loop", 2);
    private final MemoryDurableLog.DurableRecords durableRecords = new MemoryDurableLog.DurableRecords();
    private final MemoryDurableLog log = new MemoryDurableLog(durableRecords, node.loop("journal"), 100_000);
    // The metadata lookups that the test has not completed yet.
    private final Map<Long, Promise<LedgerLookup.@Nullable Facts>> pendingLookups = new LinkedHashMap<>();
    // The ledger whose metadata lookup the test completes by hand.
    private long slow = -1;
    private final RequestDispatcher dispatcher = new RequestDispatcher(
            loops,
            new LedgerServices(new MemoryEntryStore(1L << 30), log, this::touch, new WriteGate()),
            new ServerLimits(DataSize.mebibytes(1), DataSize.mebibytes(4), DataSize.mebibytes(5), 8, 3, 1_000),
            GroupRequestTest::space,
            ByteBufAllocator.DEFAULT);
    private final SimPeer peer = new SimPeer(world, world.node("client"));

    private static Promise<Disk.Space> space(Loop caller) {
        Promise<Disk.Space> space = caller.promise();
        space.complete(new Disk.Space(1_000, 400));
        return space;
    }

    private Promise<LedgerLookup.@Nullable Facts> touch(long ledgerId, Loop owner) {
        if (ledgerId != slow) {
            return LedgerLookup.OFF.read(ledgerId, owner);
        }
        return pendingLookups.computeIfAbsent(ledgerId, id -> owner.promise());
    }

    private void completeLookup() {
        Promise<LedgerLookup.@Nullable Facts> promise = pendingLookups.get(slow);
        ((SimLoop) loops.of(slow))
                .enter(() -> promise.complete(new LedgerLookup.Facts(true, true, KEY, DigestType.CRC32C)));
    }

    @BeforeEach
    void listen() {
        Transport transport = node.transport(5 << 20, loops);
        Loop loop = loops.all().get(0);
        world.await(node.loop("loop-0").call(() -> transport.listen(ADDRESS, dispatcher, loop)));
        peer.connect(ADDRESS);
    }

    @AfterEach
    void allResourcesAreReleased() {
        peer.release();
        for (Loop loop : loops.all()) {
            assertThat(dispatcher.bytesInFlight(loop)).isZero();
        }
    }

    /** Returns an entry in its stored format. */
    private static ByteBuf entry(long ledgerId, long entryId) {
        ByteBuf payload = Unpooled.buffer().writeLong(ledgerId).writeLong(entryId);
        return DIGEST.pack(ledgerId, entryId, entryId - 1, 16 * (entryId + 1), payload, ByteBufAllocator.DEFAULT);
    }

    private void send(byte[] key, ByteBuf... entries) {
        ByteBuf group = Unpooled.buffer();
        for (ByteBuf entry : entries) {
            group.writeInt(entry.readableBytes()).writeBytes(entry);
            entry.release();
        }
        peer.send(new Request.GroupAdd(TAG, key, entries.length, group));
    }

    /** Returns the status received so far for each entry, and checks that none was reported twice. */
    private List<@Nullable Status> statuses(int count) {
        @Nullable Status[] all = new @Nullable Status[count];
        for (Response response : peer.responses()) {
            AddOutcomes outcomes = ((Response.GroupAdd) response).outcomes();
            assertThat(response.status()).isEqualTo(Status.OK);
            assertThat(outcomes.count()).isEqualTo(count);
            int at = 0;
            for (int run = 0; run < outcomes.runs(); run++) {
                Status status = outcomes.status(run);
                for (; at < outcomes.end(run); at++) {
                    assertThat(status == null || all[at] == null).isTrue();
                    all[at] = status == null ? all[at] : status;
                }
            }
        }
        return Arrays.asList(all);
    }

    private List<@Nullable Status> awaitAll(int count) {
        boolean came = world.runUntil(() -> !statuses(count).contains(null), Duration.ofSeconds(30));
        assertThat(came).isTrue();
        return statuses(count);
    }

    private static List<Status> all(int count, Status status) {
        return Collections.nCopies(count, status);
    }

    @Test
    void entriesOfLedgersOnAllLoopsAreStoredAndGetTheirOwnStatus() {
        List<ByteBuf> entries = new ArrayList<>();
        for (long ledger = 1; ledger <= 20; ledger++) {
            entries.add(entry(ledger, 0));
            entries.add(entry(ledger, 1));
        }

        send(KEY, entries.toArray(ByteBuf[]::new));

        assertThat(awaitAll(40)).isEqualTo(all(40, Status.OK));
        for (long ledger = 1; ledger <= 20; ledger++) {
            assertThat(durableRecords.holds(ledger, 0)).isTrue();
            assertThat(durableRecords.holds(ledger, 1)).isTrue();
        }
        assertThat(entries).allMatch(entry -> entry.refCnt() == 0);
    }

    @Test
    void interleavedEntriesOfALedgerKeepTheirOrder() {
        send(KEY, entry(1, 0), entry(2, 0), entry(1, 1), entry(2, 1), entry(1, 2));

        assertThat(awaitAll(5)).isEqualTo(all(5, Status.OK));
        List<Long> order = durableRecords.records().stream()
                .filter(record -> record.ledgerId() == 1 && record.payload() != null && record.entryId() >= 0)
                .map(MemoryDurableLog.Record::entryId)
                .toList();
        assertThat(order).endsWith(0L, 1L, 2L);
    }

    @Test
    void rejectsOnlyEntriesOfFencedOrUnauthorizedLedgers() {
        send(KEY, entry(1, 0), entry(2, 0), entry(3, 0));
        awaitAll(3);
        peer.release();
        peer.send(Request.Read.fencing(TAG, 2, 0, KEY));
        peer.await(1);
        peer.release();
        byte[] other = LedgerKeys.masterKey(Password.of("another"));

        send(KEY, entry(1, 1), entry(2, 1), entry(3, 1));
        assertThat(awaitAll(3)).containsExactly(Status.OK, Status.FENCED, Status.OK);
        peer.release();

        send(other, entry(1, 2), entry(4, 0));
        assertThat(awaitAll(2)).containsExactly(Status.UNAUTHORIZED, Status.OK);
    }

    @Test
    void failsOnlyEntryWithInvalidLedgerId() {
        send(KEY, entry(1, 0), entry(-4, 0), entry(3, 0));

        assertThat(awaitAll(3)).containsExactly(Status.OK, Status.BAD_REQUEST, Status.OK);
    }

    @Test
    void respondsForOtherLedgersWhileOneAwaitsLookup() {
        slow = 2;
        send(KEY, entry(1, 0), entry(2, 0), entry(2, 1), entry(3, 0));
        world.runFor(Duration.ofSeconds(1));

        assertThat(statuses(4)).containsExactly(Status.OK, null, null, Status.OK);
        long underWay =
                loops.all().stream().mapToLong(dispatcher::bytesInFlight).sum();
        // The whole request was charged 1,256 bytes.
        assertThat(underWay).isBetween(1L, 700L);

        completeLookup();
        assertThat(awaitAll(4)).isEqualTo(all(4, Status.OK));
    }

    @Test
    void rejectsWholeGroupWithInconsistentLengths() {
        ByteBuf whole = Unpooled.buffer();
        ByteBuf entry = entry(1, 0);
        whole.writeInt(entry.readableBytes()).writeBytes(entry).writeInt(99).writeLong(1);
        entry.release();
        peer.send(new Request.GroupAdd(TAG, KEY, 2, whole));

        assertThat(awaitAll(2)).isEqualTo(all(2, Status.BAD_REQUEST));
        assertThat(durableRecords.records()).isEmpty();
    }

    @Test
    void leaksNothingWhenConnectionCloses() {
        slow = 2;
        send(KEY, entry(1, 0), entry(2, 0), entry(3, 0));
        world.runFor(Duration.ofMillis(100));
        peer.disconnect();
        world.runFor(Duration.ofMillis(100));

        completeLookup();
        world.runFor(Duration.ofSeconds(1));

        // The entry had arrived, so it may be stored although no response is sent.
        assertThat(durableRecords.holds(2, 0)).isTrue();
    }
}
