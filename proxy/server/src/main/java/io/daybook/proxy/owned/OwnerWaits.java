package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.MetadataCache;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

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

    private final RegisteredProxies registered;
    private final Loop loop;
    private final Map<StreamId, Wait> waits = new LinkedHashMap<>();

    private record Wait(String instanceId, Promise<Void> ended) {}

    OwnerWaits(RegisteredProxies registered, Loop loop) {
        this.registered = registered;
        this.loop = loop;
    }

    /** Completes when the stream may have become free. */
    Promise<Void> await(StreamId stream, StreamOwner owner) {
        return Async.on(loop, () -> {
            Wait wait = new Wait(
                    owner.instanceId(),
                    Async.delay(loop, registered.contains(owner.instanceId()) ? WAIT_MAX : UNREGISTERED_WAIT));
            waits.put(stream, wait);
            return wait.ended().thenRun(() -> waits.remove(stream, wait));
        });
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
