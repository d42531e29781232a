package io.daybook.ledger.read;

import static io.daybook.ledger.client.ClientWorld.payload;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.client.FakeBookies;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a writer with one bookie that is a hundred times slower than the others. The writer must keep the pace of the
 * fast bookies and stay within its lag budget.
 */
final class SlowBookieTest {
    private static final int ENTRIES = 2000;
    private static final int BUDGET = 64 << 10;
    private static final int BURST = 16;
    private static final int ENTRY = 1000;

    /** Appends in bursts, and returns the peak number of bytes in flight to {@code slow}. */
    private static long load(ClientWorld cluster, LedgerWriter writer, BookieId slow) {
        long most = 0;
        for (int i = 0; i < ENTRIES; i += BURST) {
            var last = writer.append(payload("x".repeat(ENTRY)));
            for (int k = 1; k < BURST; k++) {
                last = writer.append(payload("x".repeat(ENTRY)));
            }
            cluster.world.await(last);
            most = Math.max(most, cluster.bookies.fake(slow).inFlightBytes);
        }
        return most;
    }

    private static LedgerClient client(ClientWorld cluster) {
        ConfigTree tree = ConfigTree.builder("f")
                .value("client.bookie-budget", "64KiB", 1)
                .build();
        return cluster.client("c", ClientConfig.from(tree.section("client")));
    }

    private static List<RepairHint> missing(ClientWorld cluster, LedgerWriter writer, LedgerMetadata closed) {
        List<RepairHint> missing = new ArrayList<>();
        for (long entry = 0; entry <= closed.lastEntry(); entry++) {
            Fragment fragment = closed.fragmentOf(entry);
            for (int slot = 0; slot < fragment.bookies().size(); slot++) {
                BookieId bookie = fragment.bookies().get(slot);
                if (!cluster.bookies
                        .fake(bookie)
                        .ledger(writer.ledger().value())
                        .entries
                        .containsKey(entry)) {
                    missing.add(new RepairHint(fragment.firstEntry(), slot, bookie, entry, entry));
                }
            }
        }
        return missing;
    }

    private static void appendWhileBusy(ClientWorld cluster, LedgerWriter writer) {
        FakeBookies.Fake busy =
                cluster.bookies.fake(writer.metadata().lastFragment().bookies().get(0));
        busy.addStatus = Status.BUSY;
        cluster.world.await(writer.append(payload("refused")));
        cluster.world.runFor(Duration.ofMillis(100));
        busy.addStatus = Status.OK;
        cluster.world.await(writer.append(payload("stored")));
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    @Test
    void offersTheCopiesThatABusyBookieRefusedForRepairAtGrowingIntervals() {
        ClientWorld cluster = new ClientWorld(3, 4);
        LedgerClient client = client(cluster);
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        BookieId busy = writer.metadata().lastFragment().bookies().get(0);

        appendWhileBusy(cluster, writer);
        assertThat(writer.metadata().fragments()).hasSize(2);
        assertThat(cluster.world.await(client.repairHints(writer.ledger())))
                .containsExactly(new RepairHint(0, 0, busy, 0, 0));

        for (int i = 0; i < 40; i++) {
            appendWhileBusy(cluster, writer);
        }
        // 16 prompt seals, and then one each after 1, 2, 4, 8 and 16 further checks.
        assertThat(writer.metadata().fragments()).hasSize(22);
        cluster.world.runFor(Duration.ofMinutes(20));
        assertThat(writer.metadata().fragments()).hasSize(23);
        cluster.world.await(writer.close());
        client.close();
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    @Test
    void confirmsAppendsDuringAMetadataOutageAfterABookieWasBusy() {
        ClientWorld cluster = new ClientWorld(3, 4);
        LedgerClient client = client(cluster);
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        cluster.world.metadata().outage(true);
        appendWhileBusy(cluster, writer);

        for (int second = 0; second < 120; second++) {
            CompletableFuture<Long> append = writer.append(payload("x"));
            cluster.world.runFor(Duration.ofSeconds(1));
            assertThat(append).isCompleted();
        }

        cluster.world.metadata().outage(false);
        cluster.world.runFor(Duration.ofMinutes(2));
        assertThat(writer.metadata().fragments()).hasSize(2);
        cluster.world.await(writer.close());
        client.close();
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 25, 59, 61, 89})
    void confirmsAppendsDuringAMetadataOutageAfterABookieHasReturned(int secondsUntilOutage) {
        ClientWorld cluster = new ClientWorld(3, 3);
        LedgerClient client = client(cluster);
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        FakeBookies.Fake failing =
                cluster.bookies.fake(writer.metadata().lastFragment().bookies().get(0));

        for (int second = 0; second < 600; second++) {
            failing.down = second < 3;
            if (second == secondsUntilOutage) {
                cluster.world.metadata().outage(true);
            }
            CompletableFuture<Long> append = writer.append(payload("x"));
            cluster.world.runFor(Duration.ofSeconds(1));
            assertThat(append).as("the append of second %d", second).isCompleted();
        }

        cluster.world.metadata().outage(false);
        cluster.world.runFor(Duration.ofMinutes(2));
        assertThat(writer.metadata().fragments()).hasSize(2);
        assertThat(cluster.world.await(client.repairHints(writer.ledger()))).isNotEmpty();
        cluster.world.await(writer.close());
        client.close();
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    @Test
    void replacesLaggingBookieAndKeepsAllReplicas() {
        ClientWorld cluster = new ClientWorld(3, 4);
        LedgerClient client = client(cluster);
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        BookieId slow = writer.metadata().lastFragment().bookies().get(1);
        cluster.bookies.fake(slow).latencyNanos *= 100;

        long most = load(cluster, writer, slow);
        LedgerMetadata closed = cluster.world.await(writer.close());
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(closed.fragments()).hasSize(2);
        assertThat(closed.lastFragment().bookies()).doesNotContain(slow);
        assertThat(most).isLessThan(BUDGET * 5 / 4 + BURST * (ENTRY + 64));
        assertThat(missing(cluster, writer, closed)).isEmpty();
        assertThat(cluster.world.await(client.repairHints(writer.ledger()))).isEmpty();
        client.close();
    }

    @Test
    void keepsBookieThatLagsOnlyOnAnotherLedger() {
        ClientWorld cluster = new ClientWorld(5, 5);
        LedgerClient client = client(cluster);
        LedgerWriter slow = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        LedgerWriter busy = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        while (shared(slow, busy) != 1) {
            busy = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        }

        for (int i = 0; i < 20; i++) {
            for (int k = 0; k < 2 * BUDGET / ENTRY; k++) {
                busy.append(payload("x".repeat(ENTRY)));
            }
            cluster.world.await(slow.append(payload("x".repeat(BUDGET / 8))));
        }

        assertThat(cluster.world.await(slow.close()).fragments()).hasSize(1);
        assertThat(cluster.world.await(busy.close()).fragments()).hasSize(1);
        client.close();
    }

    /** Returns the number of bookies that the ensembles of two ledgers share. */
    private static long shared(LedgerWriter one, LedgerWriter other) {
        List<BookieId> members = one.metadata().lastFragment().bookies();
        return other.metadata().lastFragment().bookies().stream()
                .filter(members::contains)
                .count();
    }

    @Test
    void recordsHintForEveryMissingCopyWithoutSpareBookie() {
        ClientWorld cluster = new ClientWorld(4, 3);
        LedgerClient client = client(cluster);
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        BookieId slow = writer.metadata().lastFragment().bookies().get(1);
        cluster.bookies.fake(slow).latencyNanos *= 100;

        long most = load(cluster, writer, slow);
        LedgerMetadata closed = cluster.world.await(writer.close());
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(closed.lastEntry()).isEqualTo(ENTRIES - 1);
        assertThat(most).isLessThan(BUDGET * 5 / 4 + BURST * (ENTRY + 64));
        List<RepairHint> missing = missing(cluster, writer, closed);
        long first = missing.get(0).firstEntry();
        assertThat(missing).hasSize(ENTRIES - (int) first);
        assertThat(cluster.world.await(client.repairHints(writer.ledger())))
                .containsExactly(new RepairHint(0, 1, slow, first, ENTRIES - 1));
        client.close();
    }
}
