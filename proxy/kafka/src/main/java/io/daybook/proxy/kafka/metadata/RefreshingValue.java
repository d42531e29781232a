package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A value from the metadata store that is read again when it is outdated. Callers share a read, and a value that is in
 * use is refreshed before it expires. While the store does not respond, callers get the last value that was read.
 *
 * <p>Thread safety: thread-safe. The lock spares a cache hit the change of threads, and is not held during callbacks.
 */
final class RefreshingValue<T> {
    /** How long a caller waits for a read if the value is missing or known to have changed. kcat gives up after 5 s. */
    static final Duration READ_TIMEOUT = Duration.ofSeconds(4);

    /** How long a caller waits for a read if the value has merely expired. */
    static final Duration REFRESH_TIMEOUT = Duration.ofMillis(250);

    /**
     * One read of the store.
     *
     * @param generation the number of invalidations before the read started
     * @param result completes with the outcome of the read, or at its timeout
     */
    private record Read<T>(long startNanos, long generation, CompletableFuture<T> result) {}

    private record Stored<T>(T value, long readNanos, long generation) {}

    private final Supplier<CompletableFuture<T>> reader;
    private final Runnable askAgain;
    private final Loop loop;
    private @Nullable Stored<T> stored;
    private @Nullable Read<T> inFlight;
    private final List<Runnable> afterRead = new ArrayList<>(0);
    private long invalidations;
    private boolean storeUnavailable;

    RefreshingValue(Supplier<CompletableFuture<T>> reader, Loop loop) {
        this(reader, () -> {}, loop);
    }

    /** @param askAgain called after callers got an invalidated value instead of the result of a read, once that read has ended */
    RefreshingValue(Supplier<CompletableFuture<T>> reader, Runnable askAgain, Loop loop) {
        this.askAgain = askAgain;
        this.reader = reader;
        this.loop = loop;
    }

    /**
     * Returns the value. The future fails as the read does, or with Unavailable if the store does not respond and no
     * value is cached.
     *
     * @param maxAge the age from which the caller waits for a read. The read starts in the background after three
     *     quarters of this time, so that frequent callers never wait.
     * @param changes a counter whose increase invalidates the value
     */
    CompletableFuture<T> get(Duration maxAge, long changes) {
        Read<T> read;
        Duration timeout;
        CompletableFuture<T> result;
        synchronized (this) {
            long now = loop.clock().nanos();
            long generation = changes + invalidations;
            Stored<T> valid = stored != null && stored.generation() >= generation ? stored : null;
            if (valid != null && now - valid.readNanos() < maxAge.toNanos() / 4 * 3) {
                return CompletableFuture.completedFuture(valid.value());
            }
            // A read that has timed out is not replaced, so that reads do not pile up during an outage.
            Read<T> shared = inFlight != null
                            && (inFlight.generation() >= generation
                                    || now - inFlight.startNanos() >= READ_TIMEOUT.toNanos())
                    ? inFlight
                    : null;
            read = shared != null ? shared : new Read<>(now, generation, new CompletableFuture<>());
            result = valid != null && now - valid.readNanos() < maxAge.toNanos()
                    ? CompletableFuture.completedFuture(valid.value())
                    : Futures.own(read.result());
            if (shared != null) {
                // The caller gets a value from before a change, so it must ask again.
                if (shared.generation() < generation && !afterRead.contains(askAgain)) {
                    afterRead.add(askAgain);
                }
                return result;
            }
            inFlight = read;
            timeout = valid != null || (stored != null && storeUnavailable) ? REFRESH_TIMEOUT : READ_TIMEOUT;
        }
        start(read, timeout);
        return result;
    }

    private void start(Read<T> read, Duration timeout) {
        CompletableFuture<T> finished = Async.on(loop, reader).whenComplete((value, failure) -> {
            onFinished(read, value, failure);
            takeAfterRead().forEach(Runnable::run);
        });
        Async.withTimeout(loop, timeout, "reading from the metadata store", finished)
                .onComplete(read.result()::complete, failure -> onFailed(read, failure));
    }

    private synchronized void onFinished(Read<T> read, @Nullable T value, @Nullable Throwable failure) {
        if (!read.equals(inFlight)) {
            return;
        }
        inFlight = null;
        storeUnavailable = failure != null && isOutage(Futures.cause(failure));
        if (!storeUnavailable) {
            stored = value == null ? null : new Stored<>(value, read.startNanos(), read.generation());
        }
    }

    private void onFailed(Read<T> read, Throwable failure) {
        T last = peek();
        if (!isOutage(failure)) {
            read.result().completeExceptionally(failure);
        } else if (last != null) {
            read.result().complete(last);
            if (isOutdated(read)) {
                afterRead(askAgain);
            }
        } else {
            read.result()
                    .completeExceptionally(new StreamException.Unavailable(
                            Outcome.NOT_APPLIED, String.valueOf(failure.getMessage()), failure));
        }
    }

    /** Returns whether the stored value was invalidated before {@code read} began, and has not merely expired. */
    private synchronized boolean isOutdated(Read<T> read) {
        return stored != null && stored.generation() < read.generation();
    }

    private static boolean isOutage(Throwable failure) {
        return failure instanceof TimeoutException
                || failure instanceof StreamException.Unavailable
                || failure instanceof StreamException.Closed;
    }

    /** Returns the last value that was read, however old, or null. */
    synchronized @Nullable T peek() {
        return stored == null ? null : stored.value();
    }

    /** Runs {@code step} once no read is in flight, whose result could undo an {@link #update}. */
    void afterRead(Runnable step) {
        synchronized (this) {
            if (!afterRead.contains(step)) {
                afterRead.add(step);
            }
        }
        takeAfterRead().forEach(Runnable::run);
    }

    private synchronized List<Runnable> takeAfterRead() {
        List<Runnable> steps = inFlight == null ? List.copyOf(afterRead) : List.of();
        afterRead.subList(0, steps.size()).clear();
        return steps;
    }

    /** Returns whether a value is cached and has not been invalidated. See {@link #get} for {@code changes}. */
    synchronized boolean isValid(long changes) {
        return stored != null && stored.generation() >= changes + invalidations;
    }

    /** Changes the cached value, if there is one. */
    synchronized void update(UnaryOperator<T> change) {
        if (stored != null) {
            stored = new Stored<>(change.apply(stored.value()), stored.readNanos(), stored.generation());
        }
    }

    /** Reports an outage. Until a read has succeeded, callers wait only briefly before they get the last value. */
    synchronized void onOutage() {
        storeUnavailable = true;
    }

    /** Makes the next {@link #get} read the store. */
    synchronized void invalidate() {
        invalidations++;
    }
}
