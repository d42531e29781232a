package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Counter;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.namespace.ProcessRegistry.Verdict;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects failed proxies. Pings the three proxies that follow this one in a ring ordered by address. A suspect is
 * challenged through the metadata store, and evicted unless it responds there. Each step gets half of the failure
 * timeout. A wrong suspicion costs only a takeover, because fencing ensures safety. See docs/internals/architecture.md.
 *
 * <p>Thread safety: confined to the main loop, except {@link #isStalled} and {@link #close}.
 */
final class FailureDetector {
    private static final Logger LOG = LoggerFactory.getLogger(FailureDetector.class);
    private static final int OBSERVED_MAX = 3;
    private static final int MISSED_PINGS_MAX = 4;

    /** If this many intervals pass between two ticks, this proxy has paused, and the others may have paused with it. */
    private static final int PAUSE_INTERVALS = 3;

    /** The longest backoff between the challenges of a proxy that responds to them, but not to pings. */
    private static final int BACKOFF_TICKS_MAX = 32;

    /** Warn only at this backoff: during a graceful shutdown, a proxy misses pings but responds to challenges. */
    private static final int WARNING_BACKOFF_TICKS = 4;

    private final ProcessRegistry registry;
    private final OwnershipContext context;
    private final Duration responseTimeout;
    private final Duration interval;
    private final Loop loop;
    private final StallMonitor stalls;
    private final EvictionLimit limit;
    private final PeriodicTask ticks;
    private final Counter challenges;
    private final Counter evictions;
    private final Counter returns;
    private final Map<String, Peer> observed = new TreeMap<>();
    private long tickNanos;

    FailureDetector(OwnershipContext context, Duration failureTimeout) {
        this.registry = context.namespace().registry();
        this.context = context;
        this.responseTimeout = failureTimeout.dividedBy(2);
        this.interval = responseTimeout.dividedBy(MISSED_PINGS_MAX);
        this.loop = context.loop();
        this.stalls = new StallMonitor(context.tables(), responseTimeout, loop);
        this.limit = new EvictionLimit(loop.clock());
        this.ticks = new PeriodicTask(loop, "pinging other proxies", interval, this::tick);
        this.challenges = context.namespace().metrics().counter("daybook.proxy.challenges");
        this.evictions = context.namespace().metrics().counter("daybook.proxy.evictions");
        this.returns = context.namespace().metrics().counter("daybook.proxy.returns");
        this.tickNanos = loop.clock().nanos();
    }

    void start() {
        context.registered().addListener(this::onChange);
        onChange(context.registered().all(), List.of());
        registry.allowEviction(responseTimeout, stalls::check, returns::increment);
        stalls.start();
        ticks.trigger();
    }

    boolean isStalled() {
        return stalls.isStalled();
    }

    void close() {
        ticks.close();
        stalls.close();
    }

    /** Selects the proxies to observe. An earlier process at this proxy's own address comes first. */
    private void onChange(List<Registration> current, List<Registration> ended) {
        limit.onChange(current, ended);
        List<Registration> next = current.stream()
                .filter(each -> each.evictable() && !each.instanceId().equals(registry.instanceId()))
                .sorted(Comparator.comparing(
                                (Registration each) -> each.address().compareTo(context.self()) < 0)
                        .thenComparing(Registration::address))
                .limit(OBSERVED_MAX)
                .toList();
        observed.keySet().retainAll(next.stream().map(Registration::instanceId).toList());
        next.forEach(each -> observed.computeIfAbsent(each.instanceId(), id -> new Peer(id, each.address())));
    }

    private Promise<Void> tick() {
        if (hasPaused()) {
            observed.values().forEach(Peer::clearSuspicion);
        }
        tickNanos = loop.clock().nanos();
        observed.values().forEach(Peer::tick);
        return loop.completed(null);
    }

    private boolean hasPaused() {
        return loop.clock().nanos() - tickNanos > PAUSE_INTERVALS * interval.toNanos();
    }

    /**
     * What the pings say about an observed proxy. Every state but RESPONSIVE is a reason to challenge it.
     *
     * <pre>
     * RESPONSIVE -> SILENT      it has missed {@link #MISSED_PINGS_MAX} pings
     * any        -> STALLED     it responds, and reports that it makes no progress
     * any        -> ENDED       no process, or another one, responds at its address
     * STALLED    -> SILENT      a ping fails
     * any        -> RESPONSIVE  it responds normally, or this proxy has paused
     * </pre>
     */
    private enum Health {
        RESPONSIVE,
        SILENT,
        STALLED,
        ENDED
    }

    /** An observed proxy. It has at most one ping in flight. */
    private final class Peer {
        private final String instanceId;
        private final String address;
        private Health health = Health.RESPONSIVE;
        private int missedPings;
        private boolean pinging;
        private String lastFailure = "";

        private int challengesInFlight;
        private long suspicionGeneration;
        private int backoffTicks;
        private int ticksToWait;

        Peer(String instanceId, String address) {
            this.instanceId = instanceId;
            this.address = address;
        }

        /** Drops the suspicion, and abandons a challenge in flight. */
        void clearSuspicion() {
            health = Health.RESPONSIVE;
            suspicionGeneration++;
            missedPings = 0;
            backoffTicks = 0;
            ticksToWait = 0;
        }

        void tick() {
            ticksToWait = Math.max(0, ticksToWait - 1);
            challengeIfSuspected();
            if (health == Health.RESPONSIVE && ++missedPings == MISSED_PINGS_MAX) {
                health = Health.SILENT;
            }
            if (!pinging) {
                ping(true);
            }
        }

        private void ping(boolean mayRepeat) {
            pinging = true;
            loop.<PingResult>adopt(context.proxies().ping(address)).onComplete(this::onResponse, failure -> {
                pinging = false;
                lastFailure = " (%s)".formatted(failure.getMessage());
                if (health == Health.STALLED) {
                    // A stalled proxy that has survived challenges may have been killed now, so its backoff ends.
                    health = Health.SILENT;
                    ticksToWait = 0;
                }
                // A kill only breaks the open connection. Ping again: a refused connection shows the process is gone.
                if (mayRepeat && !ticks.isClosed()) {
                    ping(false);
                }
            });
        }

        private void onResponse(PingResult result) {
            pinging = false;
            lastFailure = "";
            if (!result.instanceId().equals(instanceId)) {
                onEnded();
            } else if (result.stalled()) {
                health = Health.STALLED;
                challengeIfSuspected();
            } else {
                clearSuspicion();
            }
        }

        /**
         * Handles a ping that shows that the process is gone. A hung proxy may be killed during a challenge or a
         * backoff. Challenge it again without waiting for either, because an ended process gets a much shorter timeout.
         */
        private void onEnded() {
            if (health == Health.ENDED) {
                challengeIfSuspected();
                return;
            }
            health = Health.ENDED;
            ticksToWait = 0;
            if (mayEvict()) {
                challenge();
            }
        }

        private void challengeIfSuspected() {
            if (health != Health.RESPONSIVE && challengesInFlight == 0 && ticksToWait == 0 && mayEvict()) {
                challenge();
            }
        }

        private void challenge() {
            boolean silent = health != Health.ENDED;
            String reason = switch (health) {
                case ENDED -> "no longer listens there";
                case STALLED -> "reports a stall";
                case SILENT, RESPONSIVE -> "was silent" + lastFailure;
            };
            challengesInFlight++;
            long generationBefore = suspicionGeneration;
            loop.<Verdict>adopt(registry.challenge(
                            instanceId, silent, () -> suspicionGeneration == generationBefore && mayEvict()))
                    .whenComplete((verdict, failure) -> challengesInFlight--)
                    .onComplete(
                            verdict -> onVerdict(verdict, reason),
                            failure ->
                                    LOG.debug("cannot challenge the proxy at {}: {}", address, failure.getMessage()));
        }

        private boolean mayEvict() {
            return !ticks.isClosed() && !hasPaused() && (health == Health.ENDED || limit.permits(address));
        }

        private void onVerdict(Verdict verdict, String reason) {
            if (verdict != Verdict.SKIPPED) {
                challenges.increment();
            }
            if (verdict == Verdict.EVICTED) {
                evictions.increment();
                LOG.warn("evicted the proxy at {}, which {} and did not respond to a challenge", address, reason);
            } else if (verdict == Verdict.ALIVE) {
                if (backoffTicks == WARNING_BACKOFF_TICKS) {
                    LOG.warn(
                            "the proxy at {} {}, but has responded to a challenge and keeps its streams; if this lasts, check the network, TLS and tokens, and the bookies",
                            address,
                            reason);
                }
                backoffTicks = Math.min(BACKOFF_TICKS_MAX, Math.max(1, 2 * backoffTicks));
                ticksToWait = backoffTicks;
            } else if (verdict == Verdict.ABANDONED) {
                LOG.info("challenged the proxy at {}, which {}", address, reason);
            }
        }
    }
}
