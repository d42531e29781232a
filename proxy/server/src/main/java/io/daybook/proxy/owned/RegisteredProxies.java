package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the registrations of all proxies, including this one, and ends the calls to a proxy whose registration has ended.
 *
 * <p>Thread safety: thread-safe. Listeners run on the main loop.
 */
final class RegisteredProxies {
    /** How long a proxy can be registered before this one learns that. */
    private static final Duration NOTIFICATION_DELAY_MAX = Duration.ofSeconds(1);

    private final OtherProxies proxies;
    private final Loop loop;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private volatile Map<String, Registration> byInstance = Map.of();
    private volatile Set<String> addresses = Set.of();

    // The calls in flight, oldest first, with the addresses of their proxies. Guarded by itself.
    private final Map<CompletableFuture<?>, String> calls = new LinkedHashMap<>();

    interface Listener {
        /** @param ended the last states of the registrations that have ended with this change */
        void onChange(List<Registration> current, List<Registration> ended);
    }

    RegisteredProxies(OtherProxies proxies, Loop loop) {
        this.proxies = proxies;
        this.loop = loop;
    }

    void addListener(Listener listener) {
        listeners.add(listener);
    }

    /** Applies a report of the registry, on the main loop. */
    void update(List<Registration> current) {
        Map<String, Registration> next = new TreeMap<>();
        current.forEach(each -> next.put(each.instanceId(), each));
        List<Registration> ended = all().stream()
                .filter(each -> !next.containsKey(each.instanceId()))
                .toList();
        byInstance = next;
        addresses = current.stream().map(Registration::address).collect(Collectors.toCollection(TreeSet::new));
        listeners.forEach(listener -> listener.onChange(current, ended));
        for (Registration each : ended) {
            callsTo(each.address()).forEach(call -> cancelUnlessRegistered(call, each.address()));
            if (!addresses.contains(each.address())) {
                proxies.cancelCalls(each.address());
            }
        }
    }

    List<Registration> all() {
        return List.copyOf(byInstance.values());
    }

    Set<String> addresses() {
        return addresses;
    }

    boolean contains(String instanceId) {
        return byInstance.containsKey(instanceId);
    }

    /** Returns the outcome of a call to a proxy, or Unavailable with an unknown outcome as soon as no proxy is registered at its address. */
    <T extends @Nullable Object> CompletableFuture<T> whileRegistered(String address, CompletableFuture<T> call) {
        CompletableFuture<T> result = call.copy();
        synchronized (calls) {
            calls.put(result, address);
        }
        result.whenComplete((value, failure) -> {
            synchronized (calls) {
                calls.remove(result);
            }
        });
        if (!addresses.contains(address)) {
            Async.delay(loop, NOTIFICATION_DELAY_MAX).thenRun(() -> cancelUnlessRegistered(result, address));
        }
        return result;
    }

    private List<CompletableFuture<?>> callsTo(String address) {
        synchronized (calls) {
            return calls.keySet().stream()
                    .filter(call -> address.equals(calls.get(call)))
                    .toList();
        }
    }

    private void cancelUnlessRegistered(CompletableFuture<?> call, String address) {
        if (!addresses.contains(address)) {
            call.completeExceptionally(new StreamException.Unavailable(
                    Outcome.UNKNOWN, "the proxy at %s has failed during the request".formatted(address), null));
        }
    }
}
