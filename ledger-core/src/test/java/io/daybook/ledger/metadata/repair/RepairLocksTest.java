package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.NewLedger;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class RepairLocksTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId B1 = new BookieId("b1");
    private static final BookieId B2 = new BookieId("b2");

    private final SimWorld world = new SimWorld(1);
    private final SimNode firstNode = world.node("n1");
    private final SimNode other = world.node("n2");
    private final Loop loop = firstNode.loop("main");
    private final SortedMap<BookieId, Long> noTargets = new TreeMap<>();
    private ClusterLayout layout;
    private RepairLocks ours;
    private RepairLocks theirs;
    private LedgerMetadataStore metadataStore;
    private NewLedger ledger;
    private LedgerMetadata repaired;

    @BeforeEach
    void openCluster() {
        layout = world.await(ClusterLayout.init(firstNode.metaStore(), URI, firstNode.entropy(), loop));
        world.await(new RepairMarks(firstNode.metaStore(), layout).prepare(loop));
        ours = new RepairLocks(firstNode.metaStore(), layout, B1);
        theirs = new RepairLocks(other.metaStore(), layout, B2);
        metadataStore = new LedgerMetadataStore(firstNode.metaStore(), layout, firstNode.entropy());
        ledger = world.await(metadataStore.create(
                LedgerMetadata.open(
                        new Replication(1, 1, 1), DigestType.CRC32C, Password.EMPTY, List.of(B1), 0, 0, Map.of()),
                loop));
        repaired = ledger.record().value().withFragments(List.of(new Fragment(0, List.of(B2))));
    }

    @Test
    void grantsLockToOnlyOneBookie() {
        Loop otherLoop = other.loop("main");
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        assertThat(lock).isNotNull();
        assertThat(world.await(theirs.take(ledger.id(), otherLoop))).isNull();
        world.await(ours.release(lock, loop));
        assertThat(world.await(theirs.take(ledger.id(), otherLoop))).isNotNull();
        // Releasing a lock that another bookie now holds has no effect.
        world.await(ours.release(lock, loop));
        assertThat(world.await(ours.take(ledger.id(), loop))).isNull();
    }

    /** A restore in place creates the instance id again, while the sessions continue. */
    @Test
    void releasesLockDuringARestoreInPlace() {
        RepairLocks locks = new RepairLocks(new SameClusterStore(firstNode.metaStore(), URI, layout, loop), layout, B1);
        String id = layout.root() + "/INSTANCEID";
        List<Op> restore = List.of(
                new Op.Delete(id, MetaStore.ANY_VERSION),
                new Op.Create(
                        id, Objects.requireNonNull(world.metadata().node(id)).data(), MetaStore.Mode.PERSISTENT));
        for (int i = 0; i < 100; i++) {
            world.runFor(Duration.ofSeconds(1));
            world.await(locks.incarnations(List.of(B1), loop));
            RepairLocks.Lock lock = world.await(locks.take(ledger.id(), loop));

            Promise<Void> restored = other.metaStore().multi(restore, other.loop("main"));
            world.await(locks.release(lock, loop));
            world.await(restored);

            assertThat(world.metadata().children(RepairLocks.directory(layout))).isEmpty();
        }
    }

    @Test
    void appliesChangeOfLockHolderOnce() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        CasOutcome first = world.await(ours.compareAndSet(lock, repaired, 0, noTargets, loop));
        CasOutcome second = world.await(ours.compareAndSet(lock, repaired, 0, noTargets, loop));

        assertThat(first).isInstanceOf(CasOutcome.Applied.class);
        assertThat(second).isInstanceOf(CasOutcome.Conflict.class);
        assertThat(world.await(metadataStore.readLinearizable(ledger.id(), loop)))
                .satisfies(found -> assertThat(found.value().lastFragment()).isEqualTo(new Fragment(0, List.of(B2))))
                .satisfies(found -> assertThat(found.version()).isEqualTo(1));
    }

    /** Another bookie has taken the lock meanwhile, so checking only the lock node's version would allow the write. */
    @Test
    void rejectsWriteAfterHolderSessionExpires() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));
        world.metadata().expireSession("n1");
        world.runFor(Duration.ofSeconds(5));
        assertThat(world.await(theirs.take(ledger.id(), other.loop("main")))).isNotNull();

        assertThatThrownBy(() -> world.await(ours.compareAndSet(lock, repaired, 0, noTargets, loop)))
                .isInstanceOf(MetaException.class)
                .hasMessageContaining("is lost");
        assertThat(world.await(metadataStore.readLinearizable(ledger.id(), loop))
                        .version())
                .isZero();
    }

    @Test
    void resolvesLostResponseByReadingBack() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        for (boolean applied : new boolean[] {true, false}) {
            int before = world.await(metadataStore.readLinearizable(ledger.id(), loop))
                    .version();
            world.metadata().loseNextReply(applied);
            CasOutcome outcome = world.await(ours.compareAndSet(lock, repaired, before, noTargets, loop));

            assertThat(outcome).isInstanceOf(CasOutcome.Applied.class);
            assertThat(world.await(metadataStore.readLinearizable(ledger.id(), loop))
                            .version())
                    .isEqualTo(before + 1);
        }
    }

    /** The target bookie has lost its data after it received the copies, so it must not be added to the ensemble. */
    @Test
    void rejectsWriteIfTargetBookieLostData() {
        writeIdentity(1, 1);
        SortedMap<BookieId, Long> targets = world.await(ours.incarnations(List.of(B1, B2), loop));
        assertThat(targets).containsExactly(Map.entry(B2, 1L));
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        // Every bookie periodically rewrites its identity with a new generation.
        writeIdentity(1, 2);
        assertThat(world.await(ours.compareAndSet(lock, repaired, 0, targets, loop)))
                .isInstanceOf(CasOutcome.Applied.class);
        writeIdentity(2, 3);
        assertThatThrownBy(() -> world.await(ours.compareAndSet(lock, repaired, 1, targets, loop)))
                .isInstanceOf(MetaException.class)
                .hasMessageContaining("has lost data since");
    }

    private void writeIdentity(long incarnation, long generation) {
        byte[] data = new BookieIdentity(B2, null, incarnation, generation, new TreeMap<>(), true).encode();
        String path = BookieIdentity.path(layout, B2);
        world.await(firstNode.metaStore().ensure(path, loop));
        world.await(firstNode.metaStore().cas(path, data, (int) generation - 1, loop));
    }
}
