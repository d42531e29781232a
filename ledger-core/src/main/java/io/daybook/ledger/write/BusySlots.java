package io.daybook.ledger.write;

import java.time.Duration;

/**
 * Tracks exponential backoff for bookies that respond BUSY. A slot's backoff doubles with each retry, until the bookie
 * accepts an add or the retries are exhausted and it counts as failed. Not thread-safe.
 */
public final class BusySlots {
    /** The number of consecutive retries before a slot counts as failed. Their backoffs add up to about 640 ms. */
    private static final int RETRIES_MAX = 7;

    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(5);

    // Retries per slot since its last successful add.
    private final int[] retries;
    private final boolean[] backingOff;
    // Whether any slot has ever backed off. Saves an array write per ack in the common case.
    private boolean anyRetries;

    public BusySlots(int slots) {
        this.retries = new int[slots];
        this.backingOff = new boolean[slots];
    }

    /** Returns whether a backoff is running for the slot. It also covers adds that the slot refuses in the meantime. */
    public boolean backingOff(int slot) {
        return backingOff[slot];
    }

    public boolean retriesExhausted(int slot) {
        return retries[slot] == RETRIES_MAX;
    }

    /** Starts a backoff and returns its length in nanoseconds. */
    public long startBackoff(int slot) {
        backingOff[slot] = true;
        anyRetries = true;
        return INITIAL_BACKOFF.toNanos() << retries[slot]++;
    }

    public void endBackoff(int slot) {
        backingOff[slot] = false;
    }

    /** Resets the retry count after a successful add. */
    public void accepted(int slot) {
        if (anyRetries) {
            retries[slot] = 0;
        }
    }

    /** Clears the slot's state, because its bookie was replaced. */
    public void reset(int slot) {
        retries[slot] = 0;
        backingOff[slot] = false;
    }

    /** Clears the state of the slots in a bit mask. */
    void resetAll(long slots) {
        for (int slot = 0; slot < retries.length; slot++) {
            if ((slots & 1L << slot) != 0) {
                reset(slot);
            }
        }
    }
}
