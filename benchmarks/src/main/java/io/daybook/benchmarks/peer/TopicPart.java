package io.daybook.benchmarks.peer;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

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
    /** Consumes that backlog from the disk. */
    REPLAY_COLD,
    /** Consumes a backlog of random records. */
    CATCH_UP,
    /** Consumes that backlog from the disk. */
    CATCH_UP_COLD,
    /** Delivers each record of one producer to 100 consumers. */
    FOLLOWERS,
    /** Sends one record at a time. */
    LATENCY,
    /** Commits offsets. */
    COMMIT;

    /** Returns the loads that run unless others are selected. The cold ones do not work on every machine. */
    public static List<TopicPart> defaults() {
        return Stream.of(values()).filter(part -> !part.isCold()).toList();
    }

    /** Returns whether the servers' files are evicted from the page cache before each pass. */
    public boolean isCold() {
        return this == REPLAY_COLD || this == CATCH_UP_COLD;
    }

    /** Returns the name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
