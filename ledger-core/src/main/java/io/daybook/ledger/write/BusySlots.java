package io.daybook.ledger.write;

import java.time.Duration;

/**
 * Tracks exponential backoff for bookies that respond BUSY. A slot's backoff doubles with each retry, until the bookie
 * accepts an add or the retries are exhausted and it counts as failed. Not thread-safe.
 */
public final class BusySlots {
    /** The number of consecutive retries before a slot counts as failed. Their backoffs add up to about 640 ms. */
    private static final int ROUNDS_MAX = 7;

    private static final Duration PAUSE = Duration.ofMillis(5);

    // Retries per slot since its last successful add.
    private final int[] rounds;
    private final boolean[] pausing;
    // Whether any slot has ever backed off. Saves an array write per ack in the common case.
    private boolean patient;

    public BusySlots(int slots) {
        this.rounds = new int[slots];
        this.pausing = new boolean[slots];
    }

    /** Returns whether a backoff is running for the slot. It also covers adds that the slot refuses in the meantime. */
    public boolean pausing(int slot) {
        return pausing[slot];
    }

    public boolean outOfPatience(int slot) {
        return rounds[slot] == ROUNDS_MAX;
    }

    /** Starts a backoff and returns its length in nanoseconds. */
    public long pauseNanos(int slot) {
        pausing[slot] = true;
        patient = true;
        return PAUSE.toNanos() << rounds[slot]++;
    }

    public void pauseOver(int slot) {
        pausing[slot] = false;
    }

    /** Resets the retry count after a successful add. */
    public void accepted(int slot) {
        if (patient) {
            rounds[slot] = 0;
        }
    }

    /** Clears the slot's state, because its bookie was replaced. */
    public void reset(int slot) {
        rounds[slot] = 0;
        pausing[slot] = false;
    }

    /** Clears the state of the slots in a bit mask. */
    void resetAll(long slots) {
        for (int slot = 0; slot < rounds.length; slot++) {
            if ((slots & 1L << slot) != 0) {
                reset(slot);
            }
        }
    }
}
