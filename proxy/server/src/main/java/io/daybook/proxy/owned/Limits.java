package io.daybook.proxy.owned;

import java.time.Duration;

/**
 * The idle timeout and the append rate limits of a proxy. All rates are in bytes per second, and 0 means unlimited.
 *
 * @param idleRelease the time without an append after which the proxy releases a stream
 * @param streamRate the limit for each stream
 * @param totalRate the limit for all streams together
 * @param callerRate the limit for each caller
 */
public record Limits(Duration idleRelease, long streamRate, long totalRate, long callerRate) {

    /** Creates limits without a rate limit per caller. */
    public Limits(Duration idleRelease, long streamRate, long totalRate) {
        this(idleRelease, streamRate, totalRate, 0);
    }

    /** Returns limits with the given idle timeout and without rate limits. */
    public static Limits idle(Duration release) {
        return new Limits(release, 0, 0);
    }
}
