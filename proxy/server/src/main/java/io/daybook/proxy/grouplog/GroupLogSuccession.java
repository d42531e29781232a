package io.daybook.proxy.grouplog;

import io.daybook.namespace.ProcessRegistry;
import io.daybook.proxy.owned.ProxyRanking;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides how long this proxy waits before it tries to acquire a group stream that has no live owner. The first proxy
 * in the {@link ProxyRanking} does not wait. The others wait briefly, by rank, in case the first one has failed too.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class GroupLogSuccession {
    private static final Duration DELAY_PER_RANK = Duration.ofMillis(250);
    private static final int RANK_MAX = 3;

    private final String self;

    private List<String> candidates;

    GroupLogSuccession(String self) {
        this.self = self;
        this.candidates = List.of(self);
    }

    void onProxiesChanged(List<ProcessRegistry.Registration> proxies) {
        Stream<String> accepting =
                proxies.stream().filter(GroupLogSuccession::isCandidate).map(ProcessRegistry.Registration::address);
        candidates = Stream.concat(accepting, Stream.of(self)).distinct().toList();
    }

    static boolean isCandidate(ProcessRegistry.Registration proxy) {
        return !proxy.kafkaAddress().isEmpty() && !proxy.draining();
    }

    /** Returns the URL of the proxy that ranks first for a stream, or nothing if that is this proxy. */
    Optional<String> preferredOther(String stream) {
        return Optional.of(ProxyRanking.sorted(stream, candidates).get(0)).filter(first -> !first.equals(self));
    }

    /** Returns how long this proxy waits, after a stream has lost its owner, before it tries to acquire it. */
    long delayNanos(String stream) {
        return DELAY_PER_RANK.toNanos()
                * Math.min(RANK_MAX, ProxyRanking.sorted(stream, candidates).indexOf(self));
    }
}
