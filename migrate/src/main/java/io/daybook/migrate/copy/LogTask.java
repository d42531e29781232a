package io.daybook.migrate.copy;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.migrate.source.SourceException;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the steps of one log on the shared workers, one at a time, and repeats those that fail. */
final class LogTask {
    private static final Logger LOG = LoggerFactory.getLogger(LogTask.class);

    private static final int ATTEMPTS_MAX = 5;
    private static final Duration DELAY_MIN = Duration.ofSeconds(1);
    private static final Duration DELAY_MAX = Duration.ofSeconds(10);
    private static final Duration VERIFY_INTERVAL = Duration.ofMinutes(1);

    private final LogCopy log;
    private final ScheduledExecutorService workers;
    private final Consumer<String> messages;
    private final Clock clock;
    private @Nullable String problem;
    private boolean permanent;
    private long verifiedNanos;
    private volatile LogStatus status;
    private volatile long upToDateNanos;
    private volatile boolean finished;

    LogTask(LogCopy log, ScheduledExecutorService workers, Consumer<String> messages, Clock clock) {
        this.log = log;
        this.workers = workers;
        this.messages = messages;
        this.clock = clock;
        this.verifiedNanos = clock.nanos();
        this.upToDateNanos = verifiedNanos;
        this.status = log.status(null);
    }

    /** Returns the status after the latest step. May be called from any thread. */
    LogStatus status() {
        return status;
    }

    /** Returns the time since the start of the last successful poll. May be called from any thread. */
    Duration lag() {
        return finished ? Duration.ZERO : Duration.ofNanos(clock.nanos() - upToDateNanos);
    }

    LogCopy log() {
        return log;
    }

    /** Runs a step, unless an earlier one has failed. The future completes normally even if this one fails. */
    CompletableFuture<Void> run(Consumer<LogCopy> step) {
        return problem != null ? CompletableFuture.completedFuture(null) : run(step, 0);
    }

    private CompletableFuture<Void> run(Consumer<LogCopy> step, int failures) {
        long progressBefore = log.storedProgress();
        return CompletableFuture.supplyAsync(() -> attempt(() -> step.accept(log)), after(failures))
                .thenCompose(succeeded -> {
                    int inARow = log.storedProgress() > progressBefore ? 1 : failures + 1;
                    if (!succeeded && !permanent && inARow < ATTEMPTS_MAX) {
                        return run(step, inARow);
                    }
                    if (!succeeded) {
                        reportFailure();
                    }
                    return CompletableFuture.completedFuture(null);
                });
    }

    /** Polls the log until it is cut over or fails permanently. Other failures are retried without limit. */
    CompletableFuture<Void> follow() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        schedulePoll(0, done);
        return done;
    }

    private void schedulePoll(int backoff, CompletableFuture<Void> done) {
        if (permanent || (log.isCutOver() && problem == null)) {
            log.reset();
            finished = true;
            done.complete(null);
            return;
        }
        CompletableFuture.supplyAsync(this::poll, after(backoff)).whenComplete((active, error) -> {
            if (error != null) {
                done.completeExceptionally(error);
            } else {
                schedulePoll(active ? 1 : backoff + 1, done);
            }
        });
    }

    /** Returns whether the log had new records. */
    private boolean poll() {
        long copiedBefore = status.copied();
        boolean succeeded = attempt(() -> {
            long startNanos = clock.nanos();
            log.copy(true);
            upToDateNanos = startNanos;
            if (clock.nanos() - verifiedNanos >= VERIFY_INTERVAL.toNanos()) {
                log.verifyNew();
                verifiedNanos = clock.nanos();
            }
        });
        if (permanent) {
            reportFailure();
        }
        return succeeded && status.copied() > copiedBefore;
    }

    /** Returns an executor without a delay for backoff 0. From backoff 1 on, the delay doubles up to its maximum. */
    private Executor after(int backoff) {
        long millis = backoff == 0
                ? 0
                : (long) Math.min(DELAY_MAX.toMillis(), DELAY_MIN.toMillis() * Math.pow(2, backoff - 1));
        return work -> workers.schedule(work, millis, TimeUnit.MILLISECONDS);
    }

    private boolean attempt(Runnable step) {
        try {
            step.run();
            if (problem != null) {
                messages.accept("log '%s' continues".formatted(status.log()));
            }
            problem = null;
        } catch (RuntimeException thrown) {
            LOG.debug("a step of log {} failed", status.log(), thrown);
            log.reset();
            Throwable failure = Futures.cause(thrown);
            String message = failure instanceof StreamException.OwnershipLost
                    ? "another process has taken its stream over"
                    : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
            permanent = isPermanent(failure);
            if (!permanent && problem == null && !workers.isShutdown()) {
                log.warn(message + " (retrying)");
            }
            problem = message;
        }
        status = log.status(problem);
        return problem == null;
    }

    private static boolean isPermanent(Throwable failure) {
        return failure instanceof CopyException
                || failure instanceof StreamException.TooLarge
                || (failure instanceof SourceException source && source.kind() != SourceException.Kind.UNREADABLE);
    }

    private void reportFailure() {
        if (!workers.isShutdown()) {
            messages.accept("log '%s' failed: %s".formatted(status.log(), problem));
        }
    }
}
