package io.daybook.cli.support;

/**
 * Tells the user when deleted data frees its disk space. The delays are settings of the janitor and of the bookies,
 * which a command cannot read, so the notes give their names and defaults.
 */
public final class SpaceNotes {
    private static final String NOW = "to free it now, run 'daybook cluster free-space'";

    private static final String JANITOR_DELAYS =
            "after client.stream.read-grace (default 5min), or client.stream.fenced-delete-delay (default 1h) for a segment that its writer did not close";

    /** The note for a deleted stream. */
    public static final String DELETED_STREAM = "its space is freed %s; %s".formatted(JANITOR_DELAYS, NOW);

    /** The note for a truncated stream. */
    public static final String TRUNCATED_STREAM =
            "the space of whole segments is freed %s; %s".formatted(JANITOR_DELAYS, NOW);

    /** The note for a deleted ledger. */
    public static final String DELETED_LEDGER =
            "its space is freed or becomes reusable within bookie.gc.wait (default 10min; 10s on a nearly full disk); "
                    + NOW;

    private SpaceNotes() {}
}
