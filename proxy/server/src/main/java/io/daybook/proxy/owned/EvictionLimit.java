package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ProcessRegistry.Registration;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lets silence evict at most half of the proxies in a minute. If more are silent, the likely cause is overload, which takeovers
 * would increase. Each proxy derives the count from the registrations.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class EvictionLimit {
    private static final Duration WINDOW = Duration.ofMinutes(1);

    /** A proxy is slow for this long after it has registered, and has few streams that others could take. */
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    private final Clock clock;
    private final Map<String, Eviction> byAddress = new TreeMap<>();
    private List<Registration> registered = List.of();

    private record Eviction(Registration evicted, Deadline end) {
        /** A restarted proxy had really failed, and one that returns during its warm-up was only slow to start. */
        boolean stillCounts(Registration current) {
            boolean warmingUp =
                    !evicted.onProbation() && current.createdMillis() - evicted.createdMillis() < WARM_UP.toMillis();
            return evicted.instanceId().equals(current.instanceId()) && !warmingUp;
        }
    }

    EvictionLimit(Clock clock) {
        this.clock = clock;
    }

    void onChange(List<Registration> current, List<Registration> ended) {
        registered = current;
        ended.stream()
                .filter(Registration::silent)
                .forEach(each -> byAddress.put(each.address(), new Eviction(each, Deadline.after(clock, WINDOW))));
        current.forEach(each -> byAddress.computeIfPresent(
                each.address(), (address, eviction) -> eviction.stillCounts(each) ? eviction : null));
        forgetExpired();
    }

    /** Of several proxies that are challenged at the same time, those with the lowest addresses may be evicted. */
    boolean permits(String address) {
        forgetExpired();
        Set<String> all = new TreeSet<>(byAddress.keySet());
        Set<String> evicted = new TreeSet<>(all);
        evicted.add(address);
        for (Registration each : registered) {
            all.add(each.address());
            if (each.silent() && each.address().compareTo(address) < 0) {
                evicted.add(each.address());
            }
        }
        return 2 * evicted.size() <= all.size();
    }

    private void forgetExpired() {
        byAddress.values().removeIf(eviction -> eviction.end().expired(clock));
    }
}
