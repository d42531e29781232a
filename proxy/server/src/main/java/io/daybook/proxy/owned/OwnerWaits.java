package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.MetadataCache;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The acquisitions that wait for an unreachable proxy. They share the watches of the registrations and of the namespace, so
 * thousands of them cause no load.
 *
 * <p>Thread safety: {@link #await} may be called from any thread. All state is confined to the main loop.
 */
final class OwnerWaits implements MetadataCache.Listener {
    /** Covers a release that was reported before the wait began, or that an old ZooKeeper does not report. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(3);

    /** The wait for an owner whose registration has just ended, or has not been reported yet. */
    private static final Duration UNREGISTERED_WAIT = Duration.ofMillis(50);

    /** How long the result of a ping serves further waits. */
    private static final Duration PING_SHARING_TIME = Duration.ofMillis(100);

    private final RegisteredProxies registered;
    private final OtherProxies proxies;
    private final Loop loop;
    private final Map<StreamId, Wait> waits = new LinkedHashMap<>();
    private final Map<String, Promise<Boolean>> recentPings = new TreeMap<>();

    private record Wait(String instanceId, Promise<Void> ended) {}

    OwnerWaits(RegisteredProxies registered, OtherProxies proxies, Loop loop) {
        this.proxies = proxies;
        this.registered = registered;
        this.loop = loop;
    }

    /** Completes with true when the stream may have become free, and with false if its owner responds after all. */
    Promise<Boolean> await(StreamId stream, StreamOwner owner) {
        return Async.on(loop, () -> {
            Wait wait = new Wait(
                    owner.instanceId(),
                    Async.delay(loop, registered.contains(owner.instanceId()) ? WAIT_MAX : UNREGISTERED_WAIT));
            waits.put(stream, wait);
            Promise<Boolean> result = wait.ended().thenApply(ended -> true);
            wait.ended().thenRun(() -> waits.remove(stream, wait));
            responds(owner).thenAccept(alive -> {
                if (alive) {
                    result.complete(false);
                }
            });
            return result;
        });
    }

    /** The owner can be a new process at the address of the one that was unreachable. */
    private Promise<Boolean> responds(StreamOwner owner) {
        String id = owner.instanceId();
        Promise<Boolean> ping = recentPings.get(id);
        if (ping == null) {
            ping = loop.<PingResult>adopt(proxies.ping(owner.address()))
                    .thenApply(response -> response.instanceId().equals(id) && !response.stalled())
                    .recover(StreamException.class, unreachable -> false);
            recentPings.put(id, ping);
            ping.whenComplete(
                    (alive, failure) -> Async.delay(loop, PING_SHARING_TIME).thenRun(() -> recentPings.remove(id)));
        }
        return ping;
    }

    void onRegistrationsChanged() {
        waits.values().stream()
                .filter(wait -> !registered.contains(wait.instanceId()))
                .toList()
                .forEach(wait -> wait.ended().complete(null));
    }

    @Override
    public void onStreamChanged(StreamId id) {
        Wait wait = waits.get(id);
        if (wait != null) {
            wait.ended().complete(null);
        }
    }
}
