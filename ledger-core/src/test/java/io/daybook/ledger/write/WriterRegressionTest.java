package io.daybook.ledger.write;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.write.AppendHarness.id;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.client.FakeBookies;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.RegressionCheck;
import io.daybook.sim.SimNode;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for known classes of writer bugs. Each scenario must pass with the real code, and fail with the
 * corresponding bug planted.
 */
final class WriterRegressionTest {

    /** A writer, the entries that its bookies store, and the metadata that readers would use. */
    private static final class Scenario {
        final AppendHarness writer;
        private final Map<Long, TreeSet<String>> copies = new LinkedHashMap<>();
        private LedgerMetadata committedMetadata;
        private int committed;

        Scenario() {
            writer = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3").spare("b4", "b5", "b6");
            committedMetadata = writer.created;
        }

        /** Lets the bookie store and acknowledge the entry, if it was sent to that bookie. */
        void stores(String bookie, long entry) {
            if (writer.sentTo(bookie).contains("e" + entry)) {
                copies.computeIfAbsent(entry, none -> new TreeSet<>()).add(bookie);
                writer.ok(bookie, entry);
                checkCopies();
            }
        }

        /** Lets the writer's pending metadata writes succeed. */
        void commits() {
            while (committed < writer.writes.size()) {
                committed = writer.writes.size();
                committedMetadata = writer.lastWrite();
                writer.commit();
                checkCopies();
            }
        }

        /** Checks that every acknowledged entry has its copies on the bookies that the metadata lists (I7). */
        private void checkCopies() {
            for (String entryLabel : writer.acknowledged) {
                long entry = Long.parseLong(entryLabel.substring(1));
                Fragment fragment = committedMetadata.fragments().stream()
                        .filter(each -> each.firstEntry() <= entry)
                        .reduce((first, second) -> second)
                        .orElseThrow();
                assertThat(copies.getOrDefault(entry, new TreeSet<>()).stream()
                                .filter(bookie -> fragment.bookies().contains(id(bookie))))
                        .as("acknowledged copies of entry %d on %s", entry, fragment)
                        .hasSizeGreaterThanOrEqualTo(
                                committedMetadata.replication().ackQuorum());
            }
        }
    }

    /**
     * RG-06: A bookie that failed after the ack quorum was replaced only in memory, and the metadata still listed it.
     * Planted bug: a new ensemble is used before it is committed (R46a).
     */
    @Test
    void rg06CommitsReplacementBeforeSendingToIt() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, FailureAfterTheAckQuorum.class))
                .passesWith("")
                .failsWith("R46a is violated", "LIST_BEFORE_COMMIT", "acknowledged copies of entry 1");
    }

    static final class FailureAfterTheAckQuorum implements Runnable {
        @Override
        public void run() {
            Scenario scenario = new Scenario();
            scenario.writer.append();
            scenario.stores("b2", 0);
            scenario.stores("b3", 0);
            // The first bookie fails after the ack quorum was reached.
            scenario.writer.failAdd("b1", 0);
            scenario.writer.append();
            scenario.stores("b4", 1);
            scenario.stores("b2", 1);
            scenario.commits();
            // Then a second bookie fails.
            scenario.writer.failAdd("b3", 1);
            scenario.commits();
            scenario.stores("b4", 1);
            scenario.stores("b5", 1);

            assertThat(scenario.writer.acknowledged).containsExactly("e0", "e1");
            assertThat(scenario.committedMetadata.fragments())
                    .containsExactly(new Fragment(0, ids("b1", "b2", "b3")), new Fragment(1, ids("b4", "b2", "b5")));
        }
    }

    /**
     * RG-07: Two bookies failed simultaneously, and later appends were acknowledged with too few copies. Planted bug:
     * the acknowledgements of a replaced bookie are kept (R46).
     */
    @Test
    void rg07KeepsAckQuorumAfterTwoSimultaneousFailures() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, TwoSimultaneousFailures.class))
                .passesWith("")
                .failsWith("R46 step 6 is violated", "KEEPS_ACKS", "acknowledged copies of entry 1");
    }

    static final class TwoSimultaneousFailures implements Runnable {
        @Override
        public void run() {
            Scenario scenario = new Scenario();
            scenario.writer.append();
            scenario.writer.append();
            scenario.stores("b1", 1);
            scenario.stores("b2", 1);
            scenario.writer.failAdd("b1", 0);
            scenario.writer.failAdd("b2", 0);
            scenario.commits();
            scenario.stores("b4", 0);
            scenario.stores("b5", 0);
            scenario.stores("b4", 1);
            scenario.stores("b5", 1);

            assertThat(scenario.writer.acknowledged).containsExactly("e0", "e1");
        }
    }

    /**
     * RG-08: A failed compare-and-set left the writer stuck in an ensemble change. Planted bug: a change that lost a
     * race is not retried (R10).
     */
    @Test
    void rg08RetriesEnsembleChangeAfterVersionConflict() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, LostRace.class))
                .passesWith("")
                .failsWith("R10 is violated", "GIVES_UP_AFTER_A_LOST_RACE", "acknowledged after the change");
    }

    static final class LostRace implements Runnable {
        @Override
        public void run() {
            Scenario scenario = new Scenario();
            scenario.writer.append();
            scenario.stores("b2", 0);
            scenario.stores("b3", 0);
            scenario.writer.append();
            scenario.writer.failAdd("b1", 1);
            // Only the version differs.
            scenario.writer.protocol.onConflict(scenario.writer.created, 3);
            scenario.commits();
            scenario.stores("b2", 1);
            scenario.stores("b4", 1);
            assertThat(scenario.writer.acknowledged)
                    .as("acknowledged after the change")
                    .containsExactly("e0", "e1");

            scenario.writer.append();
            // A second change shows that the first left no state behind.
            scenario.writer.failAdd("b2", 2);
            scenario.commits();
            scenario.stores("b4", 2);
            scenario.stores("b5", 2);
            assertThat(scenario.writer.acknowledged).endsWith("e2");
        }
    }

    // ---- through the whole client

    /**
     * RG-11: Completions ran on several threads concurrently, and an append never completed. Injected fault: responses
     * arrive on a loop other than the writer's.
     */
    @Test
    void rg11CompletesAppendsOnlyOnWritersLoop() {
        RegressionCheck.<Boolean>of(confined -> {
                    ClientWorld cluster = new ClientWorld(11, 4);
                    cluster.world.tolerate(bug -> !confined);
                    SimNode node = cluster.world.node("c");
                    Loops loops = node.loops("db", 2);
                    Loop elsewhere = node.loop("elsewhere");
                    LedgerClient client =
                            cluster.client(ClientConfig.DEFAULT, node, loops, loop -> confined ? loop : elsewhere);
                    LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
                    List<Boolean> onItsLoop = new ArrayList<>();
                    for (int i = 0; i < 8; i++) {
                        Loop caller = loops.all().get(i % 2);
                        caller.execute(() -> writer.append(payload("x"))
                                .whenComplete((entry, failure) -> onItsLoop.add(
                                        failure == null && writer.loop().inLoop())));
                        if (i == 4) {
                            // Also cover the completions during an ensemble change.
                            cluster.kill("b1");
                        }
                    }
                    cluster.world.runUntil(() -> onItsLoop.size() == 8, Duration.ofMinutes(1));

                    assertThat(onItsLoop)
                            .as("completed on the writer's loop")
                            .hasSize(8)
                            .containsOnly(true);
                    client.close();
                    cluster.world.runFor(Duration.ofMinutes(1));
                })
                .passesWith(true)
                .failsWith("responses arrive on another loop", false, "completed on the writer's loop");
    }

    /**
     * RG-13: A ledger with deferred sync was closed without a force, and ended up empty. Injected fault: bookies report
     * a successful force without syncing.
     */
    @Test
    void rg13ForcesDeferredSyncEntriesOnClose() {
        RegressionCheck.<Boolean>of(bookiesSync -> {
                    ClientWorld cluster = new ClientWorld(13, 4);
                    for (int i = 1; i <= 4; i++) {
                        cluster.bookies.fake("b" + i).forceSkipsSync = !bookiesSync;
                    }
                    LedgerClient client = cluster.client("c");
                    LedgerWriter writer =
                            cluster.world.await(client.create(LedgerOptions.DEFAULT.withDeferredSync(true)));
                    for (int i = 0; i < 10; i++) {
                        cluster.world.await(writer.append(payload("entry " + i)));
                    }
                    assertThat(cluster.world.await(writer.close()).lastEntry())
                            .as("the end of the ledger")
                            .isEqualTo(9);
                    cluster.bookies.fakes.values().forEach(FakeBookies.Fake::crash);

                    assertThat(cluster.bookies.fakes.values().stream()
                                    .mapToInt(
                                            fake -> fake.ledger(writer.ledger().value())
                                                    .entries
                                                    .size())
                                    .sum())
                            .as("copies after the crash")
                            .isGreaterThanOrEqualTo(20);
                    LedgerReader reader = cluster.world.await(client.open(writer.ledger(), OpenOptions.DEFAULT));
                    cluster.world.await(reader.read(0, 9)).close();
                    reader.close();
                    client.close();
                    cluster.world.runFor(Duration.ofMinutes(1));
                })
                .passesWith(true)
                .failsWith("bookies do not sync when they are asked to", false, "copies after the crash");
    }

    /** An application's strategy for retrying a failed append. */
    private interface Retry {
        void retryAppend(ClientWorld cluster, LedgerWriter writer, String text);
    }

    /**
     * RG-15: After an append had failed, another entry received its id. The faulty strategy reuses the id for the next
     * payload.
     */
    @Test
    void rg15NeverReusesIdOfFailedAppend() {
        RegressionCheck.<Retry>of(retry -> {
                    ClientWorld cluster = new ClientWorld(15, 3);
                    LedgerWriter writer =
                            cluster.world.await(cluster.client("w").create(LedgerOptions.DEFAULT));
                    cluster.world.await(writer.append(payload("first")));
                    List<BookieId> members = writer.metadata().lastFragment().bookies();
                    cluster.bookies.fake(members.get(1)).down = true;
                    cluster.bookies.fake(members.get(2)).down = true;
                    assertThat(outcome(cluster, writer.append(payload("second"))))
                            .isEqualTo(Outcome.UNKNOWN);
                    cluster.bookies.fake(members.get(1)).down = false;
                    cluster.bookies.fake(members.get(2)).down = false;

                    retry.retryAppend(cluster, writer, "third");
                    assertReplicasAgree(cluster, writer);
                    LedgerReader reader = cluster.world.await(
                            cluster.client("r").openAndRecover(writer.ledger(), OpenOptions.DEFAULT));

                    assertReplicasAgree(cluster, writer);
                    assertThat(reader.lastAddConfirmed()).isBetween(0L, 1L);
                    reader.close();
                })
                .passesWith((cluster, writer, text) -> assertThat(outcome(cluster, writer.append(payload(text))))
                        .isEqualTo(Outcome.NOT_APPLIED))
                .failsWith(
                        "the retry reuses the failed append's entry id",
                        (cluster, writer, text) -> {
                            for (BookieId member :
                                    writer.metadata().lastFragment().bookies().subList(1, 3)) {
                                sendAddWithReusedEntryId(cluster, writer, member, text);
                            }
                            cluster.world.runFor(Duration.ofSeconds(1));
                        },
                        "contents of entry 1");
    }

    private static void assertReplicasAgree(ClientWorld cluster, LedgerWriter writer) {
        for (long entry = 0; entry <= 1; entry++) {
            TreeSet<String> texts = new TreeSet<>();
            for (FakeBookies.Fake fake : cluster.bookies.fakes.values()) {
                byte[] copy = fake.ledger(writer.ledger().value()).entries.get(entry);
                if (copy != null) {
                    texts.add(new String(copy, 36, copy.length - 36, StandardCharsets.UTF_8));
                }
            }
            assertThat(texts).as("contents of entry %d", entry).hasSize(1);
        }
    }

    private static void sendAddWithReusedEntryId(
            ClientWorld cluster, LedgerWriter writer, BookieId member, String text) {
        EntryDigest digest = EntryDigest.of(DigestType.CRC32C, Password.EMPTY);
        var add = new Request.Add(
                Tag.V2,
                writer.ledger().value(),
                1,
                LedgerKeys.masterKey(Password.EMPTY),
                digest.pack(writer.ledger().value(), 1, 0, 10, payload(text), ByteBufAllocator.DEFAULT),
                false,
                false);
        Futures.whenDone(
                cluster.bookies.of(writer.loop()).call(member, add, Response.Add.class, Duration.ofSeconds(1)),
                writer.loop(),
                (response, failure) -> {});
    }

    private static Outcome outcome(ClientWorld cluster, CompletableFuture<Long> append) {
        cluster.world.runUntil(append::isDone, Duration.ofMinutes(1));
        List<Outcome> found = new ArrayList<>();
        append.whenComplete((entry, failure) -> {
            if (Futures.cause(failure) instanceof LedgerException reported) {
                found.add(reported.outcome());
            }
        });
        assertThat(found).as("LedgerExceptions").hasSize(1);
        return found.get(0);
    }
}
