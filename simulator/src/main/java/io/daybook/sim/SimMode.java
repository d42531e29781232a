package io.daybook.sim;

/** The strategy with which a run varies the order of events. */
public enum SimMode {
    /** All loops and links draw their delays from the same distributions. */
    UNIFORM,
    /** Some directed links and some nodes are 10 to 100 times slower for the whole run. */
    SLOW_LINKS,
    /**
     * Each loop has a random priority, which changes several times during a run. Tasks wait longer on a loop with a
     * lower priority.
     */
    PRIORITY
}
