package io.daybook.proxy.owned;

import java.time.Duration;

/**
 * How long a proxy keeps streams, and how fast it lets them grow.
 *
 * @param idleRelease after so long without an append a stream is given back
 * @param streamRate bytes a second for each stream, 0 for any
 * @param totalRate bytes a second for all of them, 0 for any
 * @param callerRate bytes a second for each caller, 0 for any
 */
public record Limits(Duration idleRelease, long streamRate, long totalRate, long callerRate) {

    /** Without a limit for callers. */
    public Limits(Duration idleRelease, long streamRate, long totalRate) {
        this(idleRelease, streamRate, totalRate, 0);
    }

    boolean areSet() {
        return streamRate > 0 || totalRate > 0 || callerRate > 0;
    }

    /** No limit but that of time. */
    public static Limits idle(Duration release) {
        return new Limits(release, 0, 0);
    }
}
