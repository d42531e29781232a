package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.StreamEpochs;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Asks the bookies whether a stream has had a new writer since its metadata was read. This needs neither the metadata
 * store nor other proxies, because an ack quorum of bookies has seen the epoch of every acknowledged record. Concurrent
 * callers share their requests.
 *
 * <p>Thread safety: thread-safe. The state is changed on the main loop.
 */
final class EpochCheck {
    enum Result {
        /** No later writer has acknowledged a record. */
        UNCHANGED,
        /** A later writer has started a segment. */
        SUPERSEDED,
        /**
         * No bookie reported a later writer, but one may exist: the bookies that cannot rule it out (new, restarted,
         * not responding, or without epoch tracking) are enough to form an ack quorum.
         */
        INCOMPLETE,
        /** No bookie has responded. */
        UNREACHABLE
    }

    /**
     * The question about one stream.
     *
     * @param newEpoch the lowest epoch that would indicate a new writer
     * @param sinceNanos the time from which the caller may have missed changes
     */
    record Query(StreamId stream, long newEpoch, int ackQuorum, long sinceNanos) {}

    private record Waiter(Query query, Promise<Result> result) {}

    private final BiFunction<List<StreamId>, Duration, CompletableFuture<StreamEpochs.Survey>> bookies;
    private final Loop loop;
    private final ArrayDeque<Waiter> waiting = new ArrayDeque<>();
    private boolean running;

    EpochCheck(BiFunction<List<StreamId>, Duration, CompletableFuture<StreamEpochs.Survey>> bookies, Loop loop) {
        this.bookies = bookies;
        this.loop = loop;
    }

    /** Completes on the main loop, with the result of a request that starts after this call. */
    Promise<Result> check(Query query) {
        return Async.on(loop, () -> {
            Promise<Result> result = loop.promise();
            waiting.add(new Waiter(query, result));
            if (!running) {
                running = true;
                loop.execute(this::sendWaiting);
            }
            return result;
        });
    }

    private void sendWaiting() {
        List<Promise<?>> surveys = new ArrayList<>();
        while (!waiting.isEmpty()) {
            surveys.add(survey(Stream.generate(waiting::remove)
                    .limit(Math.min(waiting.size(), StreamEpochs.STREAMS_MAX))
                    .toList()));
        }
        running = !surveys.isEmpty();
        if (running) {
            Futures.whenDone(
                    CompletableFuture.allOf(surveys.toArray(CompletableFuture<?>[]::new)),
                    loop,
                    (done, reported) -> loop.execute(this::sendWaiting));
        }
    }

    private Promise<?> survey(List<Waiter> waiters) {
        List<StreamId> streams =
                waiters.stream().map(waiter -> waiter.query().stream()).toList();
        long startNanos = loop.clock().nanos();
        Duration missed = waiters.stream()
                .map(waiter -> missedBy(waiter.query()))
                .max(Duration::compareTo)
                .orElseThrow();
        Promise<StreamEpochs.Survey> survey = Async.on(loop, () -> loop.adopt(bookies.apply(streams, missed)));
        survey.onComplete(
                responses -> {
                    if (loop.clock().nanos() - startNanos >= StreamEpochs.Survey.DELAY_MAX.toNanos()) {
                        // A slow survey, as after a JVM pause, may omit bookies that just joined. Repeat it.
                        waiting.addAll(waiters);
                        return;
                    }
                    for (int i = 0; i < waiters.size(); i++) {
                        waiters.get(i).result().complete(decide(waiters.get(i).query(), responses, i));
                    }
                },
                failure -> waiters.forEach(waiter -> waiter.result().completeExceptionally(failure)));
        return survey;
    }

    private Duration missedBy(Query query) {
        return Duration.ofNanos(loop.clock().nanos() - query.sinceNanos());
    }

    private Result decide(Query query, StreamEpochs.Survey survey, int index) {
        if (survey.responded() == 0 && survey.bookies() > 0) {
            return Result.UNREACHABLE;
        }
        if (survey.reports().stream().anyMatch(report -> report.epochs().get(index) >= query.newEpoch())) {
            return Result.SUPERSEDED;
        }
        Duration missed = missedBy(query);
        long complete = survey.reports().stream()
                .filter(report -> report.period().compareTo(missed) > 0)
                .count();
        return complete > 0 && survey.bookiesDuring(missed) - complete < query.ackQuorum()
                ? Result.UNCHANGED
                : Result.INCOMPLETE;
    }
}
