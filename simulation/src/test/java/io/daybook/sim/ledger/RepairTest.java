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

/** Tests auto-recovery in a simulated cluster, on virtual time. */
final class RepairTest {
    private static final Duration SHORT_WAIT = Duration.ofSeconds(20);
    private static final Duration LONG_WAIT = Duration.ofMinutes(2);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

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
    void reReplicatesEveryEntryOfLostBookie() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 50);
        LedgerId empty = cluster.closedLedger(Replication.DEFAULT, 0);
        BookieId lost = cluster.metadata(ledger).lastFragment().bookies().get(1);
        cluster.repair(SHORT_WAIT);
        cluster.repair(SHORT_WAIT);
        cluster.bookie(lost).crash();

        cluster.world.runFor(SHORT_WAIT);
        // The ledger is not marked yet, because the bookie's session must expire first.
        assertThat(cluster.marked()).isEmpty();
        cluster.world.runFor(LONG_WAIT);

        List<BookieId> now = cluster.metadata(ledger).lastFragment().bookies();
        assertThat(now).doesNotContain(lost).doesNotHaveDuplicates();
        assertThat(now)
                .allSatisfy(
                        bookie -> assertThat(cluster.entries(bookie, ledger)).hasSize(50));
        assertThat(cluster.metadata(empty).lastFragment().bookies()).doesNotContain(lost);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void skipsRepairIfBookieReturnsInTime() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        LedgerMetadata before = cluster.metadata(ledger);
        BookieId away = before.lastFragment().bookies().get(0);
        cluster.repair(LONG_WAIT);
        cluster.bookie(away).crash();
        cluster.world.runFor(LONG_WAIT.minus(SHORT_WAIT));

        cluster.bookie(away).node().restart();
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.marked()).isEmpty();
    }

    /** With only three bookies there is no replacement, so the marks remain until the bookie returns. */
    @Test
    void removesMarksWhenBookieReturnsLate() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId away = cluster.metadata(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ZERO);
        cluster.bookie(away).crash();
        cluster.world.runFor(LONG_WAIT);
        assertThat(cluster.marked()).containsExactly(ledger);

        cluster.bookie(away).node().restart();
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void cancelsCopyWhenBookieReturns() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 100);
        LedgerMetadata before = cluster.metadata(ledger);
        BookieId away = before.lastFragment().bookies().get(0);
        AutoRecovery repair = cluster.repair(new RepairConfig(true, Duration.ZERO, DataSize.bytes(10), false));
        cluster.bookie(away).crash();
        cluster.world.runFor(LONG_WAIT);
        // At this rate limit, copying a hundred entries takes minutes.
        assertThat(repair.progress().ledgers()).isZero();

        cluster.bookie(away).node().restart();
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(ledger).fragments()).isEqualTo(before.fragments());
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void repairsLedgersWithFewestCopiesFirst() {
        RepairTestCluster cluster = new RepairTestCluster(6);
        List<LedgerId> others = new ArrayList<>();
        LedgerId urgent = null;
        while (urgent == null) {
            LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
            List<BookieId> bookies = cluster.metadata(ledger).lastFragment().bookies();
            boolean one = bookies.contains(new BookieId("b1"));
            boolean other = bookies.contains(new BookieId("b2"));
            if (one != other) {
                others.add(ledger);
            } else if (one && others.size() > 40) {
                // There must be more ledgers than are repaired concurrently.
                urgent = ledger;
            }
        }
        cluster.bookies.get(0).crash();
        cluster.bookies.get(1).crash();
        cluster.world.runFor(LONG_WAIT);
        cluster.mark(others, "b1", "b2");
        cluster.mark(List.of(urgent), "b1", "b2");

        cluster.repair(new RepairConfig(true, Duration.ofDays(1), DataSize.bytes(10), false));
        while (cluster.marked().contains(urgent)) {
            cluster.world.runFor(Duration.ofSeconds(1));
        }

        assertThat(cluster.marked()).hasSizeGreaterThan(2).isSubsetOf(others);
    }

    @Test
    void spreadsCopiesAcrossRacksIfPlacementRepairIsEnabled() {
        RepairTestCluster cluster = new RepairTestCluster(5, number -> number < 4 ? "rack=r1" : "rack=r" + number);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        for (int i = 0; cluster.inFirstRack(ledger) < 3; i++) {
            // Create ledgers until the random placement puts all copies in one rack.
            assertThat(i).isLessThan(1_000);
            ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        }

        cluster.repair(new RepairConfig(true, LONG_WAIT, DataSize.mebibytes(1), true));
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.inFirstRack(ledger)).isEqualTo(1);
        LedgerId moved = ledger;
        assertThat(cluster.metadata(ledger).lastFragment().bookies())
                .allSatisfy(bookie -> assertThat(cluster.entries(bookie, moved)).hasSize(5));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void copiesMissedEntriesToBookie() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 1);
        cluster.world.network().cut("writer", "b2");
        cluster.append(writer, 5);
        cluster.world.runFor(SHORT_WAIT);
        cluster.world.await(writer.close());
        cluster.world.network().healAll();
        BookieId behind = new BookieId("b2");
        assertThat(cluster.entries(behind, writer.ledger())).hasSizeLessThan(6);

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.entries(behind, writer.ledger())).hasSize(6);
        assertThat(cluster.world.heldBytes()).isZero();
        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.world.await(cluster.client.repairHints(writer.ledger())))
                .isEmpty();
    }

    @Test
    void refillsBookieThatLostItsDisk() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId wiped = new BookieId("b2");
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        cluster.bookie(wiped).loseData(0);
        cluster.bookie(wiped).node().restart();
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.entries(wiped, ledger)).hasSize(5);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void replacesLostBookieOfIdleWriter() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost =
                cluster.metadata(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LONG_WAIT);

        LedgerMetadata now = cluster.metadata(writer.ledger());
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
    void closesAndRepairsLedgerOfCrashedWriter() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost =
                cluster.metadata(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.world.node("writer").crash();
        cluster.bookie(lost).crash();

        cluster.world.runFor(LONG_WAIT);

        LedgerMetadata now = cluster.metadata(writer.ledger());
        assertThat(now.lastEntry()).isEqualTo(4);
        assertThat(now.lastFragment().bookies()).doesNotContain(lost);
        assertThat(cluster.marked()).isEmpty();
    }

    /** Closing the ledger would stop all writes, because a new ledger also needs three bookies. */
    @Test
    void keepsLedgerOpenIfLostBookieHasNoReplacement() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId lost =
                cluster.metadata(writer.ledger()).lastFragment().bookies().get(2);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        cluster.append(writer, 1);

        BookieId joined = cluster.join("");
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        assertThat(cluster.metadata(writer.ledger()).fragments())
                .allSatisfy(fragment ->
                        assertThat(fragment.bookies()).contains(joined).doesNotContain(lost));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void repairsOtherFragmentsDespiteUnreadableOne() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerWriter writer = cluster.writer(new Replication(2, 2, 2), 5);
        List<BookieId> lost = cluster.metadata(writer.ledger()).lastFragment().bookies();
        cluster.bookie(lost.get(0)).crash();
        cluster.append(writer, 5);
        cluster.world.await(writer.close());
        assertThat(cluster.metadata(writer.ledger()).lastFragment().bookies())
                .contains(lost.get(1))
                .doesNotContain(lost.get(0));
        cluster.bookie(lost.get(1)).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LONG_WAIT);

        LedgerMetadata now = cluster.metadata(writer.ledger());
        assertThat(now.fragments().get(0).bookies()).isEqualTo(lost);
        assertThat(now.lastFragment().bookies())
                .doesNotContainAnyElementsOf(lost)
                .allSatisfy(bookie ->
                        assertThat(cluster.entries(bookie, writer.ledger())).contains(9L));
        assertThat(cluster.marked()).containsExactly(writer.ledger());
    }

    @Test
    void replacesLostBookieWhileAnotherIsDownAndLacksEntries() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        BookieId lost = new BookieId("b1");
        BookieId behind = new BookieId("b2");
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 1);
        cluster.world.network().cut("writer", "b2");
        cluster.append(writer, 5);
        cluster.world.runFor(SHORT_WAIT);
        cluster.world.await(writer.close());
        cluster.world.network().healAll();
        BookieId joined = cluster.join("");
        cluster.command(behind, before -> before.withMaintenance(Long.MAX_VALUE));
        cluster.bookie(behind).crash();
        cluster.bookie(lost).crash();

        cluster.repair(Duration.ZERO);
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(writer.ledger()).lastFragment().bookies())
                .contains(behind, joined)
                .doesNotContain(lost);
        assertThat(cluster.entries(joined, writer.ledger())).hasSize(6);

        cluster.bookie(behind).node().restart();
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.entries(behind, writer.ledger())).hasSize(6);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void endsMaintenanceOnTimeDespiteSlowAuditorClock() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId away = cluster.metadata(ledger).lastFragment().bookies().get(0);
        long until = cluster.world.node("admin").clock().millis() + LONG_WAIT.toMillis();
        cluster.command(away, before -> before.withMaintenance(until));
        cluster.bookie(away).crash();
        cluster.world.node("m1").clock().step(Duration.ofDays(-8));
        cluster.repair(Duration.ZERO);

        cluster.world.runFor(LONG_WAIT.minus(SHORT_WAIT));
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).contains(away);
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(away);
    }

    @Test
    void stopsDrainWhenBookieIsMadeWritable() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        List<BookieId> before = cluster.metadata(ledger).lastFragment().bookies();
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        cluster.command(before.get(0), commands -> commands.withReadOnly(true));
        cluster.world.await(cluster.drain(before.get(0)).step(false));
        cluster.command(before.get(0), commands -> commands.withReadOnly(false));

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).isEqualTo(before);
    }

    /** After a restart, a bookie is briefly writable until it has read the operator's read-only command. */
    @Test
    void continuesDrainWhileBookieIsStillRegisteredAsWritable() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId leaving = cluster.metadata(ledger).lastFragment().bookies().get(0);
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        cluster.command(leaving, commands -> commands.withReadOnly(true));
        cluster.world.await(cluster.drain(leaving).step(false));

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(leaving);
    }

    /** The open fragment of an idle ledger cannot be moved, so the repair workers must not keep polling it. */
    @Test
    void makesFewMetadataRequestsForIdleLedgersDuringDrain() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        for (int i = 0; i < 40; i++) {
            cluster.writer(Replication.DEFAULT, 1);
        }
        BookieId leaving = new BookieId("b1");
        cluster.command(leaving, commands -> commands.withReadOnly(true));
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);
        Drain drain = cluster.drain(leaving);
        long before = cluster.requests;

        for (int i = 0; i < 30; i++) {
            assertThat(cluster.world.await(drain.step(false)).open()).isPositive();
            cluster.world.runFor(Duration.ofSeconds(2));
        }

        assertThat(cluster.requests - before).isLessThan(100);
    }

    @Test
    void movesSealedFragmentsOfOpenLedgerDuringDrain() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId leaving =
                cluster.metadata(writer.ledger()).lastFragment().bookies().get(0);
        cluster.world.network().cut("writer", leaving.value());
        cluster.append(writer, 5);
        cluster.world.runFor(SHORT_WAIT);
        assertThat(cluster.metadata(writer.ledger()).lastFragment().bookies()).doesNotContain(leaving);
        cluster.command(leaving, commands -> commands.withReadOnly(true));
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        cluster.world.await(cluster.drain(leaving).step(false));
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(writer.ledger()).fragments())
                .allSatisfy(fragment -> assertThat(fragment.bookies()).doesNotContain(leaving));
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void completesCopyToBrieflyOverloadedTarget() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 1_000);
        BookieId target = cluster.join("");
        AutoRecovery repair = cluster.repair(Duration.ZERO);
        cluster.bookies.get(0).crash();
        assertThat(cluster.world.runUntil(() -> !cluster.entries(target, ledger).isEmpty(), LONG_WAIT))
                .isTrue();

        cluster.bookie(target).overloaded(true);
        cluster.world.runFor(Duration.ofMillis(200));
        cluster.bookie(target).overloaded(false);
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).contains(target);
        assertThat(repair.progress().entries()).isEqualTo(1_000);
    }

    @Test
    void completesCopyAfterTargetTimesOutOnce() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 1_000);
        BookieId target = cluster.join("");
        AutoRecovery repair = cluster.repair(Duration.ZERO);
        cluster.bookies.get(0).crash();
        assertThat(cluster.world.runUntil(() -> !cluster.entries(target, ledger).isEmpty(), LONG_WAIT))
                .isTrue();

        cluster.world.network().cut("m1", target.value());
        cluster.world.runFor(ClientConfig.DEFAULT.addTimeout().plusSeconds(1));
        cluster.world.network().healAll();
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).contains(target);
        assertThat(repair.progress().entries()).isEqualTo(1_000);
    }

    @Test
    void replacesLostBookieDespiteBacklogOfHints() {
        RepairTestCluster cluster = new RepairTestCluster(5);
        for (int i = 0; i < 300; i++) {
            cluster.openWithHint();
        }
        BookieId lost = new BookieId("b5");
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        while (!cluster.metadata(ledger).lastFragment().bookies().contains(lost)) {
            ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        }
        cluster.world.network().latency("m1", SimWorld.METADATA, Duration.ofMillis(400));
        cluster.repair(Duration.ZERO);
        cluster.world.runFor(SHORT_WAIT);

        cluster.bookie(lost).crash();
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(lost);
    }

    @Test
    void recordsEntriesWithoutCopyAsLostAndKeepsLastEntryId() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedgerWithoutCopies(5);
        LedgerReader reader = cluster.world.await(cluster.client.open(ledger, OpenOptions.DEFAULT));
        assertThatThrownBy(() -> cluster.world.await(reader.read(2, 2))).isInstanceOf(LedgerException.DataLost.class);

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(LONG_WAIT);

        LedgerMetadata now = cluster.metadata(ledger);
        assertThat(now.lastEntry()).isEqualTo(4);
        assertThat(DamagedEntries.of(now)).containsExactly(Map.entry(0L, 4L));
        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.metrics.series())
                .anyMatch(series -> series.name().equals("daybook.repair.damaged.fragments") && series.value() > 0);
    }

    @Test
    void unmarksIntactLedgerWithThousandsOfFragments() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        List<BookieId> bookies = cluster.bookies.stream().map(MemoryBookie::id).toList();
        List<Fragment> fragments = LongStream.range(0, 5_000)
                .mapToObj(first -> new Fragment(first, bookies))
                .toList();
        LedgerId ledger = cluster.closed(fragments, 4_999);
        cluster.mark(List.of(ledger), "b9");

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void removesMarksOfIntactOrDeletedLedgers() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId whole = cluster.closedLedger(Replication.DEFAULT, 5);
        LedgerId deleted = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.world.await(cluster.client.delete(deleted, OpenOptions.DEFAULT));
        cluster.mark(List.of(whole, deleted), "b1");

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void doesNotMarkSingleCopyLedgerOfLostBookie() {
        RepairTestCluster cluster = new RepairTestCluster(2);
        LedgerId ledger = cluster.closedLedger(new Replication(1, 1, 1), 5);
        BookieId lost = cluster.metadata(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();

        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).containsExactly(lost);
    }

    /** An operator does this to decommission a bookie, or when its machine is known to be lost. */
    @Test
    void letsOperatorStartRepairBeforeDelayExpires() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId lost = cluster.metadata(ledger).lastFragment().bookies().get(0);
        cluster.repair(Duration.ofDays(1));
        cluster.bookie(lost).crash();
        cluster.world.runFor(LONG_WAIT);
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).contains(lost);

        RepairSettings settings = new RepairSettings(cluster.world.node("admin").metaStore(), cluster.layout);
        cluster.world.await(settings.setDelay(Duration.ofDays(1), cluster.loop));
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(lost);
    }

    /** RG-60: the search for under-replicated ledgers overloaded the metadata store. */
    @Test
    void makesFewMetadataRequestsInHealthyCluster() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        for (int i = 0; i < 40; i++) {
            cluster.closedLedger(Replication.DEFAULT, 0);
        }
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(LONG_WAIT);
        long before = cluster.requests;

        cluster.world.runFor(Duration.ofHours(1));

        // That is fewer than 10 requests per minute.
        assertThat(cluster.requests - before).isLessThan(10 * 60);
    }

    @Test
    void removesTombstonesAfterAWeek() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 1);
        cluster.world.await(cluster.client.delete(ledger, OpenOptions.DEFAULT));
        cluster.repair(SHORT_WAIT);

        cluster.world.runFor(Duration.ofDays(7));
        assertThat(cluster.tombstones(ledger)).containsExactly(ledger.value());

        cluster.world.runFor(Duration.ofDays(2));
        assertThat(cluster.tombstones(ledger)).isEmpty();
    }

    @Test
    void marksAndRepairsNothingWhileRepairIsOff() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId lost = cluster.metadata(ledger).lastFragment().bookies().get(0);
        RepairSettings settings = new RepairSettings(cluster.world.node("admin").metaStore(), cluster.layout);
        cluster.world.await(settings.setEnabled(false, cluster.loop));
        cluster.repair(Duration.ZERO);
        cluster.bookie(lost).crash();
        cluster.world.runFor(LONG_WAIT);
        assertThat(cluster.marked()).isEmpty();

        cluster.world.await(settings.setEnabled(true, cluster.loop));
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(lost);
    }
}
