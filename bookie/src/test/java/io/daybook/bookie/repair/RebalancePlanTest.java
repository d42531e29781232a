package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.placement.Topology;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RebalancePlanTest {
    private static final long SIZE = 6000;

    private final Map<BookieId, Long> capacities = new TreeMap<>();
    private final Map<BookieId, Labels> labels = new TreeMap<>();
    private final List<LedgerMetadata> ledgers = new ArrayList<>();
    private final Set<Integer> marked = new TreeSet<>();

    @Test
    void relievesFullBookiesOfConsecutiveLedgers() {
        bookies("", "", "", "");
        List.of(1, 2, 3).forEach(number -> capacities.put(id(number), 0L));
        add(100, 1, 2, 3);

        RebalancePlan plan = plan();

        assertThat(copies(plan)).containsExactly(75L, 75L, 76L, 74L);
        assertThat(plan.summary().balanced()).isTrue();
        assertThat(IntStream.range(0, 25).mapToObj(plan::moves)).containsOnly(List.of(new CopyMove(id(1), id(4))));
    }

    @Test
    void movesSeveralCopiesOfALedgerToSeveralNewBookies() {
        bookies("", "", "", "", "", "");
        add(10, 1, 2, 3);

        RebalancePlan plan = plan();

        assertThat(copies(plan)).containsOnly(5L);
        assertThat(plan.summary().bytes()).isEqualTo(15 * SIZE);
    }

    @Test
    void movesNoSmallLedgerThatALargeOneWouldPushBack() {
        bookies("", "");
        add(10, 1);
        ledgers.add(open(new Replication(1, 1, 1), List.of(id(1))).withClosed(59, 105 * SIZE));
        ledgers.add(open(new Replication(1, 1, 1), List.of(id(1))).withClosed(59, 100 * SIZE));

        RebalancePlan plan = plan();

        assertThat(plan.summary().balanced()).isTrue();
        assertThat(plan.summary().bytes())
                .isEqualTo(plan.summary().bookies().get(1).after());
        assertThat(IntStream.range(0, ledgers.size()).mapToObj(plan::moves).flatMap(List::stream))
                .containsOnly(new CopyMove(id(1), id(2)))
                .hasSize(plan.summary().ledgers());
    }

    @Test
    void movesNothingIfThatOnlySwapsTheImbalance() {
        bookies("", "", "", "");
        add(1, 1, 2, 3);

        assertThat(plan().summary().ledgers()).isZero();
    }

    @Test
    void sharesInProportionToWeight() {
        bookies("", "weight=3", "weight=0");
        add(8, 1);

        assertThat(copies(plan())).containsExactly(2L, 6L, 0L);
    }

    @Test
    void givesATargetNoMoreThanItsCapacity() {
        bookies("", "", "");
        // The payload of five ledgers would fit.
        capacities.put(id(2), 3 * (SIZE + 60 * CopyMove.ENTRY_OVERHEAD_BYTES) - 1);
        capacities.put(id(3), 0L);
        add(30, 1);

        RebalancePlan plan = plan();

        assertThat(copies(plan)).containsExactly(28L, 2L, 0L);
        assertThat(plan.summary().balanced()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"zone", "rack"})
    void keepsOneCopyInEachFailureDomain(String label) {
        bookies(label + "=a", label + "=b", label + "=c", label + "=a");
        add(20, 1, 2, 3);

        assertThat(copies(plan())).containsExactly(10L, 20L, 20L, 10L);
    }

    @Test
    void doesNotConcentrateMoreCopiesInOneZone() {
        bookies("zone=a", "zone=a", "zone=b", "zone=b", "zone=c", "zone=a");
        add(1, 1, 2, 3, 4, 5);

        assertThat(new CopyMove(id(3), id(6)).keepsPlacement(ledgers.get(0), Topology.of(labels)))
                .isFalse();
    }

    @Test
    void leavesOpenAndUnhealthyLedgersInPlace() {
        bookies("", "", "");
        ledgers.add(open(new Replication(2, 2, 2), List.of(id(1), id(2))));
        add(3, 1, 2);
        marked.addAll(List.of(1, 2));
        ledgers.set(3, DamagedEntries.withLostEntries(ledgers.get(3), new TreeMap<>(Map.of(0L, 0L))));
        add(3, 1, 9);

        assertThat(plan().summary())
                .extracting(Rebalance.Summary::ledgers, Rebalance.Summary::open, Rebalance.Summary::unhealthy)
                .containsExactly(0, 1, 6);
    }

    @Test
    void canFinishALedgerWhoseFirstFragmentHasAlreadyMoved() {
        add(1, 1, 2);
        LedgerMetadata halfMoved = ledgers.get(0)
                .withFragments(
                        List.of(new Fragment(0, List.of(id(3), id(2))), new Fragment(20, List.of(id(1), id(2)))));

        assertThat(CopyMove.bytesOn(id(1), halfMoved)).isEqualTo(SIZE * 2 / 3);
        assertThat(new CopyMove(id(1), id(3)).keepsPlacement(halfMoved, Topology.UNKNOWN))
                .isTrue();
        assertThat(new CopyMove(id(2), id(3)).keepsPlacement(halfMoved, Topology.UNKNOWN))
                .isFalse();
    }

    @Test
    @Tag("extended")
    void sharesTheListsOfMovesAmongManyLedgers() {
        bookies("", "", "", "");
        add(1, 1, 2, 3);
        ledgers.addAll(Collections.nCopies(199_999, ledgers.get(0)));

        RebalancePlan plan = plan();

        Set<List<CopyMove>> instances = Collections.newSetFromMap(new IdentityHashMap<>());
        IntStream.range(0, ledgers.size()).mapToObj(plan::moves).forEach(instances::add);
        assertThat(instances.size()).isLessThan(10);
        assertThat(plan.summary().balanced()).isTrue();
    }

    @Test
    @Tag("extended")
    void plansValidMovesAndThenNothingForRandomClusters() {
        for (int seed = 0; seed < 300; seed++) {
            drawCluster(new Random(seed));
            RebalancePlan plan = plan();

            for (int i = 0; i < ledgers.size(); i++) {
                for (CopyMove move : plan.moves(i)) {
                    assertThat(move.keepsPlacement(ledgers.get(i), Topology.of(labels)))
                            .isTrue();
                    LedgerMetadata next = move.applyTo(ledgers.get(i));
                    assertThat(capacities.get(move.to())).isPositive();
                    assertThat(LedgersByBookie.listsBookie(next, move.from())).isFalse();
                    next.fragments().forEach(each -> assertThat(each.bookies()).doesNotHaveDuplicates());
                    ledgers.set(i, next);
                }
            }

            Rebalance.Summary second = plan().summary();
            assertThat(second.ledgers()).as("seed %d", seed).isZero();
            assertThat(second.bookies().stream().map(Rebalance.BookieBytes::before))
                    .isEqualTo(plan.summary().bookies().stream()
                            .map(Rebalance.BookieBytes::after)
                            .toList());
        }
    }

    private void drawCluster(Random random) {
        capacities.clear();
        labels.clear();
        ledgers.clear();
        int count = 5 + random.nextInt(5);
        int zones = 1 + random.nextInt(4);
        for (int number = 1; number <= count; number++) {
            capacities.put(id(number), random.nextInt(4) == 0 ? 0 : Long.MAX_VALUE);
            labels.put(
                    id(number), Labels.parse("zone=%d,weight=%d".formatted(random.nextInt(zones), random.nextInt(4))));
        }
        List<BookieId> old =
                new ArrayList<>(List.copyOf(capacities.keySet()).subList(0, 4 + random.nextInt(count - 4)));
        for (int i = random.nextInt(80); i > 0; i--) {
            Replication replication = new Replication(3, 2 + random.nextInt(2), 2);
            List<Fragment> fragments = new ArrayList<>();
            for (long first = 0; first < 60; first += 20 + random.nextInt(100)) {
                Collections.shuffle(old, random);
                fragments.add(new Fragment(first, List.copyOf(old.subList(0, 3))));
            }
            ledgers.add(open(replication, fragments.get(0).bookies())
                    .withFragments(fragments)
                    .withClosed(59, 1L << random.nextInt(30)));
        }
    }

    private RebalancePlan plan() {
        RebalancePlan plan = new RebalancePlan(capacities, Topology.of(labels), ledgers.size());
        do {
            for (int i = 0; i < ledgers.size(); i++) {
                if (plan.needs(i)) {
                    plan.visit(i, ledgers.get(i), marked.contains(i));
                }
            }
        } while (plan.endPass());
        return plan;
    }

    /** Returns the number of ledgers on each bookie after the moves. */
    private static List<Long> copies(RebalancePlan plan) {
        return plan.summary().bookies().stream()
                .map(bookie -> bookie.after() / SIZE)
                .toList();
    }

    /** Adds the writable bookies b1, b2, … with these labels. */
    private void bookies(String... texts) {
        for (int i = 0; i < texts.length; i++) {
            capacities.put(id(i + 1), Long.MAX_VALUE);
            labels.put(id(i + 1), Labels.parse(texts[i]));
        }
    }

    /** Adds closed ledgers that have a full copy on each of the bookies with these numbers. */
    private void add(int count, int... numbers) {
        List<BookieId> ensemble =
                IntStream.of(numbers).mapToObj(RebalancePlanTest::id).toList();
        Replication replication = new Replication(numbers.length, numbers.length, 1);
        ledgers.addAll(Collections.nCopies(count, open(replication, ensemble).withClosed(59, SIZE)));
    }

    private static LedgerMetadata open(Replication replication, List<BookieId> ensemble) {
        return LedgerMetadata.open(replication, DigestType.CRC32C, Password.EMPTY, ensemble, 0, 0, Map.of());
    }

    private static BookieId id(int number) {
        return new BookieId("b" + number);
    }
}
