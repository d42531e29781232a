package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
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
import io.daybook.ledger.protocol.Frames;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.protocol.WireV3;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.suite.Soak;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Sends random sequences of well-formed requests in both wire formats, with mismatched ledgers, keys and entries. Each
 * request must get a documented status or close its connection, and a correct client must not be affected.
 */
final class IllegalOrderTest {
    private static final HostPort ADDRESS = new HostPort("b1", 3181);
    private static final int REQUESTS = 40;
    private static final long INNOCENT = 100;
    private static final long[] LEDGERS = {1, 1, 1, 2, 2, 3, 0, -1, Long.MAX_VALUE, Long.MIN_VALUE};
    private static final long[] ENTRIES = {0, 1, 2, 3, 4, 5, 6, 7, -1, -2, Long.MAX_VALUE, Long.MIN_VALUE};
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final byte[] OTHER_KEY = LedgerKeys.masterKey(Password.of("q"));

    @Test
    void respondsOrDisconnectsAndKeepsServing() {
        for (int seed = 0; seed < 50; seed++) {
            new Sequence(seed).run();
        }
    }

    @Test
    @org.junit.jupiter.api.Tag("soak")
    void respondsOrDisconnectsAndKeepsServingInLongRuns() {
        Soak.repeat("IllegalOrderTest", 2, seed -> new Sequence(seed).run());
    }

    /** One run with a bookie, two random clients and one correct client. */
    private static final class Sequence {
        private final long seed;
        private final Random random;
        private final SimWorld world;
        private final Loops loops;
        private final RequestDispatcher dispatcher;
        private final Transport transport;
        private final EntryDigest digest = EntryDigest.of(DigestType.CRC32C, PASSWORD);
        private long txn;

        Sequence(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.world = new SimWorld(seed);
            SimNode node = world.node("b1");
            this.loops = node.loops("loop", 2);
            LedgerServices ground = new LedgerServices(
                    new MemoryEntryStore(1L << 30),
                    new MemoryDurableLog(new MemoryDurableLog.DurableRecords(), node.loop("journal"), 100_000),
                    LedgerLookup.OFF,
                    new WriteGate());
            ServerLimits limits =
                    new ServerLimits(DataSize.mebibytes(1), DataSize.mebibytes(4), DataSize.mebibytes(5), 8, 3, 1_000);
            this.dispatcher = new RequestDispatcher(loops, ground, limits, Sequence::space, ByteBufAllocator.DEFAULT);
            this.transport = node.transport(5 << 20, loops);
            Loop loop = loops.all().get(0);
            world.await(node.loop("loop-0").call(() -> transport.listen(ADDRESS, dispatcher, loop)));
        }

        private static Promise<Disk.Space> space(Loop caller) {
            Promise<Disk.Space> space = caller.promise();
            space.complete(new Disk.Space(1_000, 400));
            return space;
        }

        void run() {
            try {
                Peer innocent = new Peer(world, "innocent");
                List<Peer> others = List.of(new Peer(world, "x"), new Peer(world, "y"));
                for (int i = 0; i < REQUESTS; i++) {
                    Peer peer = others.get(random.nextInt(2));
                    if (peer.closed || random.nextInt(30) == 0) {
                        peer.reconnect();
                    }
                    // The switch is permanent: a v3 frame after a v2 frame closes the connection.
                    peer.v2 |= random.nextInt(15) == 0;
                    peer.send(request(peer.v2 && random.nextInt(15) != 0));
                    if (i % 10 == 9) {
                        innocent.send(add(v3(), INNOCENT, i / 10, KEY, false));
                        innocent.await(i / 10 + 1);
                    }
                    if (random.nextInt(4) == 0) {
                        world.runFor(Duration.ofMillis(random.nextInt(5)));
                    }
                }
                world.runFor(Duration.ofSeconds(2));
                assertThat(innocent.statuses).containsOnly(Status.OK);
                for (Peer peer : others) {
                    assertThat(peer.closed || peer.statuses.size() >= peer.sent)
                            .as("%d responses to %d requests", peer.statuses.size(), peer.sent)
                            .isTrue();
                    assertThat(peer.statuses).doesNotContain(Status.UNKNOWN_STATE);
                }
                for (Loop loop : loops.all()) {
                    assertThat(dispatcher.bytesInFlight(loop)).isZero();
                }
            } catch (RuntimeException | AssertionError failure) {
                throw new AssertionError("sequence " + seed + ": " + failure.getMessage(), failure);
            }
        }

        private Tag v3() {
            return new Tag(Tag.V3, txn++, random.nextInt(5) == 0 ? 100 : 0);
        }

        private long ledger() {
            return LEDGERS[random.nextInt(LEDGERS.length)];
        }

        private long entry() {
            return ENTRIES[random.nextInt(ENTRIES.length)];
        }

        private byte[] key() {
            return random.nextInt(5) == 0 ? OTHER_KEY : KEY;
        }

        /** Returns a valid entry, or one that has another ledger's id, has a wrong digest, or is truncated. */
        private ByteBuf body(long ledgerId, long entryId) {
            ByteBuf payload = Unpooled.buffer().writeZero(random.nextInt(100));
            ByteBuf body = digest.pack(ledgerId, entryId, entryId - 1, 100, payload, ByteBufAllocator.DEFAULT);
            return switch (random.nextInt(12)) {
                case 0 -> body.setByte(32, body.getByte(32) ^ 1);
                case 1 -> body.setLong(8, entry());
                case 2 -> body.writerIndex(24 + random.nextInt(8));
                default -> body;
            };
        }

        private Request add(Tag tag, long ledgerId, long entryId, byte[] key, boolean recovery) {
            ByteBuf body = ledgerId == INNOCENT
                    ? digest.pack(ledgerId, entryId, entryId - 1, 0, Unpooled.buffer(), ByteBufAllocator.DEFAULT)
                    : body(ledgerId, entryId);
            return new Request.Add(tag, ledgerId, entryId, key, body, recovery, tag.v3() && random.nextInt(8) == 0);
        }

        private Request request(boolean v2) {
            if (v2) {
                Tag tag = random.nextBoolean() ? Tag.V2 : Tag.V2_HIGH;
                return switch (random.nextInt(4)) {
                    case 0 -> add(tag, ledger(), entry(), key(), random.nextInt(4) == 0);
                    case 1 -> Request.Read.plain(tag, ledger(), entry());
                    case 2 -> Request.Read.fencing(tag, ledger(), entry(), key());
                    default ->
                        new Request.BatchRead(
                                tag,
                                ledger(),
                                entry(),
                                txn++,
                                random.nextInt(9) - 1,
                                random.nextInt(900) - 1L,
                                false,
                                null);
                };
            }
            return switch (random.nextInt(13)) {
                case 0, 1, 2 -> add(v3(), ledger(), entry(), key(), random.nextInt(4) == 0);
                case 3 -> Request.Read.plain(v3(), ledger(), entry());
                case 4 -> Request.Read.fencing(v3(), ledger(), entry(), key());
                case 5 -> Request.Read.poll(v3(), ledger(), entry(), random.nextInt(500));
                case 6 -> group();
                case 7 -> new Request.StridedRead(v3(), ledger(), entry(), 1 + random.nextInt(3), 5, 1_000);
                case 8 -> {
                    long ledgerId = ledger();
                    long lac = entry();
                    ByteBuf packet =
                            digest.packLac(random.nextInt(5) == 0 ? 2 : ledgerId, lac, ByteBufAllocator.DEFAULT);
                    boolean cut = random.nextInt(8) == 0;
                    yield new Request.WriteLac(
                            v3(), ledgerId, lac, key(), cut ? packet.writerIndex(random.nextInt(20)) : packet);
                }
                case 9 -> new Request.ReadLac(v3(), ledger());
                case 10 -> new Request.Force(v3(), ledger());
                case 11 -> new Request.ListEntries(v3(), ledger());
                default -> new Request.StartTls(v3());
            };
        }

        private Request group() {
            ByteBuf entries = Unpooled.buffer();
            int count = 1 + random.nextInt(6);
            for (int i = 0; i < count; i++) {
                ByteBuf body = body(ledger(), entry());
                entries.writeInt(body.readableBytes()).writeBytes(body);
                body.release();
            }
            return new Request.GroupAdd(v3(), key(), count + (random.nextInt(10) == 0 ? 1 : 0), entries);
        }
    }

    /** Sends requests in both wire formats, and records the status of each response. */
    private static final class Peer implements ConnHandler {
        private final SimWorld world;
        private final SimNode node;
        private final SimLoop loop;
        private final List<Status> statuses = new ArrayList<>();
        private Conn conn;
        private boolean closed;
        private boolean v2;
        private int sent;

        Peer(SimWorld world, String name) {
            this.world = world;
            this.node = world.node(name);
            this.loop = node.loop("peer");
            reconnect();
        }

        void reconnect() {
            if (conn != null && !closed) {
                loop.enter(conn::close);
                world.runFor(Duration.ofMillis(20));
            }
            statuses.clear();
            sent = 0;
            v2 = false;
            closed = false;
            conn = world.await(loop.call(() -> node.transport().connect(ADDRESS, loop, this, Duration.ofSeconds(5))));
        }

        void send(Request request) {
            sent++;
            loop.enter(() -> Frames.send(conn, request, ByteBufAllocator.DEFAULT));
        }

        void await(int responses) {
            assertThat(world.runUntil(() -> statuses.size() >= responses, Duration.ofSeconds(5)))
                    .as("the well-behaved client gets its responses")
                    .isTrue();
        }

        @Override
        public void onFrame(Conn from, ByteBuf frame) {
            boolean v2 = frame.getByte(frame.readerIndex()) < 8;
            Response response = v2 ? WireV2.decodeResponse(frame) : WireV3.decodeResponse(frame);
            if (from == conn) {
                statuses.add(response.status());
            }
            response.release();
        }

        @Override
        public void onWritable(Conn from, boolean writable) {}

        @Override
        public void onClosed(Conn from, Throwable cause) {
            closed |= from == conn;
        }
    }
}
