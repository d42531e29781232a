package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.client.Peers.Peer;
import io.daybook.proxy.client.WaitingAppends.Append;
import io.daybook.proxy.client.WaitingAppends.Sent;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.Redirects;
import io.daybook.proxy.wire.Turns;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Appends through a proxy. Small appends travel together while others are under way. Each request has a number, so that it can be sent again, also to another proxy, until it is answered: the stream takes it
 * once. Safe from any thread.
 */
final class ProxyWriter implements StreamWriter {
    private static final int SENT_MAX = 8; // of so many requests of a producer the stream remembers where they went
    private static final int COMPANY = 2; // with so many under way, small appends wait for others
    private static final long RECORD_BYTES = 16; // beside its content
    private static final long QUEUE_BYTES_MAX = 64 << 20;
    private static final long PAUSE_MILLIS_MIN = 10;
    private static final long PAUSE_MILLIS_MAX = 2_000;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Peers peers;
    private final StreamCalls stream;
    private final long epoch;
    private final long requestBytesMax;
    private final Clock clock;
    private final Turns turns; // what follows is for those whose turn it is
    private final WaitingAppends waiting;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> roomWanted = new ArrayList<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    // So many of the first in sent may be stored: an earlier session ended before it answered them
    private int doubtful;
    private @Nullable Session session;
    private @Nullable Deadline patience; // since the last answer
    private long pauseMillis = PAUSE_MILLIS_MIN;
    private String silent = ""; // address of a proxy
    private boolean closing;

    private volatile long queuedBytes; // waiting and sent
    private volatile long committed;
    private volatile long assigned;
    private volatile CompletableFuture<?> last = CompletableFuture.completedFuture(null); // handed in

    ProxyWriter(Peers peers, Executor loop, String name, StreamInfo info, Clock clock) {
        this.turns = new Turns(loop);
        this.clock = clock;
        this.peers = peers;
        this.stream = new StreamCalls(peers, info.id(), name);
        this.epoch = info.epoch();
        this.requestBytesMax = info.config().batchSizeMax().bytes();
        this.waiting = new WaitingAppends(info.config());
        this.committed = info.tail();
        this.assigned = info.tail();
    }

    // ---- handing in

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        return append(List.of(record), AppendOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        if (records.isEmpty()) {
            return CompletableFuture.failedFuture(new StreamException.Invalid("there is no record to append"));
        }
        long content = 0;
        for (LogRecord record : records) {
            content += record.contentBytes();
        }
        if (content > requestBytesMax) {
            return CompletableFuture.failedFuture(new StreamException.TooLarge(
                    "an append of %d bytes for stream %s is over the limit of %d; nothing was sent"
                            .formatted(content, stream.name(), requestBytesMax)));
        }
        long bytes = content + RECORD_BYTES * records.size();
        if (queuedBytes + bytes > QUEUE_BYTES_MAX && queuedBytes > 0 && !options.mayWait()) {
            return CompletableFuture.failedFuture(new StreamException.Throttled(
                    "%d bytes wait already for stream %s; wait until the writer is writable"
                            .formatted(queuedBytes, stream.name())));
        }
        Append append = new Append(
                List.copyOf(records),
                options,
                bytes,
                !options.equals(AppendOptions.DEFAULT.withMayWait(options.mayWait())),
                new CompletableFuture<>());
        last = append.answer();
        turns.run(() -> take(append));
        return Futures.own(append.answer());
    }

    private void take(Append append) {
        if (closing) {
            append.answer().completeExceptionally(closedFailure());
            return;
        }
        queuedBytes += append.bytes();
        assigned += append.records().size();
        waiting.add(append);
        send();
    }

    private void send() {
        if (session == null) {
            if (patience == null && !waiting.isEmpty()) {
                connect(peers.any());
            }
            return;
        }
        while (sent.size() < SENT_MAX && !waiting.isEmpty()) {
            if (sent.size() >= COMPANY && !waiting.fillRequest() && !closing) {
                return; // the next answer sends it
            }
            Sent next = waiting.next();
            sent.add(next);
            session.send(next.message());
        }
    }

    // ---- answers

    private final class Session implements StreamObserver<AppendResponse> {
        private final Peer peer;
        private final StreamObserver<AppendRequest> requests;
        private boolean begun;

        Session(Peer peer) {
            this.peer = peer;
            this.requests = peer.data().appendSession(this);
        }

        /** The first request says for all which stream is meant, and which proxy has fallen silent, for whoever is to take the stream from it. */
        void send(AppendRequest request) {
            if (begun) {
                requests.onNext(request);
                return;
            }
            begun = true;
            requests.onNext(request.toBuilder()
                    .setStream(stream.name())
                    .setId(stream.id().value())
                    .setAvoid(silent)
                    .build());
        }

        @Override
        public void onNext(AppendResponse response) {
            turns.run(() -> {
                if (session == this) {
                    onAnswer(response);
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            turns.run(() -> {
                if (session == this) {
                    session = null;
                    onFailure(Failures.from(failure), stream.follow(failure), peer);
                }
            });
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE.withDescription("the session ended").asRuntimeException());
        }
    }

    private void connect(Peer peer) {
        Session next = new Session(peer);
        session = next;
        for (Sent each : sent) {
            next.send(each.message());
        }
        send();
    }

    /** A proxy has said something about what was sent, or there is nothing to be said. */
    private void answered() {
        patience = null;
        pauseMillis = PAUSE_MILLIS_MIN;
        silent = "";
    }

    private void onAnswer(AppendResponse response) {
        answered();
        Sent first = sent.poll();
        if (first == null) {
            return;
        }
        doubtful = Math.max(0, doubtful - 1);
        long offset = response.getFirstOffset();
        for (Append part : first.parts()) {
            long end = offset + part.records().size();
            committed = Math.max(committed, end);
            AppendResult result = first.number() < 0 || response.getForgotten()
                    ? Messages.result(response)
                    : new AppendResult(offset, end - 1, response.getTimestamp());
            offset = end;
            queuedBytes -= part.bytes();
            part.answer().complete(result);
        }
        send();
        makeRoom();
        endIfDone();
    }

    private void onFailure(StreamException failure, boolean renamed, Peer peer) {
        if (sent.isEmpty() && waiting.isEmpty()) {
            answered();
            endIfDone();
            return; // the next append connects again
        }
        if (failure.outcome() == Outcome.UNKNOWN) {
            doubtful = sent.size();
        }
        if (renamed || passes(failure)) {
            tryLater(failure, peer);
        } else if (failure.outcome() == Outcome.NOT_APPLIED && !sent.isEmpty()) {
            answered();
            refuse(failure);
            makeRoom();
            connect(peer);
            endIfDone();
        } else {
            end(failure);
        }
    }

    /** Whether the same may succeed later, or elsewhere. A token that has ended may be renewed in a moment. */
    private static boolean passes(StreamException failure) {
        return switch (failure.code()) {
            case OWNED, OWNERSHIP_LOST, CLOSED, UNAVAILABLE, THROTTLED, READ_STALLED, INTERRUPTED, UNAUTHENTICATED ->
                true;
            default -> false;
        };
    }

    private void tryLater(StreamException failure, Peer peer) {
        Deadline until = patience;
        if (until == null) {
            patience = Deadline.after(clock, PATIENCE);
        } else if (until.expired(clock)) {
            giveUp(failure);
            return;
        }
        if (failure instanceof StreamException.Unavailable) { // it is ending, or has ended
            peers.avoid(peer);
            silent = peer.address();
        }
        CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS)
                .execute(() -> turns.run(() -> {
                    if (session == null && !closed.isDone()) {
                        connect(peers.after(failure, silent));
                    }
                }));
        pauseMillis = Math.min(PAUSE_MILLIS_MAX, pauseMillis * 2);
    }

    /**
     * The oldest request was refused. If it had a number of ours, nothing behind it was taken either, since a number is missing: all of that gets new ones. Appends that travelled together
     * are tried one by one.
     *
     * <p>An append that may be stored is certainly missing only if the stream has looked for its number. If somebody else refuses it, that stays open, and the number is not used again.
     */
    private void refuse(StreamException failure) {
        Sent first = sent.remove();
        if (first.message().hasEncoded()
                && failure instanceof StreamException.Invalid) { // by a proxy of before, perhaps
            sent.addFirst(waiting.decoded(first));
            return;
        }
        boolean open = doubtful > 0 && !Redirects.restsOnWhatIsStored(failure);
        boolean forgotten = failure instanceof StreamException.UnknownProducer && first.number() > 0;
        List<Append> again = new ArrayList<>();
        if (open) {
            sent.addFirst(first);
            failDoubtful(failure);
        } else if (forgotten) { // we have been silent for so long
            again.addAll(first.parts());
        } else if (first.parts().size() == 1) {
            fail(first.parts().get(0), failure);
        } else {
            first.parts()
                    .forEach(part ->
                            again.add(new Append(part.records(), part.options(), part.bytes(), true, part.answer())));
        }
        if (first.number() < 0 && !open) {
            doubtful = Math.max(0, doubtful - 1);
            return;
        }
        sent.forEach(each -> again.addAll(each.parts()));
        sent.clear();
        doubtful = 0;
        if (open || forgotten) {
            waiting.renumber();
        } else {
            waiting.numberFrom(first.number());
        }
        waiting.putBack(again);
    }

    /** Nobody has taken anything for too long. The next append tries anew, under other numbers: some of these may be taken yet. */
    private void giveUp(StreamException failure) {
        answered();
        failSent(failure);
        waiting.renumber();
        StreamException unsent = new StreamException.Unavailable(
                Outcome.NOT_APPLIED, "the append was not sent: " + failure.getMessage(), failure);
        waiting.removeAll().forEach(append -> fail(append, unsent));
        makeRoom();
        endIfDone();
    }

    private void failSent(StreamException failure) {
        if (failure.outcome() == Outcome.NOT_APPLIED) {
            failDoubtful(failure);
        }
        doubtful = 0;
        sent.forEach(each -> each.parts().forEach(part -> fail(part, failure)));
        sent.clear();
    }

    private void failDoubtful(StreamException failure) {
        String why = "the append may be stored, but nobody can tell now: " + failure.getMessage();
        StreamException unknown = new StreamException.Unavailable(Outcome.UNKNOWN, why, failure);
        for (; doubtful > 0; doubtful--) {
            sent.remove().parts().forEach(part -> fail(part, unknown));
        }
    }

    private void fail(Append append, StreamException failure) {
        queuedBytes -= append.bytes();
        append.answer().completeExceptionally(failure);
    }

    // ---- the end

    private void end(StreamException failure) {
        closing = true;
        failSent(failure);
        waiting.removeAll().forEach(append -> fail(append, closedFailure()));
        makeRoom();
        closed.completeExceptionally(failure);
    }

    private void endIfDone() {
        if (closing && sent.isEmpty() && waiting.isEmpty() && !closed.isDone()) {
            Session ended = session;
            session = null;
            if (ended != null) {
                ended.requests.onCompleted();
            }
            closed.complete(null);
        }
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "the writer of stream %s was closed; open another".formatted(stream.name()));
    }

    @Override
    public CompletableFuture<Void> close() {
        turns.run(() -> {
            closing = true;
            send();
            endIfDone();
        });
        return closed();
    }

    @Override
    public CompletableFuture<Void> seal() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        turns.run(() -> {
            if (closing) {
                begun.completeExceptionally(closedFailure());
            } else {
                begun.complete(null);
            }
        });
        return Futures.own(begun.thenCompose(open -> close())
                .thenCompose(done -> stream.seal())
                .thenRun(() -> {}));
    }

    @Override
    public void abort() {
        turns.run(() -> {
            Session ended = session;
            session = null;
            if (ended != null) {
                ended.requests.onError(Status.CANCELLED.asRuntimeException());
            }
            if (!closed.isDone()) {
                closed.complete(null);
                end(new StreamException.Closed(
                        Outcome.UNKNOWN, "the writer of stream %s was aborted".formatted(stream.name())));
            }
        });
    }

    @Override
    public CompletableFuture<Void> closed() {
        return Futures.own(closed);
    }

    // ---- what callers ask

    private void makeRoom() {
        if (queuedBytes < QUEUE_BYTES_MAX / 2 || closing) {
            List<CompletableFuture<Void>> told = List.copyOf(roomWanted);
            roomWanted.clear();
            told.forEach(each -> each.complete(null));
        }
    }

    @Override
    public CompletableFuture<Void> writable() {
        CompletableFuture<Void> room = new CompletableFuture<>();
        turns.run(() -> {
            roomWanted.add(room);
            makeRoom();
        });
        return room;
    }

    @Override
    public CompletableFuture<Void> flush() {
        return last.handle((done, failure) -> null);
    }

    @Override
    public CompletableFuture<Long> barrier() {
        return Futures.own(flush().thenCompose(done -> stream.barrier()));
    }

    @Override
    public CompletableFuture<Long> fence(long value) {
        return Futures.own(flush().thenCompose(done -> stream.fence(value)));
    }

    @Override
    public CompletableFuture<Long> lastSequence(long producer) {
        return Futures.own(flush().thenCompose(done -> stream.lastSequence(producer)));
    }

    /** Appends of this writer have numbers, and need no such question; those of others may. */
    @Override
    public CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        return Futures.own(stream.resolve(attempt));
    }

    /** The proxy begins new segments when it is time. */
    @Override
    public CompletableFuture<Void> roll() {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("a proxy begins new segments by itself", null));
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    /** The stream's when this writer was opened: its owner is a proxy, and may change. */
    @Override
    public long epoch() {
        return epoch;
    }

    /** As far as nobody else appends. */
    @Override
    public long assignedTail() {
        return Math.max(assigned, committed);
    }

    @Override
    public long committedTail() {
        return committed;
    }
}
