package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.StreamEpochs;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.PingResult;
import io.daybook.proxy.owned.ProxyComponents;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the other proxies have lost the metadata store too. If only this one has, they see its registration
 * end, which their pings report as a {@linkplain PingResult#changes change}. For a proxy that does not respond, an
 * {@link IsolationCheck} decides.
 *
 * <p>Thread safety: thread-safe. The state is changed on the main loop.
 */
public final class OutageScope implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OutageScope.class);

    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

    private enum Peer {
        RUNNING,
        STOPPED,
        SILENT
    }

    private final OwnedStreams owned;
    private final MetadataCache metadata;
    private final OwnerCheck owners;
    private final Loop loop;
    private final PeriodicTask checks;
    // The first response of each proxy after this one has lost its connection. If a later response counts more changes,
    // that proxy still has the metadata store. An earlier response could lack changes from before a shared outage.
    private final Map<String, PingResult> baseline = new LinkedHashMap<>();
    private long gapsAtBaseline;
    private volatile boolean othersAdvance;
    private final IsolationCheck isolation = new IsolationCheck();

    OutageScope(ProxyComponents components, OwnerCheck owners) {
        this.owned = components.owned();
        this.metadata = components.namespace().cache();
        this.owners = owners;
        this.loop = components.loop();
        this.checks = new PeriodicTask(loop, "the check of the other proxies", INTERVAL, this::check);
    }

    void start() {
        checks.start(INTERVAL);
    }

    /** Returns whether this proxy has lost the metadata store, and another has used it since. */
    boolean isOnlyThisCutOff() {
        return othersAdvance && metadata.areEventsInterrupted();
    }

    /** Returns whether the other proxies, if any, seem to have lost the metadata store too. */
    public boolean isShared() {
        return mayBeShared() && !isolation.mayBeIsolated();
    }

    /** Returns whether this proxy seems to have lost the metadata store, and no other is known to have it. */
    public boolean mayBeShared() {
        return isOutageSuspected() && !othersAdvance;
    }

    private boolean isOutageSuspected() {
        return owners.isFailing() || metadata.areEventsInterrupted();
    }

    private Promise<Void> check() {
        boolean disconnected = metadata.areEventsInterrupted();
        // The connection can also return briefly between two checks.
        if (!disconnected || owners.gaps() != gapsAtBaseline) {
            isolation.reset();
            baseline.clear();
            gapsAtBaseline = owners.gaps();
            othersAdvance = false;
        }
        if (!disconnected) {
            return loop.completed(null);
        }
        return Async.map(
                        loop,
                        List.copyOf(owned.pingOthers().entrySet()),
                        Integer.MAX_VALUE,
                        ping -> await(ping.getKey(), ping.getValue()))
                .thenCompose(this::checkIsolation);
    }

    private Promise<Peer> await(String proxy, CompletableFuture<PingResult> ping) {
        return Async.withTimeout(loop, PING_TIMEOUT, "a ping", ping)
                .thenApply(response -> {
                    if (hasNewChanges(baseline.computeIfAbsent(proxy, first -> response), response)) {
                        othersAdvance = true;
                    }
                    return response.equals(PingResult.REFUSED) ? Peer.STOPPED : Peer.RUNNING;
                })
                .exceptionally(failure -> {
                    LOG.debug("cannot ping proxy {}: {}", proxy, failure.getMessage());
                    return Peer.SILENT;
                });
    }

    private Promise<Void> checkIsolation(List<Peer> peers) {
        if (!peers.contains(Peer.SILENT)) {
            isolation.onProxiesResponded(loop.clock().nanos());
            return loop.completed(null);
        }
        return loop.<StreamEpochs.Survey>adopt(metadata.surveyBookies())
                .thenAccept(bookies -> isolation.onSurvey(
                        bookies,
                        peers.contains(Peer.RUNNING),
                        metadata.sessionTimeout(),
                        loop.clock().nanos()));
    }

    /** Returns whether a proxy has started or has seen a change. One that has stopped or stalled has not. */
    static boolean hasNewChanges(PingResult before, PingResult now) {
        return !now.equals(PingResult.REFUSED)
                && !(now.instanceId().equals(before.instanceId()) && now.changes() == before.changes());
    }

    @Override
    public void close() {
        checks.close();
    }
}
