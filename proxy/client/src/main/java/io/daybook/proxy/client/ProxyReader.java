package io.daybook.proxy.client;

import io.daybook.proxy.client.Peers.Peer;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.Turns;
import io.daybook.stream.Gap;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Follows a stream through a proxy, and goes on with another one where that falls silent. Safe from any thread. */
final class ProxyReader implements StreamReader {
    private static final int CHUNKS_AHEAD = 4; // of up to 256 KiB each
    private static final long PAUSE_MILLIS_MIN = 50;
    private static final long PAUSE_MILLIS_MAX = 2_000;

    private final Peers peers;
    private final StreamCalls stream;
    private final ReaderOptions options;
    private final Consumer<ProxyReader> onClose;
    private final CompletableFuture<StreamReader> opened = new CompletableFuture<>();
    private final Turns turns; // what follows is for those whose turn it is
    private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();

    private @Nullable Session session;
    private @Nullable Pending pending;
    private @Nullable StreamException failure;
    private StartPosition from = StartPosition.head(); // of the next session
    private long pauseMillis = PAUSE_MILLIS_MIN;
    private boolean reconnecting; // in a moment
    private boolean decoded; // by the proxy
    private boolean ended; // nothing will follow what is in the chunks
    private boolean closed;

    private volatile long offset;

    ProxyReader(
            Peers peers,
            Executor loop,
            String name,
            StreamId id,
            ReaderOptions options,
            Consumer<ProxyReader> onClose) {
        this.turns = new Turns(loop);
        this.peers = peers;
        this.stream = new StreamCalls(peers, id, name);
        this.options = options;
        this.onClose = onClose;
    }

    /** What one answer brought, as far as it was not delivered. */
    private record Chunk(Records records, long next, int taken) {}

    private record Pending(int maxRecords, long maxBytes, CompletableFuture<Records> answer) {}

    CompletableFuture<StreamReader> open(StartPosition start) {
        from = start;
        turns.run(() -> connect(peers.any()));
        return opened;
    }

    // ---- the proxy

    private final class Session implements ClientResponseObserver<ReadRequest, ReadResponse> {
        private final Peer peer;
        private @Nullable ClientCallStreamObserver<ReadRequest> call;
        private long next; // offset behind what this session has brought; for the thread of its connection

        Session(Peer peer) {
            this.peer = peer;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<ReadRequest> started) {
            call = started;
            started.disableAutoRequestWithInitial(CHUNKS_AHEAD);
        }

        void more() {
            if (call != null) {
                call.request(1);
            }
        }

        void cancel() {
            if (call != null) {
                call.cancel("the reader was closed", null);
            }
        }

        @Override
        public void onNext(ReadResponse response) {
            ReceivedBatches received = ReceivedBatches.read(response, stream.id(), next, options);
            next = received.next();
            turns.run(() -> {
                if (session == this) {
                    onChunk(received, this);
                }
            });
        }

        @Override
        public void onError(Throwable thrown) {
            turns.run(() -> {
                if (session == this) {
                    session = null;
                    onFailure(Failures.from(thrown), stream.follow(thrown), peer);
                }
            });
        }

        @Override
        public void onCompleted() {
            turns.run(() -> {
                if (session == this) {
                    session = null;
                    if (!ended) {
                        onFailure(Failures.from(Status.UNAVAILABLE.asRuntimeException()), false, peer);
                    }
                }
            });
        }
    }

    private void connect(Peer peer) {
        Session next = new Session(peer);
        session = next;
        peer.data()
                .readSession(
                        ReadRequest.newBuilder()
                                .setStream(stream.name())
                                .setId(stream.id().value())
                                .setFrom(Messages.of(from))
                                .addAllSkip(Messages.of(options))
                                .setStored(!decoded)
                                .build(),
                        next);
    }

    private void onChunk(ReceivedBatches received, Session by) {
        pauseMillis = PAUSE_MILLIS_MIN;
        Records records = received.records();
        from = StartPosition.offset(received.next());
        if (!opened.isDone()) {
            offset = received.next();
            opened.complete(this);
        }
        ended = records.endOfStream();
        if (!records.isEmpty() || !records.gaps().isEmpty() || ended) {
            chunks.add(new Chunk(records, received.next(), 0));
        } else if (received.failure() == null) {
            by.more();
            return;
        }
        if (received.failure() != null) {
            session = null;
            by.cancel();
            onUnreadable(received.failure(), by.peer);
        }
        deliver();
    }

    /** The batch at {@link #from} cannot be read. The proxy has not looked into it; asked for records it will, and say what is wrong or go on behind it. */
    private void onUnreadable(StreamException reason, Peer peer) {
        if (decoded || options.stored()) {
            failure = reason;
        } else {
            decoded = true;
            connect(peer);
        }
    }

    private void onFailure(StreamException reason, boolean renamed, Peer peer) {
        boolean passes = switch (reason.code()) {
            case CLOSED, UNAVAILABLE, THROTTLED, READ_STALLED, INTERRUPTED -> true;
            // a token that has ended may be renewed in a moment
            case UNAUTHENTICATED -> pauseMillis < PAUSE_MILLIS_MAX;
            default -> false;
        };
        if (!opened.isDone() && !renamed) {
            closed = true;
            onClose.accept(this);
            opened.completeExceptionally(reason);
        } else if (passes || renamed) {
            if (passes) {
                peers.avoid(peer);
            }
            reconnecting = true;
            CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS)
                    .execute(() -> turns.run(() -> {
                        reconnecting = false;
                        if (session == null && !closed) {
                            connect(peers.any());
                        }
                    }));
            pauseMillis = Math.min(PAUSE_MILLIS_MAX, pauseMillis * 2);
        } else {
            failure = reason;
            deliver();
        }
    }

    // ---- the caller

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        if (maxRecords < 1 || maxBytes < 1 || maxWait.isNegative()) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("a read asks for 1 record and 1 byte or more, and waits 0 s or more"));
        }
        CompletableFuture<Records> answer = new CompletableFuture<>();
        turns.run(() -> accept(new Pending(maxRecords, maxBytes, answer), maxWait));
        return answer;
    }

    private void accept(Pending request, Duration maxWait) {
        if (pending != null && !pending.answer().isDone()) {
            request.answer()
                    .completeExceptionally(new StreamException.Invalid("another read of this reader is still waiting"));
            return;
        }
        if (closed) {
            request.answer().completeExceptionally(closedFailure());
            return;
        }
        pending = request;
        if (session == null && failure == null && !ended && chunks.isEmpty() && !reconnecting) {
            connect(peers.any()); // the last read has failed for good: perhaps this one does not
        }
        deliver();
        if (pending == request && maxWait.compareTo(Duration.ofDays(365)) < 0) {
            CompletableFuture<Boolean> late =
                    new CompletableFuture<Boolean>().completeOnTimeout(true, maxWait.toNanos(), TimeUnit.NANOSECONDS);
            late.thenAccept(isLate -> {
                if (isLate) {
                    turns.run(() -> giveUp(request));
                }
            });
            // ends the timer, which would hold what was read for as long as it runs
            request.answer().whenComplete((records, failure) -> late.complete(false));
        }
    }

    private void giveUp(Pending request) {
        if (pending == request) {
            pending = null;
            request.answer().complete(Records.NONE);
        }
    }

    private void deliver() {
        Pending request = pending;
        if (request == null) {
            return;
        }
        if (request.answer().isDone()) { // given up: nothing is consumed
            pending = null;
            return;
        }
        Chunk chunk = chunks.peek();
        if (chunk != null) {
            pending = null;
            give(chunk, request);
        } else if (ended) {
            pending = null;
            request.answer().complete(new Records(List.of(), true));
        } else if (failure != null) {
            StreamException reason = failure;
            pending = null;
            failure = null;
            request.answer().completeExceptionally(reason);
        }
    }

    private void give(Chunk chunk, Pending request) {
        List<ReadRecord> all = chunk.records().records();
        List<ReadRecord> some = new ArrayList<>();
        long bytes = 0;
        int taken = chunk.taken();
        while (taken < all.size() && some.size() < request.maxRecords() && bytes < request.maxBytes()) {
            ReadRecord record = all.get(taken++);
            some.add(record);
            bytes += record.content().contentBytes();
        }
        boolean whole = taken == all.size();
        List<Gap> gaps = chunk.taken() == 0 ? chunk.records().gaps() : List.of();
        long before = offset;
        offset = whole ? chunk.next() : some.get(some.size() - 1).offset() + 1;
        if (!request.answer()
                .complete(new Records(
                        some,
                        whole && chunk.records().endOfStream(),
                        gaps,
                        chunk.records().batches()))) {
            offset = before;
            return;
        }
        chunks.remove();
        if (!whole) {
            chunks.addFirst(new Chunk(chunk.records(), chunk.next(), taken));
        } else if (session != null) {
            session.more();
        }
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "the reader of stream %s was closed".formatted(stream.name()));
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public PositionToken position() {
        return new PositionToken(stream.id(), offset, 0, 0);
    }

    @Override
    public void close() {
        turns.run(() -> {
            if (closed) {
                return;
            }
            closed = true;
            Session last = session;
            session = null;
            if (last != null) {
                last.cancel();
            }
            Pending request = pending;
            pending = null;
            if (request != null) {
                request.answer().completeExceptionally(closedFailure());
            }
            opened.completeExceptionally(closedFailure());
            onClose.accept(this);
        });
    }
}
