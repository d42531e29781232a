package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.ledger.StreamEpochs;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.ProxyComponents;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms that this proxy has been notified of every new writer of any stream. A bookie looks up a new ledger before
 * it stores an entry, which changes the bookie's {@linkplain StreamEpochs#version version}. If no version has changed,
 * no writer was missed. Otherwise, or if a version is unknown, the check <em>flushes</em>: it waits for the metadata
 * store to deliver its pending notifications. Concurrent callers share both steps.
 *
 * <p>A <em>gap</em> is a period in which notifications may have been lost, such as a disconnection.
 *
 * <p>Thread safety: thread-safe. The state is changed on the main loop.
 */
final class OwnerCheck implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerCheck.class);
    private static final Duration SURVEY_TIMEOUT = Duration.ofMillis(100);
    static final Duration TIMEOUT = Duration.ofMillis(250);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final MetadataCache metadata;
    private final Loop loop;
    private final SharedRequest<List<Long>> surveys;
    private final SharedRequest<Boolean> flushes;
    private final PeriodicTask retries;
    private final DeferredCheck deferred;
    private final AtomicLong gaps = new AtomicLong();
    private volatile long gapsAtFlush;
    // When the latest successful check started.
    private volatile long confirmedNanos;
    // The bookies' versions that a completed flush covers, because they were read before it started.
    private List<Long> flushed = List.of();
    private volatile boolean failing;

    OwnerCheck(ProxyComponents components) {
        this.metadata = components.namespace().cache();
        this.loop = components.loop();
        this.confirmedNanos = loop.clock().nanos();
        this.surveys = new SharedRequest<>(this::survey, loop);
        this.flushes = new SharedRequest<>(this::flush, loop);
        this.deferred = new DeferredCheck(this::check, loop);
        this.retries = new PeriodicTask(loop, "the check for new owners", RETRY_INTERVAL, this::onInterval);
    }

    void start() {
        retries.start(RETRY_INTERVAL);
    }

    private Promise<Boolean> onInterval() {
        return failing ? attempt() : loop.completed(true);
    }

    /** Returns since when changes may have been missed, for metadata read at this time and count of {@link #gaps}. */
    long unwatchedSince(long readNanos, long gapsAtRead) {
        long confirmed = confirmedNanos;
        return covers(gapsAtRead) && confirmed - readNanos > 0 ? confirmed : readNanos;
    }

    /** Completes with whether {@link #confirm} succeeds in time, or immediately with false if {@link #isFailing}. */
    CompletableFuture<Boolean> check() {
        return failing ? CompletableFuture.completedFuture(false) : Async.on(loop, this::attempt);
    }

    DeferredCheck deferred() {
        return deferred;
    }

    /** Returns whether the last check needed the metadata store, and got no response in time. */
    boolean isFailing() {
        return failing;
    }

    private Promise<Boolean> attempt() {
        return Async.withTimeout(loop, TIMEOUT, "checking for new owners", confirm())
                .exceptionally(failure -> {
                    LOG.debug("cannot confirm the owners of streams: {}", failure.getMessage());
                    failing = true;
                    return false;
                });
    }

    /** Completes once this proxy knows of every writer that has stored a record. Fails if a needed flush fails. */
    Promise<Boolean> confirm() {
        return Async.on(loop, () -> {
            long startNanos = loop.clock().nanos();
            return surveys.next().thenCompose(this::flushIfChanged).thenApply(confirmed -> {
                failing = false;
                if (startNanos - confirmedNanos > 0) {
                    confirmedNanos = startNanos;
                }
                return confirmed;
            });
        });
    }

    /** Completes with the versions of all bookies, or with an empty list. */
    private Promise<List<Long>> survey() {
        return Async.withTimeout(loop, SURVEY_TIMEOUT, "asking the bookies", metadata.surveyBookies())
                .thenApply(StreamEpochs.Survey::versions)
                .recover(TimeoutException.class, slow -> List.of());
    }

    private Promise<Boolean> flushIfChanged(List<Long> versions) {
        if (versions.isEmpty()) {
            return flushes.next();
        }
        if (versions.equals(flushed)) {
            return loop.completed(true);
        }
        return flushes.next().thenApply(done -> {
            flushed = versions;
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

    void onNotificationsLost() {
        gaps.incrementAndGet();
    }

    /** Returns how often notifications may have been lost. */
    long gaps() {
        return gaps.get();
    }

    /** Returns whether a successful check vouches for metadata that was read at this count of {@link #gaps}. */
    boolean covers(long gapsAtRead) {
        // A flush does not resend lost notifications, so it says nothing about metadata from before a gap.
        return gapsAtRead >= gapsAtFlush;
    }

    @Override
    public void close() {
        retries.close();
    }
}
