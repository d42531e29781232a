package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.membership.Registration;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests a complete bookie, including its journal and entry store, in the simulator. */
final class BookieServerTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);

    private final SimWorld world = new SimWorld(11);
    private final SimNode node = world.node("b1");
    private final SimPeer peer = new SimPeer(world, world.node("client"));

    private BookieServer start() {
        return world.await(BookieServer.start(config(), seams(node)));
    }

    private static BookieConfig config() {
        return BookieConfig.in(Path.of("/bookie"), URI, 3181).with(false, false).withHost("b1");
    }

    static BookieSeams seams(SimNode on) {
        return seams(on, () -> {});
    }

    private static BookieSeams seams(SimNode on, BookieSeams.Lock lock) {
        Loops serving = on.loops("loop", 2);
        BookieLoops loops = new BookieLoops(
                serving,
                on.loop("control"),
                on.loop("journal"),
                on.loop("files"),
                on.loop("flush"),
                on.loops("read", 1));
        return new BookieSeams(
                loops,
                on.transport(5 << 20, serving),
                on.disk(),
                on.metaStore(),
                on.entropy(),
                on.host(),
                layout -> lock,
                EntryIndex::heap,
                // Use an untracked allocator, because a crashed bookie does not release its buffers.
                new UnpooledByteBufAllocator(false));
    }

    private void initialise() {
        SimNode admin = world.node("admin");
        world.await(ClusterLayout.init(admin.metaStore(), URI, admin.entropy(), admin.loop("admin")));
    }

    private Request.Add add(long ledgerId, long entryId, long txn) {
        ByteBuf payload = Unpooled.buffer().writeLong(entryId);
        ByteBuf body =
                DIGEST.pack(ledgerId, entryId, entryId - 1, 8 * (entryId + 1), payload, ByteBufAllocator.DEFAULT);
        return new Request.Add(new Tag(Tag.V3, txn, 0), ledgerId, entryId, KEY, body, false, false);
    }

    private static Request read(long ledgerId, long entryId, long txn) {
        return Request.Read.plain(new Tag(Tag.V3, txn, 0), ledgerId, entryId);
    }

    private static Request fence(long ledgerId, long txn) {
        return Request.Read.fencing(new Tag(Tag.V3, txn, 0), ledgerId, 0, KEY);
    }

    @Test
    void acknowledgedEntriesSurviveACrash() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        for (int i = 0; i < 40; i++) {
            peer.send(add(i % 4, i / 4, i));
        }
        peer.await(40);
        assertThat(peer.responses())
                .allSatisfy(response -> assertThat(response.status()).isEqualTo(Status.OK));

        node.crash();
        node.restart();
        BookieServer again = start();
        peer.connect(again.address());
        for (int i = 0; i < 40; i++) {
            peer.send(read(i % 4, i / 4, i));
        }
        peer.await(40);

        world.await(again.stop());
        assertThat(again.id()).isEqualTo(server.id());
        assertThat(peer.responses())
                .allSatisfy(response -> assertThat(response.status()).isEqualTo(Status.OK));
        peer.release();
    }

    @Test
    void doesNotJoinAnotherClusterButKeepsServingItsEntries() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);

        Runnable restore = world.metadata().lose();
        world.runFor(Duration.ofSeconds(1));
        initialise();
        world.runFor(Duration.ofSeconds(30));
        peer.send(read(1, 0, 2));
        peer.await(2);

        assertThat(peer.responses())
                .allSatisfy(response -> assertThat(response.status()).isEqualTo(Status.OK));
        assertThat(world.metadata().children("/ledgers/available")).containsExactly("readonly");
        restore.run();
        world.runFor(Duration.ofSeconds(30));
        assertThat(world.metadata().children("/ledgers/available")).hasSize(2);
        world.await(server.stop());
        peer.release();
    }

    @Test
    void unregistersAndFlushesOnGracefulStop() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);

        world.await(server.stop());

        SimNode admin = world.node("admin");
        var names = world.await(admin.metaStore().children("/ledgers/available", admin.loop("admin")));
        assertThat(names).containsExactly("readonly");
        assertThat(peer.closed()).isTrue();
    }

    @Test
    void advertisesItsMaximumFrameSize() {
        initialise();
        BookieServer server = start();

        SimNode admin = world.node("admin");
        var node = world.await(admin.metaStore().get("/ledgers/available/" + server.id(), admin.loop("admin")));
        assertThat(BookieServiceInfo.decode(server.id(), node.data()).properties())
                .containsEntry(BookieServiceInfo.FRAME_SIZE_MAX, Integer.toString(5 << 20));
        world.await(server.stop());
    }

    @Test
    void isReadOnlyWhileADiskIsNearlyFull() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);

        node.disk().budget(node.disk().usedBytes() + (100 << 20));
        world.runFor(Duration.ofSeconds(30));
        peer.send(add(1, 1, 2));
        peer.send(read(1, 0, 3));
        peer.await(3);
        node.disk().budget(Long.MAX_VALUE);
        world.runFor(Duration.ofSeconds(30));
        peer.send(add(1, 1, 4));
        peer.await(4);

        assertThat(peer.responses())
                .extracting(Response::status)
                .containsExactly(Status.OK, Status.READ_ONLY, Status.OK, Status.OK);
        world.await(server.stop());
    }

    @Test
    void delaysAddsInsteadOfRejectingWhileJournalStalls() {
        initialise();
        JournalConfig journal = config().journal().withQueueSizeMax(DataSize.mebibytes(1));
        BookieServer server = world.await(BookieServer.start(config().withJournal(journal), seams(node)));
        peer.connect(server.address());
        node.disk().latency(Duration.ofMillis(1), Duration.ofMillis(500));

        for (int i = 0; i < 10; i++) {
            ByteBuf payload = Unpooled.buffer().writeZero(900 << 10);
            ByteBuf body = DIGEST.pack(1, i, i - 1, (900L << 10) * (i + 1), payload, ByteBufAllocator.DEFAULT);
            peer.send(new Request.Add(new Tag(Tag.V3, i, 0), 1, i, KEY, body, false, false));
        }
        peer.await(10);

        assertThat(peer.responses()).extracting(Response::status).containsOnly(Status.OK);
        node.disk().latency(Duration.ofMillis(1), Duration.ofMillis(1));
        world.await(server.stop());
        peer.release();
    }

    @Test
    void neverRegistersAsWritableIfAnOperatorMadeItReadOnly() {
        initialise();
        BookieServer server = start();
        SimNode admin = world.node("admin");
        Loop loop = admin.loop("admin");
        ClusterLayout cluster = world.await(ClusterLayout.open(admin.metaStore(), URI, loop));
        OperatorCommandStore orders = new OperatorCommandStore(admin.metaStore(), cluster);
        world.await(orders.update(server.id(), reported -> reported.withReadOnly(true), loop));
        world.runFor(Duration.ofSeconds(1));
        world.await(server.stop());

        Set<String> offered = writableRegistrations();
        BookieServer again = start();
        world.runFor(Duration.ofSeconds(1));

        assertThat(offered).containsExactly("readonly");
        assertThat(again.whyReadOnly()).hasSize(1);

        world.await(orders.update(server.id(), reported -> reported.withReadOnly(false), loop));
        world.runFor(Duration.ofSeconds(1));
        assertThat(offered).containsExactly("b1", "readonly");
        world.await(again.stop());
    }

    @Test
    void neverRegistersAsWritableIfItStartsOnANearlyFullDisk() {
        initialise();
        world.await(start().stop());
        node.disk().budget(node.disk().usedBytes() + (100 << 20));

        Set<String> offered = writableRegistrations();
        BookieServer again = start();

        assertThat(offered).containsExactly("readonly");

        node.disk().budget(Long.MAX_VALUE);
        world.runFor(Duration.ofSeconds(5));
        assertThat(offered).containsExactly("b1", "readonly");
        world.await(again.stop());
    }

    /** Returns a live set that collects every bookie that registers as writable from now on. */
    private Set<String> writableRegistrations() {
        Set<String> names = new TreeSet<>();
        world.observe(now -> names.addAll(now.metadata().children("/ledgers/available")));
        return names;
    }

    @Test
    void ignoresTombstoneOfEarlierLedgerWithSameId() {
        initialise();
        SimNode admin = world.node("admin");
        Loop loop = admin.loop("admin");
        ClusterLayout cluster = world.await(ClusterLayout.open(admin.metaStore(), URI, loop));
        LedgerMetadataStore ledgers = new LedgerMetadataStore(admin.metaStore(), cluster, admin.entropy());
        LedgerMetadata record = LedgerMetadata.open(
                new Replication(1, 1, 1),
                DigestType.CRC32C,
                PASSWORD,
                List.of(new BookieId("b1:3181")),
                0,
                1,
                Map.of());
        for (long id : new long[] {6, 7}) {
            world.await(ledgers.create(new LedgerId(id), record, loop));
            world.await(ledgers.delete(new LedgerId(id), 0, loop));
        }
        String node = cluster.root() + cluster.tree().path(new LedgerId(7));
        world.await(admin.metaStore().ensure(node.substring(0, node.lastIndexOf('/')), loop));
        world.await(
                admin.metaStore().create(node, LedgerMetadataFormat.encode(record), MetaStore.Mode.PERSISTENT, loop));

        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(6, 0, 1));
        peer.send(add(7, 0, 2));
        peer.await(2);
        peer.release();
        world.runFor(Duration.ofMinutes(2));
        peer.send(read(6, 0, 3));
        peer.send(read(7, 0, 4));
        peer.await(2);

        assertThat(peer.responses())
                .extracting(response -> response.status())
                .containsExactly(Status.NO_SUCH_LEDGER, Status.OK);

        peer.release();
        world.await(ledgers.delete(new LedgerId(7), 0, loop));
        world.runFor(Duration.ofMinutes(2));
        peer.send(read(7, 0, 5));
        peer.await(1);
        assertThat(peer.responses()).extracting(response -> response.status()).containsExactly(Status.NO_SUCH_LEDGER);
        peer.release();
        world.await(server.stop());
    }

    @Test
    void startsAndHandlesReadsAndFencesOnFullDisk() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);
        world.await(server.stop());
        node.disk().budget(node.disk().usedBytes());

        BookieServer again = start();
        peer.connect(again.address());
        peer.send(read(1, 0, 2));
        peer.await(1);
        peer.send(add(1, 1, 3));
        peer.await(2);
        peer.send(fence(1, 4));
        peer.await(3);
        // The fence can be flushed only when the entry log has free space.
        world.runFor(Duration.ofMinutes(5));

        assertThat(peer.responses())
                .extracting(Response::status)
                .containsExactly(Status.OK, Status.READ_ONLY, Status.OK);
        assertThat(node.lastExit()).isNull();

        node.disk().budget(Long.MAX_VALUE);
        world.runFor(Duration.ofSeconds(30));
        peer.send(add(1, 1, 5));
        peer.await(4);
        peer.send(add(2, 0, 6));
        peer.await(5);
        assertThat(peer.responses().subList(3, 5))
                .extracting(Response::status)
                .containsExactly(Status.FENCED, Status.OK);
        world.await(again.stop());
        peer.release();
    }

    @Test
    void exitsAfterFailedSync() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);
        node.disk().failNextSync("the disk is gone");

        peer.send(add(1, 1, 2));
        world.runUntil(() -> node.lastExit() != null, Duration.ofSeconds(30));

        assertThat(node.lastExit().status()).isEqualTo(BookieServer.EXIT_STORAGE_FAILED);
        assertThat(peer.responses())
                .noneMatch(response ->
                        response instanceof Response.Add add && add.entryId() == 1 && add.status() == Status.OK);
    }

    @Test
    void exitsAfterFailedSyncEvenDuringMetadataOutage() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);
        world.metadata().outage(true);
        node.disk().failNextSync("the disk is gone");

        peer.send(add(1, 1, 2));
        world.runFor(Duration.ofSeconds(1));

        assertThat(node.lastExit()).isNotNull();
        assertThat(node.lastExit().status()).isEqualTo(BookieServer.EXIT_STORAGE_FAILED);
    }

    @Test
    void stopsWithoutWaitingForUnavailableMetadataStore() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        peer.send(add(1, 0, 1));
        peer.await(1);
        world.metadata().outage(true);

        var stopped = server.stop();
        world.runFor(Duration.ofSeconds(1));

        assertThat(stopped).isCompleted();
        assertThat(peer.closed()).isTrue();

        world.metadata().outage(false);
        node.crash();
        node.restart();
        BookieServer again = start();
        peer.connect(again.address());
        peer.send(read(1, 0, 2));
        peer.await(1);

        assertThat(peer.responses())
                .singleElement()
                .satisfies(response -> assertThat(response.status()).isEqualTo(Status.OK));
        world.await(again.stop());
        peer.release();
    }

    @Test
    void keepsDirectoriesLockedDuringIdentityRenewal() {
        initialise();
        Path identity = Layout.identity(config().layout().data());
        List<byte[]> atRelease = new ArrayList<>();
        BookieSeams seams = seams(node, () -> atRelease.add(node.disk().content(identity)));
        BookieServer server = world.await(BookieServer.start(config(), seams));
        byte[] before = node.disk().content(identity);
        // Advance to just before the next identity renewal.
        world.runFor(Duration.ofMinutes(10).minusMillis(500));
        world.network().latency("b1", SimWorld.METADATA, Duration.ofMillis(400));
        world.network().latency(SimWorld.METADATA, "b1", Duration.ofMillis(400));
        world.runFor(Duration.ofMillis(600));

        world.await(server.stop());
        world.runFor(Duration.ofSeconds(30));

        assertThat(node.disk().content(identity)).isNotEqualTo(before);
        assertThat(atRelease).containsExactly(node.disk().content(identity));
    }

    @Test
    void exitsWhenAnotherProcessRegistersUnderItsId() {
        initialise();
        BookieServer server = start();
        world.network().cutBoth("b1", SimWorld.METADATA);
        // Let the bookie's session expire.
        world.runFor(Duration.ofMinutes(1));
        SimNode copy = world.node("copy");
        MetaStore store = copy.metaStore();
        ClusterLayout cluster = world.await(ClusterLayout.open(store, URI, copy.loop("meta")));
        BookieServiceInfo info = BookieServiceInfo.of(
                new HostPort("copy", 3181), new TreeMap<>(Map.of(BookieServiceInfo.BOOT, "another")));
        world.await(Registration.start(
                server.id(),
                info,
                false,
                new BookieRegistry(store, cluster),
                store,
                Duration.ofSeconds(10),
                copy.loop("meta")));

        world.network().healBoth("b1", SimWorld.METADATA);
        world.runUntil(() -> node.lastExit() != null, Duration.ofSeconds(30));

        assertThat(node.lastExit()).isNotNull();
        assertThat(node.lastExit().status()).isEqualTo(BookieServer.EXIT_REPLACED);
        assertThat(node.lastExit().reason()).contains("another process is registered as bookie b1 at copy:3181");
    }

    @Test
    void oneConnectionGetsResponsesForLedgersOnAllLoops() {
        initialise();
        BookieServer server = start();
        peer.connect(server.address());
        for (int i = 0; i < 300; i++) {
            peer.send(add(i, 0, i));
        }
        peer.await(300);

        world.await(server.stop());
        assertThat(peer.responses()).hasSize(300);
        assertThat(new HostPort("b1", 3181)).isEqualTo(server.address());
    }
}
