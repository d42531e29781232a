package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.RegressionCheck;
import io.daybook.sim.Scenario;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.ScenarioResult;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimRunner;
import io.daybook.sim.SimWorld;
import io.daybook.sim.WithoutLeakDetection;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Regression tests for failures that involve clients and several bookies. They run the production classes in a
 * simulated cluster.
 */
@ExtendWith(WithoutLeakDetection.class)
final class LedgerRegressionTest {
    private static final Replication THREE_BOOKIES = new Replication(3, 3, 2);

    /**
     * RG-02: a recovery trusted a bookie that had lost its data when the bookie reported that a ledger had no further
     * entries. The planted bug reports missing entries of a suspect ledger as absent (R81).
     */
    @Test
    void rg02RecoveryIgnoresAbsenceReportedByBookieThatLostData() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, RecoveryAfterWipe.class))
                .passesWith("")
                .failsWith("R81 is violated", "ABSENT_WHILE_SUSPECT", "the acknowledged entries");
    }

    /**
     * RG-34: a bookie that restarted with an empty disk under its old id was counted as a replica. With the planted
     * bug, a bookie that has lost data marks no ledgers as suspect (R79).
     */
    @Test
    void rg34DoesNotCountWipedBookieAsReplica() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, RecoveryAfterWipe.class))
                .passesWith("")
                .failsWith("R79 is violated", "NO_DOUBTS_AFTER_LOSS", "the acknowledged entries");
    }

    /**
     * Only b1 and b2 acknowledge the entries, because b3 is unreachable. Then the writer dies, b1 restarts with an
     * empty disk under its old id, b2 is down for a while, and the ledger is recovered.
     */
    static final class RecoveryAfterWipe implements Runnable {
        private static final int ENTRIES = 3;

        private final SimWorld world;
        private final LedgerPlan plan;
        private final LedgerChecker checker;
        private final List<MemoryBookie> bookies = new ArrayList<>();

        RecoveryAfterWipe() {
            world = new SimWorld(2);
            plan = plan(world.random("plan"));
            checker = new LedgerChecker(world, ClientNode.CLUSTER.root(), false);
        }

        @Override
        public void run() {
            start();
            LedgerId ledger = write();
            world.node("writer").crash();
            bookies.get(0).loseData(0);
            bookies.get(0).node().restart();
            bookies.get(1).crash();
            world.network().healAll();
            world.runFor(Duration.ofSeconds(1));

            CompletableFuture<LedgerReader> earlyRecovery = recover("r1", ledger);
            world.runUntil(earlyRecovery::isDone, Duration.ofMinutes(1));
            if (earlyRecovery.isDone() && !earlyRecovery.isCompletedExceptionally()) {
                assertHasAcknowledgedEntries(world.await(earlyRecovery));
            }
            bookies.get(1).node().restart();
            world.runFor(Duration.ofSeconds(1));
            assertHasAcknowledgedEntries(world.await(recover("r2", ledger)));
        }

        private static void assertHasAcknowledgedEntries(LedgerReader reader) {
            assertThat(reader.lastAddConfirmed()).as("the acknowledged entries").isGreaterThanOrEqualTo(ENTRIES - 1);
        }

        private void start() {
            SimNode admin = world.node("admin");
            ClusterLayout layout = world.await(
                    ClusterLayout.init(admin.metaStore(), ClientNode.CLUSTER, admin.entropy(), admin.loop("main")));
            for (int i = 1; i <= 3; i++) {
                MemoryBookie bookie = new MemoryBookie(world.node("b" + i), layout, plan, 100_000, checker);
                bookies.add(bookie);
                bookie.start();
            }
            world.runFor(Duration.ofSeconds(1));
        }

        private LedgerId write() {
            LedgerClient client = world.await(client("writer").open());
            LedgerWriter writer = world.await(client.create(LedgerOptions.DEFAULT.withReplication(THREE_BOOKIES)));
            world.network().cut("writer", "b3");
            for (int i = 0; i < ENTRIES; i++) {
                world.await(writer.append(Unpooled.buffer().writeLong(i)));
            }
            return writer.ledger();
        }

        private CompletableFuture<LedgerReader> recover(String name, LedgerId ledger) {
            return world.await(client(name).open()).openAndRecover(ledger, OpenOptions.DEFAULT);
        }

        private ClientNode client(String name) {
            return new ClientNode(world.node(name), ClientConfig.DEFAULT, plan, checker);
        }

        /** Draws a plan in which the bookies behave like Daybook's. The other parameters do not matter here. */
        private static LedgerPlan plan(SimRandom random) {
            LedgerPlan plan = LedgerPlan.draw(random);
            while (plan.deferredSync() || !plan.durableFences()) {
                plan = LedgerPlan.draw(random);
            }
            return plan;
        }
    }

    /**
     * RG-09: overlapping ensemble changes made the metadata list other bookies than those that were written to. One
     * planted bug uses a new ensemble before it is committed (R46a), and the other keeps the acknowledgements of a
     * replaced bookie (R46 step 6). The scenario checks I5 and I7 throughout each run.
     */
    @Test
    @Tag("extended")
    void rg09KeepsMetadataConsistentWithWrittenBookies() {
        RegressionCheck.<String>of(LedgerRegressionTest::runManySeeds)
                .passesWith("takeover")
                .failsWith("R46a is violated", "takeover!LIST_BEFORE_COMMIT", "the metadata and the bookies disagree")
                .failsWith("R46 step 6 is violated", "takeover!KEEPS_ACKS", "I7 is broken");
    }

    private static void runManySeeds(String name) {
        Scenario scenario = SimRunner.scenario(name);
        for (long seed = 1_001; seed <= 1_250; seed++) {
            ScenarioResult result = scenario.run(seed, new Options(0, false));
            if (!result.passed()) {
                throw new AssertionError(
                        "the metadata and the bookies disagree for seed %d: %s".formatted(seed, result.failure()),
                        result.failure());
            }
        }
    }
}
