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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs of striped ledgers in which a bookie is lost and another one cannot read some entries. */
final class UnreadableCopiesTest {
    private static final Replication STRIPED = new Replication(3, 2, 2); // entry n is on slots n and n + 1
    private static final Duration LATER = Duration.ofMinutes(2);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private final RepairedCluster cluster = new RepairedCluster(5);

    @BeforeEach
    void crashesLoseBuffers() { // a node that dies does not release what it holds
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void leaksCountAgain() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void onlyTheEntryThatNobodyDeliversKeepsTheLostBookie() {
        LedgerId ledger = cluster.sealed(STRIPED, 50);
        List<BookieId> before = cluster.record(ledger).lastFragment().bookies();
        BookieId lost = before.get(0);
        cluster.bookie(before.get(1)).damage(ledger, 12);
        cluster.bookie(lost).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        List<Fragment> now = cluster.record(ledger).fragments();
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
        assertThat(cluster.record(ledger).fragments()).isEqualTo(now);

        cluster.bookie(lost).node().restart();
        cluster.world.runFor(LATER);
        assertThat(cluster.record(ledger).fragments()).isEqualTo(now);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void whatABookieCannotReadInARowStaysTogether() {
        LedgerId ledger = cluster.sealed(STRIPED, 50);
        List<BookieId> before = cluster.record(ledger).lastFragment().bookies();
        for (long entry = 12; entry <= 30; entry += 3) { // those between are on other bookies, too
            cluster.bookie(before.get(1)).damage(ledger, entry);
        }
        cluster.bookie(before.get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        assertThat(cluster.record(ledger).fragments())
                .extracting(Fragment::firstEntry)
                .containsExactly(0L, 12L, 31L);
    }

    @Test
    void aLedgerWithDamageAllOverItStaysAsItIs() {
        LedgerId ledger = cluster.sealed(STRIPED, 200);
        LedgerMetadata before = cluster.record(ledger);
        for (long entry = 6; entry < 200; entry += 6) {
            cluster.bookie(before.lastFragment().bookies().get(1)).damage(ledger, entry);
        }
        cluster.bookie(before.lastFragment().bookies().get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        assertThat(cluster.record(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.mark(ledger).obstacle()).contains("entries 6, 12, 18");
    }

    @Test
    void aLedgerThatIsWrittenToGoesOn() {
        LedgerWriter writer = cluster.writer(STRIPED, 20);
        LedgerId ledger = writer.ledger();
        List<BookieId> before = cluster.record(ledger).lastFragment().bookies();
        cluster.bookie(before.get(0)).crash();
        cluster.append(writer, 20);
        cluster.bookie(before.get(1)).damage(ledger, 6);
        long written = cluster.record(ledger).lastFragment().firstEntry();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        LedgerMetadata split = cluster.record(ledger);
        assertThat(split.state()).isEqualTo(LedgerState.OPEN);
        assertThat(split.fragments()).extracting(Fragment::firstEntry).containsExactly(0L, 6L, 7L, written);

        cluster.bookie(split.lastFragment().bookies().get(2)).crash();
        cluster.append(writer, 20);
        cluster.world.await(writer.close());
        LedgerMetadata closed = cluster.record(ledger);
        assertThat(closed.lastEntry()).isEqualTo(59);
        assertThat(closed.fragments().subList(0, 3)).isEqualTo(split.fragments().subList(0, 3));
    }

    /** It is the bookie that is away then, not an entry that cannot be read. */
    @Test
    void aBookieThatIsAwayForAMomentSplitsNothing() {
        LedgerId ledger = cluster.sealed(STRIPED, 50);
        LedgerMetadata before = cluster.record(ledger);
        BookieId away = before.lastFragment().bookies().get(1);
        cluster.order(away, orders -> orders.withMaintenance(Long.MAX_VALUE));
        cluster.bookie(away).crash();
        cluster.bookie(before.lastFragment().bookies().get(0)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);
        assertThat(cluster.record(ledger).fragments()).isEqualTo(before.fragments());

        cluster.bookie(away).node().restart();
        cluster.world.runFor(LATER);
        assertThat(cluster.record(ledger).fragments()).hasSize(1);
        assertThat(cluster.marked()).isEmpty();
    }

    /** I17, with damage of any extent, two bookies lost one after the other, and damage that is gone with a restart. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void noBookieIsNamedForWhatItHasNot(long seed) {
        SimRandom random = new SimRandom(seed);
        int copies = random.flip() ? 2 : 3;
        Replication replication = new Replication(random.flip() ? copies : 4, copies, 2);
        int entries = (int) random.magnitude(1, 3_000);
        RepairedCluster large = new RepairedCluster(7);
        LedgerId ledger = large.sealed(replication, entries);
        List<BookieId> before = large.record(ledger).lastFragment().bookies();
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
        large.world.runFor(LATER);
        assertNamedHaveTheirs(large, ledger, before);

        large.bookie(before.get(before.size() - 1)).crash();
        large.world.runFor(LATER);
        assertNamedHaveTheirs(large, ledger, before);

        restart(large.bookie(damaged));
        large.world.runFor(Duration.ofMinutes(30));
        assertNamedHaveTheirs(large, ledger, before);

        restart(large.bookie(lost));
        restart(large.bookie(before.get(before.size() - 1)));
        large.world.runFor(Duration.ofMinutes(30));
        assertNamedHaveTheirs(large, ledger, before);
        assertThat(large.marked()).isEmpty();
    }

    private static void restart(MemoryBookie bookie) {
        if (bookie.node().alive()) {
            bookie.crash();
        }
        bookie.node().restart();
    }

    private static void assertNamedHaveTheirs(RepairedCluster cluster, LedgerId ledger, List<BookieId> before) {
        LedgerMetadata record = cluster.record(ledger);
        assertThat(record.fragments()).hasSizeLessThanOrEqualTo(64);
        Map<BookieId, Set<Long>> held = new TreeMap<>();
        for (long entry = 0; entry <= record.lastEntry(); entry++) {
            for (int i = 0; i < record.replication().writeQuorum(); i++) {
                int slot = record.replication().slot(entry, i);
                BookieId bookie = record.fragmentOf(entry).bookies().get(slot);
                if (!bookie.equals(before.get(slot))) {
                    assertThat(held.computeIfAbsent(bookie, its -> cluster.entries(its, ledger))
                                    .contains(entry))
                            .as("%s has entry %d of %s", bookie, entry, record.fragments())
                            .isTrue();
                }
            }
        }
    }

    private void assertCopies(LedgerId ledger, long entry) {
        Fragment fragment = cluster.record(ledger).fragmentOf(entry);
        for (int i = 0; i < STRIPED.writeQuorum(); i++) {
            assertThat(cluster.entries(fragment.bookies().get(STRIPED.slot(entry, i)), ledger))
                    .contains(entry);
        }
    }
}
