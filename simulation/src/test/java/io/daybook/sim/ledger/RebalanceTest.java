package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.Rebalance;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.sim.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests a cluster of three bookies with data that gets a fourth. */
final class RebalanceTest {
    private static final DataSize FAST = DataSize.mebibytes(32);

    /** At this rate, a move is still copying after {@link #MID_COPY}. */
    private static final DataSize SLOW = DataSize.kibibytes(1);

    private static final Duration MID_COPY = Duration.ofSeconds(2);
    private static final int ENTRIES = 100;

    private final RepairTestCluster cluster = new RepairTestCluster(3);
    private final List<LedgerId> ledgers = IntStream.range(0, 4)
            .mapToObj(i -> cluster.closedLedger(Replication.DEFAULT, ENTRIES))
            .toList();
    private final LedgerId newest = ledgers.get(3);
    private final BookieId added = cluster.join("");
    private final SimNode operator = cluster.world.node("operator");
    private final Rebalance rebalance = new Rebalance(connect(operator));

    @Test
    void movesCopiesOffReadOnlyBookiesAndThenNothing() {
        cluster.bookies.subList(0, 3).forEach(MemoryBookie::retire);
        cluster.world.runFor(Duration.ofSeconds(1));

        Rebalance.Result result = cluster.world.await(start(rebalance, FAST));

        assertThat(result).isEqualTo(new Rebalance.Result(3, 3 * ENTRIES * Long.BYTES, 0, List.of(), null));
        assertBalancedAndComplete();
    }

    @Test
    void limitsTheRate() {
        Promise<Rebalance.Result> running = start(rebalance, SLOW);

        cluster.world.runFor(MID_COPY);

        assertThat(onNewBookie()).isEmpty();
        assertThat(cluster.world.await(running).ledgers()).isEqualTo(3);
    }

    @Test
    void copiesAFragmentAgainThatHasGrownDuringItsMove() {
        Fragment whole = cluster.metadata(newest).lastFragment();
        cluster.setFragments(newest, List.of(whole, new Fragment(ENTRIES - 1, whole.bookies())));
        Promise<Rebalance.Result> running = start(rebalance, SLOW);
        cluster.world.runFor(MID_COPY);
        assertThat(onNewBookie()).isEmpty();

        cluster.setFragments(newest, List.of(whole));
        cluster.world.await(running);

        assertThat(onNewBookie()).contains(newest);
        assertBalancedAndComplete();
    }

    @Test
    void continuesAfterACrash() {
        Promise<Rebalance.Result> running = start(rebalance, SLOW);
        cluster.world.runFor(MID_COPY);
        assertThat(running).isNotDone();
        operator.crash();
        cluster.world.runFor(Duration.ofMinutes(2));

        cluster.world.await(start(new Rebalance(connect(cluster.world.node("second"))), FAST));

        assertBalancedAndComplete();
    }

    @Test
    void leavesLedgersToTheProcessThatHasLockedThem() {
        Promise<Rebalance.Result> first = start(rebalance, SLOW);
        cluster.world.runFor(MID_COPY);

        Rebalance.Result second =
                cluster.world.await(start(new Rebalance(connect(cluster.world.node("second"))), FAST));

        assertThat(second.examples()).hasSize(3).allMatch(reason -> reason.contains("repair lock"));
        cluster.world.await(first);
        assertBalancedAndComplete();
    }

    @Test
    void stopsCopyingToABookieThatBecomesReadOnly() {
        Promise<Rebalance.Result> running = start(rebalance, SLOW);
        cluster.world.runFor(MID_COPY);

        cluster.bookie(added).retire();

        assertThat(cluster.world.await(running).examples())
                .hasSize(3)
                .allMatch(reason -> reason.contains("is not writable"));
        assertThat(onNewBookie()).isEmpty();
    }

    @Test
    void givesNothingToABookieThatIsBeingDrained() {
        cluster.command(added, commands -> commands.withReadOnly(true));

        assertThat(plan(rebalance).summary().ledgers()).isZero();
    }

    @Test
    void yieldsToAutoRecoveryWhenABookieIsLost() {
        cluster.repair(Duration.ofSeconds(1));
        Promise<Rebalance.Result> running = start(rebalance, DataSize.bytes(100));
        cluster.world.runFor(MID_COPY);

        cluster.bookies.get(0).kill();

        assertThat(cluster.world.await(running).failed()).isEqualTo(3);
        cluster.world.runFor(Duration.ofMinutes(2));
        assertThat(onNewBookie()).isEqualTo(ledgers);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void skipsALedgerThatWasMarkedAfterThePlan() {
        Rebalance.Plan plan = plan(rebalance);
        cluster.mark(List.of(newest), "b2");

        Rebalance.Result result = cluster.world.await(rebalance.execute(plan, FAST, bytes -> {}));

        assertThat(result.examples()).containsExactly("ledger %s: it is marked for repair".formatted(newest));
    }

    @Test
    void ignoresALedgerThatIsDeletedDuringItsCopy() {
        Promise<Rebalance.Result> running = start(rebalance, SLOW);
        cluster.world.runFor(MID_COPY);

        cluster.world.await(cluster.client.delete(newest, OpenOptions.DEFAULT));

        assertThat(cluster.world.await(running))
                .extracting(Rebalance.Result::ledgers, Rebalance.Result::failed)
                .containsExactly(2, 0);
    }

    @Test
    void doesNotChangeALedgerWhoseEntriesNoBookieHas() {
        LedgerId lost = cluster.closedLedgerWithoutCopies(5);
        LedgerMetadata before = cluster.metadata(lost);

        Rebalance.Result result = cluster.world.await(start(rebalance, FAST));

        assertThat(result.examples()).singleElement().asString().contains("no bookie has the entries");
        assertThat(cluster.metadata(lost).fragments()).isEqualTo(before.fragments());
        assertThat(DamagedEntries.of(cluster.metadata(lost))).isEmpty();
    }

    @Test
    void movesEveryFragmentOfALedger() {
        LedgerMetadataStore store = new LedgerMetadataStore(operator.metaStore(), cluster.layout, operator.entropy());
        Loop loop = operator.loop("setup");
        Versioned<LedgerMetadata> before = cluster.world.await(store.readLinearizable(newest, loop));
        List<BookieId> on = before.value().lastFragment().bookies();
        List<Fragment> fragments =
                List.of(new Fragment(0, on), new Fragment(40, List.of(on.get(1), on.get(2), on.get(0))));
        cluster.world.await(
                store.compareAndSet(newest, before.value().withFragments(fragments), before.version(), loop));

        cluster.world.await(start(rebalance, FAST));

        assertThat(cluster.metadata(newest).fragments())
                .hasSize(2)
                .allMatch(fragment -> fragment.bookies().contains(added));
        assertBalancedAndComplete();
    }

    @Test
    void movesNothingOnceGarbageCollectionIsStopped() {
        Rebalance.Plan plan = plan(rebalance);
        cluster.world.await(
                new RestoreReports(operator.metaStore(), cluster.layout).stopCollection(added, operator.loop("setup")));

        Rebalance.Result result = cluster.world.await(rebalance.execute(plan, FAST, bytes -> {}));

        assertThat(result.refusal()).contains("the metadata was restored");
        assertThat(onNewBookie()).isEmpty();
    }

    private void assertBalancedAndComplete() {
        RepairAccess access = connect(cluster.world.node("auditor"));
        assertThat(onNewBookie()).hasSize(3);
        assertThat(plan(new Rebalance(access)).summary().ledgers()).isZero();
        for (LedgerId ledger : ledgers) {
            assertThat(cluster.world.await(new CopyAudit(access).verify(ledger)).isComplete())
                    .isTrue();
        }
    }

    private List<LedgerId> onNewBookie() {
        return ledgers.stream()
                .filter(ledger -> LedgersByBookie.listsBookie(cluster.metadata(ledger), added))
                .toList();
    }

    private Promise<Rebalance.Result> start(Rebalance by, DataSize rate) {
        return by.execute(plan(by), rate, bytes -> {});
    }

    private Rebalance.Plan plan(Rebalance by) {
        return cluster.world.await(by.plan(Map.of(), read -> {}));
    }

    private RepairAccess connect(SimNode node) {
        // Lets new bookies register first.
        cluster.world.runFor(Duration.ofSeconds(1));
        return cluster.world.await(RepairAccess.open(
                ClientConfig.DEFAULT,
                ClientNode.CLUSTER,
                node.metaStore(),
                node.transport(),
                node.loop("main"),
                node.entropy()));
    }
}
