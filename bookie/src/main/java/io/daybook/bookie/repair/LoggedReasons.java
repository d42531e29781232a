package io.daybook.bookie.repair;

import java.util.Set;
import java.util.TreeSet;

/**
 * Remembers which reasons for blocked repairs have been logged. Thousands of ledgers may be blocked for the same
 * reason, and one log line is enough.
 *
 * <p>Thread safety: confined to one loop.
 */
final class LoggedReasons {
    static final int MAX = 100;

    private final Set<String> logged = new TreeSet<>();

    /** Records {@code reason}, and returns true if it has not been logged yet. */
    boolean isNew(String reason) {
        if (logged.size() == MAX) {
            logged.clear();
        }
        return logged.add(reason);
    }

    /** Forgets all reasons, so that each is logged again the next time it occurs. */
    void clear() {
        logged.clear();
    }
}
