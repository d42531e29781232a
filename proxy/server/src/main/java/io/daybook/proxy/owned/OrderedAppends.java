package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.record.EncodedRecords;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends at this proxy, or has the owner append if its caller cannot reach that one. What is asked may come from any thread; the rest belongs to the loop.
 *
 * <p>A session that has only a name resolves it with its first request, and then stays with that stream.
 *
 * <p>Several requests are under way at a time only if whatever refuses one would refuse those behind it, too: else a later one could be stored behind a failure.
 */
final class OrderedAppends implements Appends {
    private static final int TURNS_MAX = 4;

    private final OwnedStreams streams;
    private final OtherProxies proxies;
    private final String self;
    private final int hops;
    private final Loop loop;
    private final ArrayDeque<StreamTask> waiting = new ArrayDeque<>();
    private final ArrayDeque<StreamTask> underWay = new ArrayDeque<>();
    private Target target;
    private @Nullable Appends owner; // another proxy, if the caller cannot reach it
    private int turns; // how often the stream was looked for somewhere else
    private boolean stopped; // since a request has failed
    private boolean identifying;
    private boolean over;

    /** @param hops how many proxies have handed the requests on */
    OrderedAppends(OwnedStreams streams, OtherProxies proxies, String self, Target target, int hops, Loop loop) {
        this.streams = streams;
        this.proxies = proxies;
        this.self = self;
        this.target = target;
        this.hops = hops;
        this.loop = loop;
    }

    private static final class StreamTask {
        private final List<LogRecord> records;
        private final AppendOptions options;
        private final Promise<AppendResult> answer;
        private @Nullable AppendResult result;
        private @Nullable Throwable failure;

        StreamTask(List<LogRecord> records, AppendOptions options, Promise<AppendResult> answer) {
            this.records = records;
            this.options = options;
            this.answer = answer;
        }

        boolean isDone() {
            return result != null || failure != null;
        }

        boolean isCertainlyNotStored() {
            return failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED;
        }

        void tell() {
            if (result != null) {
                answer.complete(result);
            } else if (failure != null) {
                answer.completeExceptionally(failure);
            }
        }

        private boolean hasTxids() {
            return records instanceof EncodedRecords encoded
                    ? encoded.body().hasTxids()
                    : !records.isEmpty() && records.get(0).txid() != LogRecord.NO_TXID;
        }

        private boolean isPlain() {
            return options.expectedOffset() == AppendOptions.ANY_OFFSET && !hasTxids();
        }

        /** Whether this one is certainly refused if {@code before} is: for its number, which would leave a hole, or because it has the same conditions. */
        boolean goesAlongWith(StreamTask before) {
            ProducerSequence last = before.options.producer();
            ProducerSequence next = options.producer();
            if (last != null && next != null) {
                return next.producer() == last.producer()
                        && next.epoch() == last.epoch()
                        && next.sequence() == last.sequence() + 1;
            }
            return last == null
                    && next == null
                    && isPlain()
                    && before.isPlain()
                    && options.fence() == before.options.fence();
        }
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Promise<AppendResult> answer = loop.promise();
        loop.run(() -> {
            waiting.add(new StreamTask(records, options, answer));
            sendWaiting();
        });
        return answer;
    }

    @Override
    public void close() {
        loop.run(this::leaveOwner);
    }

    private void sendWaiting() {
        while (!waiting.isEmpty()) {
            StreamTask next = waiting.element();
            StreamTask before = underWay.peekLast();
            if (over) {
                waiting.remove();
                next.answer.completeExceptionally(behindFailure());
            } else if (target.id() == 0) {
                identify();
                return;
            } else if (stopped || before != null && !next.goesAlongWith(before)) {
                return;
            } else {
                waiting.remove();
                send(next);
            }
        }
    }

    private void identify() {
        if (identifying) {
            return;
        }
        identifying = true;
        loop.<Target>adopt(streams.identify(target, 0))
                .onComplete(
                        identified -> {
                            target = identified;
                            sendWaiting();
                        },
                        failure -> {
                            over = true;
                            waiting.remove().answer.completeExceptionally(failure);
                            sendWaiting();
                        });
    }

    private void send(StreamTask request) {
        underWay.add(request);
        Appends elsewhere = owner;
        CompletableFuture<AppendResult> appended = elsewhere == null
                ? streams.appendOnce(target, request.records, request.options, () -> stopped ? behindFailure() : null)
                : elsewhere.append(request.records, request.options);
        Futures.whenDone(
                appended,
                loop,
                (result, failure) -> loop.run(() -> {
                    request.result = result;
                    request.failure = failure;
                    stopped |= failure != null;
                    onDone();
                }));
    }

    private static StreamException behindFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "an earlier append of this session has failed; begin another one");
    }

    private void onDone() {
        while (!underWay.isEmpty() && underWay.element().result != null) {
            underWay.remove().tell();
        }
        StreamTask first = underWay.peek();
        Throwable failure = first == null ? null : first.failure;
        if (failure == null) {
            sendWaiting();
        } else if (underWay.stream().allMatch(StreamTask::isDone)) { // those behind it are refused in a moment
            if (!findOwner(failure)) {
                over = true;
                leaveOwner();
                underWay.forEach(StreamTask::tell);
                underWay.clear();
            }
            sendWaiting();
        }
    }

    /** Has all that is under way sent again where the stream is, if the caller cannot do that himself and nothing was stored; else false. */
    private boolean findOwner(Throwable failure) {
        if (turns == TURNS_MAX || !underWay.stream().allMatch(StreamTask::isCertainlyNotStored)) {
            return false;
        }
        String has = Redirects.proxyBehind(failure);
        if (owner != null && failure instanceof StreamException.Unavailable) { // it does not answer here either
            leaveOwner();
            target = target.waiting();
        } else if (owner != null && has.equals(self)) {
            leaveOwner();
        } else if (owner == null
                && !target.waits()
                && has.equals(target.gone())
                && !has.isEmpty()
                && hops < OtherProxies.HOPS_MAX) {
            owner = proxies.appends(has, target, hops + 1);
        } else {
            return false;
        }
        turns++;
        stopped = false;
        while (!underWay.isEmpty()) {
            StreamTask last = underWay.removeLast();
            waiting.addFirst(new StreamTask(last.records, last.options, last.answer));
        }
        return true;
    }

    private void leaveOwner() {
        Appends last = owner;
        owner = null;
        if (last != null) {
            last.close();
        }
    }
}
