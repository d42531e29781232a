package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.repair.Drain;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an idle ledger writer moves off a draining, lost or wiped bookie, and can still append afterwards. */
class IdleWriterTest {
    private static final Replication ONE_COPY = new Replication(1, 1, 1);
    private static final Duration SHORT_WAIT = Duration.ofSeconds(30);
    private static final Duration LONG_WAIT = Duration.ofMinutes(2);

    private static BookieId firstBookie(RepairTestCluster cluster, LedgerWriter writer) {
        return cluster.metadata(writer.ledger()).lastFragment().bookies().get(0);
    }

    private static void retire(RepairTestCluster cluster, BookieId bookie) {
        cluster.command(bookie, commands -> commands.withReadOnly(true));
        cluster.bookie(bookie).retire();
    }

    /** A stream writer creates an empty ledger in advance for its next segment, so that case is covered too. */
    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void completesDrainWhileWriterIsIdle(int entries) {
        RepairTestCluster cluster = new RepairTestCluster(2);
        LedgerWriter writer = cluster.writer(ONE_COPY, entries);
        BookieId draining = firstBookie(cluster, writer);
        cluster.repair(LONG_WAIT);
        retire(cluster, draining);
        Drain drain = cluster.drain(draining);

        cluster.world.runFor(SHORT_WAIT);
        cluster.world.await(drain.step(false));
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.world.await(drain.step(false)).ledgers()).isZero();
        LedgerReader reader = cluster.world.await(cluster.client.open(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(reader.lastAddConfirmed()).isEqualTo(entries - 1);
        cluster.append(writer, 1);
    }

    @Test
    void keepsReadOnlyBookieUntilReplacementIsAvailable() {
        RepairTestCluster cluster = new RepairTestCluster(1);
        LedgerWriter writer = cluster.writer(ONE_COPY, 5);
        retire(cluster, firstBookie(cluster, writer));
        cluster.world.runFor(LONG_WAIT);
        assertThat(writer.ended()).isNotDone();
        Drain drain = cluster.drain(firstBookie(cluster, writer));
        cluster.world.await(drain.step(false));
        assertThat(cluster.world.await(drain.pending()))
                .singleElement()
                .matches(pending -> pending.ledger().equals(writer.ledger()) && pending.needsWriter());

        BookieId joined = cluster.join("");
        cluster.world.runFor(SHORT_WAIT);

        assertThat(firstBookie(cluster, writer)).isEqualTo(joined);
        cluster.append(writer, 1);
    }

    @Test
    void survivesDowntimeOfRequiredBookie() {
        RepairTestCluster cluster = new RepairTestCluster(1);
        LedgerWriter writer = cluster.writer(ONE_COPY, 5);

        cluster.bookies.get(0).crash();
        cluster.world.runFor(LONG_WAIT);
        cluster.bookies.get(0).node().restart();
        cluster.world.runFor(SHORT_WAIT);

        cluster.append(writer, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void restoresCopiesOnWipedBookie(int bookies) {
        RepairTestCluster cluster = new RepairTestCluster(bookies);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId wiped = firstBookie(cluster, writer);
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);

        cluster.bookie(wiped).loseData(0);
        cluster.bookie(wiped).node().restart();
        cluster.world.runFor(LONG_WAIT);

        List<BookieId> holders =
                cluster.metadata(writer.ledger()).fragments().get(0).bookies();
        assertThat(holders)
                .allSatisfy(bookie ->
                        assertThat(cluster.entries(bookie, writer.ledger())).hasSize(5));
        assertThat(writer.rollAdvised().isDone()).isEqualTo(bookies == 3);
        cluster.append(writer, 1);
    }

    @Test
    void copiesEntriesMissedDuringRestartWhileLedgerIsOpen() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        BookieId restarted = firstBookie(cluster, writer);
        cluster.repair(LONG_WAIT);

        cluster.bookie(restarted).kill();
        cluster.append(writer, 3);
        cluster.bookie(restarted).node().restart();
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.entries(restarted, writer.ledger())).hasSize(8);
        cluster.append(writer, 1);
    }
}
