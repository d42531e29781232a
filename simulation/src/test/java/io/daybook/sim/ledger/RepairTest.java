package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.repair.AutoRecovery;
import io.daybook.bookie.repair.Drain;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.sim.SimWorld;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Repairs in a simulated cluster, where minutes take no time. */
final class RepairTest {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Duration LATER = Duration.ofMinutes(2);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void crashesLoseBuffers() { // a node that dies does not release what it holds
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void leaksCountAgain() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void everyCopyOfALostBookieIsMadeAnewOnAnother() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 50);
        LedgerId empty = cluster.sealed(Replication.DEFAULT, 0);
        BookieId lost = cluster.record(ledger).lastFragment().bookies().get(1);
        cluster.repair(SOON);
        cluster.repair(SOON);
        cluster.bookie(lost).crash();

        cluster.world.runFor(SOON);
        assertThat(cluster.marked()).isEmpty(); // not yet: its session has to end first
        cluster.world.runFor(LATER);

        List<BookieId> now = cluster.record(ledger).lastFragment().bookies();
        assertThat(now).doesNotContain(lost).doesNotHaveDuplicates();
        assertThat(now)
                .allSatisfy(
                        bookie -> assertThat(cluster.entries(bookie, ledger)).hasSize(50));
        assertThat(cluster.record(empty).lastFragment().bookies()).doesNotContain(lost);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void aBookieThatReturnsInTimeCostsNothing() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        LedgerMetadata before = cluster.record(ledger);
        BookieId away = before.lastFragment().bookies().get(0);
        cluster.repair(LATER);
        cluster.bookie(away).crash();
        cluster.world.runFor(LATER.minus(SOON));

        cluster.bookie(away).node().restart();
        cluster.world.runFor(LATER);

        assertThat(cluster.record(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.marked()).isEmpty();
    }

    /** With three bookies there is none to copy to, so the marks stand until the bookie is back. */
    @Test
    void theMarksOfABookieThatReturnsLateAreTakenBack() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId away = cluster.record(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ZERO);
        cluster.bookie(away).crash();
        cluster.world.runFor(LATER);
        assertThat(cluster.marked()).containsExactly(ledger);

        cluster.bookie(away).node().restart();
        cluster.world.runFor(SOON);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void aCopyUnderWayIsGivenUpWhenTheBookieReturns() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 100);
        LedgerMetadata before = cluster.record(ledger);
        BookieId away = before.lastFragment().bookies().get(0);
        AutoRecovery repair = cluster.repair(new RepairConfig(true, Duration.ZERO, DataSize.bytes(10), false));
        cluster.bookie(away).crash();
        cluster.world.runFor(LATER);
        assertThat(repair.progress().ledgers()).isZero(); // a hundred entries take minutes

        cluster.bookie(away).node().restart();
        cluster.world.runFor(SOON);

        assertThat(cluster.record(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void ledgersWithTheFewestCopiesLeftComeFirst() {
        RepairedCluster cluster = new RepairedCluster(6);
        List<LedgerId> others = new ArrayList<>();
        LedgerId urgent = null;
        while (urgent == null) {
            LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
            List<BookieId> bookies = cluster.record(ledger).lastFragment().bookies();
            boolean one = bookies.contains(new BookieId("b1"));
            boolean other = bookies.contains(new BookieId("b2"));
            if (one != other) {
                others.add(ledger);
            } else if (one && others.size() > 40) { // more than are repaired at once
                urgent = ledger;
            }
        }
        cluster.bookies.get(0).crash();
        cluster.bookies.get(1).crash();
        cluster.world.runFor(LATER);
        cluster.mark(others, "b1", "b2");
        cluster.mark(List.of(urgent), "b1", "b2");

        cluster.repair(new RepairConfig(true, Duration.ofDays(1), DataSize.bytes(10), false));
        while (cluster.marked().contains(urgent)) {
            cluster.world.runFor(Duration.ofSeconds(1));
        }

        assertThat(cluster.marked()).hasSizeGreaterThan(2).isSubsetOf(others);
    }

    @Test
    void copiesInOneRackAreMovedApartWhereThatIsWanted() {
        RepairedCluster cluster = new RepairedCluster(5, number -> number < 4 ? "rack=r1" : "rack=r" + number);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        for (int i = 0; cluster.inFirstRack(ledger) < 3; i++) { // until chance puts all in one
            assertThat(i).isLessThan(1_000);
            ledger = cluster.sealed(Replication.DEFAULT, 5);
        }

        cluster.repair(new RepairConfig(true, LATER, DataSize.mebibytes(1), true));
        cluster.world.runFor(LATER);

        assertThat(cluster.inFirstRack(ledger)).isEqualTo(1);
        LedgerId moved = ledger;
        assertThat(cluster.record(ledger).lastFragment().bookies())
                .allSatisfy(bookie -> assertThat(cluster.entries(bookie, moved)).hasSize(5));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void whatAWriterWentOnWithoutIsBroughtToTheBookieThatLacksIt() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 1);
        cluster.world.network().cut("writer", "b2");
        cluster.append(writer, 5);
        cluster.world.runFor(SOON);
        cluster.world.await(writer.close());
        cluster.world.network().healAll();
        BookieId behind = new BookieId("b2");
        assertThat(cluster.entries(behind, writer.ledger())).hasSizeLessThan(6);

        cluster.repair(LATER);
        cluster.world.runFor(LATER);

        assertThat(cluster.entries(behind, writer.ledger())).hasSize(6);
        assertThat(cluster.world.heldBytes()).isZero();
        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.world.await(cluster.client.repairHints(writer.ledger())))
                .isEmpty();
    }

    @Test
    void aBookieThatLostItsDiskGetsItsCopiesBack() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId forgetful = new BookieId("b2");
        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        cluster.bookie(forgetful).loseData(0);
        cluster.bookie(forgetful).node().restart();
        cluster.world.runFor(LATER);

        assertThat(cluster.entries(forgetful, ledger)).hasSize(5);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void anIdleWriterThatReplacesTheLostBookieGoesOn() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost = cluster.record(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LATER);

        LedgerMetadata now = cluster.record(writer.ledger());
        assertThat(now.state()).isEqualTo(LedgerState.OPEN);
        assertThat(now.fragments())
                .allSatisfy(fragment -> assertThat(fragment.bookies()).doesNotContain(lost));
        assertThat(now.fragments().get(0).bookies())
                .allSatisfy(bookie ->
                        assertThat(cluster.entries(bookie, writer.ledger())).contains(0L, 1L, 2L, 3L, 4L));
        cluster.append(writer, 1);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void aLedgerWhoseWriterIsGoneTooIsSealedAndRepaired() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost = cluster.record(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.world.node("writer").crash();
        cluster.bookie(lost).crash();

        cluster.world.runFor(LATER);

        LedgerMetadata now = cluster.record(writer.ledger());
        assertThat(now.lastEntry()).isEqualTo(4);
        assertThat(now.lastFragment().bookies()).doesNotContain(lost);
        assertThat(cluster.marked()).isEmpty();
    }

    /** To end its ledger would end all writes, since a new one needs three bookies, too. */
    @Test
    void aWriterWhoseLostBookieNobodyCanReplaceGoesOn() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost = cluster.record(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LATER);

        assertThat(cluster.record(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        cluster.append(writer, 1);

        BookieId joined = cluster.join("");
        cluster.world.runFor(LATER);

        assertThat(cluster.record(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        assertThat(cluster.record(writer.ledger()).fragments())
                .allSatisfy(fragment ->
                        assertThat(fragment.bookies()).contains(joined).doesNotContain(lost));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void aFragmentThatCannotBeReadKeepsNoOtherFromBeingRepaired() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerWriter writer = cluster.writer(new Replication(2, 2, 2), 5);
        List<BookieId> lost = cluster.record(writer.ledger()).lastFragment().bookies();
        cluster.bookie(lost.get(0)).crash();
        cluster.append(writer, 5);
        cluster.world.await(writer.close());
        assertThat(cluster.record(writer.ledger()).lastFragment().bookies())
                .contains(lost.get(1))
                .doesNotContain(lost.get(0));
        cluster.bookie(lost.get(1)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        LedgerMetadata now = cluster.record(writer.ledger());
        assertThat(now.fragments().get(0).bookies()).isEqualTo(lost);
        assertThat(now.lastFragment().bookies())
                .doesNotContainAnyElementsOf(lost)
                .allSatisfy(bookie ->
                        assertThat(cluster.entries(bookie, writer.ledger())).contains(9L));
        assertThat(cluster.marked()).containsExactly(writer.ledger());
    }

    @Test
    void aBookieThatLacksEntriesAndIsAwayKeepsNoOtherFromBeingReplaced() {
        RepairedCluster cluster = new RepairedCluster(3);
        BookieId lost = new BookieId("b1");
        BookieId behind = new BookieId("b2");
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 1);
        cluster.world.network().cut("writer", "b2");
        cluster.append(writer, 5);
        cluster.world.runFor(SOON);
        cluster.world.await(writer.close());
        cluster.world.network().healAll();
        BookieId joined = cluster.join("");
        cluster.order(behind, before -> before.withMaintenance(Long.MAX_VALUE));
        cluster.bookie(behind).crash();
        cluster.bookie(lost).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LATER);

        assertThat(cluster.record(writer.ledger()).lastFragment().bookies())
                .contains(behind, joined)
                .doesNotContain(lost);
        assertThat(cluster.entries(joined, writer.ledger())).hasSize(6);

        cluster.bookie(behind).node().restart();
        cluster.world.runFor(SOON);

        assertThat(cluster.entries(behind, writer.ledger())).hasSize(6);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void anAuditorWhoseClockIsBehindEndsMaintenanceOnTime() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId away = cluster.record(ledger).lastFragment().bookies().get(0);
        long until = cluster.world.node("admin").clock().millis() + LATER.toMillis();
        cluster.order(away, before -> before.withMaintenance(until));
        cluster.bookie(away).crash();
        cluster.world.node("m1").clock().step(Duration.ofDays(-8));
        cluster.repair(Duration.ZERO);

        cluster.world.runFor(LATER.minus(SOON));
        assertThat(cluster.record(ledger).lastFragment().bookies()).contains(away);
        cluster.world.runFor(LATER);

        assertThat(cluster.record(ledger).lastFragment().bookies()).doesNotContain(away);
    }

    @Test
    void aBookieThatTakesNewEntriesAgainIsNotEmptiedAnyMore() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        List<BookieId> before = cluster.record(ledger).lastFragment().bookies();
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        cluster.order(before.get(0), orders -> orders.withReadOnly(true));
        cluster.world.await(cluster.drain(before.get(0)).step(false));
        cluster.order(before.get(0), orders -> orders.withReadOnly(false));

        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.record(ledger).lastFragment().bookies()).isEqualTo(before);
    }

    /** After a start, a bookie takes new entries until it has read what it was told. */
    @Test
    void aBookieThatIsEmptiedMayStartAnew() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId leaving = cluster.record(ledger).lastFragment().bookies().get(0);
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        cluster.order(leaving, orders -> orders.withReadOnly(true));
        cluster.world.await(cluster.drain(leaving).step(false));

        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.record(ledger).lastFragment().bookies()).doesNotContain(leaving);
    }

    /** Nothing of them can be moved before their next entry. */
    @Test
    void idleLedgersOfABookieThatIsEmptiedAreLeftInPeace() {
        RepairedCluster cluster = new RepairedCluster(4);
        for (int i = 0; i < 40; i++) {
            cluster.writer(Replication.DEFAULT, 1);
        }
        BookieId leaving = new BookieId("b1");
        cluster.order(leaving, orders -> orders.withReadOnly(true));
        cluster.repair(LATER);
        cluster.world.runFor(SOON);
        Drain drain = cluster.drain(leaving);
        long before = cluster.requests;

        for (int i = 0; i < 30; i++) {
            assertThat(cluster.world.await(drain.step(false)).open()).isPositive();
            cluster.world.runFor(Duration.ofSeconds(2));
        }

        assertThat(cluster.requests - before).isLessThan(100);
    }

    @Test
    void whatAnOpenLedgerHasBehindItsLastFragmentIsMovedOffABookieThatIsEmptied() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId leaving =
                cluster.record(writer.ledger()).lastFragment().bookies().get(0);
        cluster.world.network().cut("writer", leaving.value());
        cluster.append(writer, 5);
        cluster.world.runFor(SOON);
        assertThat(cluster.record(writer.ledger()).lastFragment().bookies()).doesNotContain(leaving);
        cluster.order(leaving, orders -> orders.withReadOnly(true));
        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        cluster.world.await(cluster.drain(leaving).step(false));
        cluster.world.runFor(SOON);

        assertThat(cluster.record(writer.ledger()).fragments())
                .allSatisfy(fragment -> assertThat(fragment.bookies()).doesNotContain(leaving));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void aBookieThatIsBusyForAMomentGetsItsCopiesAllTheSame() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 1_000);
        BookieId target = cluster.join("");
        AutoRecovery repair = cluster.repair(Duration.ZERO);
        cluster.bookies.get(0).crash();
        assertThat(cluster.world.runUntil(() -> !cluster.entries(target, ledger).isEmpty(), LATER))
                .isTrue();

        cluster.bookie(target).overloaded(true);
        cluster.world.runFor(Duration.ofMillis(200));
        cluster.bookie(target).overloaded(false);
        cluster.world.runFor(SOON);

        assertThat(cluster.record(ledger).lastFragment().bookies()).contains(target);
        assertThat(repair.progress().entries()).isEqualTo(1_000);
    }

    @Test
    void aBookieThatStallsOnceGetsItsCopiesAllTheSame() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 1_000);
        BookieId target = cluster.join("");
        AutoRecovery repair = cluster.repair(Duration.ZERO);
        cluster.bookies.get(0).crash();
        assertThat(cluster.world.runUntil(() -> !cluster.entries(target, ledger).isEmpty(), LATER))
                .isTrue();

        cluster.world.network().cut("m1", target.value());
        cluster.world.runFor(ClientConfig.DEFAULT.addTimeout().plusSeconds(1));
        cluster.world.network().healAll();
        cluster.world.runFor(SOON);

        assertThat(cluster.record(ledger).lastFragment().bookies()).contains(target);
        assertThat(repair.progress().entries()).isEqualTo(1_000);
    }

    @Test
    void aBookieThatIsLostWhileManyHintsAreLookedAtIsSoonReplaced() {
        RepairedCluster cluster = new RepairedCluster(5);
        for (int i = 0; i < 300; i++) {
            cluster.openWithHint();
        }
        BookieId lost = new BookieId("b5");
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        while (!cluster.record(ledger).lastFragment().bookies().contains(lost)) {
            ledger = cluster.sealed(Replication.DEFAULT, 5);
        }
        cluster.world.network().latency("m1", SimWorld.METADATA, Duration.ofMillis(400));
        cluster.repair(Duration.ZERO);
        cluster.world.runFor(SOON);

        cluster.bookie(lost).crash();
        cluster.world.runFor(LATER);

        assertThat(cluster.record(ledger).lastFragment().bookies()).doesNotContain(lost);
    }

    @Test
    void whatNobodyHasAnyMoreIsNotedAndTheLedgerKeepsItsEnd() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealedWithout(5);
        LedgerReader reader = cluster.world.await(cluster.client.open(ledger, OpenOptions.DEFAULT));
        assertThatThrownBy(() -> cluster.world.await(reader.read(2, 2))).isInstanceOf(LedgerException.DataLost.class);

        cluster.repair(LATER);
        cluster.world.runFor(LATER);

        LedgerMetadata now = cluster.record(ledger);
        assertThat(now.lastEntry()).isEqualTo(4);
        assertThat(DamagedEntries.of(now)).containsExactly(Map.entry(0L, 4L));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void thousandsOfFragmentsThatNeedNothingAreNoObstacle() {
        RepairedCluster cluster = new RepairedCluster(3);
        List<BookieId> bookies = cluster.bookies.stream().map(MemoryBookie::id).toList();
        List<Fragment> fragments = LongStream.range(0, 5_000)
                .mapToObj(first -> new Fragment(first, bookies))
                .toList();
        LedgerId ledger = cluster.closed(fragments, 4_999);
        cluster.mark(List.of(ledger), "b9");

        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void marksThatNeedNothingAreRemoved() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId whole = cluster.sealed(Replication.DEFAULT, 5);
        LedgerId deleted = cluster.sealed(Replication.DEFAULT, 5);
        cluster.world.await(cluster.client.delete(deleted, OpenOptions.DEFAULT));
        cluster.mark(List.of(whole, deleted), "b1");

        cluster.repair(LATER);
        cluster.world.runFor(SOON);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void theOnlyCopiesAreNotLookedForWhereNoneAre() {
        RepairedCluster cluster = new RepairedCluster(2);
        LedgerId ledger = cluster.sealed(new Replication(1, 1, 1), 5);
        BookieId lost = cluster.record(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LATER);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.record(ledger).lastFragment().bookies()).containsExactly(lost);
    }

    /** As for a bookie that is to be given up, or whose machine is known to be lost. */
    @Test
    void anOperatorNeedNotWait() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId lost = cluster.record(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ofDays(1));
        cluster.bookie(lost).crash();
        cluster.world.runFor(LATER);
        assertThat(cluster.record(ledger).lastFragment().bookies()).contains(lost);

        RepairSettings power = new RepairSettings(cluster.world.node("admin").metaStore(), cluster.layout);
        cluster.world.await(power.setDelay(Duration.ofDays(1), cluster.loop));
        cluster.world.runFor(SOON);

        assertThat(cluster.record(ledger).lastFragment().bookies()).doesNotContain(lost);
    }

    /** RG-60: Looking for what could be repaired flooded the metadata store. */
    @Test
    void whereNothingIsLostMetadataAreLeftInPeace() {
        RepairedCluster cluster = new RepairedCluster(3);
        for (int i = 0; i < 40; i++) {
            cluster.sealed(Replication.DEFAULT, 0);
        }
        cluster.repair(LATER);
        cluster.world.runFor(LATER);
        long before = cluster.requests;

        cluster.world.runFor(Duration.ofHours(1));

        assertThat(cluster.requests - before).isLessThan(10 * 60); // a minute
    }

    @Test
    void tombstonesAreRemovedAfterAWeek() {
        RepairedCluster cluster = new RepairedCluster(3);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 1);
        cluster.world.await(cluster.client.delete(ledger, OpenOptions.DEFAULT));
        cluster.repair(SOON);

        cluster.world.runFor(Duration.ofDays(7));
        assertThat(cluster.tombstones(ledger)).containsExactly(ledger.value());

        cluster.world.runFor(Duration.ofDays(2));
        assertThat(cluster.tombstones(ledger)).isEmpty();
    }

    @Test
    void nothingIsMarkedOrRepairedWhileItIsSwitchedOff() {
        RepairedCluster cluster = new RepairedCluster(4);
        LedgerId ledger = cluster.sealed(Replication.DEFAULT, 5);
        BookieId lost = cluster.record(ledger).lastFragment().bookies().get(0);
        RepairSettings power = new RepairSettings(cluster.world.node("admin").metaStore(), cluster.layout);
        cluster.world.await(power.setEnabled(false, cluster.loop));
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();
        cluster.world.runFor(LATER);
        assertThat(cluster.marked()).isEmpty();

        cluster.world.await(power.setEnabled(true, cluster.loop));
        cluster.world.runFor(SOON);

        assertThat(cluster.record(ledger).lastFragment().bookies()).doesNotContain(lost);
    }
}
