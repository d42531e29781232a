package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.PingResult;
import io.daybook.proxy.owned.ProxyComponents;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms that no other proxy has acquired a stream without this one being notified. Each proxy reports a count of
 * {@linkplain PingResult#changes changes}. If all counts are as before, nothing was missed. Otherwise, or if a proxy does
 * not respond, one request to the metadata store flushes its notifications. Concurrent callers share both steps.
 *
 * <p>Thread safety: thread-safe. The state is changed on the main loop.
 */
final class OwnerCheck implements MetadataCache.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerCheck.class);
    private static final Duration PING_TIMEOUT = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofNanos(WatermarkCheck.HOLD_NANOS);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** The largest session timeout, within which a silent connection to the metadata store is noticed. */
    private static final Duration NOTIFICATION_DELAY_MAX = Duration.ofMinutes(5);

    /** A time at which notifications seemed to arrive, and the number of gaps until then. */
    private record Watched(long nanos, long gaps) {}

    private final OwnedStreams owned;
    private final MetadataCache metadata;
    private final Loop loop;
    private final SharedRequest<List<PingResult>> pings;
    private final SharedRequest<Boolean> flushes;
    private final PeriodicTask retries;
    private final AtomicLong gaps = new AtomicLong();
    private volatile long gapsAtFlush;
    private volatile @Nullable Watched lastWatched;
    // The responses of the other proxies before a flush.
    private volatile List<PingResult> flushed = List.of();
    private volatile boolean failing;
    private volatile boolean pingsFailing;
    // The first responses since the checks began to fail, and whether a proxy has seen a change after them.
    private List<PingResult> whileFailing = List.of();
    private volatile boolean othersAdvance;
    private boolean confirmedWhileDisconnected;

    /** Creates an instance, which the caller must subscribe to the metadata cache. */
    OwnerCheck(ProxyComponents components) {
        this.owned = components.owned();
        this.metadata = components.namespace().cache();
        this.loop = components.loop();
        this.pings = new SharedRequest<>(owned::pingOthers, loop);
        this.flushes = new SharedRequest<>(this::flush, loop);
        this.retries = new PeriodicTask(loop, "the check for new owners", RETRY_INTERVAL, this::onInterval);
        retries.start(RETRY_INTERVAL);
    }

    private Promise<Boolean> onInterval() {
        if (failing) {
            return attempt();
        }
        if (metadata.reportsAllChanges() && !metadata.areEventsInterrupted()) {
            lastWatched = new Watched(loop.clock().nanos(), gaps.get());
        }
        return loop.completed(true);
    }

    /** Returns the time from which changes may be unreported, for metadata that was read at that time and number of {@link #gaps}. */
    long unwatchedSince(long readNanos, long gapsAtRead) {
        Watched watched = lastWatched;
        return watched == null || watched.gaps() != gapsAtRead
                ? readNanos
                : readNanos + Math.max(0, watched.nanos() - NOTIFICATION_DELAY_MAX.toNanos() - readNanos);
    }

    /** Finds out quickly whether all acquisitions before this call are confirmed to be reported. Never fails. */
    CompletableFuture<Boolean> check() {
        if (isAlone()) {
            return CompletableFuture.completedFuture(true);
        }
        return failing ? CompletableFuture.completedFuture(false) : Async.on(loop, this::attempt);
    }

    /** Returns whether neither the metadata store nor another proxy could report that a new proxy has started. */
    boolean isIsolated() {
        return isAlone() && metadata.areEventsInterrupted();
    }

    /** Returns whether this proxy has lost the metadata store, and another has used it since. */
    boolean isOnlyThisCutOff() {
        return othersAdvance && metadata.areEventsInterrupted();
    }

    private boolean isAlone() {
        return flushed.isEmpty() && !owned.hasOthers();
    }

    private Promise<Boolean> attempt() {
        return Async.withTimeout(loop, TIMEOUT, "checking for new owners", confirm())
                .exceptionally(failure -> {
                    LOG.debug("cannot confirm the owners of streams: {}", failure.getMessage());
                    failing = true;
                    return false;
                });
    }

    /** Completes once all acquisitions before this call have been reported, or fails with the metadata store. */
    Promise<Boolean> confirm() {
        return Async.on(loop, () -> {
            Promise<Boolean> result = loop.promise();
            Loop.Timer fallback = loop.schedule(pingsFailing ? 0 : PING_TIMEOUT.toNanos(), () -> {
                pingsFailing = true;
                flushes.next().onComplete(result::complete, result::completeExceptionally);
            });
            // Callers must not accumulate behind a proxy that hangs.
            if (!pingsFailing || !pings.isRunning()) {
                pings.next()
                        .onComplete(
                                responses -> {
                                    fallback.cancel();
                                    pingsFailing = false;
                                    noteProgress(responses);
                                    flushIfChanged(responses)
                                            .onComplete(result::complete, result::completeExceptionally);
                                },
                                failure -> LOG.debug("cannot ping all proxies: {}", failure.getMessage()));
            }
            return result.thenApply(confirmed -> {
                failing = false;
                whileFailing = List.of();
                othersAdvance = false;
                confirmedWhileDisconnected = metadata.areEventsInterrupted();
                return confirmed;
            });
        });
    }

    private void noteProgress(List<PingResult> responses) {
        if (failing && whileFailing.isEmpty()) {
            // A change after the loss of the connection cannot be from before a shared outage.
            othersAdvance = confirmedWhileDisconnected && hasNewChanges(flushed, responses);
            whileFailing = responses;
        } else if (failing && hasNewChanges(whileFailing, responses)) {
            othersAdvance = true;
        }
    }

    /** Returns whether a running proxy has started or has seen a change. One that has stopped or stalled has not. */
    static boolean hasNewChanges(List<PingResult> before, List<PingResult> now) {
        return now.stream()
                .filter(response -> !response.equals(PingResult.REFUSED))
                .anyMatch(response -> before.stream()
                        .noneMatch(earlier -> earlier.instanceId().equals(response.instanceId())
                                && earlier.changes() == response.changes()));
    }

    /**
     * Returns whether the other proxies respond, but seem to have lost the metadata store too. If only this one had, they
     * would see its registration end.
     */
    boolean isOutageShared() {
        return isAlone()
                ? metadata.areEventsInterrupted()
                : (failing || metadata.areEventsInterrupted()) && !othersAdvance && !pingsFailing;
    }

    private Promise<Boolean> flushIfChanged(List<PingResult> responses) {
        if (responses.size() == flushed.size()
                && !hasNewChanges(flushed, responses)
                && responses.stream().allMatch(response -> response.changes() > 0)) {
            return loop.completed(true);
        }
        return flushes.next().thenApply(done -> {
            flushed = responses;
            return done;
        });
    }

    private Promise<Boolean> flush() {
        return loop.adopt(metadata.awaitEvents()).thenApply(done -> {
            boolean watched = metadata.reportsAllChanges() && !metadata.areEventsInterrupted();
            gapsAtFlush = watched ? gaps.get() : gaps.incrementAndGet();
            return true;
        });
    }

    @Override
    public void onUnknownChanges() {
        gaps.incrementAndGet();
    }

    /** Returns how often notifications may have been lost. */
    long gaps() {
        return gaps.get();
    }

    /** Returns whether the checks apply to metadata that was read at that number of {@link #gaps}. */
    boolean covers(long gapsAtRead) {
        // A flush does not repeat lost notifications.
        return gapsAtRead >= gapsAtFlush;
    }

    @Override
    public void close() {
        retries.close();
    }
}
