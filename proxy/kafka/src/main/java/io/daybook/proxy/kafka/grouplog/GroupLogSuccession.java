package io.daybook.proxy.kafka.grouplog;

import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.proxy.owned.ProxyRanking;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides how long this proxy leaves a group stream without a live owner to other proxies. The first proxy in the
 * {@link ProxyRanking} does not wait. The others follow shortly, because that proxy may have failed too.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class GroupLogSuccession {
    private static final Duration DELAY_PER_RANK = Duration.ofMillis(250);
    private static final int RANK_MAX = 3;

    /** How long an owner has to register again after an outage, which may have ended the sessions of all proxies. */
    private static final Duration RECONNECT_GRACE = Duration.ofSeconds(3);

    private final String self;
    private final Clock clock;

    private List<String> candidates;
    private boolean connected = true;
    private Deadline graceEnd;

    GroupLogSuccession(String self, Clock clock) {
        this.self = self;
        this.clock = clock;
        this.candidates = List.of(self);
        this.graceEnd = Deadline.after(clock, Duration.ZERO);
    }

    void onProxiesChanged(List<ProcessRegistry.Registration> proxies) {
        Stream<String> accepting = proxies.stream()
                .filter(proxy -> !proxy.kafkaAddress().isEmpty() && !proxy.draining())
                .map(ProcessRegistry.Registration::address);
        candidates = Stream.concat(accepting, Stream.of(self)).distinct().toList();
    }

    void onConnectionChanged(boolean next) {
        if (next && !connected) {
            graceEnd = Deadline.after(clock, RECONNECT_GRACE);
        }
        connected = next;
    }

    /** Returns the time from the end of a stream's ownership until this proxy's turn. */
    long delayNanos(String stream) {
        return DELAY_PER_RANK.toNanos()
                * Math.min(RANK_MAX, ProxyRanking.sorted(stream, candidates).indexOf(self));
    }

    /** Returns for how much longer an owner without a registration counts as live. */
    long remainingGraceNanos() {
        return connected ? graceEnd.remainingNanos(clock) : RECONNECT_GRACE.toNanos();
    }
}
