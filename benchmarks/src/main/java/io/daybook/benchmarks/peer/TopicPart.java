package io.daybook.benchmarks.peer;

import java.util.Locale;

/** The groups of loads that Kafka's client can run, in the order in which they run. */
public enum TopicPart {
    /** Produces random records of 100 B. */
    SMALL,
    /** Produces random records of 1 KiB. */
    LARGE,
    /** Produces keyed JSON with LZ4. */
    JSON,
    /** Consumes a backlog of such JSON. */
    REPLAY,
    /** Consumes a backlog of random records. */
    CATCH_UP,
    /** Delivers each record of one producer to 100 consumers. */
    FOLLOWERS,
    /** Sends one record at a time. */
    LATENCY,
    /** Commits offsets. */
    COMMIT;

    /** Returns the name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
