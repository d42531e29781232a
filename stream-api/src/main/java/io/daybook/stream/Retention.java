package io.daybook.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;

/**
 * The limits on the records that a stream keeps. The oldest records are deleted once either limit allows it. Sizes
 * count the stored, compressed bytes of one copy.
 *
 * @param ageMax records are kept for at least this long, unless {@code sizeMax} deletes them; zero for no limit
 * @param sizeMax at least this much of the newest records is kept, unless they expire; zero for no limit
 * @param unread whether records that a kept cursor has not read are exempt from these limits
 * @param unreadSizeMax the size limit that still applies to such records; zero for no limit
 */
public record Retention(Duration ageMax, DataSize sizeMax, boolean unread, DataSize unreadSizeMax) {

    private static final Duration LONGEST = Duration.ofDays(36_500);

    /** Everything stays until it is truncated. */
    public static final Retention FOREVER = new Retention(Duration.ZERO, DataSize.bytes(0), false, DataSize.bytes(0));

    public Retention {
        Objects.requireNonNull(ageMax, "a retention needs an age, if Duration.ZERO for no limit");
        Objects.requireNonNull(sizeMax, "a retention needs a size, if 0 bytes for no limit");
        Objects.requireNonNull(unreadSizeMax, "a retention needs a size for unread records, if 0 bytes for no limit");
        Check.argument(
                !ageMax.isNegative() && ageMax.compareTo(LONGEST) <= 0,
                "records cannot be kept for %s: give 0 (no limit) to 100 years",
                ageMax);
    }

    /** Keeps records for {@code age}. */
    public static Retention of(Duration age) {
        return FOREVER.withAgeMax(age);
    }

    /** Keeps the newest records, at least {@code size} of them as stored. */
    public static Retention of(DataSize size) {
        return FOREVER.withSizeMax(size);
    }

    public Retention withAgeMax(Duration next) {
        return new Retention(next, sizeMax, unread, unreadSizeMax);
    }

    public Retention withSizeMax(DataSize next) {
        return new Retention(ageMax, next, unread, unreadSizeMax);
    }

    /** Also keeps records that a cursor has not read, up to a total size of {@code next}; zero for no limit. */
    public Retention withUnread(DataSize next) {
        return new Retention(ageMax, sizeMax, true, next);
    }

    /** Returns whether there is an age or size limit. */
    public boolean limited() {
        return !ageMax.isZero() || sizeMax.bytes() > 0;
    }
}
