package io.daybook.proxy.ends;

import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.StreamEpochs.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Decides from the bookies' reports whether a silent proxy may be beyond a network partition, where it has the metadata
 * store and bookies. Otherwise it hangs, or has lost the metadata store too.
 *
 * <p>Thread safety: confined to the main loop, except for {@link #mayBeIsolated}.
 */
final class IsolationCheck {
    /** A bookie can miss a survey. */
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

    /** Notes that no proxy is silent during an outage. */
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
        boolean suspected = bookies.bookies() - reachable.size() >= Math.min(USUAL_ACK_QUORUM, reachable.size())
                || (noticed && reachable.contains(Connection.CONNECTED))
                || (!anyProxyResponds && reachable.stream().allMatch(Connection.UNKNOWN::equals));
        consecutive = suspected ? consecutive + 1 : 0;
        isolated = consecutive >= SURVEYS_MIN;
    }
}
