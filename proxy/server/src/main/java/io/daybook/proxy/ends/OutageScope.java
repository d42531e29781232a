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
 * Finds out whether an outage of the metadata store affects only this proxy, or the other proxies too. A peer that
 * still has the store sees this proxy's registration end, and then reports more {@link PingResult#changes} in its ping
 * responses. For a peer that does not respond, an {@link IsolationCheck} decides.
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
    // Each peer's first ping response since this proxy lost the store. A peer that later reports more changes still has
    // the store. A response from before the loss would not do: changes just before a shared outage would count.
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

    /** Returns whether this proxy has lost the metadata store, and another proxy has used the store since. */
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
        // A new gap in the notifications means that the connection may have returned briefly between two checks.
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

    /** Returns whether a peer has started or seen a change between two pings. False for a stopped or stalled peer. */
    static boolean hasNewChanges(PingResult before, PingResult now) {
        return !now.equals(PingResult.REFUSED)
                && !(now.instanceId().equals(before.instanceId()) && now.changes() == before.changes());
    }

    @Override
    public void close() {
        checks.close();
    }
}
