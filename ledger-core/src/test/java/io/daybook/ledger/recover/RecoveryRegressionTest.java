package io.daybook.ledger.recover;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.protocol.Status;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.RegressionCheck;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for known classes of recovery bugs. Each scenario must pass with the real code, and fail with the
 * corresponding bug planted.
 */
final class RecoveryRegressionTest {

    // ---- RG-03: A recovery started before the last fragment because it had seen a stale LAC, and wrote fragments out
    // of order.

    /**
     * RG-03. Planted bug: the recovery starts at the highest LAC that it has seen, even if that is before the last
     * fragment (R48).
     */
    @Test
    void rg03NeverStartsBeforeLastFragmentDespiteStaleLac() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, StaleLac.class))
                .passesWith("")
                .failsWith("R48 step 4 is violated", "STARTS_BELOW", "a fragment at 0 would start below 5");
    }

    /**
     * Entries 0 to 4 are on b1, b2 and b3, and entry 5 is on b2 and b3. None of them carries a LAC. The replacement
     * bookie b4 then fails.
     */
    static final class StaleLac implements Runnable {
        @Override
        public void run() {
            List<BookieId> members = ids("b4", "b2", "b3");
            LedgerMetadata record = RecoveryHarness.open(Replication.DEFAULT, "b1", "b2", "b3")
                    .withLastFragment(new Fragment(5, members));
            RecoveryHarness r = new RecoveryHarness();
            r.spares.addAll(ids("b6"));
            r.start(record);
            r.fencedEmpty(0);
            r.fenced(1, 5, -1);
            r.fenced(2, 5, -1);
            int read = 0;
            int added = 0;
            while (read < r.reads.size() || added < r.adds.size()) {
                for (; read < r.reads.size(); read++) {
                    String[] asked = r.reads.get(read).split(" e");
                    int slot = members.indexOf(new BookieId(asked[0]));
                    long entry = Long.parseLong(asked[1]);
                    if (slot == 0) {
                        r.readFailed(slot, entry, Status.IO_ERROR);
                    } else if (entry <= 5) {
                        r.found(slot, entry, -1);
                    } else {
                        r.absent(slot, entry);
                    }
                }
                for (; added < r.adds.size(); added++) {
                    RecoveryHarness.Add add = r.adds.get(added);
                    if (add.bookie().value().equals("b4")) {
                        r.failWriteBack("b4", add.entry());
                    } else {
                        r.ok(add.bookie().value(), add.entry());
                    }
                }
                if (read == r.reads.size() && added == r.adds.size()) {
                    Arrays.stream(LedgerRecovery.TimerKind.values()).forEach(r::pauseOver);
                }
            }

            assertThat(r.adds)
                    .as("entries that are written again")
                    .extracting(RecoveryHarness.Add::entry)
                    .containsOnly(5L);
            assertThat(r.lastWrite())
                    .isEqualTo(record.withState(LedgerState.IN_RECOVERY)
                            .withLastFragment(new Fragment(5, ids("b6", "b2", "b3")))
                            .withClosed(5, 60, CloseReason.RECOVERED));
        }
    }

    // ---- RG-04: One permanently lost bookie blocked every recovery of its ledgers.

    /** RG-04. Planted bug: the recovery waits until every bookie is fenced, instead of a covering set (R12). */
    @Test
    void rg04RecoversDespitePermanentlyLostBookie() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, PermanentlyLostBookie.class))
                .passesWith("")
                .failsWith("all bookies must be fenced", "WAITS_FOR_ALL_FENCES", "recovery without one bookie");
    }

    static final class PermanentlyLostBookie implements Runnable {
        @Override
        public void run() {
            ClientWorld cluster = new ClientWorld(4, 3);
            LedgerWriter writer = cluster.world.await(cluster.client("w").create(LedgerOptions.DEFAULT));
            for (int i = 0; i < 20; i++) {
                cluster.world.await(writer.append(payload("entry " + i)));
            }
            cluster.kill("b2");

            CompletableFuture<LedgerReader> recovered =
                    cluster.client("r").openAndRecover(writer.ledger(), OpenOptions.DEFAULT);
            cluster.world.runUntil(recovered::isDone, Duration.ofMinutes(1));

            assertThat(recovered).as("recovery without one bookie").isCompleted();
            assertThat(cluster.world.await(recovered).lastAddConfirmed()).isEqualTo(19);
        }
    }

    // ---- RG-14: A close, a recovery and a deletion of one ledger raced, and one overwrote the result of another.

    /** An operation that ends a ledger. */
    private enum End {
        CLOSE,
        RECOVER,
        DELETE
    }

    /** RG-14. Planted bugs: the writer or a recovery closes the ledger regardless of its current metadata (R9, R6). */
    @Test
    @Tag("extended")
    void rg14TwoConcurrentClosesNeverOverwriteEachOther() {
        RegressionCheck.<String>of(bug -> PlantedProgram.play(bug, AllPairsOfEnds.class))
                .passesWith("")
                .failsWith("R9 is violated", "CLOSES_OVER_RECOVERY", "written again after the end")
                .failsWith("R6 is violated", "SEALS_BLINDLY", "written again after the end");
    }

    static final class AllPairsOfEnds implements Runnable {
        @Override
        public void run() {
            for (End first : End.values()) {
                for (End second : End.values()) {
                    for (int lag = 0; lag < 12; lag++) {
                        new TwoEnds(first, second, lag * 100_000L).play();
                    }
                }
            }
        }
    }

    /** Two clients end the same ledger, the second slightly later. */
    private static final class TwoEnds {
        private final ClientWorld cluster = new ClientWorld(14, 3);
        private final LedgerClient writing;
        private final LedgerClient other;
        private final LedgerWriter writer;
        private final String path;
        private final End first;
        private final End second;
        private final long lagNanos;
        private @Nullable Node end;
        private boolean gone;

        TwoEnds(End first, End second, long lagNanos) {
            this.first = first;
            this.second = second;
            this.lagNanos = lagNanos;
            writing = cluster.client("w");
            other = cluster.client("o");
            writer = cluster.world.await(writing.create(LedgerOptions.DEFAULT));
            path = ClientWorld.URI.root() + LedgerTree.HIERARCHICAL.path(writer.ledger());
            for (int i = 0; i < 3; i++) {
                cluster.world.await(writer.append(payload("entry " + i)));
            }
        }

        void play() {
            cluster.world.observe(world -> checkFinalState());
            CompletableFuture<?> one = start(first, writing);
            cluster.world.runFor(Duration.ofNanos(lagNanos));
            CompletableFuture<?> two = start(second, other);
            cluster.world.runUntil(() -> one.isDone() && two.isDone(), Duration.ofMinutes(2));
            cluster.world.runFor(Duration.ofSeconds(1));

            for (CompletableFuture<?> each : List.of(one, two)) {
                assertThat(each)
                        .as("%s and %s, %d ns later", first, second, lagNanos)
                        .isDone();
                each.whenComplete((value, failure) -> assertThat(
                                failure == null || Futures.cause(failure) instanceof LedgerException)
                        .as("typed outcomes, but not %s", failure)
                        .isTrue());
            }
            if (first == End.DELETE || second == End.DELETE) {
                assertThat(cluster.world.metadata().node(path)).isNull();
            } else {
                assertThat(record(cluster.world.metadata().node(path)).lastEntry())
                        .isEqualTo(2);
            }
        }

        private CompletableFuture<?> start(End how, LedgerClient client) {
            return switch (how) {
                case CLOSE -> writer.close();
                case RECOVER -> client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT);
                case DELETE -> client.delete(writer.ledger(), OpenOptions.DEFAULT);
            };
        }

        /** Checks that the metadata does not change once the ledger is closed or deleted. */
        private void checkFinalState() {
            Node now = cluster.world.metadata().node(path);
            if (now == null) {
                gone = true;
                return;
            }
            if (gone || end != null && end.version() != now.version()) {
                throw new AssertionError(
                        "written again after the end: %s and %s, %d ns later".formatted(first, second, lagNanos));
            }
            if (end == null && record(now).closed()) {
                end = now;
            }
        }

        private static LedgerMetadata record(@Nullable Node node) {
            assertThat(node).as("the ledger's record").isNotNull();
            return LedgerMetadataFormat.decode(node.data(), node.createdMillis());
        }
    }
}
