package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a disk that another program fills between two free space checks, so that one of the bookie's own writes fails.
 */
final class FullDiskTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    private static final Path JOURNAL = Path.of("/bookie/journal");
    private static final int ENTRY_BYTES = 1_000_000;

    private final Map<String, Object> settings = new TreeMap<>(Map.of(
            "bookie.folder", "/bookie",
            "bookie.bind", "b1",
            "bookie.id", "b1:3181",
            "bookie.journal.file-size-max", "16MiB",
            "bookie.storage.flush-interval", "1s",
            "metadata.uri", URI));
    // The ids of the stored ledgers, each of which has one entry.
    private final List<Long> stored = new ArrayList<>();
    private SimWorld world;
    private SimNode node;
    private SimNode admin;
    private SimPeer peer;
    private LedgerMetadataStore ledgers;

    private void begin(int seed) {
        world = new SimWorld(seed);
        node = world.node("b1");
        beginCluster();
    }

    private void beginCluster() {
        admin = world.node("admin");
        peer = new SimPeer(world, world.node("client"));
        ClusterLayout cluster =
                world.await(ClusterLayout.init(admin.metaStore(), URI, admin.entropy(), admin.loop("admin")));
        ledgers = new LedgerMetadataStore(admin.metaStore(), cluster, admin.entropy());
        start();
    }

    private void start() {
        BookieConfig config = BookieConfig.from(ConfigTree.of("test", settings));
        BookieServer server = world.await(BookieServer.start(config, BookieServerTest.seams(node)));
        peer.connect(server.address());
    }

    /**
     * @param room the free bytes that remain, which determine whether the journal, an entry log or the index fails
     *     first
     */
    @ParameterizedTest
    @org.junit.jupiter.api.Tag("extended")
    @ValueSource(
            ints = {
                0,
                1,
                4_096,
                10_000,
                100_000,
                500_000,
                999_999,
                1_000_000,
                1_004_096,
                1_500_000,
                2_000_000,
                3_000_000,
                4_000_000,
                5_500_000,
                7_500_000,
                10_000_000,
                13_000_000,
                17_000_000,
                22_000_000,
                30_000_000
            })
    void nothingIsLostAndReadsAndFencesWorkWhileTheDiskIsFull(int room) {
        begin(room);
        long next = 1;
        while (next <= 5) {
            assertThat(add(next++)).isEqualTo(Status.OK);
        }

        node.disk().budget(node.disk().usedBytes() + room);
        Status refusal = Status.OK;
        while (refusal == Status.OK) {
            refusal = add(next++);
            assertThat(next).as("entries on a full disk").isLessThan(100);
        }

        assertThat(refusal).isIn(Status.BUSY, Status.READ_ONLY);
        world.runFor(Duration.ofSeconds(1));
        assertThat(add(next++)).isEqualTo(Status.READ_ONLY);
        checkAll();
        world.runFor(Duration.ofSeconds(10));
        checkAll();

        node.disk().budget(Long.MAX_VALUE);
        world.runFor(Duration.ofSeconds(10));
        assertThat(add(next++)).isEqualTo(Status.OK);
        checkAll();

        node.crash();
        node.restart();
        start();
        checkAll();
        peer.release();
    }

    /** An earlier load may have left many large journal files behind. */
    @Test
    void emptyJournalFilesDoNotKeepABookieReadOnly() {
        begin(1);
        long next = 1;
        while (next <= 36) {
            assertThat(add(next++)).isEqualTo(Status.OK);
        }
        // By now everything has been flushed.
        world.runFor(Duration.ofSeconds(5));
        node.crash();
        node.restart();
        for (String name : world.await(node.disk().list(JOURNAL, node.loop("test")))) {
            if (Layout.journalNumber(name) > 0) {
                world.await(DurableFiles.with(
                        node.disk().open(JOURNAL.resolve(name), Disk.Access.READ_WRITE, node.loop("test")),
                        file -> file.preallocate(900 << 20)));
            }
        }
        node.disk().budget(node.disk().usedBytes() + (400 << 20));

        start();
        world.runFor(Duration.ofSeconds(10));

        assertThat(add(next)).isEqualTo(Status.OK);
        checkAll();
        peer.release();
    }

    @Test
    void acceptsEntriesAgainAfterBurstFillsSmallJournalDisk() {
        settings.put("bookie.journal.file-size-max", "512MiB");
        settings.put("bookie.storage.flush-interval", "60s");
        settings.put("bookie.storage.write-cache", "400MiB");
        world = new SimWorld(2);
        node = world.node("b1");
        node.disk().partition(JOURNAL, 200 << 20);
        beginCluster();
        long next = 1;
        while (add(next++) == Status.OK) {
            assertThat(next).as("entries on a small disk").isLessThan(300);
        }

        // By now everything has been flushed.
        world.runFor(Duration.ofSeconds(70));

        assertThat(next).isGreaterThan(100);
        for (int more = 0; more < 20; more++) {
            assertThat(add(next++)).isEqualTo(Status.OK);
        }
        checkAll();
        peer.release();
    }

    private Status add(long id) {
        LedgerMetadata record = LedgerMetadata.open(
                Replication.parse("1/1/1"),
                DigestType.CRC32C,
                PASSWORD,
                List.of(new BookieId("b1:3181")),
                1,
                0,
                Map.of());
        world.await(ledgers.create(new LedgerId(id), record, admin.loop("admin")));
        ByteBuf payload = Unpooled.buffer().writeZero(ENTRY_BYTES);
        ByteBuf body = DIGEST.pack(id, 0, -1, ENTRY_BYTES, payload, ByteBufAllocator.DEFAULT);
        Status status = peer.ask(new Request.Add(new Tag(Tag.V3, 1, 0), id, 0, KEY, body, false, false));
        if (status == Status.OK) {
            stored.add(id);
        }
        return status;
    }

    /** Reads and fences every ledger whose entry was acknowledged. */
    private void checkAll() {
        for (long id : stored) {
            assertThat(peer.ask(Request.Read.fencing(new Tag(Tag.V3, 1, 0), id, 0, KEY)))
                    .as("ledger %d", id)
                    .isEqualTo(Status.OK);
        }
    }
}
