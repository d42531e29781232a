package io.daybook.bookie.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.DurableLog.Kind;
import io.daybook.sim.SimDisk.CrashOutcome;
import io.daybook.suite.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Injects a power failure at every step of a journal's life cycle, with every possible outcome for unsynced data. */
class JournalCrashTest {
    // Enough steps to open the journal, fill several files, checkpoint and recycle.
    private static final int STEPS = 700;

    /**
     * Appends to two ledgers from two loops, with checkpoints in between, until the power fails after {@code steps}.
     */
    private static void appendUntilPowerFailure(JournalNode bookie, int steps, CrashOutcome outcome, int firstEntry) {
        bookie.start();
        int entry = firstEntry;
        for (int step = 0; step < steps; step++) {
            if (bookie.journal != null && step % 3 == 0) {
                bookie.append(1, entry);
                bookie.append(Kind.ENTRY, 2, entry, bookie.node.loop("other"));
                entry++;
            }
            if (bookie.journal != null && step % 90 == 89) {
                bookie.checkpoint();
            }
            bookie.world.step();
        }
        bookie.node.disk().nextCrash(outcome);
        bookie.powerFailure();
    }

    private static void crashTwice(long seed, int first, int second, CrashOutcome outcome) {
        var bookie = new JournalNode(seed, JournalNode.small());

        appendUntilPowerFailure(bookie, first, outcome, 0);
        Replayed afterFirst = bookie.replay();
        bookie.checkReplay(bookie.records.seen);
        appendUntilPowerFailure(bookie, second, outcome, 10_000);
        Replayed afterSecond = bookie.replay();
        bookie.checkReplay(bookie.records.seen);
        bookie.started();
        bookie.append(1, 20_000);
        bookie.world.runUntilIdle();

        assertThat(afterFirst).as("seed %s first %s %s", seed, first, outcome).isInstanceOf(Replayed.Clean.class);
        assertThat(afterSecond)
                .as("seed %s second %s %s", seed, second, outcome)
                .isInstanceOf(Replayed.Clean.class);
        assertThat(bookie.acknowledged).contains(new JournalRecords.Key(Kind.ENTRY, 1, 20_000));
        assertThat(bookie.stops).isEmpty();
    }

    @Test
    @Tag("extended")
    void losesNothingAcknowledgedWhereverThePowerFails() {
        CrashOutcome[] outcomes = CrashOutcome.values();
        for (int step = 1; step <= STEPS; step++) {
            crashTwice(step, step, (step * 37) % STEPS + 1, outcomes[step % outcomes.length]);
        }
    }

    @Tag("soak")
    @Test
    void losesNothingAcknowledgedInALongSearch() {
        Soak.repeat("JournalCrashTest", 3, seed -> {
            for (int step = 1; step <= STEPS; step += 2) {
                for (CrashOutcome outcome : CrashOutcome.values()) {
                    crashTwice(seed * 1_000L, step, Math.floorMod(step * 37L + seed, STEPS) + 1, outcome);
                }
            }
        });
    }
}
