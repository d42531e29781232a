package io.daybook.base.seam;

import io.daybook.base.Internal;

/**
 * The process a component runs in.
 *
 * @hidden
 */
@Internal
public interface Host {

    /** A number that differs at each start of the process (R107). */
    long bootId();

    /** How many files the component may have open, connections included; the same number each time. */
    default long filesMax() {
        return Long.MAX_VALUE;
    }

    /** Ends the process with {@code status} because going on would be unsafe; {@code reason} is logged first. May return. */
    void exit(int status, String reason);
}
