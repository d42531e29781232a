package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.protocol.Status;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.RegressionCheck;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for known kinds of bookie incidents. Each scenario must pass with the real code, and fail when the
 * original mistake is reintroduced.
 */
final class BookieRegressionTest {
    private static final long SEED = 17;

    private static LedgerBench bench(long seed) {
        return LedgerBench.withFacts(seed, LedgerBench.OPEN_HERE);
    }

    /**
     * RG-16: A read from a damaged log returned "no such entry", so recovery truncated the ledger there. The planted
     * bug reports an unreadable entry as absent (R27).
     */
    @Test
    void rg16NeverReportsDamagedEntryAsAbsent() {
        RegressionCheck.<String>of(planted -> PlantedProgram.play(planted, DamagedEntry.class))
                .passesWith("")
                .failsWith("R27 is violated", "DAMAGED_IS_ABSENT", "responses for a damaged entry");
    }

    static final class DamagedEntry implements Runnable {
        @Override
        public void run() {
            LedgerBench bench = bench(SEED);
            for (long entry = 0; entry < 3; entry++) {
                bench.add(7, entry, "a");
            }
            bench.settle();
            // Damage an entry that is not cached.
            bench.store.damage(7, 2, "checksum");

            LedgerBench.RecordedRead plain = bench.read(7, 2);
            LedgerBench.Fence fence = bench.fence(7, 2, LedgerBench.KEY);
            LedgerBench.RecordedRead whole = bench.read(7, 0);
            bench.settle();

            assertThat(List.of(plain.status, fence.look.status))
                    .as("responses for a damaged entry")
                    .doesNotContain(Status.OK, Status.NO_SUCH_ENTRY, Status.NO_SUCH_LEDGER);
            assertThat(whole.status).isEqualTo(Status.OK);
        }
    }

    /**
     * RG-30: A fence and an add locked two different objects for the same ledger. The planted bug checks the fence in
     * one task and applies the add in a later one (R15).
     */
    @Test
    void rg30NeverAcknowledgesAddThatFencingReadMissed() {
        RegressionCheck.<String>of(planted -> PlantedProgram.play(planted, RacingFence.class))
                .passesWith("")
                .failsWith("R15 is violated", "EFFECT_AFTER_CHECK", "the fencing read of an acknowledged entry");
    }

    static final class RacingFence implements Runnable {
        @Override
        public void run() {
            for (int race = 0; race < 60; race++) {
                LedgerBench bench = bench(SEED + race);
                bench.add(7, 0, "a");
                bench.settle();
                LedgerBench.RecordedAdd add = null;
                if (race % 2 == 0) {
                    add = bench.add(7, 1, "b");
                }
                bench.evictIdle();
                LedgerBench.Fence fence = bench.fence(7, 1, LedgerBench.KEY);
                bench.evictIdle();
                if (add == null) {
                    bench.world.runFor(Duration.ofNanos(race * 997L));
                    bench.evictIdle();
                    add = bench.add(7, 1, "b");
                }
                bench.settle();

                assertThat(fence.durable).isEqualTo(Status.OK);
                assertThat(add.status == Status.OK ? fence.look.status : Status.OK)
                        .as("the fencing read of an acknowledged entry, race %d", race)
                        .isEqualTo(Status.OK);
                LedgerBench.RecordedAdd late = bench.add(7, 2, "c");
                bench.settle();
                assertThat(late.status).isEqualTo(Status.FENCED);
            }
        }
    }

    /**
     * RG-31: A fence was lost in a restart, or when its ledger was evicted from memory. The planted bug keeps fences
     * only in memory (R24).
     */
    @Test
    void rg31KeepsFenceAfterEvictionAndRestart() {
        RegressionCheck.<String>of(planted -> PlantedProgram.play(planted, RestartedFence.class))
                .passesWith("")
                .failsWith("R24 is violated", "FENCE_IN_MEMORY", "a late add in life 1");
    }

    static final class RestartedFence implements Runnable {
        @Override
        public void run() {
            LedgerBench bench = bench(SEED);
            bench.add(7, 0, "a");
            LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
            bench.settle();
            assertThat(fence.durable).isEqualTo(Status.OK);
            for (int life = 0; life < 3; life++) {
                bench.evictIdle();
                LedgerBench.RecordedAdd late = bench.add(7, 1, "b");
                bench.settle();
                assertThat(late.status).as("a late add in life %d", life).isEqualTo(Status.FENCED);
                bench.crashAndRestart();
            }
        }
    }

    /**
     * RG-32: Fencing did not require the ledger's key. The failing variant disables the metadata lookup, so that the
     * bookie accepts the first key it sees, as Apache BookKeeper's bookies do (R65a).
     */
    @Test
    void rg32RejectsFenceWithWrongKeyForKnownAndUnknownLedgers() {
        RegressionCheck.<Boolean>of(checked -> {
                    LedgerBench bench =
                            checked ? LedgerBench.withFacts(SEED, LedgerBench.OPEN_HERE) : new LedgerBench(SEED);
                    bench.add(8, 0, "a");
                    bench.settle();
                    LedgerBench.Fence known = bench.fence(8, -1, LedgerBench.OTHER_KEY);
                    LedgerBench.Fence unknown = bench.fence(7, -1, LedgerBench.OTHER_KEY);
                    bench.settle();
                    LedgerBench.RecordedAdd writer = bench.add(8, 1, "b");
                    LedgerBench.RecordedAdd first = bench.add(7, 0, "a");
                    bench.settle();

                    assertThat(known.refused).isEqualTo(Status.UNAUTHORIZED);
                    assertThat(writer.status).isEqualTo(Status.OK);
                    assertThat(unknown.refused)
                            .as("a fence with a wrong key on an unknown ledger")
                            .isEqualTo(Status.UNAUTHORIZED);
                    assertThat(first.status).isEqualTo(Status.OK);
                })
                .passesWith(true)
                .failsWith("the key is not checked on first access", false, "a fence with a wrong key");
    }

    /** A way of handling the deletion of a ledger on a bookie. */
    private interface Deletion {
        void on(LedgerBench bench);
    }

    /**
     * RG-33: A late writer recreated a fenced and deleted ledger, and could write to it. The failing variant keeps no
     * tombstone (R65). Metadata lookups are disabled, to show that the tombstone alone is sufficient.
     */
    @Test
    void rg33RejectsAddsToFencedAndDeletedLedger() {
        RegressionCheck.<Deletion>of(deletion -> {
                    LedgerBench bench = new LedgerBench(SEED);
                    bench.add(7, 0, "a");
                    LedgerBench.Fence fence = bench.fence(7, -1, LedgerBench.KEY);
                    bench.settle();
                    assertThat(fence.durable).isEqualTo(Status.OK);

                    deletion.on(bench);
                    for (int life = 0; life < 2; life++) {
                        bench.evictIdle();
                        LedgerBench.RecordedAdd late = bench.add(7, 1, "b");
                        LedgerBench.RecordedAdd recovery = bench.recoveryAdd(7, 1, "b");
                        bench.settle();
                        assertThat(List.of(late.status, recovery.status))
                                .as("late adds to a deleted ledger in life %d", life)
                                .containsOnly(Status.FENCED);
                        bench.crashAndRestart();
                    }
                })
                .passesWith(bench -> {
                    LedgerBench.Outcome markedDeleted = new LedgerBench.Outcome();
                    bench.loop.enter(() -> bench.registry.ledger(7).markDeleted(markedDeleted));
                    bench.settle();
                    assertThat(markedDeleted.status).isEqualTo(Status.OK);
                })
                .failsWith(
                        "a deleted ledger is forgotten",
                        bench -> {
                            bench.evictIdle();
                            bench.store.remove(7, bench.loop);
                        },
                        "late adds to a deleted ledger in life 0");
    }
}
