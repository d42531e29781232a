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
 * A session of ordered appends. The appends go to this proxy's writer, or are forwarded to the owner of the stream if
 * the client cannot reach that owner.
 *
 * <p>A session that has only a stream name resolves it with its first request, and then stays with that stream.
 *
 * <p>A request is pipelined behind another only if every reason to reject the earlier one also rejects the later one.
 * Otherwise the later request could be stored after a failure.
 *
 * <p>Thread safety: the methods of {@link Appends} may be called from any thread. All state belongs to the loop.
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
    // The session at the owning proxy while appends are forwarded, otherwise null.
    private @Nullable Appends owner;
    // How often the session has switched between appending locally and forwarding.
    private int turns;
    // Whether a request has failed, so that no further one may be sent until the failure has been handled.
    private boolean stopped;
    private boolean identifying;
    private boolean over;

    /**
     * Creates a session.
     *
     * @param hops how many proxies have already forwarded the session
     */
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

        /**
         * Returns whether this request is certain to be rejected if {@code before} is. That is the case if its sequence
         * number would then leave a gap, or if both requests have the same conditions.
         */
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
                Outcome.NOT_APPLIED, "an earlier append of this session has failed; start a new session");
    }

    private void onDone() {
        while (!underWay.isEmpty() && underWay.element().result != null) {
            underWay.remove().tell();
        }
        StreamTask first = underWay.peek();
        Throwable failure = first == null ? null : first.failure;
        if (failure == null) {
            sendWaiting();
        } else if (underWay.stream().allMatch(StreamTask::isDone)) {
            // Handles the failure only when the later requests have been rejected too.
            if (!findOwner(failure)) {
                over = true;
                leaveOwner();
                underWay.forEach(StreamTask::tell);
                underWay.clear();
            }
            sendWaiting();
        }
    }

    /**
     * Queues all requests in flight again, to be sent to the stream's current owner. Returns false, and does nothing,
     * if a request may have been stored or if the client can follow a redirect itself.
     */
    private boolean findOwner(Throwable failure) {
        if (turns == TURNS_MAX || !underWay.stream().allMatch(StreamTask::isCertainlyNotStored)) {
            return false;
        }
        String has = Redirects.proxyBehind(failure);
        if (owner != null && failure instanceof StreamException.Unavailable) {
            // This proxy cannot reach the owner either, so it waits for the stream to become free.
            leaveOwner();
            target = target.presumingDead();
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
