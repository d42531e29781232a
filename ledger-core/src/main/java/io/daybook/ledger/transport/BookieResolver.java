package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;

/** Looks up the current address and capabilities of a bookie. */
@FunctionalInterface
public interface BookieResolver {

    /**
     * Resolves the address of {@code bookie}. The promise completes on {@code loop}, and fails if the bookie is not
     * registered.
     */
    Promise<HostPort> resolve(BookieId bookie, Loop loop);

    /**
     * Returns the largest frame that {@code bookie} accepts, in bytes including the length prefix, or
     * {@code Long.MAX_VALUE} if unknown. A larger frame makes the bookie close the connection.
     */
    default long frameBytesMax(BookieId bookie) {
        return Long.MAX_VALUE;
    }

    /** Returns whether {@code bookie} accepts only connections that use TLS from the first byte. */
    default boolean requiresTls(BookieId bookie) {
        return false;
    }

    /**
     * Returns whether {@code bookie} accepts several adds in one frame. Apache BookKeeper bookies would close the
     * connection.
     */
    default boolean supportsGroupAdd(BookieId bookie) {
        return false;
    }
}
