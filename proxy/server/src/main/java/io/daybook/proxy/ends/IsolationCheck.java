package io.daybook.proxy.ends;

import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.StreamEpochs.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Decides, while this proxy lacks the metadata store, whether a peer that ignores pings may be on the other side of a
 * network partition and still reach the store and bookies. Otherwise the peer is assumed to hang, or to lack the store
 * too. The evidence comes from surveys, which ask all bookies for their connection state.
 *
 * <p>Thread safety: confined to the main loop, except for {@link #mayBeIsolated}.
 */
final class IsolationCheck {
    /** How many consecutive surveys must suggest a partition, because a healthy bookie can miss one. */
    private static final int SURVEYS_MIN = 3;

    private static final int USUAL_ACK_QUORUM = 2;

    private OptionalLong startNanos = OptionalLong.empty();
    private int consecutive;
    private volatile boolean isolated;

    boolean mayBeIsolated() {
        return isolated;
    }

    /** Notes that the outage has ended. */
    void reset() {
        startNanos = OptionalLong.empty();
        consecutive = 0;
        isolated = false;
    }

    /** Clears the suspicion because no peer is silent, but keeps the start time of the outage. */
    void onProxiesResponded(long nowNanos) {
        long start = startNanos.orElse(nowNanos);
        reset();
        startNanos = OptionalLong.of(start);
    }

    /** @param ownTimeout this proxy's session timeout, which applies if no connected bookie reports its own */
    void onSurvey(StreamEpochs.Survey bookies, boolean anyProxyResponds, Duration ownTimeout, long nowNanos) {
        Duration sessionTimeout = Objects.requireNonNullElse(bookies.sessionTimeout(), ownTimeout);
        startNanos = OptionalLong.of(startNanos.orElse(nowNanos));
        boolean noticed = nowNanos - startNanos.getAsLong() >= sessionTimeout.toNanos();
        List<Connection> reachable = bookies.reachable();
        // Signs of a partition: two bookies, or half of them, are unreachable; a bookie still has the store after its
        // session timeout; or no peer responds, and no bookie reports its connection.
        boolean suspected = bookies.bookies() - reachable.size() >= Math.min(USUAL_ACK_QUORUM, reachable.size())
                || (noticed && reachable.contains(Connection.CONNECTED))
                || (!anyProxyResponds && reachable.stream().allMatch(Connection.UNKNOWN::equals));
        consecutive = suspected ? consecutive + 1 : 0;
        isolated = consecutive >= SURVEYS_MIN;
    }
}
