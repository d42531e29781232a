package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.PingResult;
import io.daybook.proxy.owned.ProxyComponents;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the other proxies have lost the metadata store too. If only this one has, they see its registration
 * end, which their pings report as a {@linkplain PingResult#changes change}.
 *
 * <p>Thread safety: thread-safe. The state is changed on the main loop.
 */
final class OutageScope implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OutageScope.class);

    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

    private final OwnedStreams owned;
    private final MetadataCache metadata;
    private final OwnerCheck owners;
    private final Loop loop;
    private final PeriodicTask checks;
    // The first responses after the loss of the connection. A later change cannot be from before a shared outage.
    private List<PingResult> baseline = List.of();
    private long gapsAtBaseline;
    private volatile boolean othersAdvance;
    private volatile boolean pingsFailing;

    OutageScope(ProxyComponents components, OwnerCheck owners) {
        this.owned = components.owned();
        this.metadata = components.namespace().cache();
        this.owners = owners;
        this.loop = components.loop();
        this.checks = new PeriodicTask(loop, "the check of the other proxies", INTERVAL, this::check);
        checks.start(INTERVAL);
    }

    /** Returns whether this proxy has lost the metadata store, and another has used it since. */
    boolean isOnlyThisCutOff() {
        return othersAdvance && metadata.areEventsInterrupted();
    }

    /** Returns whether the other proxies, if any, respond but seem to have lost the metadata store too. */
    boolean isShared() {
        return mayBeShared() && !pingsFailing;
    }

    /** Returns whether this proxy seems to have lost the metadata store, and no other is known to have it. */
    boolean mayBeShared() {
        return isOutageSuspected() && !othersAdvance;
    }

    private boolean isOutageSuspected() {
        return owners.isFailing() || metadata.areEventsInterrupted();
    }

    private Promise<Void> check() {
        boolean disconnected = metadata.areEventsInterrupted();
        // The connection can also return briefly between two checks.
        if (!disconnected || owners.gaps() != gapsAtBaseline) {
            baseline = List.of();
            othersAdvance = false;
        }
        if (!isOutageSuspected()) {
            pingsFailing = false;
            return loop.completed(null);
        }
        return Async.withTimeout(loop, PING_TIMEOUT, "pinging the other proxies", owned.pingOthers())
                .thenAccept(responses -> {
                    pingsFailing = false;
                    if (disconnected && baseline.isEmpty()) {
                        baseline = responses;
                        gapsAtBaseline = owners.gaps();
                    } else if (disconnected && hasNewChanges(baseline, responses)) {
                        othersAdvance = true;
                    }
                })
                .exceptionally(failure -> {
                    LOG.debug("cannot ping all proxies: {}", failure.getMessage());
                    pingsFailing = true;
                    return null;
                });
    }

    /** Returns whether a running proxy has started or has seen a change. One that has stopped or stalled has not. */
    static boolean hasNewChanges(List<PingResult> before, List<PingResult> now) {
        return now.stream()
                .filter(response -> !response.equals(PingResult.REFUSED))
                .anyMatch(response -> before.stream()
                        .noneMatch(earlier -> earlier.instanceId().equals(response.instanceId())
                                && earlier.changes() == response.changes()));
    }

    @Override
    public void close() {
        checks.close();
    }
}
