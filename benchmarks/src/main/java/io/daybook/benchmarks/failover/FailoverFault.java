package io.daybook.benchmarks.failover;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A fault of the failover benchmark. Its arguments are the longest acceptable pauses in seconds, first for Daybook's
 * clients and then for Kafka clients; null means no target.
 */
public enum FailoverFault {
    /** No fault, which shows the pauses that the load and the machine cause. */
    NONE(null, null),
    /** SIGKILL of a proxy. */
    KILL(1.5, 3.0),
    /** SIGKILL of a proxy, and an immediate restart. */
    KILL_RESTART(1.5, 3.0),
    /** SIGSTOP of a proxy, until the clients have resumed. */
    HANG(3.5, 9.0),
    /** SIGTERM of a proxy. */
    TERM(1.0, 2.5),
    /** SIGKILL of a bookie. */
    BOOKIE_KILL(1.0, 1.0),
    /** SIGSTOP of a bookie, for longer than its session timeout. */
    BOOKIE_HANG(1.0, 1.0),
    /** A graceful restart of each bookie, as soon as the previous one is ready. */
    BOOKIE_ROLL(1.5, 1.5),
    /** SIGSTOP of a proxy and a bookie. */
    HANG_WITH_BOOKIE(3.5, 9.0),
    /** SIGKILL of ZooKeeper, and a restart after the outage. */
    ZOOKEEPER_DOWN(1.5, 1.5),
    /** SIGSTOP of a proxy for 1 s. */
    PAUSE(null, null),
    /** SIGSTOP of all proxies for 4 s. */
    PAUSE_ALL(null, null),
    /** SIGSTOP of a proxy, a bookie and the leader of a ZooKeeper ensemble. */
    HANG_WITH_LEADER(8.0, 12.0),
    /** SIGKILL of a proxy that owns many streams. */
    KILL_MANY(5.0, null);

    private final @Nullable Double targetSeconds;
    private final @Nullable Double kafkaTargetSeconds;

    FailoverFault(@Nullable Double targetSeconds, @Nullable Double kafkaTargetSeconds) {
        this.targetSeconds = targetSeconds;
        this.kafkaTargetSeconds = kafkaTargetSeconds;
    }

    /** Returns the longest acceptable pause, or null if there is no target. */
    @Nullable
    Double targetSeconds(boolean kafkaClient) {
        return kafkaClient ? kafkaTargetSeconds : targetSeconds;
    }

    /** Returns whether no proxy should be evicted and no stream should move. */
    boolean shouldMoveNothing() {
        return this == PAUSE || this == PAUSE_ALL || this == ZOOKEEPER_DOWN;
    }

    /** Returns whether the fault can also be injected into stock Kafka, with a broker instead of the proxy. */
    public boolean appliesToBrokers() {
        return this == NONE
                || this == KILL
                || this == KILL_RESTART
                || this == TERM
                || this == HANG
                || this == KILL_MANY;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
