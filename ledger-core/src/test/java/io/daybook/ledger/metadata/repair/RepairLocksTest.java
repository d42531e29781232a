package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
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
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class RepairLocksTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId B1 = new BookieId("b1");
    private static final BookieId B2 = new BookieId("b2");

    private final SimWorld world = new SimWorld(1);
    private final SimNode one = world.node("n1");
    private final SimNode other = world.node("n2");
    private final Loop loop = one.loop("main");
    private final SortedMap<BookieId, Long> none = new TreeMap<>();
    private ClusterLayout layout;
    private RepairLocks ours;
    private RepairLocks theirs;
    private LedgerMetadataStore records;
    private NewLedger ledger;
    private LedgerMetadata repaired;

    @BeforeEach
    void openCluster() {
        layout = world.await(ClusterLayout.init(one.metaStore(), URI, one.entropy(), loop));
        world.await(new RepairMarks(one.metaStore(), layout).prepare(loop));
        ours = new RepairLocks(one.metaStore(), layout, B1);
        theirs = new RepairLocks(other.metaStore(), layout, B2);
        records = new LedgerMetadataStore(one.metaStore(), layout, one.entropy());
        ledger = world.await(records.create(
                LedgerMetadata.open(
                        new Replication(1, 1, 1), DigestType.CRC32C, Password.EMPTY, List.of(B1), 0, 0, Map.of()),
                loop));
        repaired = ledger.record().value().withFragments(List.of(new Fragment(0, List.of(B2))));
    }

    @Test
    void onlyOneBookieHoldsTheLock() {
        Loop there = other.loop("main");
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        assertThat(lock).isNotNull();
        assertThat(world.await(theirs.take(ledger.id(), there))).isNull();
        world.await(ours.release(lock, loop));
        assertThat(world.await(theirs.take(ledger.id(), there))).isNotNull();
        // Releasing a lock that another bookie now holds has no effect.
        world.await(ours.release(lock, loop));
        assertThat(world.await(ours.take(ledger.id(), loop))).isNull();
    }

    @Test
    void theLockHolderChangesTheMetadataOnce() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        CasOutcome first = world.await(ours.compareAndSet(lock, repaired, 0, none, loop));
        CasOutcome second = world.await(ours.compareAndSet(lock, repaired, 0, none, loop));

        assertThat(first).isInstanceOf(CasOutcome.Applied.class);
        assertThat(second).isInstanceOf(CasOutcome.Conflict.class);
        assertThat(world.await(records.readLinearizable(ledger.id(), loop)))
                .satisfies(found -> assertThat(found.value().lastFragment()).isEqualTo(new Fragment(0, List.of(B2))))
                .satisfies(found -> assertThat(found.version()).isEqualTo(1));
    }

    /** Another bookie holds the lock by then, so a check of the lock node's version alone would pass. */
    @Test
    void aHolderWhoseSessionHasExpiredCannotWrite() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));
        world.metadata().expireSession("n1");
        world.runFor(Duration.ofSeconds(5));
        assertThat(world.await(theirs.take(ledger.id(), other.loop("main")))).isNotNull();

        assertThatThrownBy(() -> world.await(ours.compareAndSet(lock, repaired, 0, none, loop)))
                .isInstanceOf(MetaException.class)
                .hasMessageContaining("is lost");
        assertThat(world.await(records.readLinearizable(ledger.id(), loop)).version())
                .isZero();
    }

    @Test
    void aLostResponseIsResolvedByReadingBack() {
        RepairLocks.Lock lock = world.await(ours.take(ledger.id(), loop));

        for (boolean happened : new boolean[] {true, false}) {
            int before =
                    world.await(records.readLinearizable(ledger.id(), loop)).version();
            world.metadata().loseNextReply(happened);
            CasOutcome outcome = world.await(ours.compareAndSet(lock, repaired, before, none, loop));

            assertThat(outcome).isInstanceOf(CasOutcome.Applied.class);
            assertThat(world.await(records.readLinearizable(ledger.id(), loop)).version())
                    .isEqualTo(before + 1);
        }
    }

    /** The copies were lost with the old incarnation, and the bookie does not know that it ever had them. */
    @Test
    void aTargetThatHasLostDataIsNotAddedToTheEnsemble() {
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
        world.await(one.metaStore().ensure(path, loop));
        world.await(one.metaStore().cas(path, data, (int) generation - 1, loop));
    }
}
