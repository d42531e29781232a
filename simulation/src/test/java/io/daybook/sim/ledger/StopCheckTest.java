package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.repair.StopCheck;
import io.daybook.bookie.repair.StopCheck.Verdict;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.sim.SimNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StopCheckTest {
    private final RepairTestCluster cluster = new RepairTestCluster(3);

    @Test
    void allowsThreeBookiesToRestartInTurnUnderAWriter() {
        cluster.closedLedger(Replication.DEFAULT, 10);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 10);

        for (MemoryBookie bookie : cluster.bookies) {
            Verdict verdict = check(bookie.id().value());
            for (int retries = 0; !verdict.ok() && retries < 60; retries++) {
                cluster.world.runFor(Duration.ofSeconds(1));
                verdict = check(bookie.id().value());
            }
            assertThat(verdict.obstacles()).isEmpty();
            assertThat(verdict.ledgers()).isEqualTo(2);
            assertThat(verdict.writableAfter()).isLessThan(verdict.ensemble());
            bookie.crash();
            cluster.append(writer, 10);
            bookie.node().restart();
        }

        cluster.append(writer, 10);
    }

    @Test
    void refusesWhileACrashedBookieIsStillRegistered() {
        cluster.writer(Replication.DEFAULT, 10);
        bookie("b2").crash();

        assertThat(obstacles("b1"))
                .containsExactly(
                        "UNRECOVERABLE 1: bookie b2 does not respond", "UNWRITABLE 0: bookie b2 does not respond");
    }

    @Test
    void allowsASecondBookieToStopOnlyIfTheThirdHasEveryEntry() {
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 10);
        cluster.closedLedger(Replication.DEFAULT, 10);
        cluster.world.runFor(Duration.ofSeconds(1));
        bookie("b3").crash();
        cluster.append(writer, 10);
        cluster.world.await(writer.close());
        bookie("b3").node().restart();
        List.of("", "").forEach(cluster::join);
        bookie("b2").crash();
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(obstacles("b1")).containsExactly("UNREADABLE 1: bookie b2 is down, bookie b3 lacks entries");
        assertThat(obstacles("b3")).isEmpty();
    }

    @Test
    void refusesWhileAnotherBookieHasLostData() {
        cluster.writer(Replication.DEFAULT, 10);
        bookie("b2").loseData(0);
        bookie("b2").node().restart();
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(obstacles("b1")).singleElement().asString().startsWith("UNRECOVERABLE 1: bookie b2 ");
        assertThat(obstacles("b2")).isEmpty();
    }

    @Test
    void refusesForALedgerWithOneCopy() {
        LedgerId ledger = cluster.closedLedger(new Replication(1, 1, 1), 10);
        String holder = cluster.metadata(ledger).lastFragment().bookies().get(0).value();

        assertThat(obstacles(holder)).singleElement().asString().startsWith("UNREADABLE 1: replication 1/1/1");
    }

    @Test
    void needsASpareBookieIfEveryCopyMustBeAcknowledged() {
        cluster.writer(new Replication(3, 3, 3), 10);
        assertThat(obstacles("b1")).singleElement().asString().startsWith("UNRECOVERABLE 1: replication 3/3/3");

        cluster.join("");
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(obstacles("b1")).isEmpty();
    }

    @Test
    void refusesIfWritersWouldDependOnAReadOnlyBookie() {
        cluster.writer(Replication.DEFAULT, 10);
        bookie("b2").retire();
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(obstacles("b1")).containsExactly("UNWRITABLE 1: bookie b2 is read-only");
        assertThat(obstacles("b2")).isEmpty();
    }

    @Test
    void refusesWhileTheWriterLeavesABookieOut() {
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 10);
        bookie("b2").readOnly(true);
        cluster.append(writer, 10);

        assertThat(obstacles("b1")).containsExactly("UNWRITABLE 1: bookie b2 is behind the writer");
    }

    private MemoryBookie bookie(String name) {
        return cluster.bookie(new BookieId(name));
    }

    private List<String> obstacles(String name) {
        return check(name).obstacles().stream()
                .map(each -> "%s %d: %s".formatted(each.consequence(), each.ledgers(), each.cause()))
                .toList();
    }

    private Verdict check(String name) {
        SimNode node = cluster.world.node("operator");
        RepairAccess access = cluster.world.await(RepairAccess.open(
                ClientConfig.DEFAULT,
                ClientNode.CLUSTER,
                node.metaStore(),
                node.transport(),
                node.loop("check"),
                node.entropy()));
        return cluster.world.await(StopCheck.run(access, new BookieId(name), examined -> {}));
    }
}
