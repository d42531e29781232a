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

    private final Clock clock;
    private final Map<String, Eviction> byAddress = new TreeMap<>();
    private List<Registration> registered = List.of();

    private record Eviction(String instanceId, Deadline end) {}

    EvictionLimit(Clock clock) {
        this.clock = clock;
    }

    void onChange(List<Registration> current, List<Registration> ended) {
        registered = current;
        ended.stream()
                .filter(Registration::silent)
                .forEach(each ->
                        byAddress.put(each.address(), new Eviction(each.instanceId(), Deadline.after(clock, WINDOW))));
        // A proxy that has been restarted since had really failed.
        current.forEach(each -> byAddress.computeIfPresent(
                each.address(),
                (address, eviction) -> eviction.instanceId().equals(each.instanceId()) ? eviction : null));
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
