package io.daybook.proxy.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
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
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reader that follows a stream over a read session. When the session fails, the reader continues at the same offset
 * in a new session, possibly with another proxy. If no session succeeds within the retry timeout, the next read fails.
 * The reader stays usable, and a further read tries to connect again.
 *
 * <p>Thread safety: the methods of {@link StreamReader} may be called from any thread. All other state is confined to
 * the loop.
 */
final class ProxyReader implements StreamReader {
    /** How many responses, of about 256 KiB each, are read ahead. */
    private static final int CHUNKS_AHEAD = 4;

    /** A session that stays open this long resets the retry timeout, even if it has delivered no records. */
    private static final long STABLE_SESSION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ProxyPool pool;
    private final ProxyClientLoop loop;
    private final StreamCalls stream;
    private final ReaderOptions options;
    private final Consumer<ProxyReader> onClose;
    private final RetrySchedule retries;
    private final CompletableFuture<StreamReader> opened = new CompletableFuture<>();
    private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();

    private StartPosition nextSessionStart;
    private @Nullable Session session;
    private Loop.@Nullable Timer reconnect;
    private @Nullable WaitingRead waiting;
    private Loop.@Nullable Timer waitTimer;

    /** A failure to report once the application has read all buffered chunks. */
    private @Nullable StreamException failure;

    private boolean proxyDecodes;
    private boolean endOfStream;
    private boolean closed;

    private volatile long offset;

    /** A buffered read response. The application has received the first {@code delivered} of its records. */
    private record Chunk(Records records, long next, int bytes, int delivered) {}

    private record WaitingRead(int maxRecords, long maxBytes, Promise<Records> result) {}

    ProxyReader(
            ProxyPool pool,
            StreamCalls stream,
            StartPosition start,
            ReaderOptions options,
            Consumer<ProxyReader> onClose) {
        this.pool = pool;
        this.loop = pool.loop();
        this.stream = stream;
        this.nextSessionStart = start;
        this.options = options;
        this.onClose = onClose;
        this.retries = new RetrySchedule(pool, () -> "read stream " + stream.name());
    }

    /** Starts the first session, and completes when the start position is resolved. Must be called on the loop. */
    CompletableFuture<StreamReader> open() {
        pool.metrics().readers.add(1);
        connect(pool.preferredProxy());
        return opened;
    }

    private void connect(ProxyConnection proxy) {
        reconnect = null;
        session = new Session(proxy);
        proxy.data()
                .readSession(
                        ReadRequest.newBuilder()
                                .setStream(stream.name())
                                .setId(stream.id().value())
                                .setFrom(Messages.of(nextSessionStart))
                                .addAllSkip(Messages.of(options))
                                .setStored(!proxyDecodes)
                                .build(),
                        session);
    }

    private void onChunk(ReceivedBatches received, int bytes, Session source) {
        Records records = received.records();
        nextSessionStart = StartPosition.offset(received.next());
        endOfStream = records.endOfStream();
        if (!opened.isDone()) {
            offset = received.next();
            opened.complete(this);
        }
        if (!records.isEmpty()) {
            long lagMillis = Math.max(0, loop.clock().millis() - received.timestamp());
            pool.metrics().readLag.record(TimeUnit.MILLISECONDS.toNanos(lagMillis));
        }
        if (!records.isEmpty() || !records.gaps().isEmpty() || endOfStream) {
            chunks.add(new Chunk(records, received.next(), bytes, 0));
            pool.metrics().readAheadBytes.add(bytes);
        } else {
            source.requestMore();
        }
        if (received.failure() != null) {
            session = null;
            source.cancel();
            onUnreadableBatch(received.failure(), source.proxy);
        }
        deliver();
    }

    /**
     * Handles a batch that the client cannot decode. The next session asks the proxy to decode, so that the proxy
     * reports or skips the damaged records according to the reader's options.
     */
    private void onUnreadableBatch(StreamException reason, ProxyConnection proxy) {
        if (proxyDecodes || options.stored()) {
            failure = reason;
        } else {
            proxyDecodes = true;
            connect(proxy);
        }
    }

    private void onFailure(StreamException reason, boolean renamed, ProxyConnection proxy) {
        boolean retriable = renamed
                || RetrySchedule.isTransient(reason)
                || (reason instanceof StreamException.Unauthenticated && opened.isDone());
        if (reason instanceof StreamException.Unavailable) {
            pool.avoid(proxy);
        }
        if (retriable && !retries.isExhausted(reason)) {
            reconnect = retries.retryLater(reason, () -> connect(pool.preferredProxy()));
        } else if (!opened.isDone()) {
            opened.completeExceptionally(reason);
            end();
        } else {
            retries.reset();
            failure = reason;
            deliver();
        }
    }

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        if (maxRecords < 1 || maxBytes < 1 || maxWait.isNegative()) {
            return CompletableFuture.failedFuture(new StreamException.Invalid(
                    "a read needs limits of at least one record and one byte, and a wait of 0 s or more, not %d records, %d bytes and %s"
                            .formatted(maxRecords, maxBytes, maxWait)));
        }
        return loop.submit(result -> accept(new WaitingRead(maxRecords, maxBytes, result), maxWait));
    }

    private void accept(WaitingRead read, Duration maxWait) {
        if (waiting != null && !waiting.result().isDone()) {
            throw new StreamException.Invalid("another read of this reader is still waiting");
        }
        if (closed) {
            throw closedFailure();
        }
        stopWaiting();
        waiting = read;
        if (session == null && reconnect == null && failure == null && !endOfStream && chunks.isEmpty()) {
            connect(pool.preferredProxy());
        }
        boolean ready = !chunks.isEmpty() || endOfStream || failure != null;
        (ready ? pool.metrics().readyReads : pool.metrics().awaitedReads).increment();
        if (ready) {
            deliver();
            return;
        }
        long nanos = Deadline.after(loop.clock(), maxWait).remainingNanos(loop.clock());
        waitTimer = loop.schedule(Math.max(0, nanos), () -> {
            stopWaiting();
            read.result().complete(Records.NONE);
        });
    }

    private void stopWaiting() {
        waiting = null;
        if (waitTimer != null) {
            waitTimer.cancel();
            waitTimer = null;
        }
    }

    private void deliver() {
        WaitingRead read = waiting;
        Chunk chunk = chunks.peek();
        StreamException reason = failure;
        if (read == null || (chunk == null && !endOfStream && reason == null)) {
            return;
        }
        stopWaiting();
        if (chunk != null) {
            deliver(chunk, read);
        } else if (reason == null) {
            read.result().complete(new Records(List.of(), true));
        } else if (read.result().completeExceptionally(reason)) {
            failure = null;
        }
    }

    /** Completes a read with records of {@code chunk}. Consumes nothing if the caller has cancelled the read. */
    private void deliver(Chunk chunk, WaitingRead read) {
        List<ReadRecord> all = chunk.records().records();
        int end = chunk.delivered();
        long bytes = 0;
        while (end < all.size() && end - chunk.delivered() < read.maxRecords() && bytes < read.maxBytes()) {
            bytes += all.get(end++).content().contentBytes();
        }
        boolean chunkConsumed = end == all.size();
        List<Gap> gaps = chunk.delivered() == 0 ? chunk.records().gaps() : List.of();
        Records records = new Records(
                all.subList(chunk.delivered(), end),
                chunkConsumed && chunk.records().endOfStream(),
                gaps,
                chunk.records().batches());
        long before = offset;
        offset = chunkConsumed ? chunk.next() : all.get(end - 1).offset() + 1;
        if (!read.result().complete(records)) {
            offset = before;
            return;
        }
        chunks.remove();
        if (!chunkConsumed) {
            chunks.addFirst(new Chunk(chunk.records(), chunk.next(), chunk.bytes(), end));
            return;
        }
        pool.metrics().readAheadBytes.add(-chunk.bytes());
        if (session != null) {
            session.requestMore();
        }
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
        loop.post(this::end);
    }

    private void end() {
        if (closed) {
            return;
        }
        closed = true;
        if (session != null) {
            session.cancel();
            session = null;
        }
        if (reconnect != null) {
            reconnect.cancel();
        }
        chunks.forEach(chunk -> pool.metrics().readAheadBytes.add(-chunk.bytes()));
        chunks.clear();
        pool.metrics().readers.add(-1);
        onClose.accept(this);
        WaitingRead read = waiting;
        stopWaiting();
        if (read != null) {
            read.result().completeExceptionally(closedFailure());
        }
        opened.completeExceptionally(closedFailure());
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "the reader of stream %s was closed; open another".formatted(stream.name()));
    }

    private final class Session implements ClientResponseObserver<ReadRequest, ReadResponse> {
        private final ProxyConnection proxy;
        private final String requestedName = stream.name();
        private @Nullable ClientCallStreamObserver<ReadRequest> call;
        private boolean responded;
        private long respondedNanos;
        private long nextOffset;

        Session(ProxyConnection proxy) {
            this.proxy = proxy;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<ReadRequest> started) {
            call = started;
            // Buffered chunks from an earlier session count towards the read-ahead limit. One more response is
            // requested whenever a chunk is consumed.
            started.disableAutoRequestWithInitial(Math.max(0, CHUNKS_AHEAD - chunks.size()));
        }

        void requestMore() {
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
            if (session != this) {
                return;
            }
            if (responded) {
                retries.reset();
            } else {
                responded = true;
                respondedNanos = loop.clock().nanos();
            }
            ReceivedBatches received = ReceivedBatches.read(response, stream.id(), nextOffset, options);
            nextOffset = received.next();
            onChunk(received, response.getSerializedSize(), this);
        }

        @Override
        public void onError(Throwable thrown) {
            if (session != this) {
                return;
            }
            session = null;
            if (responded && loop.clock().nanos() - respondedNanos >= STABLE_SESSION_NANOS) {
                retries.reset();
            }
            if (!endOfStream) {
                boolean renamed = stream.followRename(thrown, requestedName);
                onFailure(Failures.from(thrown), renamed, proxy);
            }
        }

        @Override
        public void onCompleted() {
            onError(Failures.of(proxy.sessionEnded()));
        }
    }
}
