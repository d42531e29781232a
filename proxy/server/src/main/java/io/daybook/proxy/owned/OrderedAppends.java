package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A session of ordered appends. The appends go to this proxy's writer, or are forwarded to the owner of the stream if
 * the client cannot reach that owner.
 *
 * <p>No request may be stored after an earlier one has failed. A request is therefore pipelined behind another only if
 * a rejection of the earlier request guarantees that the later one is rejected too.
 *
 * <p>Thread safety: the methods of {@link Appends} may be called from any thread. All state is confined to the
 * stream's loop.
 */
final class OrderedAppends implements Appends {
    private static final int REROUTES_MAX = 4;
    private static final Duration SPACE_BACKOFF = Duration.ofMillis(20);
    private static final Duration SPACE_TIMEOUT = Duration.ofMinutes(1);

    private final OwnedStreams streams;
    private final OtherProxies proxies;
    private final String self;
    private final int hops;
    private final boolean paced;
    private final boolean followsOwner;
    private final Loop loop;
    private final ArrayDeque<Request> waiting = new ArrayDeque<>();
    private final ArrayDeque<Request> inFlight = new ArrayDeque<>();
    private Target target;
    // The session at the owning proxy while appends are forwarded, otherwise null.
    private @Nullable Appends owner;
    // How often the session has sent its requests again since the last success.
    private int reroutes;
    // Whether a request has failed. No further request is sent until the failure has been handled.
    private boolean stopped;
    // When a paced session stops waiting for space. Null unless it has had to wait since the last success.
    private @Nullable Deadline spaceDeadline;
    // Whether requests are sent one at a time, because a refusal by the owner also fails those that it has delayed.
    private boolean serial;

    private boolean ended;

    /**
     * Creates a session.
     * @param target a target that has an id
     * @param hops how many proxies have already forwarded the session
     * @param paced see {@link OwnedStreams#openPacedSession}
     * @param followsOwner whether to forward to any proxy that owns the stream, instead of redirecting the client
     */
    OrderedAppends(
            OwnedStreams streams,
            OtherProxies proxies,
            String self,
            Target target,
            int hops,
            boolean paced,
            boolean followsOwner,
            Loop loop) {
        this.streams = streams;
        this.proxies = proxies;
        this.self = self;
        this.target = target;
        this.hops = hops;
        this.paced = paced;
        this.followsOwner = followsOwner;
        this.loop = loop;
    }

    private static final class Request {
        private final List<LogRecord> records;
        private final AppendOptions options;
        private final Promise<AppendResult> response;
        private @Nullable AppendResult result;
        private @Nullable Throwable failure;

        Request(List<LogRecord> records, AppendOptions options, Promise<AppendResult> response) {
            this.records = records;
            this.options = options;
            this.response = response;
        }

        boolean isDone() {
            return result != null || failure != null;
        }

        boolean isCertainlyNotStored() {
            return failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED;
        }

        void completeCaller() {
            if (result != null) {
                response.complete(result);
            } else if (failure != null) {
                response.completeExceptionally(failure);
            }
        }

        private boolean isUnconditional() {
            return options.expectedOffset() == AppendOptions.ANY_OFFSET && !Appends.hasTxids(records);
        }

        /**
         * Returns whether this request is certain to be rejected if {@code before} is rejected. This holds if the two
         * requests have consecutive sequence numbers of one producer, or if they have the same conditions.
         */
        boolean mayPipelineBehind(Request before) {
            ProducerSequence last = before.options.producer();
            ProducerSequence next = options.producer();
            if (last != null && next != null) {
                int combined = before.options.proxied().appendSizes().size();
                ProducerSequence expected = combined == 0
                        ? last.next(before.records.size())
                        : new ProducerSequence(last.producer(), last.epoch(), last.sequence() + combined);
                return next.nearest(expected.sequence()).equals(expected);
            }
            return last == null
                    && next == null
                    && isUnconditional()
                    && before.isUnconditional()
                    && options.fence() == before.options.fence()
                    && options.proxied().equals(before.options.proxied())
                    // A writer that is no leader is rejected only while the stream has a newer leader.
                    && (options.proxied().leader() || options.proxied().writerEpoch() == ProxiedRequest.NO_WRITER);
        }
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Promise<AppendResult> response = loop.promise();
        loop.run(() -> {
            serial &= !waiting.isEmpty() || !inFlight.isEmpty();
            waiting.add(new Request(records, options, response));
            sendWaiting();
        });
        return response;
    }

    @Override
    public void close() {
        loop.run(this::stopForwarding);
    }

    private void sendWaiting() {
        while (!waiting.isEmpty()) {
            Request next = waiting.element();
            Request before = inFlight.peekLast();
            if (ended) {
                waiting.remove();
                next.response.completeExceptionally(earlierAppendFailed());
            } else if (stopped || before != null && (serial || !next.mayPipelineBehind(before))) {
                return;
            } else if (owner != null
                    && next.records instanceof RecordParts records
                    && records.parts().size() > 1) {
                queueParts(waiting.remove(), records);
            } else {
                waiting.remove();
                send(next);
            }
        }
    }

    private void send(Request request) {
        if (owner != null && inFlight.isEmpty() && reroutes == 0 && !streams.isRegistered(target.unreachableProxy())) {
            stopForwarding();
        }
        inFlight.add(request);
        Appends remote = owner;
        CompletableFuture<AppendResult> appended = remote == null
                ? streams.appendOnce(
                        target, request.records, request.options, paced, () -> stopped ? earlierAppendFailed() : null)
                : streams.whileRegistered(target.unreachableProxy(), remote.append(request.records, request.options));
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

    /**
     * Queues each part as a request, because the whole can exceed the limit of a request. The caller gets the result of
     * the last part, which fails if any part does.
     */
    private void queueParts(Request whole, RecordParts records) {
        List<EncodedRecords> parts = records.parts();
        ProducerSequence first = whole.options.producer();
        int before = records.size();
        for (int i = parts.size() - 1; i >= 0; i--) {
            Promise<AppendResult> response = i == parts.size() - 1 ? whole.response : loop.promise();
            before -= parts.get(i).size();
            AppendOptions options = first == null ? whole.options : whole.options.withProducer(first.next(before));
            waiting.addFirst(
                    new Request(new RecordParts(List.of(parts.get(i)), records.standing()), options, response));
        }
    }

    static StreamException earlierAppendFailed() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "an earlier append of this session has failed; start a new session");
    }

    private void onDone() {
        while (!inFlight.isEmpty() && inFlight.element().result != null) {
            reroutes = 0;
            spaceDeadline = null;
            if (target.presumedDead()) {
                // The stream may later move to a new process at that address.
                target = target.presumingAlive();
            }
            inFlight.remove().completeCaller();
        }
        Request first = inFlight.peek();
        Throwable failure = first == null ? null : first.failure;
        if (failure == null) {
            sendWaiting();
        } else if (inFlight.stream().allMatch(Request::isDone)) {
            // Handle the failure only now that all later requests have completed too.
            if (!awaitSpace(failure) && !reroute(failure)) {
                ended = true;
                stopForwarding();
                inFlight.forEach(Request::completeCaller);
                inFlight.clear();
            }
            sendWaiting();
        }
    }

    /**
     * Queues all requests in flight again, to be sent to the stream's current owner. Returns false, and does nothing,
     * if a request may have been stored or if the client can follow a redirect itself.
     */
    private boolean reroute(Throwable failure) {
        if (reroutes == REROUTES_MAX || !inFlight.stream().allMatch(Request::isCertainlyNotStored)) {
            return false;
        }
        String currentOwner = Redirects.redirectTarget(failure);
        if (owner != null && failure instanceof StreamException.Unavailable && !Redirects.isFinal(failure)) {
            // This proxy cannot reach the owner either, so it waits for the stream to become free.
            stopForwarding();
            target = target.presumingDead();
        } else if (owner != null && currentOwner.equals(self)) {
            stopForwarding();
        } else if (followsOwner && !currentOwner.isEmpty() && !currentOwner.equals(self)) {
            forwardTo(currentOwner);
        } else if (owner == null
                && (!target.presumedDead() || reroutes > 0)
                && currentOwner.equals(target.unreachableProxy())
                && !currentOwner.isEmpty()
                && hops < OtherProxies.HOPS_MAX) {
            // An owner that this session has presumed dead may have responded since.
            forwardTo(currentOwner);
        } else if (owner != null || !(failure instanceof StreamException.Closed)) {
            // A local writer closes when a rename or a deletion begins. Acquiring the stream again shows the outcome.
            return false;
        }
        reroutes++;
        stopped = false;
        requeue();
        return true;
    }

    /** Sends the failed requests of a paced session again shortly, if a queue was full. Returns false otherwise. */
    private boolean awaitSpace(Throwable firstFailure) {
        // A full queue also fails the earlier requests that have yet to reach the writer, with Closed. Another
        // proxy reports only that first failure.
        if (!paced
                || !(firstFailure instanceof StreamException.Throttled
                        || firstFailure instanceof StreamException.Closed)
                || !inFlight.stream().allMatch(Request::isCertainlyNotStored)
                || (owner == null
                        && inFlight.stream()
                                .noneMatch(request -> request.failure instanceof StreamException.Throttled))) {
            return false;
        }
        if (spaceDeadline == null) {
            spaceDeadline = Deadline.after(loop.clock(), SPACE_TIMEOUT);
        } else if (spaceDeadline.expired(loop.clock())) {
            return false;
        }
        if (owner != null) {
            // The refusal has ended the session at the owner.
            forwardTo(target.unreachableProxy());
            serial = true;
        }
        requeue();
        loop.schedule(SPACE_BACKOFF.toNanos(), () -> {
            stopped = false;
            sendWaiting();
        });
        return true;
    }

    private void requeue() {
        while (!inFlight.isEmpty()) {
            Request last = inFlight.removeLast();
            waiting.addFirst(new Request(last.records, last.options, last.response));
        }
    }

    private void forwardTo(String proxy) {
        stopForwarding();
        target = target.withUnreachableProxy(proxy).presumingAlive();
        owner = proxies.appends(proxy, target, hops + 1);
    }

    private void stopForwarding() {
        Appends last = owner;
        owner = null;
        if (last != null) {
            last.close();
        }
    }
}
