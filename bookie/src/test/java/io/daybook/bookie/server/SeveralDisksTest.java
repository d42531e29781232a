package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.BookieException;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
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
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a bookie with several disks, one of which fails. */
final class SeveralDisksTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    private static final BookieId SELF = new BookieId("b1:3181");
    private static final List<Path> DISKS = List.of(Path.of("/disk0"), Path.of("/disk1"), Path.of("/disk2"));
    private static final int LEDGERS = 6;

    private final SimWorld world = new SimWorld(17);
    private final SimNode node = world.node("b1");
    private final SimNode admin = world.node("admin");
    private final SimPeer peer = new SimPeer(world, world.node("client"));
    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private LedgerMetadataStore ledgers;
    private List<Path> journals = List.of(Path.of("/journal"));
    private boolean accepts;

    @BeforeEach
    void cluster() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        ClusterLayout cluster =
                world.await(ClusterLayout.init(admin.metaStore(), URI, admin.entropy(), admin.loop("admin")));
        ledgers = new LedgerMetadataStore(admin.metaStore(), cluster, admin.entropy());
    }

    @AfterEach
    void release() {
        peer.release();
        ResourceLeakDetector.setLevel(level);
    }

    private BookieServer start(List<Path> disks) {
        Map<String, Object> settings = Map.of(
                "bookie.bind",
                "b1",
                "bookie.id",
                SELF,
                "bookie.journal.directory",
                joined(journals),
                "bookie.storage.directories",
                joined(disks),
                "bookie.storage.flush-interval",
                "1s",
                "bookie.accept-data-loss",
                accepts,
                "metadata.uri",
                URI);
        BookieConfig config = BookieConfig.from(ConfigTree.of("test", settings));
        BookieSeams usual = BookieServerTest.seams(node);
        BookieLoops loops = usual.loops();
        BookieSeams seams = new BookieSeams(
                new BookieLoops(
                        loops.serving(),
                        loops.control(),
                        node.loops("journal", journals.size()),
                        node.loops("files", journals.size()),
                        loops.flush(),
                        loops.readers()),
                usual.transport(),
                usual.disk(),
                usual.metaStore(),
                usual.entropy(),
                usual.host(),
                usual.lock(),
                usual.index(),
                usual.allocator());
        BookieServer server = world.await(BookieServer.start(config, seams));
        peer.connect(server.address());
        return server;
    }

    private static String joined(List<Path> paths) {
        return String.join(",", paths.stream().map(Path::toString).toList());
    }

    private void restart() {
        node.crash();
        node.restart();
    }

    private LedgerMetadata create(long id) {
        LedgerMetadata record = LedgerMetadata.open(
                Replication.parse("1/1/1"), DigestType.CRC32C, PASSWORD, List.of(SELF), 1, 0, Map.of());
        world.await(ledgers.create(new LedgerId(id), record, admin.loop("admin")));
        return record;
    }

    /** Writes a series of closed ledgers, each to its own entry log. */
    private void fill() {
        for (long id = 1; id <= LEDGERS; id++) {
            LedgerMetadata record = create(id);
            assertThat(add(id, 0, false)).isEqualTo(Status.OK);
            var open = world.await(ledgers.readLinearizable(new LedgerId(id), admin.loop("admin")));
            LedgerMetadata closed = new LedgerMetadata(
                    record.replication(),
                    record.digestType(),
                    record.password(),
                    LedgerState.CLOSED,
                    record.fragments(),
                    0,
                    8,
                    1,
                    true,
                    true,
                    3,
                    open.value().creationToken(),
                    Map.of());
            world.await(ledgers.compareAndSet(new LedgerId(id), closed, open.version(), admin.loop("admin")));
            world.runFor(Duration.ofSeconds(3));
        }
    }

    private Status add(long ledgerId, long entryId, boolean recovery) {
        return peer.ask(request(ledgerId, entryId, recovery));
    }

    private static Request request(long ledgerId, long entryId, boolean recovery) {
        ByteBuf payload = Unpooled.buffer().writeLong(entryId);
        ByteBuf body =
                DIGEST.pack(ledgerId, entryId, entryId - 1, 8 * (entryId + 1), payload, ByteBufAllocator.DEFAULT);
        return new Request.Add(new Tag(Tag.V3, 1, 0), ledgerId, entryId, KEY, body, recovery, false);
    }

    private Status read(long ledgerId) {
        return peer.ask(Request.Read.plain(new Tag(Tag.V3, 1, 0), ledgerId, 0));
    }

    /** Returns the ledgers whose only entry cannot be read, and checks that none is reported as absent. */
    private List<Long> missing() {
        List<Long> missing = new ArrayList<>();
        for (long id = 1; id <= LEDGERS; id++) {
            Status status = read(id);
            if (status != Status.OK) {
                assertThat(status).isIn(Status.IO_ERROR, Status.UNKNOWN_STATE);
                missing.add(id);
            }
        }
        return missing;
    }

    @Test
    void continuesWithoutAFailedDiskAndRequestsRepair() {
        start(DISKS);
        fill();
        node.disk().fail(DISKS.get(1), false);

        List<Long> missing = missing();
        world.runFor(Duration.ofMinutes(1));

        assertThat(missing).hasSizeBetween(1, 3);
        assertThat(node.alive()).isTrue();
        for (long id = 1; id <= LEDGERS; id++) {
            assertThat(world.await(ledgers.hints().read(new LedgerId(id), admin.loop("admin"))))
                    .as("hints for ledger %s", id)
                    .hasSize(missing.contains(id) ? 1 : 0);
        }
        // Write the entries back, as a repair would.
        missing.forEach(id -> assertThat(add(id, 0, true)).isEqualTo(Status.OK));
        assertThat(missing()).isEmpty();
        world.runFor(Duration.ofMinutes(5));
        missing.forEach(id -> assertThat(peer.ask(Request.Read.plain(new Tag(Tag.V3, 1, 0), id, 1)))
                .as("nothing is suspect any more")
                .isEqualTo(Status.NO_SUCH_ENTRY));
    }

    /** The bookie is then restarted without that disk, and the lost entries are repaired. */
    @Test
    void exitsWhenTheIndexDiskFailsEvenWithoutWrites() {
        start(DISKS);
        fill();
        node.disk().fail(DISKS.get(0), false);

        world.runFor(Duration.ofSeconds(30));

        assertThat(node.alive()).isFalse();
    }

    @Test
    void startsWithoutADeadDiskOnlyIfTheLossIsAccepted() {
        start(DISKS);
        fill();
        restart();
        // This disk has the index.
        node.disk().fail(DISKS.get(0), false);

        assertThatThrownBy(() -> start(DISKS))
                .isInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("directory /disk0 cannot be used")
                .hasMessageEndingWith("have the bookie rejoin without it")
                .extracting(failure -> ((BookieException.Refused) failure).command())
                .isEqualTo(List.of("rejoin", "b1:3181"));

        accepts = true;
        restart();
        start(DISKS);
        assertThat(missing()).hasSizeBetween(1, 3);
    }

    @Test
    void usesAReplacedDiskAgain() {
        accepts = true;
        start(DISKS);
        fill();
        restart();
        node.disk().fail(DISKS.get(2), false);
        start(DISKS);
        List<Long> missing = missing();
        restart();
        node.disk().wipe(DISKS.get(2));

        start(DISKS);

        assertThat(missing()).isEqualTo(missing);
        accepts = false;
        restart();
        start(DISKS);
        assertThat(missing()).isEqualTo(missing);
    }

    @Test
    void allowsRemovingDeadDiskFromConfiguration() {
        start(DISKS);
        fill();
        restart();
        List<Path> left = DISKS.subList(0, 2);
        assertThatThrownBy(() -> start(left))
                .isInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("are fewer than the bookie had");

        accepts = true;
        restart();
        start(left);
        List<Long> missing = missing();
        accepts = false;
        restart();
        start(left);

        assertThat(missing).hasSizeBetween(1, 3);
        assertThat(missing()).isEqualTo(missing);
    }

    @Test
    void usesTemporarilyFailedDiskAgainAfterRestart() {
        start(DISKS);
        fill();
        node.disk().fail(DISKS.get(2), false);
        assertThat(missing()).isNotEmpty();
        restart();
        world.heal();

        start(DISKS);

        assertThat(missing()).isEmpty();
    }

    @Test
    void servesAllEntriesAfterFirstDiskRecovers() {
        start(DISKS);
        fill();
        accepts = true;
        restart();
        start(DISKS.subList(1, 3));
        assertThat(missing()).isNotEmpty();
        restart();

        start(DISKS);

        assertThat(missing()).isEmpty();
    }

    // ---- journals

    private void useTwoJournals() {
        journals = List.of(Path.of("/journal"), Path.of("/journal1"));
    }

    private Status fence(long ledgerId) {
        return peer.ask(Request.Read.fencing(new Tag(Tag.V3, 1, 0), ledgerId, 0, KEY));
    }

    private List<Status> addToEach(long entryId) {
        List<Status> responses = new ArrayList<>();
        for (long id = 1; id <= LEDGERS; id++) {
            responses.add(add(id, entryId, false));
        }
        return responses;
    }

    @Test
    void rejectsAddsOnlyForLedgersOfFailedJournal() {
        useTwoJournals();
        start(DISKS);
        for (long id = 1; id <= LEDGERS; id++) {
            create(id);
        }
        assertThat(addToEach(0)).containsOnly(Status.OK);
        // After this time, nothing is written to the journal any more.
        world.runFor(Duration.ofMinutes(1));
        node.disk().fail(journals.get(1), false);
        world.runFor(Duration.ofSeconds(5));

        List<Status> first = addToEach(1);
        List<Status> second = addToEach(2);

        assertThat(first).contains(Status.OK, Status.IO_ERROR).hasSize(LEDGERS);
        assertThat(second).isEqualTo(first);
        assertThat(missing()).isEmpty();
        for (long id = 1; id <= LEDGERS; id++) {
            assertThat(fence(id)).as("fence of ledger %s", id).isEqualTo(Status.OK);
        }
        assertThat(addToEach(3)).containsOnly(Status.FENCED);
        assertThat(node.alive()).isTrue();

        restart();
        assertThatThrownBy(() -> start(DISKS)).hasMessageContaining("directory /journal1 cannot be used");
        accepts = true;
        restart();
        start(DISKS);
        assertThat(missing()).isEmpty();
        assertThat(addToEach(3)).containsOnly(Status.FENCED);
    }

    @Test
    void exitsWhenLastJournalFails() {
        useTwoJournals();
        start(DISKS);
        for (long id = 1; id <= LEDGERS; id++) {
            create(id);
        }
        journals.forEach(journal -> node.disk().fail(journal, true));

        for (long id = 1; id <= LEDGERS; id++) {
            peer.send(request(id, 0, false));
        }
        world.runFor(Duration.ofSeconds(1));

        assertThat(peer.responses()).noneMatch(response -> response.status() == Status.OK);
        assertThat(node.alive()).isFalse();
    }

    @Test
    void journalsCanBeAddedToAnExistingBookie() {
        start(DISKS);
        for (long id = 1; id <= LEDGERS; id++) {
            create(id);
        }
        assertThat(addToEach(0)).containsOnly(Status.OK);
        restart();

        useTwoJournals();
        start(DISKS);

        assertThat(missing()).isEmpty();
        assertThat(addToEach(1)).containsOnly(Status.OK);
        restart();
        journals = List.of(journals.get(0));
        assertThatThrownBy(() -> start(DISKS)).hasMessageContaining("are fewer than the bookie had");
        restart();
        useTwoJournals();
        start(DISKS);
        for (long id = 1; id <= LEDGERS; id++) {
            assertThat(peer.ask(Request.Read.plain(new Tag(Tag.V3, 1, 0), id, 1)))
                    .isEqualTo(Status.OK);
        }
    }

    /** A flush advances the mark of each journal to that journal's own position. */
    @Test
    void eachJournalHasItsOwnMark() {
        useTwoJournals();
        start(DISKS);
        for (long id = 1; id <= LEDGERS; id++) {
            create(id);
        }
        for (int entry = 0; entry < 30; entry++) {
            assertThat(add(1 + entry % 2 * 2, entry, false)).isEqualTo(Status.OK);
            // Leave time for flushes between the adds.
            world.runFor(Duration.ofMillis(300));
            assertThat(add(2 + entry % 3, entry + 100, false)).isEqualTo(Status.OK);
            if (entry % 7 == 6) {
                restart();
                start(DISKS);
            }
        }
        for (int entry = 0; entry < 30; entry++) {
            assertThat(peer.ask(Request.Read.plain(new Tag(Tag.V3, 1, 0), 1 + entry % 2 * 2, entry)))
                    .isEqualTo(Status.OK);
            assertThat(peer.ask(Request.Read.plain(new Tag(Tag.V3, 1, 0), 2 + entry % 3, entry + 100)))
                    .isEqualTo(Status.OK);
        }
    }
}
