package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.audit.AuditLog;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.bookie.access.AccessRules;
import io.daybook.bookie.access.AuthProvider;
import io.daybook.bookie.access.Role;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.WriteGate;
import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.bookie.memory.MemoryEntryStore;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.transport.UnauthenticatedLimit;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Tests every type of request with every combination of roles, and the limits of a stolen identity. */
final class AccessMatrixTest {
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    private static final HostPort ADDRESS = new HostPort("b1", 3181);
    private static final Tag TAG = new Tag(Tag.V3, 7, 0);

    private static final Set<Role> ALL = EnumSet.allOf(Role.class);

    /** A request for a ledger, and the roles that allow it. */
    private record Row(String name, Operation operation, Set<Role> roles, LongFunction<Request> request) {}

    private static final List<Row> ROWS = List.of(
            row("add", Operation.ADD, id -> add(id, false), Role.WRITE),
            row("recovery add", Operation.ADD, id -> add(id, true), Role.RECOVER, Role.REPLICATE),
            row("group add", Operation.GROUP_ADD, AccessMatrixTest::groupAdd, Role.WRITE),
            row("read", Operation.READ, id -> Request.Read.plain(TAG, id, 0), Role.READ),
            row("fence", Operation.READ, id -> Request.Read.fencing(TAG, id, -1, KEY), Role.RECOVER),
            row("long poll", Operation.READ, id -> Request.Read.poll(TAG, id, -1, 1), Role.READ),
            row("read last confirmed", Operation.READ_LAC, id -> new Request.ReadLac(TAG, id), Role.READ),
            row("write last confirmed", Operation.WRITE_LAC, AccessMatrixTest::writeLac, Role.WRITE),
            row("force", Operation.FORCE, id -> new Request.Force(TAG, id), Role.WRITE, Role.RECOVER, Role.REPLICATE),
            row("list entries", Operation.LIST_ENTRIES, id -> new Request.ListEntries(TAG, id), Role.READ),
            row(
                    "strided read",
                    Operation.STRIDED_READ,
                    id -> new Request.StridedRead(TAG, id, 0, 1, 1, 1_000),
                    Role.READ),
            row("batch read", Operation.BATCH_READ, id -> batch(id, false), Role.READ),
            row("fencing batch read", Operation.BATCH_READ, id -> batch(id, true), Role.RECOVER),
            row("room on disk", Operation.BOOKIE_INFO, id -> new Request.BookieInfo(TAG, 3), ALL.toArray(Role[]::new)));

    /** The operations without a row: those that establish an identity, and those that the bookie does not support. */
    private static final Set<Operation> UNTESTED_OPERATIONS =
            EnumSet.of(Operation.AUTH, Operation.START_TLS, Operation.RANGE_READ, Operation.RANGE_ADD);

    private static Row row(String name, Operation operation, LongFunction<Request> request, Role... roles) {
        Set<Role> allowed = EnumSet.of(Role.ADMIN, roles);
        return new Row(name, operation, allowed, request);
    }

    private static ByteBuf entry(long ledgerId) {
        return DIGEST.pack(ledgerId, 0, -1, 4, Unpooled.buffer().writeInt(7), ByteBufAllocator.DEFAULT);
    }

    private static Request add(long ledgerId, boolean recovery) {
        return new Request.Add(TAG, ledgerId, 0, KEY, entry(ledgerId), recovery, false);
    }

    private static Request groupAdd(long ledgerId) {
        ByteBuf entry = entry(ledgerId);
        ByteBuf group = Unpooled.buffer().writeInt(entry.readableBytes()).writeBytes(entry);
        entry.release();
        return new Request.GroupAdd(TAG, KEY, 1, group);
    }

    private static Request writeLac(long ledgerId) {
        ByteBuf packet = Unpooled.buffer().writeLong(ledgerId).writeLong(0).writeInt(0);
        return new Request.WriteLac(TAG, ledgerId, 0, KEY, packet);
    }

    private static Request batch(long ledgerId, boolean fence) {
        return new Request.BatchRead(Tag.V2, ledgerId, 0, 5, 1, 1_000, fence, fence ? KEY : null);
    }

    /** An authentication plug-in that accepts whatever identity a client claims. */
    private static final class TrustingProvider implements AuthProvider {
        @Override
        public String name() {
            return "credulous";
        }

        @Override
        public Exchange begin(HostPort peer) {
            return message -> new Step.Accept(new byte[0], new String(message, StandardCharsets.US_ASCII));
        }
    }

    private final SimWorld world = new SimWorld(3);
    private final SimNode node = world.node("b1");
    private final Loops loops = node.loops("loop", 2);
    private final List<String> denials = new ArrayList<>();
    private final SimPeer peer = new SimPeer(world, world.node("client"));
    private final LedgerNamespaces namespaces = new LedgerNamespaces();
    private AccessRules rules = everySubset();
    private long ledgers;

    /** Returns rules with one identity per combination of roles. For example, {@code user/read+write} has those two. */
    private static AccessRules everySubset() {
        return AccessRules.parse(
                subsets()
                        .filter(roles -> !roles.isEmpty())
                        .map(roles -> identity(roles) + " "
                                + roles.stream().map(Role::toString).collect(Collectors.joining(" ")))
                        .collect(Collectors.joining("\n")),
                "test");
    }

    private static Stream<Set<Role>> subsets() {
        List<Set<Role>> all = new ArrayList<>();
        for (int bits = 0; bits < 1 << Role.values().length; bits++) {
            Set<Role> some = EnumSet.noneOf(Role.class);
            for (Role role : Role.values()) {
                if ((bits & 1 << role.ordinal()) != 0) {
                    some.add(role);
                }
            }
            all.add(some);
        }
        return all.stream();
    }

    private static String identity(Set<Role> roles) {
        return "user/" + roles.stream().map(Role::toString).collect(Collectors.joining("+"));
    }

    /** Ledgers with odd ids are in the namespace "ours", and the others in a different one. */
    @BeforeEach
    void listen() {
        namespaces.setSource((ledger, loop) -> loop.completed(ledger % 2 == 1 ? "ours" : "theirs"));
        var log = new MemoryDurableLog(new MemoryDurableLog.DurableRecords(), node.loop("journal"), 100_000);
        RequestDispatcher dispatcher = new RequestDispatcher(
                loops,
                new LedgerServices(new MemoryEntryStore(1L << 30), log, LedgerLookup.OFF, new WriteGate()),
                new ServerLimits(DataSize.mebibytes(1), DataSize.mebibytes(4), DataSize.mebibytes(5), 100, 3, 1_000),
                AccessMatrixTest::space,
                ByteBufAllocator.DEFAULT,
                new Metrics(),
                new AccessControl(
                        () -> rules,
                        namespaces,
                        new TrustingProvider(),
                        new UnauthenticatedLimit(loops.all().get(0).clock()),
                        new AuditLog(denials::add)));
        Transport transport = node.transport(5 << 20, loops);
        Loop loop = loops.all().get(0);
        world.await(node.loop("loop-0").call(() -> transport.listen(ADDRESS, dispatcher, loop)));
    }

    private static Promise<Disk.Space> space(Loop caller) {
        Promise<Disk.Space> space = caller.promise();
        space.complete(new Disk.Space(1_000, 400));
        return space;
    }

    @AfterEach
    void release() {
        peer.release();
    }

    private void connectAs(String identity) {
        // Stay below the rate limit for new connections.
        world.runFor(Duration.ofMillis(10));
        peer.connect(ADDRESS);
        assertThat(peer.ask(new Request.Auth(TAG, "credulous", identity.getBytes(StandardCharsets.US_ASCII))))
                .isEqualTo(Status.OK);
    }

    /** Returns whether the bookie denies the request as unauthorized. Any other response counts as allowed. */
    private boolean denied(Row row) {
        Request request = row.request.apply(++ledgers);
        peer.release();
        if (row.operation == Operation.BATCH_READ) {
            peer.sendRaw(WireV2.encode(request, ByteBufAllocator.DEFAULT));
        } else {
            peer.send(request);
        }
        peer.await(1);
        Response response = peer.responses().get(0);
        Status status = response instanceof Response.GroupAdd group && group.status() == Status.OK
                ? group.outcomes().status(0)
                : response.status();
        return status == Status.UNAUTHORIZED;
    }

    @Test
    void coversEveryOperation() {
        Set<Operation> known = EnumSet.copyOf(UNTESTED_OPERATIONS);
        ROWS.forEach(row -> known.add(row.operation));

        assertThat(known).containsExactlyInAnyOrder(Operation.values());
        assertThat(ROWS.size() * subsets().count()).isGreaterThan(200);
    }

    @TestFactory
    Stream<DynamicTest> whoMay() {
        return ROWS.stream()
                .map(row -> DynamicTest.dynamicTest(
                        row.name,
                        () -> subsets().forEach(roles -> {
                            connectAs(identity(roles));

                            assertThat(denied(row))
                                    .as("%s by %s", row.name, roles)
                                    .isEqualTo(Collections.disjoint(roles, row.roles));
                            peer.disconnect();
                        })));
    }

    @TestFactory
    Stream<DynamicTest> nobodyWithoutAnIdentityMay() {
        return ROWS.stream()
                .map(row -> DynamicTest.dynamicTest(row.name, () -> {
                    peer.connect(ADDRESS);
                    if (row.operation == Operation.BATCH_READ) {
                        // Protocol v2 has no error response for this request, so the bookie closes the connection.
                        peer.sendRaw(WireV2.encode(row.request.apply(1), ByteBufAllocator.DEFAULT));
                        assertThat(peer.closed()).isTrue();
                    } else {
                        assertThat(denied(row)).isTrue();
                        peer.disconnect();
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> aRoleMayHoldInOneNamespace() {
        return ROWS.stream()
                .map(row -> DynamicTest.dynamicTest(row.name, () -> {
                    String needed = row.roles.stream().map(Role::toString).collect(Collectors.joining(" "));
                    rules = AccessRules.parse("user/team " + needed + " in:ours", "test");
                    connectAs("user/team");
                    boolean ofNoLedger = row.operation == Operation.BOOKIE_INFO;
                    for (int i = 0; i < 4; i++) {
                        boolean theirs = (ledgers + 1) % 2 == 0;

                        assertThat(denied(row)).as("ledger %d", ledgers).isEqualTo(theirs && !ofNoLedger);
                    }
                    peer.disconnect();
                }));
    }

    @TestFactory
    Stream<DynamicTest> aRoleEndsWhileItsConnectionIsOpen() {
        return ROWS.stream()
                .map(row -> DynamicTest.dynamicTest(row.name, () -> {
                    rules = everySubset();
                    connectAs(identity(row.roles));
                    assertThat(denied(row)).isFalse();

                    rules = AccessRules.parse("", "nobody");

                    assertThat(denied(row)).isTrue();
                    peer.disconnect();
                }));
    }

    @Test
    void preventsWriteRoleFromStoppingOtherWriters() {
        connectAs("user/write");
        assertThat(peer.ask(add(70, false))).isEqualTo(Status.OK);
        SimPeer thief = new SimPeer(world, world.node("thief"));
        thief.connect(ADDRESS);
        thief.ask(new Request.Auth(TAG, "credulous", "user/write".getBytes(StandardCharsets.US_ASCII)));

        assertThat(thief.ask(Request.Read.fencing(TAG, 70, -1, KEY))).isEqualTo(Status.UNAUTHORIZED);
        assertThat(thief.ask(add(70, true))).isEqualTo(Status.UNAUTHORIZED);
        assertThat(thief.ask(Request.Read.plain(TAG, 70, 0))).isEqualTo(Status.UNAUTHORIZED);
        thief.release();

        assertThat(peer.ask(groupAdd(71))).isEqualTo(Status.OK);
        assertThat(peer.ask(add(70, false))).as("not fenced").isEqualTo(Status.OK);
        assertThat(denials)
                .hasSize(3)
                .allSatisfy(line -> assertThat(line).contains("ledger=70 ", "identity=user/write", "peer=thief"));
    }

    @Test
    void unauthenticatedClientsTimeOutAndCannotUseUpAllConnections() {
        List<SimPeer> idlers = new ArrayList<>();
        for (int i = 0; i < 65; i++) {
            idlers.add(new SimPeer(world, world.node("idler")));
            idlers.get(i).connect(ADDRESS);
        }
        assertThat(idlers.get(64).closed())
                .as("the 65th connection from one host is closed")
                .isTrue();
        connectAs("user/read");
        assertThat(idlers.get(0).closed()).isFalse();

        world.runFor(Duration.ofSeconds(10));

        assertThat(idlers).allMatch(SimPeer::closed);
        assertThat(peer.ask(new Request.ReadLac(TAG, 1))).isNotEqualTo(Status.UNAUTHORIZED);
    }
}
