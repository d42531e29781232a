package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.sim.SimRandom;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the repair of striped ledgers when one bookie is lost and another cannot read some entries. */
final class UnreadableCopiesTest {
    // Entry n is on the slots n and n + 1, modulo 3.
    private static final Replication STRIPED = new Replication(3, 2, 2);
    private static final Duration REPAIR_WAIT = Duration.ofMinutes(2);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private final RepairTestCluster cluster = new RepairTestCluster(5);

    @BeforeEach
    void disableLeakDetection() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void leavesOnlyUnreadableEntryOnLostBookie() {
        LedgerId ledger = cluster.closedLedger(STRIPED, 50);
        List<BookieId> before = cluster.metadata(ledger).lastFragment().bookies();
        BookieId lost = before.get(0);
        cluster.bookie(before.get(1)).damage(ledger, 12);
        cluster.bookie(lost).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(REPAIR_WAIT);

        List<Fragment> now = cluster.metadata(ledger).fragments();
        assertThat(now).extracting(Fragment::firstEntry).containsExactly(0L, 12L, 13L);
        assertThat(now.get(1).bookies()).isEqualTo(before);
        assertThat(now.get(0).bookies()).doesNotContain(lost);
        assertThat(now.get(2).bookies()).doesNotContain(lost);
        for (long entry = 0; entry < 50; entry++) {
            if (entry != 12) {
                assertCopies(ledger, entry);
            }
        }
        assertThat(cluster.marked()).containsExactly(ledger);
        assertThat(cluster.mark(ledger).obstacle()).contains("entry 12 cannot be read");

        cluster.world.runFor(Duration.ofHours(2));
        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(now);

        cluster.bookie(lost).node().restart();
        cluster.world.runFor(REPAIR_WAIT);
        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(now);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void keepsConsecutiveUnreadableEntriesInOneFragment() {
        LedgerId ledger = cluster.closedLedger(STRIPED, 50);
        List<BookieId> before = cluster.metadata(ledger).lastFragment().bookies();
        for (long entry = 12; entry <= 30; entry += 3) {
            // The entries in between have a readable copy on another bookie.
            cluster.bookie(before.get(1)).damage(ledger, entry);
        }
        cluster.bookie(before.get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(REPAIR_WAIT);

        assertThat(cluster.metadata(ledger).fragments())
                .extracting(Fragment::firstEntry)
                .containsExactly(0L, 12L, 31L);
    }

    @Test
    void doesNotSplitLedgerWithWidespreadDamage() {
        LedgerId ledger = cluster.closedLedger(STRIPED, 200);
        LedgerMetadata before = cluster.metadata(ledger);
        for (long entry = 6; entry < 200; entry += 6) {
            cluster.bookie(before.lastFragment().bookies().get(1)).damage(ledger, entry);
        }
        cluster.bookie(before.lastFragment().bookies().get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(REPAIR_WAIT);

        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.mark(ledger).obstacle()).contains("entries 6, 12, 18");
    }

    @Test
    void keepsWritingAfterSealedFragmentIsSplit() {
        LedgerWriter writer = cluster.writer(STRIPED, 20);
        LedgerId ledger = writer.ledger();
        List<BookieId> before = cluster.metadata(ledger).lastFragment().bookies();
        cluster.bookie(before.get(0)).crash();
        cluster.append(writer, 20);
        cluster.bookie(before.get(1)).damage(ledger, 6);
        long written = cluster.metadata(ledger).lastFragment().firstEntry();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(REPAIR_WAIT);

        LedgerMetadata split = cluster.metadata(ledger);
        assertThat(split.state()).isEqualTo(LedgerState.OPEN);
        assertThat(split.fragments()).extracting(Fragment::firstEntry).containsExactly(0L, 6L, 7L, written);

        cluster.bookie(split.lastFragment().bookies().get(2)).crash();
        cluster.append(writer, 20);
        cluster.world.await(writer.close());
        LedgerMetadata closed = cluster.metadata(ledger);
        assertThat(closed.lastEntry()).isEqualTo(59);
        assertThat(closed.fragments().subList(0, 3)).isEqualTo(split.fragments().subList(0, 3));
    }

    /** The entries of a bookie that is down must not be treated as unreadable. */
    @Test
    void doesNotSplitWhileBookieIsBrieflyDown() {
        LedgerId ledger = cluster.closedLedger(STRIPED, 50);
        LedgerMetadata before = cluster.metadata(ledger);
        BookieId away = before.lastFragment().bookies().get(1);
        cluster.command(away, commands -> commands.withMaintenance(Long.MAX_VALUE));
        cluster.bookie(away).crash();
        cluster.bookie(before.lastFragment().bookies().get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(REPAIR_WAIT);
        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(before.fragments());

        cluster.bookie(away).node().restart();
        cluster.world.runFor(REPAIR_WAIT);
        assertThat(cluster.metadata(ledger).fragments()).hasSize(1);
        assertThat(cluster.marked()).isEmpty();
    }

    /**
     * Checks I17 with random damage, two bookies that are lost one after the other, and damage that disappears after a
     * restart.
     */
    @ParameterizedTest
    @Tag("extended")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void neverListsBookieForEntryItLacks(long seed) {
        SimRandom random = new SimRandom(seed);
        int copies = random.flip() ? 2 : 3;
        Replication replication = new Replication(random.flip() ? copies : 4, copies, 2);
        int entries = (int) random.magnitude(1, 3_000);
        RepairTestCluster large = new RepairTestCluster(7);
        LedgerId ledger = large.closedLedger(replication, entries);
        List<BookieId> before = large.metadata(ledger).lastFragment().bookies();
        BookieId lost = before.get(0);
        BookieId damaged = before.get(1);
        long apart = random.magnitude(1, 1_000);
        before.stream().skip(1).forEach(bookie -> {
            for (long entry = random.below(20); entry < entries; entry += random.between(1, apart)) {
                large.bookie(bookie).damage(ledger, entry);
            }
        });

        large.bookie(lost).crash();
        large.repair(Duration.ZERO);
        large.world.runFor(REPAIR_WAIT);
        assertNewBookiesHaveTheirEntries(large, ledger, before);

        large.bookie(before.getLast()).crash();
        large.world.runFor(REPAIR_WAIT);
        assertNewBookiesHaveTheirEntries(large, ledger, before);

        restart(large.bookie(damaged));
        large.world.runFor(Duration.ofMinutes(30));
        assertNewBookiesHaveTheirEntries(large, ledger, before);

        restart(large.bookie(lost));
        restart(large.bookie(before.getLast()));
        large.world.runFor(Duration.ofMinutes(30));
        assertNewBookiesHaveTheirEntries(large, ledger, before);
        assertThat(large.marked()).isEmpty();
    }

    private static void restart(MemoryBookie bookie) {
        if (bookie.node().alive()) {
            bookie.crash();
        }
        bookie.node().restart();
    }

    private static void assertNewBookiesHaveTheirEntries(
            RepairTestCluster cluster, LedgerId ledger, List<BookieId> before) {
        LedgerMetadata metadata = cluster.metadata(ledger);
        assertThat(metadata.fragments()).hasSizeLessThanOrEqualTo(64);
        Map<BookieId, Set<Long>> held = new TreeMap<>();
        for (long entry = 0; entry <= metadata.lastEntry(); entry++) {
            for (int i = 0; i < metadata.replication().writeQuorum(); i++) {
                int slot = metadata.replication().slot(entry, i);
                BookieId bookie = metadata.fragmentOf(entry).bookies().get(slot);
                if (!bookie.equals(before.get(slot))) {
                    assertThat(held.computeIfAbsent(bookie, its -> cluster.entries(its, ledger))
                                    .contains(entry))
                            .as("%s has entry %d of %s", bookie, entry, metadata.fragments())
                            .isTrue();
                }
            }
        }
    }

    private void assertCopies(LedgerId ledger, long entry) {
        Fragment fragment = cluster.metadata(ledger).fragmentOf(entry);
        for (int i = 0; i < STRIPED.writeQuorum(); i++) {
            assertThat(cluster.entries(fragment.bookies().get(STRIPED.slot(entry, i)), ledger))
                    .contains(entry);
        }
    }
}
