package io.daybook.ledger.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Password;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.Ensemble;
import io.daybook.ledger.session.LacAnnouncer;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the small classes that support the writer's state machine. */
final class WriterPartsTest {

    @Test
    void theWindowCountsQueuedAndInFlightEntries() {
        WriterProgress progress = new WriterProgress(3, 100);
        progress.inFlight(1, 60);
        assertThat(progress.reserve(40)).isTrue();
        // The byte limit is reached.
        assertThat(progress.reserve(1)).isFalse();
        assertThat(progress.admits(0)).isTrue();
        assertThat(progress.reserve(0)).isTrue();
        // The entry limit is reached.
        assertThat(progress.reserve(0)).isFalse();
        assertThat(progress.full()).isTrue();

        progress.release(40);
        progress.release(0);

        assertThat(progress.queued()).isZero();
        assertThat(progress.hasHeadroom()).isTrue();
    }

    @Test
    void countsDequeuedEntryOnce() {
        WriterProgress progress = new WriterProgress(2, 100);
        assertThat(progress.reserve(40)).isTrue();

        progress.dequeued(40, 1, 40);

        assertThat(progress.queued()).isZero();
        assertThat(progress).hasToString("1 of 2 entries, 40 of 100 bytes");
        assertThat(progress.reserve(60)).isTrue();
        assertThat(progress.full()).isTrue();
        progress.dequeued(60, 2, 100);
        assertThat(progress.full()).isTrue();
        progress.inFlight(0, 0);
        assertThat(progress).hasToString("0 of 2 entries, 0 of 100 bytes");
    }

    /** An entry that the loop dequeues while other threads are appending must not be counted twice. */
    @Test
    void refusesNoAppendSpuriouslyWhileLoopDequeues() throws Exception {
        int entries = 200_000;
        WriterProgress progress = new WriterProgress(entries, entries);
        try (ThreadLoop caller = ThreadLoop.start("caller", SystemClock.INSTANCE)) {
            CompletableFuture<Integer> refused = new CompletableFuture<>();
            caller.execute(() -> {
                int no = 0;
                for (int i = 0; i < entries; i++) {
                    no += progress.reserve(1) ? 0 : 1;
                }
                refused.complete(no);
            });
            long inFlight = 0;
            while (!refused.isDone() || progress.queued() > 0) {
                if (progress.queued() > 0) {
                    inFlight++;
                    progress.dequeued(1, inFlight, inFlight);
                }
            }

            assertThat(refused.get()).isZero();
            assertThat(inFlight).isEqualTo(entries);
        }
    }

    @Test
    void admitsOversizedEntryIntoEmptyWindow() {
        WriterProgress progress = new WriterProgress(3, 100);

        assertThat(progress.admits(500)).isTrue();
        assertThat(progress.reserve(500)).isTrue();
        progress.release(500);
        progress.inFlight(1, 1);
        assertThat(progress.admits(500)).isFalse();
    }

    @Test
    void theWritableListenerRunsWhenTheRefusedEntryFits() {
        ClientWorld cluster = new ClientWorld(5, 3);
        ConfigTree tree =
                ConfigTree.builder("f").value("client.window-size", "16KiB", 1).build();
        LedgerClient client = cluster.client("c", ClientConfig.from(tree.section("client")));
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        String entry = "x".repeat(4600);
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        writer.onWritable(() -> {
            if (appends.size() < 1000) {
                appends.add(writer.append(ClientWorld.payload(entry)));
            }
        });

        for (int i = 0; i < 4; i++) {
            appends.add(writer.append(ClientWorld.payload(entry)));
        }
        assertThat(appends.get(3)).isCompletedExceptionally();
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(appends).hasSize(5);
        assertThat(appends.get(4)).isCompletedWithValue(3L);
        client.close();
    }

    @Test
    void sendsLacImmediatelyWhenIdleWithinRateLimit() {
        SimWorld world = new SimWorld(5);
        SimLoop loop = world.node("n").loop("db");
        List<Long> announced = new ArrayList<>();
        LacAnnouncer announcer = new LacAnnouncer(loop, new LacAnnouncer.RateLimiter(loop), announced::add);

        loop.enter(() -> announcer.update(0, false));
        assertThat(announced).isEmpty();
        loop.enter(() -> announcer.update(1, true));
        loop.enter(() -> announcer.update(2, true));
        loop.enter(() -> announcer.update(3, true));
        assertThat(announced).containsExactly(1L);
        world.runFor(Duration.ofNanos(300_000));

        assertThat(announced).containsExactly(1L, 3L);
        loop.enter(() -> announcer.update(4, false));
        world.runFor(Duration.ofSeconds(1));
        announcer.announceNow();
        assertThat(announced).containsExactly(1L, 3L, 4L);
        announcer.stop();
        loop.enter(() -> announcer.update(5, true));
        assertThat(announced).hasSize(3);
    }

    @Test
    void noExplicitLacIsSentIfAnEntryOfTheSamePassCarriesIt() {
        SimWorld world = new SimWorld(5);
        SimLoop loop = world.node("n").loop("db");
        List<Long> announced = new ArrayList<>();
        LacAnnouncer announcer = new LacAnnouncer(loop, new LacAnnouncer.RateLimiter(loop), announced::add);

        loop.enter(() -> {
            announcer.update(1, true);
            // The callback of the confirmed entry appends the next one.
            announcer.update(1, false);
        });
        world.runFor(Duration.ofSeconds(1));
        assertThat(announced).isEmpty();
        loop.enter(() -> announcer.update(2, true));
        assertThat(announced).containsExactly(2L);
    }

    @Test
    void defersLacWhenManyWritersBecomeIdleTogether() {
        SimWorld world = new SimWorld(6);
        SimLoop loop = world.node("n").loop("db");
        LacAnnouncer.RateLimiter pace = new LacAnnouncer.RateLimiter(loop);
        List<String> announced = new ArrayList<>();
        List<LacAnnouncer> writers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            String name = "w" + i;
            writers.add(new LacAnnouncer(loop, pace, lac -> announced.add(name + ":" + lac)));
        }

        loop.enter(() -> writers.forEach(writer -> writer.update(7, true)));
        assertThat(announced).hasSize(LacAnnouncer.RateLimiter.IMMEDIATE_PER_PERIOD);
        loop.enter(() -> {
            // These writers have sent an entry that carries LAC 7.
            writers.subList(0, 90).forEach(writer -> writer.update(7, false));
            writers.get(99).update(8, true);
        });
        world.runFor(Duration.ofMillis(2));

        assertThat(announced)
                .hasSize(LacAnnouncer.RateLimiter.IMMEDIATE_PER_PERIOD + 10)
                .contains("w90:7", "w98:7", "w99:8");
        // The burst is over.
        loop.enter(() -> writers.get(50).update(8, true));
        assertThat(announced).endsWith("w50:8");
    }

    @Test
    void hintsOfOneSlotAreMergedAndBoundedInNumber() {
        List<BookieId> bookies = List.of(new BookieId("b0"), new BookieId("b1"), new BookieId("b2"));
        LedgerMetadata record =
                LedgerMetadata.open(Replication.DEFAULT, DigestType.CRC32C, Password.EMPTY, bookies, 0, 1, Map.of());
        MissingCopies missing = new MissingCopies(new Ensemble(Replication.DEFAULT, bookies), () -> record);
        missing.missed(5, 1 << 1);
        missing.missed(6, 1 << 2);
        missing.missed(8, 1 << 1);
        missing.missed(100, 1 << 1);
        assertThat(missing.hints())
                .containsExactlyInAnyOrder(
                        new RepairHint(0, 1, bookies.get(1), 5, 8),
                        new RepairHint(0, 2, bookies.get(2), 6, 6),
                        new RepairHint(0, 1, bookies.get(1), 100, 100));

        for (int i = 0; i < 1000; i++) {
            missing.missed(1000 + i * 10, 1 << 1);
        }

        assertThat(missing.hints()).hasSizeLessThanOrEqualTo(256);
        assertThat(missing.hints()).anyMatch(hint -> hint.lastEntry() == 1000 + 999 * 10);
    }

    @Test
    void keepsLatestDecisionsAndCountsDroppedOnes() {
        DecisionTrace trace = new DecisionTrace(new LedgerId(7));
        for (int i = 1; i <= 300; i++) {
            trace.note("decision %s", i);
        }

        assertThat(trace.decisions()).hasSize(256).startsWith("decision 45").endsWith("decision 300");
        assertThat(trace.toString()).contains("44 earlier decisions").contains("45. decision 45");
    }

    @Test
    void keepsTheCauseOfARepeatedDecision() {
        DecisionTrace trace = new DecisionTrace(new LedgerId(7));
        trace.note("b1 is too far behind");
        for (int retry = 0; retry < 300; retry++) {
            trace.note("no replacement for %s", "b1");
        }

        assertThat(trace.decisions()).containsExactly("b1 is too far behind", "no replacement for b1");
    }
}
