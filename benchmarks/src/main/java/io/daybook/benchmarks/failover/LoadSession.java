package io.daybook.benchmarks.failover;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.exec.Threads;
import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.VerificationException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The running clients of one fault. Each fault gets new clients, because those that survived the previous one have left
 * its victim. The first failure of a client makes every wait throw a {@link VerificationException}.
 *
 * <p>Thread safety: for use by one thread, but the clients' threads may call {@link #isRunning}, {@link #fail} and
 * {@link #runFor}.
 */
public final class LoadSession implements AutoCloseable {
    /** The time between two appends to a log. */
    public static final Duration APPEND_INTERVAL = Duration.ofMillis(200);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(3);
    private static final int RECORDS_TO_RESUME = 3;
    private static final int REQUEST_PARALLELISM = 32;

    private final Clock clock;
    private final BooleanSupplier aborted;
    private final List<CheckedLog> logs = new ArrayList<>();
    private final List<CompletableFuture<?>> writers = new ArrayList<>();
    private final List<CompletableFuture<?>> workers = new ArrayList<>();
    private final Deque<Runnable> cleanups = new ArrayDeque<>();
    private final CompletableFuture<String> firstFailure = new CompletableFuture<>();
    private volatile boolean appending = true;
    private volatile boolean running = true;

    /** Appends a record. */
    public interface Appender {
        /** Sends the record that belongs at {@code offset}, and returns the offset that it got. May block. */
        CompletableFuture<Long> append(CheckedLog log, long offset);
    }

    LoadSession(Clock clock, BooleanSupplier aborted) {
        this.clock = clock;
        this.aborted = aborted;
    }

    /** Starts a thread that appends {@code window} records to each log per interval, after the previous ones. */
    public void startWriters(List<CheckedLog> targets, int window, Duration interval, Appender appender) {
        ThreadLoop loop = ThreadLoop.start("db-bench-writer", clock, (thread, failure) -> fail("a writer", failure));
        onClose(loop::close);
        for (int i = 0; i < targets.size(); i++) {
            PacedWriter writer = new PacedWriter(targets.get(i), window, interval, appender, loop);
            long delayNanos = interval.toNanos() * i / targets.size();
            logs.add(writer.log);
            writers.add(writer.stopped);
            loop.execute(() -> loop.schedule(delayNanos, writer::send));
        }
    }

    private final class PacedWriter {
        final CheckedLog log;
        final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
        private final int window;
        private final Duration interval;
        private final Appender appender;
        private final ThreadLoop loop;

        PacedWriter(CheckedLog log, int window, Duration interval, Appender appender, ThreadLoop loop) {
            this.log = log;
            this.window = window;
            this.interval = interval;
            this.appender = appender;
            this.loop = loop;
        }

        void send() {
            if (!appending) {
                stopped.complete(true);
                return;
            }
            long dueNanos = clock.nanos() + interval.toNanos();
            CompletableFuture<?>[] appends = new CompletableFuture<?>[window];
            for (int i = 0; i < window; i++) {
                long offset = log.nextToSend();
                appends[i] = appender.append(log, offset)
                        .thenAccept(actual -> log.check("the acknowledged offset", actual, offset));
            }
            CompletableFuture<?> unused = CompletableFuture.allOf(appends).whenComplete((done, failure) -> {
                if (failure != null) {
                    fail("an append to " + log.name(), failure);
                } else {
                    log.onAcknowledged();
                    loop.execute(() -> loop.schedule(Math.max(0, dueNanos - clock.nanos()), this::send));
                }
            });
        }
    }

    /** Runs {@code work} on a new thread. It must return soon after {@link #isRunning} has become false. */
    public void startWorker(String name, Runnable work) {
        workers.add(CompletableFuture.runAsync(work, Threads.threadPerTask("db-bench-client"))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        fail(name, failure);
                    }
                }));
    }

    /** Starts a thread that commits the delivered records, so that a slow commit does not delay deliveries. */
    void startCommitter(CheckedLog log, LongConsumer commit) {
        startWorker("a commit of " + log.name(), () -> {
            while (running) {
                long offset = log.delivered();
                if (offset > log.committed()) {
                    commit.accept(offset);
                    log.onCommitted(offset);
                }
                runFor(POLL_INTERVAL);
            }
        });
    }

    /** Registers an action for {@link #close}. The actions run in reverse order. */
    public void onClose(Runnable cleanup) {
        cleanups.push(cleanup);
    }

    public boolean isRunning() {
        return running;
    }

    /** Fails the run, because an operation had an error that is not retriable or a wrong result. */
    public void fail(String operation, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        firstFailure.complete("%s failed: %s".formatted(operation, cause));
    }

    /** Blocks while the clients run. */
    public void runFor(Duration duration) {
        long endNanos = clock.nanos() + duration.toNanos();
        do {
            LockSupport.parkNanos(Math.min(POLL_INTERVAL.toNanos(), endNanos - clock.nanos()));
            checkNotFailed();
        } while (endNanos - clock.nanos() > 0);
    }

    /** Throws if the run was aborted or a client has failed. */
    void checkNotFailed() {
        if (aborted.getAsBoolean()) {
            throw new CancellationException("the run was cancelled");
        }
        if (firstFailure.isDone()) {
            throw new VerificationException(firstFailure.join());
        }
    }

    /** Polls a condition, and fails the run with the text of {@code problem} if it stays false. */
    public void await(BooleanSupplier condition, Supplier<String> problem) {
        long endNanos = clock.nanos() + STALL_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (clock.nanos() - endNanos > 0) {
                throw new VerificationException("after %d s, %s".formatted(STALL_TIMEOUT.toSeconds(), problem.get()));
            }
            runFor(POLL_INTERVAL);
        }
        checkNotFailed();
    }

    /** Runs a request for each item, several concurrently, and waits for all. An abort ends the wait. */
    <T> void forEach(List<T> items, Function<T, CompletableFuture<?>> request) {
        Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        for (T item : items) {
            if (inFlight.size() == REQUEST_PARALLELISM) {
                join(inFlight.remove());
            }
            inFlight.add(request.apply(item));
        }
        inFlight.forEach(this::join);
    }

    private void join(CompletableFuture<?> request) {
        await(request::isDone, () -> "a request that prepares the streams has not completed");
        request.join();
    }

    /** Waits until, on every log, records that are sent after this call are acknowledged, delivered and committed. */
    void awaitResumed() {
        awaitBeyondSent(RECORDS_TO_RESUME);
    }

    private void awaitBeyondSent(int records) {
        Map<CheckedLog, Long> targets = new LinkedHashMap<>();
        logs.forEach(log -> targets.put(log, log.sent() + records));
        targets.forEach(this::awaitCompleted);
        checkNotFailed();
    }

    /** Any progress restarts the timeout, because a consumer can be far behind under full load. */
    private void awaitCompleted(CheckedLog log, long target) {
        for (long offset = log.completed(); offset < target; offset = log.completed()) {
            long before = offset;
            await(() -> log.completed() > before, () -> log + " is stalled");
        }
    }

    /** Stops appending, waits until all records are consumed, and stops the consumers. */
    void finish() {
        appending = false;
        await(() -> writers.stream().allMatch(CompletableFuture::isDone), () -> "an append has not completed");
        awaitBeyondSent(0);
        running = false;
        await(() -> workers.stream().allMatch(CompletableFuture::isDone), () -> "a consumer has not stopped");
    }

    @Override
    public void close() {
        appending = false;
        running = false;
        // This ends the retries of clients that are still waiting.
        firstFailure.complete("the clients were closed");
        cleanups.forEach(Runnable::run);
    }
}
