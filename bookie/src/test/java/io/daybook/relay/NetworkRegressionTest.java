package io.daybook.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.Advice;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.repair.RepairBench;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientConfig.Wire;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.ResponseDecoder;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.protocol.WireV3;
import io.daybook.sim.PlantedProgram;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Regression tests for known failure modes that start in the network, run over real connections. Each scenario runs
 * twice: once normally, and once as a negative control, with a planted bug or an additional fault that must make it
 * fail. The negative control proves that the scenario can detect the failure.
 */
@Timeout(120)
// Initialized in @BeforeAll.
@SuppressWarnings("NullAway.Init")
@Tag("process")
final class NetworkRegressionTest {
    private static final int BOOKIES = 4;
    private static final int PAYLOAD = 256;
    private static final Replication THREE = new Replication(3, 3, 2);
    private static final PooledByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

    private static EmbeddedBookies cluster;
    private static final List<BookieRelay> relays = new ArrayList<>();

    @BeforeAll
    static void start() {
        // Auto-recovery is off, because it would create the copies that the clients are expected to write.
        cluster = EmbeddedBookies.start(RepairBench.idle(BOOKIES));
        cluster.addresses().forEach(address -> relays.add(BookieRelay.start(address)));
    }

    @AfterAll
    static void stop() {
        relays.forEach(BookieRelay::close);
        relays.clear();
        cluster.close();
    }

    @BeforeEach
    void heal() {
        relays.forEach(BookieRelay::heal);
    }

    // ---- RG-01: If recovery reads do not fence, the old writer can still reach an ack quorum.

    @Test
    void rg01_keepsEntryAcknowledgedDuringFencing() {
        keepsAcknowledgedEntries();
    }

    /** Negative control, with a planted bug: recovery reads do not fence the ledger (R50). */
    @Test
    void rg01_losesAcknowledgedEntryIfRecoveryReadsDoNotFence() {
        assertThatThrownBy(() -> PlantedProgram.play("READS_DO_NOT_FENCE", FencedLate.class))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("acknowledged");
    }

    /** Runs the scenario with its own cluster, inside the program that contains the planted bug. */
    static final class FencedLate implements Runnable {
        @Override
        public void run() {
            start();
            try {
                keepsAcknowledgedEntries();
            } finally {
                stop();
            }
        }
    }

    /**
     * One bookie misses the fencing request while the others are fenced, and then receives a delayed add from the old
     * writer. If that add is acknowledged, the closed ledger must contain it (X6).
     */
    private static void keepsAcknowledgedEntries() {
        try (ClientSession writing = session(ClientConfig.DEFAULT);
                ClientSession recovering = session(ClientConfig.DEFAULT)) {
            LedgerWriter writer = create(writing, THREE);
            List<BookieRelay> members = members(writer);
            // After this add all bookies know the ledger, so none of them reads its metadata again.
            append(writer, 0, 1);
            Match add =
                    Match.requests().of(Operation.ADD).ledger(writer.ledger()).normal();
            HoldRule toFirst = members.get(0).hold(add);
            Rule second = members.get(1).watch(responses(writer, Operation.ADD).entry(1));
            HoldRule toThird = members.get(2).hold(add);
            CompletableFuture<Long> append = writer.append(RelayPayloads.of(1, PAYLOAD));
            second.await(1);
            toFirst.await(1);
            toThird.await(1);

            members.get(2).drop(requests(writer, Operation.READ).entry(-1).fencing());
            HoldRule late =
                    members.get(1).hold(responses(writer, Operation.READ).entry(1));
            try (LedgerReader closed = recover(recovering, writer.ledger())) {
                toThird.release();
                boolean acknowledged = succeeds(append);

                assertThat(!acknowledged || closed.lastAddConfirmed() >= 1)
                        .as("the closed ledger contains every acknowledged entry")
                        .isTrue();
            } finally {
                toFirst.drop();
                late.drop();
                writer.abandon();
            }
        }
    }

    // ---- RG-05: Recovery must not wait for the slowest bookie of a write set once enough others have responded.

    @Test
    void rg05_oneSlowBookiePerWriteSetDoesNotDelayRecovery() {
        recoversWithSlowBookies(1);
    }

    /**
     * Negative control: a second bookie of each write set is also slow, which leaves too few responses for a decision.
     */
    @Test
    void rg05_twoSlowBookiesPerWriteSetDelayRecovery() {
        assertThatThrownBy(() -> recoversWithSlowBookies(2))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("in time");
    }

    private static void recoversWithSlowBookies(int slowPerWriteSet) {
        int entries = 40;
        try (ClientSession session = session(ClientConfig.DEFAULT)) {
            LedgerWriter writer = create(session, new Replication(4, 3, 2));
            List<BookieRelay> members = members(writer);
            append(writer, 0, entries);
            for (int slot = 0; slot < 4; slot++) {
                int bookieSlot = slot;
                members.get(slot)
                        .hold(responses(writer, Operation.READ).fencing().and(info -> {
                            long indexInWriteSet = Math.floorMod(bookieSlot - info.entry(), 4L);
                            return info.entry() >= 0 && indexInWriteSet < 3 && indexInWriteSet >= 3 - slowPerWriteSet;
                        }));
            }

            CompletableFuture<LedgerReader> recovery =
                    session.client().openAndRecover(writer.ledger(), OpenOptions.DEFAULT);
            assertThat(succeedsWithin(recovery, Duration.ofSeconds(4)))
                    .as("recovered in time")
                    .isTrue();
            try (LedgerReader closed = recovery.join()) {
                assertThat(closed.lastAddConfirmed()).isEqualTo(entries - 1);
                verify(closed, 0, entries - 1);
            }
        }
    }

    // ---- RG-12: If a protocol version loses the recovery flag of adds, recovery cannot write to a fenced ledger.

    @ParameterizedTest
    @EnumSource
    void rg12_recoveryWritesTheLastEntryToFencedBookiesOverEachWire(Wire wire) {
        replicatesTheLastEntry(wire, UnaryOperator.identity());
    }

    /** Negative control: the relay clears the recovery flag of adds. */
    @ParameterizedTest
    @EnumSource
    void rg12_failsRecoveryIfRecoveryFlagIsLost(Wire wire) {
        assertThatThrownBy(() -> replicatesTheLastEntry(wire, NetworkRegressionTest::withoutRecoveryFlag))
                .isInstanceOf(LedgerException.RecoveryUndecided.class)
                .hasMessageContaining("FENCED");
    }

    private static void replicatesTheLastEntry(Wire wire, UnaryOperator<ByteBuf> change) {
        ClientConfig config = ClientSession.config(wire, Duration.ofSeconds(5));
        try (ClientSession session = session(config)) {
            LedgerWriter writer = create(session, THREE);
            List<BookieRelay> members = members(writer);
            append(writer, 0, 10);
            Rule first = members.get(0).watch(responses(writer, Operation.ADD).entry(10));
            HoldRule second =
                    members.get(1).hold(requests(writer, Operation.ADD).entry(10));
            HoldRule third = members.get(2).hold(requests(writer, Operation.ADD).entry(10));
            CompletableFuture<Long> last = writer.append(RelayPayloads.of(10, PAYLOAD));
            first.await(1);
            second.await(1);
            third.await(1);
            second.drop();
            third.drop();
            List<Rule> flagged = new ArrayList<>();
            for (BookieRelay relay : relays) {
                flagged.add(relay.watch(requests(writer, Operation.ADD).recovery()));
                relay.change(requests(writer, Operation.ADD).recovery(), change);
            }

            try (LedgerReader closed = recover(session, writer.ledger())) {
                assertThat(closed.lastAddConfirmed()).isEqualTo(10);
                assertThat(flagged.stream().mapToLong(Rule::matchCount).sum()).isPositive();
                for (BookieId bookie : closed.metadata().lastFragment().bookies()) {
                    try (CopyReader copies = new CopyReader(
                            session.transport(), session.loops().loops().all().get(0), address(bookie))) {
                        assertThat(copies.copies(writer.ledger(), 10).get(10))
                                .as("%s has the last entry", bookie)
                                .isTrue();
                    }
                }
            }
            assertThat(last).isNotCompletedExceptionally();
            writer.abandon();
        }
    }

    private static ByteBuf withoutRecoveryFlag(ByteBuf frame) {
        Request.Add add = (Request.Add) new RequestDecoder().decode(frame);
        Request plain = new Request.Add(
                add.tag(), add.ledgerId(), add.entryId(), add.masterKey(), add.body(), false, add.deferredSync());
        return add.tag().v3() ? WireV3.encode(plain, ALLOCATOR) : WireV2.encode(plain, ALLOCATOR);
    }

    // ---- RG-17: A batch read must not hang on a response that is shorter than expected.

    /** Ways to corrupt the response to a batch read. */
    enum BatchCorruption {
        TRUNCATED {
            @Override
            ByteBuf of(ByteBuf response) {
                return response.writerIndex(response.writerIndex() - 5);
            }
        },
        EMPTY {
            @Override
            ByteBuf of(ByteBuf response) {
                var decoded = (Response.StridedRead) new ResponseDecoder(true).decode(response);
                decoded.release();
                return WireV3.encode(
                        new Response.StridedRead(
                                decoded.tag(),
                                Status.OK,
                                decoded.ledgerId(),
                                decoded.firstEntry(),
                                0,
                                Unpooled.EMPTY_BUFFER),
                        ALLOCATOR);
            }
        },
        WITHOUT_ITS_MESSAGE {
            @Override
            ByteBuf of(ByteBuf response) {
                int header = response.getByte(response.readerIndex() + 1);
                // Keeps only the header and the status.
                return response.writerIndex(response.readerIndex() + 2 + header + 2);
            }
        },
        OVERSIZE {
            @Override
            ByteBuf of(ByteBuf response) {
                int size = ClientConfig.DEFAULT.frameSizeMax().intBytes() + 1;
                ByteBuf large = ALLOCATOR.buffer(size).writeBytes(response);
                response.release();
                return large.writeZero(size - large.readableBytes());
            }
        };

        /**
         * Returns the corrupted form of {@code response}, a frame without its length prefix. Takes ownership of the
         * buffer.
         */
        abstract ByteBuf of(ByteBuf response);
    }

    @ParameterizedTest
    @EnumSource
    void rg17_completesBatchReadDespiteMalformedResponsesFromOneBookie(BatchCorruption corruption) {
        readsInBatches(corruption, 1);
    }

    /** Negative control: all bookies corrupt their batch responses, and responses to single-entry reads are dropped. */
    @ParameterizedTest
    @EnumSource
    void rg17_failsReadInsteadOfHangingIfEveryResponseIsMalformed(BatchCorruption corruption) {
        assertThatThrownBy(() -> readsInBatches(corruption, 3)).hasMessageContaining("read");
    }

    private static void readsInBatches(BatchCorruption corruption, int faultyBookies) {
        int entries = 200;
        try (ClientSession session = session(ClientSession.config(Wire.V2, Duration.ofSeconds(2)))) {
            LedgerWriter writer = create(session, THREE);
            append(writer, 0, entries);
            Awaiting.real(writer.close());
            List<Rule> corruptions = new ArrayList<>();
            for (BookieRelay faulty : inReadOrder(session, writer).subList(0, faultyBookies)) {
                corruptions.add(faulty.change(responses(writer, Operation.STRIDED_READ), corruption::of));
                if (faultyBookies == 3) {
                    faulty.drop(responses(writer, Operation.READ));
                }
            }

            for (int first = 0; first < entries; first += 20) {
                try (LedgerReader reader = Awaiting.real(session.client().open(writer.ledger(), OpenOptions.DEFAULT))) {
                    verify(reader, first, first + 19);
                }
            }
            assertThat(corruptions.stream().mapToLong(Rule::matchCount).sum()).isPositive();
        }
    }

    /** Returns the relays of the ledger's bookies, starting with the bookie that readers prefer. */
    private static List<BookieRelay> inReadOrder(ClientSession session, LedgerWriter writer) {
        Map<BookieRelay, Rule> reads = new LinkedHashMap<>();
        members(writer).forEach(relay -> reads.put(relay, relay.watch(requests(writer, Operation.STRIDED_READ))));
        try (LedgerReader reader = Awaiting.real(session.client().open(writer.ledger(), OpenOptions.DEFAULT))) {
            verify(reader, 0, 19);
        }
        List<BookieRelay> order = new ArrayList<>(reads.keySet());
        order.sort(Comparator.comparing(relay -> -reads.get(relay).matchCount()));
        return order;
    }

    // ---- RG-19: A lost response must not be treated as "no such entry", or an existing entry is reported missing.

    @Test
    void rg19_reportsNoEntryMissingDespiteLostResponsesAndResets() {
        readsThroughLoss(false);
    }

    /** Negative control: the relay replaces some responses with "no such entry". */
    @Test
    void rg19_losesEntriesIfLostResponsesCountAsAbsence() {
        assertThatThrownBy(() -> readsThroughLoss(true)).isInstanceOf(LedgerException.DataLost.class);
    }

    private static void readsThroughLoss(boolean asAbsence) {
        int entries = 500;
        int chunk = 10;
        ClientConfig shortTimeouts = ClientSession.config(Wire.V2, Duration.ofMillis(200));
        try (ClientSession writing = session(ClientConfig.DEFAULT);
                ClientSession reading = session(shortTimeouts)) {
            LedgerWriter writer = create(writing, THREE);
            append(writer, 0, entries);
            Awaiting.real(writer.close());
            List<Rule> faults = new ArrayList<>();
            long seed = 19;
            for (BookieRelay member : members(writer)) {
                Match responses = Match.responses().ledger(writer.ledger());
                if (asAbsence) {
                    faults.add(member.change(
                            responses.and(info -> info.entry() % 50 == 0), NetworkRegressionTest::noSuchEntry));
                }
                faults.add(member.dropRandomly(Match.requests().ledger(writer.ledger()), 0.2, seed++));
                faults.add(member.dropRandomly(responses, 0.2, seed++));
                faults.add(member.resetRandomly(Match.requests().ledger(writer.ledger()), 0.02, seed++));
            }

            try (LedgerReader reader = Awaiting.real(reading.client().open(writer.ledger(), OpenOptions.DEFAULT))) {
                for (int first = 0; first < entries; first += chunk) {
                    verifyWithRetries(reader, first, first + chunk - 1);
                }
            }
            assertThat(faults.stream().mapToLong(Rule::matchCount).sum()).isGreaterThan(entries / chunk);
        }
    }

    /** Verifies a range of entries, and retries reads that fail with the advice to retry. */
    private static void verifyWithRetries(LedgerReader reader, int first, int last) {
        for (int attempt = 0; ; attempt++) {
            try {
                verify(reader, first, last);
                return;
            } catch (LedgerException.ReadFailed again) {
                assertThat(again.advice()).isEqualTo(Advice.RETRY);
                assertThat(attempt).as("attempts to read entry %s", first).isLessThan(20);
            }
        }
    }

    private static ByteBuf noSuchEntry(ByteBuf frame) {
        boolean v3 = frame.getUnsignedByte(frame.readerIndex()) > 7;
        Response response = new ResponseDecoder(v3).decode(frame);
        response.release();
        Response absent = response instanceof Response.StridedRead strided
                ? Response.StridedRead.failed(
                        strided.tag(), Status.NO_SUCH_ENTRY, strided.ledgerId(), strided.firstEntry())
                : Response.Read.failed(
                        response.tag(),
                        Status.NO_SUCH_ENTRY,
                        response.ledgerId(),
                        ((Response.Read) response).entryId());
        return v3 ? WireV3.encode(absent, ALLOCATOR) : WireV2.encode(absent, ALLOCATOR);
    }

    // ---- RG-20: Long polls on a fenced ledger must not return immediately and make the reader spin.

    @Test
    void rg20_doesNotSpinWhenTailingFencedUnclosedLedger() {
        pollsAFencedLedger(false);
    }

    /** Negative control: the relay sets the timeout of each long poll to zero, so bookies respond immediately. */
    @Test
    void rg20_bookiesThatRespondImmediatelyArePolledMoreOften() {
        assertThatThrownBy(() -> pollsAFencedLedger(true))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("long polls");
    }

    private static void pollsAFencedLedger(boolean respondImmediately) {
        int seconds = 4;
        try (ClientSession session = session(ClientConfig.DEFAULT);
                ClientSession tailing = session(ClientConfig.DEFAULT)) {
            LedgerWriter writer = create(session, THREE);
            append(writer, 0, 3);
            try (LedgerReader tail = Awaiting.real(tailing.client().open(writer.ledger(), OpenOptions.DEFAULT))) {
                List<Rule> polls = new ArrayList<>();
                List<HoldRule> fences = new ArrayList<>();
                for (BookieRelay member : members(writer)) {
                    Match poll =
                            requests(writer, Operation.READ).normal().entry(-1).and(FrameInfo::v3);
                    polls.add(member.watch(poll));
                    fences.add(member.hold(
                            responses(writer, Operation.READ).fencing().entries(0, Long.MAX_VALUE)));
                    if (respondImmediately) {
                        member.change(poll, NetworkRegressionTest::withZeroTimeout);
                    }
                }
                CompletableFuture<LedgerReader> recovery =
                        session.client().openAndRecover(writer.ledger(), OpenOptions.DEFAULT);
                // Every bookie is now fenced, but recovery cannot finish while the responses are held.
                fences.forEach(held -> held.await(1));
                assertThat(Awaiting.real(session.client().metadata(writer.ledger()))
                                .state())
                        .isEqualTo(LedgerState.IN_RECOVERY);

                LedgerReader.Poll nothing = Awaiting.real(tail.poll(3, Duration.ofSeconds(seconds)));
                assertThat(nothing.entry()).isNull();
                assertThat(nothing.closed()).isFalse();
                assertThat(polls.stream().mapToLong(Rule::matchCount).sum())
                        .as("long polls in %s s", seconds)
                        .isBetween(1L, 2L * seconds);

                fences.forEach(HoldRule::release);
                Awaiting.real(recovery).close();
            }
        }
    }

    private static ByteBuf withZeroTimeout(ByteBuf frame) {
        Request.Read poll = (Request.Read) new RequestDecoder().decode(frame);
        return WireV3.encode(Request.Read.poll(poll.tag(), poll.ledgerId(), poll.previousLac(), 0), ALLOCATOR);
    }

    // ---- RG-22: A half-open connection must be detected in seconds, not after the TCP timeout of 15 minutes.

    @Test
    void rg22_detectsHalfOpenConnectionWithinTenSeconds() {
        readsResumeAfter(BookieRelay::freeze);
    }

    /** Negative control: new connections lose all traffic too. */
    @Test
    void rg22_readsKeepFailingWhileTheBookieIsUnreachable() {
        assertThatThrownBy(() -> readsResumeAfter(relay -> {
                    relay.silence(Direction.TO_BOOKIE);
                    relay.silence(Direction.TO_CLIENT);
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("noticed");
    }

    private static void readsResumeAfter(Consumer<BookieRelay> faults) {
        try (ClientSession session = session(ClientConfig.DEFAULT)) {
            LedgerWriter writer = create(session, new Replication(1, 1, 1));
            append(writer, 0, 10);
            Awaiting.real(writer.close());
            try (LedgerReader reader = Awaiting.real(session.client().open(writer.ledger(), OpenOptions.DEFAULT))) {
                verify(reader, 0, 9);
                faults.accept(members(writer).get(0));

                long deadline = System.nanoTime() + Duration.ofSeconds(10).toNanos();
                boolean resumed = false;
                while (!resumed && System.nanoTime() < deadline) {
                    try {
                        verify(reader, 0, 9);
                        resumed = true;
                    } catch (LedgerException.ReadFailed unanswered) {
                        assertThat(unanswered.advice()).isEqualTo(Advice.RETRY);
                    }
                }
                assertThat(resumed).as("noticed within ten seconds").isTrue();
            }
        }
    }

    // ---- helpers

    private static ClientSession session(ClientConfig config) {
        Map<HostPort, HostPort> routes = new LinkedHashMap<>();
        relays.forEach(relay -> routes.put(relay.bookie(), relay.address()));
        return ClientSession.open(cluster.uri(), config, routes);
    }

    private static LedgerWriter create(ClientSession session, Replication replication) {
        return Awaiting.real(session.client().create(LedgerOptions.DEFAULT.withReplication(replication)));
    }

    /** Returns the relays of a new ledger's bookies, in ensemble order. */
    private static List<BookieRelay> members(LedgerWriter writer) {
        return writer.metadata().lastFragment().bookies().stream()
                .map(bookie -> relays.get(cluster.numberOf(bookie)))
                .toList();
    }

    private static HostPort address(BookieId bookie) {
        return cluster.address(cluster.numberOf(bookie));
    }

    private static Match requests(LedgerWriter writer, Operation operation) {
        return Match.requests().of(operation).ledger(writer.ledger());
    }

    private static Match responses(LedgerWriter writer, Operation operation) {
        return Match.responses().of(operation).ledger(writer.ledger());
    }

    private static void append(LedgerWriter writer, int first, int count) {
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        for (int entry = first; entry < first + count; entry++) {
            appends.add(writer.append(RelayPayloads.of(entry, PAYLOAD)));
        }
        appends.forEach(Awaiting::real);
    }

    private static LedgerReader recover(ClientSession session, LedgerId ledger) {
        return Awaiting.real(session.client().openAndRecover(ledger, OpenOptions.DEFAULT));
    }

    private static void verify(LedgerReader reader, long first, long last) {
        try (LedgerEntries read = Awaiting.real(reader.read(first, last))) {
            assertThat(read.size()).isEqualTo((int) (last - first + 1));
            long expected = first;
            for (LedgerEntry entry : read) {
                assertThat(entry.entryId()).isEqualTo(expected);
                assertThat(RelayPayloads.matches(entry.payload(), expected++)).isTrue();
            }
        }
    }

    private static boolean succeeds(CompletableFuture<?> future) {
        try {
            Awaiting.real(future);
            return true;
        } catch (LedgerException refused) {
            return false;
        }
    }

    private static boolean succeedsWithin(CompletableFuture<?> future, Duration time) {
        try {
            future.get(time.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException | ExecutionException late) {
            return false;
        } catch (InterruptedException interrupted) {
            throw new AssertionError("interrupted while waiting", interrupted);
        }
    }
}
