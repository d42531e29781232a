package io.daybook.proxy.service;

import io.daybook.proxy.owned.OtherProxies;
import io.daybook.stream.StreamException;
import java.time.Duration;

/**
 * The limits on requests, for all protocols.
 *
 * <p>If a request asks for more records than the maximum, the number is silently reduced. This is safe, because every
 * response says where to continue. Any other value that is out of range is rejected with Invalid, because the client
 * could not detect a silent change.
 */
public final class ServiceLimits {
    /** The largest request, after decompression. */
    public static final int REQUEST_BYTES_MAX = 8 << 20;

    /** The timeout of a request other than a session. The time that a read may wait for records is added to it. */
    public static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);

    /** The maximum number of names in one page of a list. */
    public static final int NAMES_MAX = 1_000;

    /** The maximum number of records in one page. */
    public static final int RECORDS_MAX = 10_000;

    /**
     * The size limit for the record content of a page. The record that reaches the limit is the last one in the page.
     */
    public static final int PAGE_BYTES_MAX = 4 << 20;

    /** The equivalent of {@link #PAGE_BYTES_MAX} for the pages of a {@link LiveReader}. */
    public static final int LIVE_PAGE_BYTES_MAX = 256 << 10;

    /** The longest time that a read can wait for its first record. */
    public static final Duration WAIT_MAX = Duration.ofMinutes(5);

    /** A {@link LiveReader} returns an empty page after this long without records. */
    public static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);

    /** An adapter stops reading from an append session that has this many requests in flight. */
    public static final int SESSION_APPENDS_MAX = 16;

    /** An adapter stops reading from an append session that has this many bytes in flight. */
    public static final long SESSION_BYTES_MAX = 8 << 20;

    /** An adapter stops reading from a cursor session that has this many commits in flight. */
    public static final int SESSION_COMMITS_MAX = 10_000;

    /** The maximum number of times that a request can be forwarded. */
    public static final int HOPS_MAX = OtherProxies.HOPS_MAX;

    private ServiceLimits() {}

    /**
     * Returns the time limit of a read that waits up to {@code wait} for records.
     *
     * @throws StreamException.Invalid if {@code wait} is out of range
     */
    public static Duration readTimeout(Duration wait) {
        return REQUEST_TIMEOUT.plus(checkWait(wait));
    }

    static Duration checkWait(Duration wait) {
        if (wait.isNegative() || wait.compareTo(WAIT_MAX) > 0) {
            throw new StreamException.Invalid(
                    "the time to wait must be 0 to %d ms, not %d".formatted(WAIT_MAX.toMillis(), wait.toMillis()));
        }
        return wait;
    }

    static int records(long limit) {
        if (limit < 1) {
            throw new StreamException.Invalid("limit must be at least 1, not %d".formatted(limit));
        }
        return (int) Math.min(limit, RECORDS_MAX);
    }

    static int names(long limit) {
        if (limit < 1 || limit > NAMES_MAX) {
            throw new StreamException.Invalid("limit must be 1 to %d, not %d".formatted(NAMES_MAX, limit));
        }
        return (int) limit;
    }
}
