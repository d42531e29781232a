package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Limits how many partitions of one connection catch up concurrently. Each of them needs a private reader and a buffer,
 * so a consumer of many partitions would otherwise exhaust the proxy's memory budgets. Partitions get their turns in
 * the order in which they asked.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class CatchUpTurns {
    // Long enough to amortize the opening of a reader.
    private static final long TURN_NANOS = 200_000_000;

    private final Clock clock;
    private final IntSupplier turnsMax;
    // The holders of turns, with the times at which their turns began.
    private final Map<Holder, Long> holders = new LinkedHashMap<>();
    private final Set<Holder> waiting = new LinkedHashSet<>();

    /** A partition that needs a turn. */
    interface Holder {
        /** Reports that the turn which {@link #take} refused has begun. */
        void onTurn();
    }

    /** @param turnsMax supplies the current limit, which is at least 1 */
    CatchUpTurns(Clock clock, IntSupplier turnsMax) {
        this.turnsMax = turnsMax;
        this.clock = clock;
    }

    /** Returns whether {@code holder} has a turn. If not, it is queued for one. */
    boolean take(Holder holder) {
        if (holders.containsKey(holder)) {
            return true;
        }
        if (waiting.isEmpty() && holders.size() < turnsMax.getAsInt()) {
            holders.put(holder, clock.nanos());
            return true;
        }
        waiting.add(holder);
        return false;
    }

    /** Returns whether {@code holder} has had its turn for long enough, while other partitions are waiting. */
    boolean isOver(Holder holder) {
        return lastsLonger(holder, TURN_NANOS);
    }

    /** Returns whether {@code holder} has had its turn for more than {@code nanos}, while others are waiting. */
    boolean lastsLonger(Holder holder, long nanos) {
        Long began = waiting.isEmpty() ? null : holders.get(holder);
        return began != null && clock.nanos() - began > nanos;
    }

    boolean isHolder(Holder holder) {
        return holders.containsKey(holder);
    }

    boolean isWaiting(Holder holder) {
        return waiting.contains(holder);
    }

    boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    /** Ends the turn of {@code holder}, or its wait for one. */
    void leave(Holder holder) {
        waiting.remove(holder);
        holders.remove(holder);
        while (!waiting.isEmpty() && holders.size() < turnsMax.getAsInt()) {
            Holder next = waiting.iterator().next();
            waiting.remove(next);
            holders.put(next, clock.nanos());
            next.onTurn();
        }
    }

    /** Ends all turns and waits without starting new turns. */
    void clear() {
        waiting.clear();
        holders.clear();
    }
}
