package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.ledger.LedgerRegistry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The state of one of a bookie's event loops: its ledgers, its connections with their shared byte budget, and the
 * queues to the other loops. Confined to that loop.
 */
final class ServerLoop {
    /**
     * The minimum idle time before a connection can be evicted. Shorter gaps are normal between requests, and closing a
     * connection then could lose a request in transit.
     */
    private static final long IDLE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    private final Loop loop;
    private final LedgerRegistry ledgers;
    private final long bytesMax;
    private final ServerMetrics metrics;
    // Indexed by the number of the receiving loop.
    private final List<CrossLoopQueue> queues = new ArrayList<>();
    // The sessions that wait for the byte budget.
    private final LinkedHashSet<Session> waiting = new LinkedHashSet<>();
    private final Set<Session> sessions = new LinkedHashSet<>();
    private final Runnable invalidateNow = () -> nowCached = false;
    private final int number;

    private long bytes;
    // The number of waiting long polls. Their charges are included in the bytes in flight.
    private int polls;
    private long nowNanos;
    private boolean nowCached;

    ServerLoop(int number, Loop loop, LedgerRegistry ledgers, long bytesMax, ServerMetrics metrics) {
        this.number = number;
        this.loop = loop;
        this.ledgers = ledgers;
        this.bytesMax = bytesMax;
        this.metrics = metrics;
    }

    /** Creates the queues to all loops. Called once all of them exist. */
    void connect(List<ServerLoop> all) {
        all.forEach(other -> queues.add(new CrossLoopQueue(loop, other.loop)));
    }

    /** Returns the index of this loop among the bookie's serving loops. */
    int number() {
        return number;
    }

    Loop loop() {
        return loop;
    }

    LedgerRegistry ledgers() {
        return ledgers;
    }

    ServerMetrics metrics() {
        return metrics;
    }

    CrossLoopQueue queueTo(ServerLoop other) {
        return queues.get(other.number);
    }

    /**
     * Returns whether the byte budget admits another request. If not, {@code session} is resumed when bytes have been
     * released.
     */
    boolean admits(Session session) {
        if (bytes < bytesMax) {
            return true;
        }
        waiting.add(session);
        return false;
    }

    /**
     * Returns whether another long poll may wait. Polls get at most a quarter of the budget, so that they cannot starve
     * other requests.
     */
    boolean admitsPoll() {
        return (long) polls * ServerLimits.POLL_BYTES < bytesMax / 4;
    }

    void polls(int change) {
        polls += change;
    }

    void charge(long charge) {
        bytes += charge;
        metrics.pending.set(bytes);
    }

    void release(long charge) {
        bytes -= charge;
        metrics.pending.set(bytes);
        if (bytes < bytesMax && !waiting.isEmpty()) {
            List<Session> resumable = List.copyOf(waiting);
            waiting.clear();
            resumable.forEach(Session::resumeSoon);
        }
    }

    /** Returns the bytes in flight on this loop's connections. */
    long bytes() {
        return bytes;
    }

    void opened(Session session) {
        sessions.add(session);
        metrics.connections.set(sessions.size());
    }

    void closed(Session session) {
        sessions.remove(session);
        metrics.connections.set(sessions.size());
    }

    /** Removes and returns the session that has been idle longest, or returns null if none is idle. */
    @Nullable
    Session takeLongestIdle() {
        Session longest = null;
        for (Session session : sessions) {
            if (session.idle()
                    && now() - session.lastActivityNanos() >= IDLE_NANOS_MIN
                    && (longest == null || session.lastActivityNanos() - longest.lastActivityNanos() < 0)) {
                longest = session;
            }
        }
        if (longest != null) {
            sessions.remove(longest);
        }
        return longest;
    }

    /** Returns the time in nanoseconds. The clock is read only once per pass of the loop. */
    long now() {
        if (!nowCached) {
            nowNanos = loop.clock().nanos();
            nowCached = true;
            loop.afterPass(invalidateNow);
        }
        return nowNanos;
    }
}
