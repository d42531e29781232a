package io.daybook.ledger.placement;

import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A set of bookies that failed recently and are avoided for a limited time (R46). A bookie that fails again soon after
 * its quarantine expires is quarantined for twice as long, up to a maximum.
 *
 * <p>The set holds at most {@link #MEMBERS_MAX} bookies, and evicts the one whose quarantine ends first. Thread-safe,
 * because the loops of a client share one quarantine.
 */
public final class Quarantine {
    static final int MEMBERS_MAX = 1024;
    // The maximum length of a stored reason, in characters.
    private static final int REASON_MAX = 200;

    private final Clock clock;
    private final long initialNanos;
    private final long longestNanos;
    private final Map<BookieId, Period> members = new TreeMap<>();

    /** Creates a quarantine with a fixed duration. A duration of zero disables it. */
    public Quarantine(Clock clock, Duration duration) {
        this(clock, duration, duration);
    }

    /** Creates a quarantine that lasts {@code duration} at first, and up to {@code longest} after repeated failures. */
    public Quarantine(Clock clock, Duration duration, Duration longest) {
        this.clock = clock;
        this.initialNanos = duration.toNanos();
        this.longestNanos = longest.toNanos();
    }

    /**
     * Quarantines {@code bookie}, or restarts its quarantine. {@code why} appears in messages that explain a placement.
     */
    public synchronized void add(BookieId bookie, String why) {
        long now = clock.nanos();
        members.values().removeIf(period -> period.canBeForgotten(now));
        Period last = members.get(bookie);
        long duration = last == null
                ? initialNanos
                : last.expired(now) ? Math.min(2 * last.nanos(), longestNanos) : last.nanos();
        if (last == null && members.size() >= MEMBERS_MAX) {
            evictSoonestExpiring(now);
        }
        String reason = why.length() <= REASON_MAX ? why : why.substring(0, REASON_MAX) + "…";
        members.put(bookie, new Period(now, duration, reason));
    }

    /** Ends the quarantine of {@code bookie}, and forgets its failures. */
    public synchronized void release(BookieId bookie) {
        members.remove(bookie);
    }

    /** Returns whether {@code bookie} is quarantined now. */
    public synchronized boolean contains(BookieId bookie) {
        Period period = members.get(bookie);
        return period != null && !period.expired(clock.nanos());
    }

    /**
     * Returns a new map of the currently quarantined bookies and their reasons, in the form that
     * {@link PlacementPolicy} expects.
     */
    public synchronized Map<BookieId, String> reasons() {
        long now = clock.nanos();
        members.values().removeIf(period -> period.canBeForgotten(now));
        Map<BookieId, String> reasons = new TreeMap<>();
        members.forEach((bookie, period) -> {
            if (!period.expired(now)) {
                reasons.put(
                        bookie,
                        "was quarantined %d s ago (%s)"
                                .formatted(TimeUnit.NANOSECONDS.toSeconds(now - period.since()), period.why()));
            }
        });
        return reasons;
    }

    private void evictSoonestExpiring(long now) {
        BookieId first = null;
        long least = Long.MAX_VALUE;
        for (Map.Entry<BookieId, Period> member : members.entrySet()) {
            long left = member.getValue().since() + member.getValue().nanos() - now;
            if (first == null || left < least) {
                first = member.getKey();
                least = left;
            }
        }
        members.keySet().remove(first);
    }

    /** One quarantine period. It is remembered for twice its duration, so that a repeated failure can be recognized. */
    private record Period(long since, long nanos, String why) {
        boolean expired(long now) {
            return now - since >= nanos;
        }

        boolean canBeForgotten(long now) {
            return now - since >= 2 * nanos;
        }
    }
}
