package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
import io.daybook.bookie.repair.UnassignedCopies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.sim.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests ledgers whose restored metadata lists bookies that no longer have the entries. */
final class UnassignedCopiesTest {
    private final RepairTestCluster cluster = new RepairTestCluster(6);
    private final SimNode node = cluster.world.node("operator");
    private final RepairAccess access = cluster.world.await(RepairAccess.open(
            ClientConfig.DEFAULT,
            ClientNode.CLUSTER,
            node.metaStore(),
            node.transport(),
            node.loop("main"),
            node.entropy()));
    private final UnassignedCopies copies = new UnassignedCopies(access);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void findsTheLastCopiesAndAssignsTheLedgerToTheirBookies(boolean notedAsLost) {
        LedgerId ledger = cluster.closedLedger(new Replication(3, 2, 2), 7);
        List<BookieId> holders = assignToOtherBookies(ledger);
        if (notedAsLost) {
            change(ledger, metadata -> DamagedEntries.withLostEntries(metadata, new TreeMap<>(Map.of(0L, 6L))));
        }

        assertThat(lastCopies(ledger, holders))
                .extracting(OnlyCopies::first)
                .containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L);

        assertThat(cluster.world.await(copies.reassign(ledger, holders))).isTrue();
        assertThat(lastCopies(ledger, holders)).isEmpty();
        assertThat(DamagedEntries.of(cluster.metadata(ledger))).isEmpty();
        assertThat(cluster.world.await(new CopyAudit(access).verify(ledger)).isComplete())
                .isTrue();
    }

    @Test
    void findsLastCopiesInOpenLedgerAndBeyondEndOfClosedLedger() {
        LedgerId ledger = cluster.writer(Replication.DEFAULT, 5).ledger();
        cluster.world.runFor(Duration.ofMillis(100));
        List<BookieId> holders = assignToOtherBookies(ledger);

        assertThat(lastCopies(ledger, holders))
                .extracting(OnlyCopies::first, OnlyCopies::last)
                .containsExactly(tuple(0L, 4L));

        change(ledger, metadata -> metadata.withClosed(-1, 0));
        assertThat(lastCopies(ledger, holders))
                .singleElement()
                .satisfies(found -> assertThat(found.why()).contains("closed before"));
    }

    @Test
    void ignoresSurplusCopy() {
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        List<BookieId> ensemble = cluster.metadata(ledger).lastFragment().bookies();
        List<BookieId> down = List.of(new BookieId("down"));

        assertThat(lastCopies(ledger, down)).isEmpty();
        assertThat(cluster.world.await(copies.reassign(ledger, down))).isFalse();
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).isEqualTo(ensemble);
    }

    @Test
    void appliesPartialReportToAllLedgersItCannotRuleOut() {
        LedgerId before = cluster.emptyOn(1, 2, 3);
        LedgerId listed = cluster.emptyOn(1, 2, 3);
        LedgerId after = cluster.emptyOn(1, 2, 3);
        BookieId truncated = new BookieId("b4");
        BookieId incomplete = new BookieId("b5");
        LedgerRanges ranges = new LedgerRanges(2, listed + ",...");

        assertThat(cluster.world.await(copies.holders(List.of(
                        new RestoreReport(
                                truncated, true, new TreeMap<>(Map.of(RestoreReport.Reason.UNASSIGNED, ranges))),
                        new RestoreReport(incomplete, false, new TreeMap<>())))))
                .isEqualTo(Map.of(
                        before, List.of(incomplete),
                        listed, List.of(truncated, incomplete),
                        after, List.of(truncated, incomplete)));
    }

    private List<OnlyCopies> lastCopies(LedgerId ledger, List<BookieId> holders) {
        return cluster.world.await(copies.lastCopies(ledger, holders));
    }

    /** Assigns the ledger to the three bookies that do not store it, and returns the bookies that do. */
    private List<BookieId> assignToOtherBookies(LedgerId ledger) {
        List<BookieId> holders = cluster.metadata(ledger).lastFragment().bookies();
        List<BookieId> others = cluster.bookies.stream()
                .map(MemoryBookie::id)
                .filter(bookie -> !holders.contains(bookie))
                .toList();
        change(ledger, metadata -> metadata.withFragments(List.of(new Fragment(0, others))));
        return holders.stream().sorted().toList();
    }

    private void change(LedgerId ledger, UnaryOperator<LedgerMetadata> change) {
        LedgerMetadataStore store = access.clientLoop().metadata();
        Versioned<LedgerMetadata> now = cluster.world.await(
                store.readLinearizable(ledger, access.clientLoop().loop()));
        cluster.world.await(store.compareAndSet(
                ledger,
                change.apply(now.value()),
                now.version(),
                access.clientLoop().loop()));
    }
}
