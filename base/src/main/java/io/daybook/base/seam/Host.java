package io.daybook.base.seam;

import io.daybook.base.Internal;

/**
 * The operating system process in which a component runs.
 *
 * @hidden
 */
@Internal
public interface Host {

    /** Returns an id that is different for each start of the process (R107). */
    long bootId();

    /**
     * Returns the number of file descriptors, including sockets, that the component may use. The value never changes.
     */
    default long filesMax() {
        return Long.MAX_VALUE;
    }

    /**
     * Logs {@code reason} and terminates the process, because continuing would be unsafe. This method may return, for
     * example if the component is embedded or simulated.
     */
    void exit(int status, String reason);
}
