package io.daybook.proxy.client;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.proxy.client.WaitingAppends.Append;
import io.daybook.proxy.client.WaitingAppends.Batch;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.AppendResult;
import io.daybook.stream.OrderedMode;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.WriterOptions;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the appends of one writer over an append session, which is a streaming gRPC call, and reports their results in
 * order.
 *
 * <p>Each request has a producer sequence number, so it is stored at most once. When a session fails, the requests
 * without a response are resent in a new session, possibly to another proxy, until the retry timeout. Such a request is
 * <em>in doubt</em> if the failed session may have stored it.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class AppendPipeline {
    /**
     * The maximum number of requests in flight. A stream remembers the offsets of only this many recent requests per
     * producer, so it could not report the offsets of an older request that is resent.
     */
    private static final int IN_FLIGHT_MAX = 8;

    /** With this many requests in flight, small appends wait to be batched. */
    private static final int IN_FLIGHT_MIN = 2;

    /**
     * How long a request in doubt may be resent. A stream may forget a producer after five minutes, and would then
     * store a resent request a second time.
     */
    private static final long RESEND_WINDOW_NANOS = TimeUnit.MINUTES.toNanos(4);

    /**
     * Receives the results of appends. Only {@link #onProgress} and {@link #onBroken} may call back into the pipeline.
     */
    interface Listener {
        void onStored(Append append, AppendResult result);

        void onFailed(Append append, StreamException failure);

        /** Called after a group of results. */
        void onProgress();

        /** Called when no further append can succeed. The requests in flight have already been failed. */
        void onBroken(StreamException failure);
    }

    private final ProxyPool pool;
    private final StreamCalls stream;
    private final IdleProducers idleProducers;
    private final boolean ordered;
    private final boolean stopOnRefusal;
    private final ProxiedRequest identity;
    private final Listener listener;
    private final WaitingAppends waiting;
    private final RetrySchedule retries;
    private final StallDetector stalls;
    private final SessionRouter router;
    private final ArrayDeque<Batch> inFlight = new ArrayDeque<>();

    /** How many of the oldest requests in flight may have been stored by an earlier session. */
    private int inDoubt;

    private @Nullable Session session;
    private Loop.@Nullable Timer reconnect;
    private Loop.@Nullable Timer linger;
    private boolean sendPartialBatch;
    private boolean sendScheduled;
    private boolean started;

    /** The failure of the append at which the writer has stopped. Nothing is sent after it. */
    private @Nullable StreamException firstFailure;

    /** Whether the producer id was taken over from a closed writer, and no request of this writer has succeeded yet. */
    private boolean producerInherited;

    AppendPipeline(
            ProxyPool pool,
            StreamCalls stream,
            StreamConfig config,
            IdleProducers idleProducers,
            WriterOptions options,
            ProxiedRequest identity,
            Listener listener) {
        this.ordered = options.ordered();
        this.stopOnRefusal = options.stopOnRefusal() || ordered;
        this.identity = identity;
        this.pool = pool;
        this.stream = stream;
        this.idleProducers = idleProducers;
        this.listener = listener;
        this.waiting = new WaitingAppends(config, pool.config().targetBatchSize(), identity);
        this.retries = new RetrySchedule(pool, () -> "append to stream " + stream.name());
        this.stalls = new StallDetector(pool.loop(), this::onStall);
        this.router = new SessionRouter(pool);
    }

    void add(Append append) {
        if (firstFailure != null) {
            fail(append, OrderedMode.stopped(stream.name(), firstFailure));
            listener.onProgress();
            return;
        }
        if (!started) {
            started = true;
            ProducerSequence idle = idleProducers.take(stream.id());
            if (idle != null) {
                producerInherited = true;
                waiting.continueProducer(idle);
            }
        }
        waiting.add(append);
        // The first append opens the session immediately.
        if (session == null || waiting.fillsBatch()) {
            send();
        } else if (!sendScheduled) {
            // Otherwise the first append of a burst would take a request for itself, and make the others wait.
            sendScheduled = true;
            pool.loop().afterPass(() -> {
                sendScheduled = false;
                send();
            });
        }
    }

    /** Sends the waiting appends without waiting for a full batch. */
    void flush() {
        sendPartialBatch = true;
        send();
    }

    /** Returns the failure of the append at which the writer has stopped, or null. */
    @Nullable
    StreamException firstFailure() {
        return firstFailure;
    }

    boolean isIdle() {
        return inFlight.isEmpty() && waiting.isEmpty();
    }

    /** Closes the session of an idle pipeline, and makes its producer id available to a later writer. */
    void finish() {
        Session last = detach();
        if (last != null) {
            last.requests.onCompleted();
        }
        ProducerSequence producer = waiting.usedProducer();
        if (producer != null) {
            idleProducers.add(stream.id(), producer);
        }
    }

    /**
     * Cancels the session. Appends that were sent fail with {@code sentFailure}, and the others with
     * {@code unsentFailure}.
     */
    void abort(StreamException sentFailure, StreamException unsentFailure) {
        Session last = detach();
        if (last != null) {
            last.requests.onError(Status.CANCELLED.asRuntimeException());
        }
        failInFlight(sentFailure);
        waiting.removeAll().forEach(append -> fail(append, unsentFailure));
    }

    private @Nullable Session detach() {
        if (reconnect != null) {
            reconnect.cancel();
            reconnect = null;
        }
        stopLinger();
        stalls.onSessionEnd();
        Session last = session;
        if (last != null) {
            last.proxy.silence().remove(last);
        }
        session = null;
        return last;
    }

    private void send() {
        Session current = session;
        if (current == null) {
            if (reconnect == null && !waiting.isEmpty()) {
                connect(pool.preferredProxy());
            }
            return;
        }
        while (inFlight.size() < IN_FLIGHT_MAX && !waiting.isEmpty()) {
            // If the stream rejects a request, it still stores the next one, unless the two have consecutive sequence
            // numbers of one producer. If a rejection stops the writer, any other request must therefore wait.
            if (stopOnRefusal && !inFlight.isEmpty() && !waiting.nextIsNumberedAfter(inFlight.getLast())) {
                return;
            }
            if (!inFlight.isEmpty() && waiting.sendsOneAtATime()) {
                return;
            }
            if (inFlight.size() >= IN_FLIGHT_MIN && !waiting.fillsBatch() && !sendPartialBatch) {
                startLinger();
                return;
            }
            stopLinger();
            Batch batch = waiting.nextBatch(pool.loop().clock().nanos());
            inFlight.add(batch);
            pool.metrics().sentBatches.increment();
            pool.metrics().sentRecords.add(batch.records());
            pool.metrics().sentBytes.add(batch.message().getSerializedSize());
            current.send(batch.message());
        }
        sendPartialBatch &= !waiting.isEmpty();
    }

    private void startLinger() {
        if (linger == null && !pool.config().linger().isZero()) {
            linger = pool.loop().schedule(pool.config().linger().toNanos(), () -> {
                linger = null;
                flush();
            });
        }
    }

    private void stopLinger() {
        if (linger != null) {
            linger.cancel();
            linger = null;
        }
    }

    private void connect(ProxyConnection proxy) {
        reconnect = null;
        Session next = new Session(proxy);
        session = next;
        inFlight.forEach(batch -> next.send(batch.message()));
        send();
    }

    private void resetRetries() {
        retries.reset();
        router.reset();
    }

    private void onResponse(AppendResponse response) {
        resetRetries();
        Batch batch = inFlight.poll();
        stalls.onResponse(!inFlight.isEmpty());
        if (batch == null) {
            return;
        }
        inDoubt = Math.max(0, inDoubt - 1);
        boolean anonymous = batch.sequence() != WaitingAppends.NO_SEQUENCE;
        producerInherited &= !anonymous;
        pool.metrics().appendLatency.record(pool.loop().clock().nanos() - batch.createdNanos());
        pool.metrics().acknowledgedBytes.add(batch.message().getSerializedSize());
        waiting.onStored(batch, response.getDuplicate());
        CombinedOutcomes.forEachResult(batch, response, listener::onStored);
        send();
    }

    /** Abandons the session if there is another proxy to try. Otherwise the proxy's own timeouts apply. */
    private void onStall(Duration waited) {
        Session stalled = session;
        if (stalled == null || (pool.size() == 1 && stalled.proxy == pool.preferredProxy())) {
            return;
        }
        detach();
        stalled.requests.onError(Status.CANCELLED.asRuntimeException());
        router.onStall(stalled.proxy, stalled.avoidedUrl, retries.timeLeft());
        String message = "the proxy at %s did not respond within %s; check that proxy, ZooKeeper and the bookies"
                .formatted(stalled.proxy.url(), Durations.format(waited));
        onFailure(new StreamException.Unavailable(Outcome.UNKNOWN, message, null), false, stalled.proxy);
        listener.onProgress();
    }

    private void onFailure(StreamException failure, boolean renamed, ProxyConnection proxy) {
        if (isIdle()) {
            resetRetries();
            return;
        }
        if (failure.outcome() == Outcome.UNKNOWN) {
            inDoubt = inFlight.size();
        }
        checkReplaced(failure);
        if (isIdle()) {
            return;
        }
        if (Redirects.isFinal(failure)) {
            giveUp(failure);
        } else if (renamed || isRetriable(failure)) {
            retryLater(failure, proxy);
        } else if (failure.outcome() == Outcome.NOT_APPLIED && !inFlight.isEmpty() && !endsStream(failure)) {
            resetRetries();
            onRejected(failure);
            stopAfterFailure();
            if (!isIdle()) {
                connect(proxy);
            }
        } else {
            failInFlight(failure);
            listener.onBroken(failure);
        }
    }

    /** Stops the writer if {@code failure} shows that it has been replaced, possibly after a further request. */
    private void checkReplaced(StreamException failure) {
        // A leader is checked before its sequence number, so its rejection does not show whether it is a duplicate.
        if (failure instanceof StreamException.FenceRejected rejected
                && !(rejected.writerReplaced() && identity.leader())
                && inFlight.stream().allMatch(batch -> batch.sequence() != WaitingAppends.NO_SEQUENCE)) {
            // The oldest request is no duplicate, so the later ones of the same producer are not stored either.
            inDoubt = 0;
        }
        stream.replacement(failure, identity).whenComplete((lost, unknown) -> {
            if (lost != null && lost.isPresent() && !isIdle()) {
                // A session that has started meanwhile can report that a request was stored before the replacement.
                inDoubt = session == null ? inDoubt : inFlight.size();
                failInFlight(lost.get());
                listener.onBroken(lost.get());
            }
        });
    }

    /**
     * Returns whether to retry after {@code failure}. An expired token is retried, because the token file may be
     * renewed in a moment.
     */
    private static boolean isRetriable(StreamException failure) {
        return switch (failure.code()) {
            case OWNED, OWNERSHIP_LOST, UNAVAILABLE, THROTTLED, READ_STALLED, UNAUTHENTICATED -> true;
            default -> false;
        };
    }

    private static boolean endsStream(StreamException failure) {
        return failure instanceof StreamException.Deleted || failure instanceof StreamException.SealedStream;
    }

    private void retryLater(StreamException failure, ProxyConnection proxy) {
        if (retries.hasTimedOut() || isTooOldToResend()) {
            giveUp(failure);
            return;
        }
        if (failure instanceof StreamException.Unavailable) {
            router.avoid(proxy);
        }
        reconnect = retries.retryLater(failure, () -> connect(router.next(failure)));
    }

    private boolean isTooOldToResend() {
        return inDoubt > 0 && isPastResendWindow(inFlight.element());
    }

    private boolean isPastResendWindow(Batch batch) {
        return pool.loop().clock().nanos() - batch.createdNanos() > RESEND_WINDOW_NANOS;
    }

    /**
     * Handles the rejection of the oldest request in flight. If that request used the anonymous producer, the stream
     * has also rejected the later requests, because there is now a gap before their sequence numbers. The later
     * requests are queued again and get new numbers. If several appends shared the rejected request, each is retried in
     * a separate request.
     *
     * <p>The rejected request may be in doubt. If the stream checked the sequence number before rejecting it, the
     * request was certainly not stored earlier. Otherwise its outcome stays unknown, and its sequence number is not
     * used again.
     */
    private void onRejected(StreamException failure) {
        Batch first = inFlight.remove();
        if (first.combinesSequences() && splitRejected(first, failure)) {
            return;
        }
        if (first.isEncoded() && failure instanceof StreamException.Invalid) {
            inFlight.addFirst(waiting.withoutEncoding(first));
            return;
        }
        boolean unknown = inDoubt > 0 && !Redirects.isRaisedAfterDeduplication(failure);
        // The stream can lack this producer's earlier requests for three reasons: it forgets idle producers, a
        // metadata restore can remove the appends of the previous writer, and an operator can accept their loss.
        boolean producerLost = first.sequence() > 0
                && (failure instanceof StreamException.UnknownProducer
                        || (failure instanceof StreamException.SequenceGap gap
                                && (producerInherited || gap.lossAccepted())));
        List<Append> requeued = new ArrayList<>();
        if (unknown) {
            inFlight.addFirst(first);
            failInDoubt(failure);
        } else if (producerLost) {
            requeued.addAll(first.parts());
        } else {
            int rejected = CombinedOutcomes.rejectedCount(first, failure);
            int reported = ordered ? Math.min(rejected, 1) : rejected;
            first.parts().subList(0, reported).forEach(part -> fail(part, explained(failure)));
            if (first.combinesSequences() && reported < first.parts().size()) {
                inFlight.addFirst(waiting.slice(first, reported, first.parts().size()));
                return;
            }
            if (rejected == 0 && failure instanceof StreamException.TooLarge) {
                waiting.useSmallBatches();
            }
            first.parts()
                    .subList(reported, first.parts().size())
                    .forEach(part -> requeued.add(rejected == 0 ? part.isolated() : part));
        }
        if (first.sequence() == WaitingAppends.NO_SEQUENCE && !unknown) {
            inDoubt = Math.max(0, inDoubt - 1);
            return;
        }
        inFlight.forEach(batch -> requeued.addAll(batch.parts()));
        inFlight.clear();
        inDoubt = 0;
        if (unknown || producerLost) {
            startNewProducer();
        } else {
            waiting.rewindTo(first.sequence());
        }
        waiting.putBack(requeued);
    }

    /**
     * Replaces a rejected request of several sequence numbers with smaller ones, if the failure does not apply to its first
     * append. Returns false if it does.
     */
    private boolean splitRejected(Batch batch, StreamException failure) {
        int count = batch.parts().size();
        int overlap = CombinedOutcomes.splitIndex(batch, failure);
        if (overlap == 0 && CombinedOutcomes.rejectedCount(batch, failure) > 0) {
            return false;
        }
        if (failure instanceof StreamException.Invalid) {
            waiting.stopCombiningSequences();
            if (inDoubt == 0 && inFlight.stream().allMatch(later -> later.sequence() == WaitingAppends.NO_SEQUENCE)) {
                // A proxy of an earlier release would reject each half too, and each rejection ends a session.
                inFlight.descendingIterator().forEachRemaining(later -> waiting.putBack(later.parts()));
                inFlight.clear();
                waiting.putBack(batch.parts());
                return true;
            }
        } else if (failure instanceof StreamException.TooLarge) {
            waiting.useSmallBatches();
        }
        int index = overlap > 0 ? overlap : count / 2;
        inFlight.addFirst(waiting.slice(batch, index, count));
        inFlight.addFirst(waiting.slice(batch, 0, index));
        // After a request that consists of duplicates, the stream may have stored the next one.
        inDoubt = overlap > 0 ? inFlight.size() : inDoubt > 0 ? inDoubt + 1 : 0;
        return true;
    }

    /** A proxy of an earlier release finds no records in the request of a leader. */
    private StreamException explained(StreamException failure) {
        return identity.leader()
                        && failure instanceof StreamException.Invalid
                        && String.valueOf(failure.getMessage()).contains("contains no records")
                ? new StreamException.Unsupported(
                        "a proxy of stream %s does not support takeovers; upgrade all proxies".formatted(stream.name()),
                        failure)
                : failure;
    }

    /**
     * Fails all pending appends. Later appends use a new producer id, because the requests in doubt may still be
     * stored.
     */
    private void giveUp(StreamException failure) {
        resetRetries();
        // OwnershipLost is about the proxy here. For the application it would mean that its writer was replaced.
        failInFlight(
                failure instanceof StreamException.OwnershipLost
                        ? new StreamException.Unavailable(
                                failure.outcome(), String.valueOf(failure.getMessage()), failure)
                        : failure);
        startNewProducer();
        StreamException unsent = new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "the append was not sent: " + failure.getMessage(),
                failure,
                Redirects.isFinal(failure));
        waiting.removeAll().forEach(append -> fail(append, unsent));
    }

    private void fail(Append append, StreamException failure) {
        boolean refusal = failure instanceof StreamException.TooLarge || failure instanceof StreamException.Invalid;
        if ((ordered || (stopOnRefusal && refusal)) && firstFailure == null) {
            firstFailure = failure;
        }
        listener.onFailed(append, failure);
    }

    /** Fails the appends behind the one at which the writer has stopped, instead of sending them again. */
    private void stopAfterFailure() {
        if (firstFailure != null) {
            StreamException stopped = OrderedMode.stopped(stream.name(), firstFailure);
            abort(stopped, stopped);
        }
    }

    private void startNewProducer() {
        producerInherited = false;
        waiting.startNewProducer();
    }

    private void failInFlight(StreamException failure) {
        if (failure.outcome() == Outcome.NOT_APPLIED) {
            failInDoubt(failure);
        }
        inDoubt = 0;
        inFlight.forEach(batch -> batch.parts().forEach(part -> fail(part, failure)));
        inFlight.clear();
    }

    private void failInDoubt(StreamException failure) {
        StreamException unknown = failure instanceof StreamException.OwnershipLost
                ? failure.withOutcome(Outcome.UNKNOWN)
                : new StreamException.Unavailable(
                        Outcome.UNKNOWN,
                        "the append may have been stored, and its retry failed: " + failure.getMessage(),
                        failure);
        for (; inDoubt > 0; inDoubt--) {
            inFlight.remove().parts().forEach(part -> fail(part, unknown));
        }
    }

    private final class Session implements StreamObserver<AppendResponse>, SilenceDetector.Call {
        private final ProxyConnection proxy;
        private final String avoidedUrl = router.avoidedUrl();
        private final StreamObserver<AppendRequest> requests;
        private boolean first = true;

        Session(ProxyConnection proxy) {
            this.proxy = proxy;
            this.requests = proxy.data().appendSession(this);
            proxy.silence().add(this);
        }

        @Override
        public boolean isWaiting() {
            return !inFlight.isEmpty();
        }

        /** Resends the requests through another proxy. Nothing has failed, so the retry timeout does not start. */
        @Override
        public void onSilence() {
            if (isWaiting() && isPastResendWindow(inFlight.element())) {
                return;
            }
            detach();
            requests.onError(Status.CANCELLED.asRuntimeException());
            if (!isIdle()) {
                inDoubt = inFlight.size();
                router.avoid(proxy);
                connect(router.next());
            }
        }

        /**
         * Sends a request. The first request of a session also names the stream, and any proxy that was unreachable.
         */
        void send(AppendRequest request) {
            requests.onNext(
                    first
                            ? request.toBuilder()
                                    .setStream(stream.name())
                                    .setId(stream.id().value())
                                    .setAvoid(avoidedUrl)
                                    .build()
                            : request);
            first = false;
            stalls.onRequest();
        }

        @Override
        public void onNext(AppendResponse response) {
            if (session == this) {
                onResponse(response);
                listener.onProgress();
            }
        }

        @Override
        public void onError(Throwable thrown) {
            proxy.silence().remove(this);
            if (session == this) {
                session = null;
                stalls.onSessionEnd();
                boolean renamed = stream.followRename(thrown);
                onFailure(Failures.from(thrown), renamed, proxy);
                listener.onProgress();
            }
        }

        @Override
        public void onCompleted() {
            onError(Failures.of(proxy.sessionEnded()));
        }
    }
}
