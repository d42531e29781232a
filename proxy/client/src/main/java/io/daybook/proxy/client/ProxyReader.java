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
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.ReaderAccount;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reader that follows a stream over a read session. When the session fails, the reader continues at the same offset
 * in a new session, possibly with another proxy. If no session succeeds within the retry timeout, the next read fails.
 * The reader stays usable, and a further read tries to connect again.
 *
 * <p>A session is <em>wide</em> while the client's memory budget allows it: the proxy sends stored batches, and several
 * responses are read ahead. Otherwise it is <em>narrow</em>: it has a small flow-control window, the proxy sends small
 * pages of decoded records, and at most one is read ahead.
 *
 * <p>Thread safety: the methods of {@link StreamReader} may be called from any thread. All other state is confined to
 * the loop.
 */
final class ProxyReader implements StreamReader {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyReader.class);

    /** How many responses, of about 256 KiB each, are read ahead. */
    private static final int CHUNKS_AHEAD = 4;

    /** What a wide session reserves: its flow-control window, and the responses that are read ahead. */
    private static final long WIDE_BYTES = 3 << 20;

    private static final int NARROW_PAGE_BYTES_MAX = 64 << 10;

    /** An idle session that is cut after this time counts as a success, even if no heartbeat has arrived. */
    private static final long STABLE_SESSION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ProxyPool pool;
    private final ProxyClientLoop loop;
    private final StreamCalls stream;
    private final ReaderOptions options;
    private final Consumer<ProxyReader> onClose;
    private final RetrySchedule retries;
    private final CompletableFuture<StreamReader> opened = new CompletableFuture<>();
    private final ArrayDeque<ReadChunk> chunks = new ArrayDeque<>();
    private final ReaderAccount account;

    private StartPosition nextSessionStart;
    private @Nullable Session session;
    private Loop.@Nullable Timer reconnect;
    private @Nullable WaitingRead waiting;
    private Loop.@Nullable Timer waitTimer;

    /** A failure to report once the application has read all buffered chunks. */
    private @Nullable StreamException failure;

    /** The heap that the result of the last read uses. */
    private long pageBytes;

    /** The size of the last response with records, or -1. */
    private long lastChunkBytes = -1;

    private boolean proxyDecodes;
    private boolean endOfStream;
    private boolean closed;

    /** Whether the application has read or waited during the current series of retries. */
    private boolean readWhileRetrying;

    /**
     * Whether the last failure was not reported. The next one is, or an application that polls rarely would never see
     * any.
     */
    private boolean failureDropped;

    /** The result of the last {@link #queryTail}, or 0. */
    private long queriedTail;

    private boolean queryingTail;

    /** The end of the last consumed chunk. If it is after {@link #offset}, the offsets between them are a hole. */
    private long consumedEnd;

    /** The highest tail that a response has reported. */
    private long reportedTail;

    /** The offset at which the reader was opened. */
    private long startOffset;

    private volatile long offset;

    private record WaitingRead(int maxRecords, long maxBytes, Promise<Records> result) {}

    ProxyReader(
            ProxyPool pool,
            StreamCalls stream,
            StartPosition start,
            ReaderOptions options,
            ReaderAccount account,
            Consumer<ProxyReader> onClose) {
        this.account = account;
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
        connect(proxy, options);
    }

    private void connect(ProxyConnection proxy, ReaderOptions sent) {
        reconnect = null;
        long allowance = account.allowance();
        boolean wide = allowance >= 2 * WIDE_BYTES + 4 * lastChunkBytes;
        ReadRequest.Builder request = ReadRequest.newBuilder()
                .setStream(stream.name())
                .setId(stream.id().value())
                .setFrom(Messages.of(nextSessionStart))
                .addAllSkip(Messages.of(sent))
                .setStored(options.stored() || (wide && !proxyDecodes))
                .setKafkaBodies(!options.stored());
        if (!wide) {
            int bytesMax = (int) Math.min(NARROW_PAGE_BYTES_MAX, allowance / 2);
            request.setMaxBytes(bytesMax / 2).setLimit((int) (bytesMax / 2 / ClientMemory.heapBytes(0, 0)));
        }
        session = new Session(proxy, wide, sent.skipped().contains(Gap.Reason.REMOVED));
        session.connection.data().readSession(request.build(), session);
        account.set(heldBytes());
    }

    private long heldBytes() {
        long held = pageBytes;
        for (ReadChunk chunk : chunks) {
            held += chunk.heapBytes();
        }
        if (session == null) {
            return held;
        }
        return session.wide
                ? Math.max(WIDE_BYTES, held + ChannelSource.WINDOW_BYTES)
                : held + ChannelSource.NARROW_WINDOW_BYTES;
    }

    /** Adapts the session to the memory that is available now, and requests as many responses as it allows. */
    private void adapt() {
        Session current = session;
        if (current == null || !current.responded || endOfStream) {
            account.set(heldBytes());
            return;
        }
        long allowance = account.allowance();
        if (current.wide && heldBytes() > 2 * WIDE_BYTES + allowance) {
            restartAtOffset(current.proxy);
        } else if (current.wide
                ? chunks.isEmpty() && allowance < WIDE_BYTES
                : allowance >= 4 * (WIDE_BYTES + 2 * lastChunkBytes)) {
            cancelSession();
            connect(current.proxy);
        } else {
            // A large response is fetched only for a read that waits for it.
            boolean small = lastChunkBytes >= 0
                    && lastChunkBytes
                            <= (current.wide ? Math.max(allowance / CHUNKS_AHEAD, WIDE_BYTES / 8) : allowance);
            int ahead = small
                    ? (current.wide ? CHUNKS_AHEAD : 1)
                    : waiting != null || (current.wide && lastChunkBytes < 0) ? 1 : 0;
            current.requestUpTo(ahead - chunks.size());
            account.set(heldBytes());
        }
    }

    /** Discards what was read ahead, and continues at the application's position in a new session. */
    private void restartAtOffset(ProxyConnection proxy) {
        cancelSession();
        discardChunks();
        consumedEnd = offset;
        nextSessionStart = StartPosition.offsetIn(stream.id(), offset);
        endOfStream = false;
        failure = null;
        connect(proxy);
    }

    private void cancelSession() {
        if (session != null) {
            session.cancel();
            session = null;
        }
        if (reconnect != null) {
            reconnect.cancel();
        }
    }

    private void discardChunks() {
        chunks.forEach(chunk -> pool.metrics().readAheadBytes.add(-chunk.responseBytes()));
        chunks.clear();
    }

    private void onChunk(ReadChunk received, Session source) {
        nextSessionStart = StartPosition.offsetIn(stream.id(), received.next());
        endOfStream = received.endOfStream();
        if (!opened.isDone()) {
            startOffset = received.next();
            offset = startOffset;
            opened.complete(this);
        }
        if (received.hasRecords()) {
            stream.onRecordsRead(received.next());
            long lagMillis = Math.max(0, loop.clock().millis() - received.timestamp());
            pool.metrics().readLag.record(TimeUnit.MILLISECONDS.toNanos(lagMillis));
            lastChunkBytes = received.heapBytes();
        }
        if (received.hasRecords() || received.hasGaps() || endOfStream) {
            chunks.add(received);
            pool.metrics().readAheadBytes.add(received.responseBytes());
        }
        if (received.failure() != null) {
            session = null;
            source.cancel();
            onUnreadableBatch(received.failure(), source.proxy);
        }
        deliver();
        adapt();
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

    /** Finds out whether the stream is idle, which the first response of a session does not show. */
    private void queryTail() {
        if (queryingTail) {
            return;
        }
        queryingTail = true;
        stream.committedTail().whenComplete((tail, queryFailure) -> {
            queryingTail = false;
            if (queryFailure == null) {
                queriedTail = tail;
            } else {
                LOG.debug("cannot query the tail of stream {}: {}", stream.name(), queryFailure.getMessage());
            }
        });
    }

    private void onSuccess() {
        retries.reset();
        failureDropped = false;
    }

    private void onFailure(StreamException reason, boolean renamed, Session failed) {
        if (reason instanceof StreamException.Invalid && failed.acceptsHoles && !failed.responded) {
            // A proxy of an earlier release rejects REMOVED, and serves only streams without holes.
            Set<Gap.Reason> known = EnumSet.copyOf(options.skipped());
            known.remove(Gap.Reason.REMOVED);
            connect(failed.proxy, options.withSkipped(known));
            return;
        }
        // Until a stream is recovered, another proxy can see a lower tail than the failed one has reported.
        boolean tailLags = reason instanceof StreamException.OffsetBeyondTail && opened.isDone() && !failed.responded;
        boolean retriable = renamed
                || tailLags
                || RetrySchedule.isTransient(reason)
                || (reason instanceof StreamException.Unauthenticated && opened.isDone());
        if (reason instanceof StreamException.Unavailable) {
            pool.avoid(failed.proxy);
        }
        if (retries.failures() == 0) {
            readWhileRetrying = waiting != null;
        }
        if (retriable && !retries.isExhausted(reason)) {
            reconnect = retries.retryLater(reason, () -> connect(pool.preferredProxy()));
        } else if (!opened.isDone()) {
            opened.completeExceptionally(reason);
            end();
        } else {
            retries.reset();
            // A retriable failure that has delayed no read may be outdated by the next one, which reconnects.
            failureDropped = retriable && !readWhileRetrying && !failureDropped;
            failure = failureDropped ? null : reason;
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
        readWhileRetrying = true;
        pageBytes = 0;
        connectIfDrained();
        boolean ready = !chunks.isEmpty() || endOfStream || failure != null;
        (ready ? pool.metrics().readyReads : pool.metrics().awaitedReads).increment();
        deliver();
        adapt();
        if (waiting == null) {
            return;
        }
        long nanos = Deadline.after(loop.clock(), maxWait).remainingNanos(loop.clock());
        waitTimer = loop.schedule(Math.max(0, nanos), () -> {
            stopWaiting();
            read.result().complete(Records.NONE);
        });
    }

    private void connectIfDrained() {
        if (session == null && reconnect == null && failure == null && !endOfStream && chunks.isEmpty()) {
            connect(pool.preferredProxy());
        }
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
        ReadChunk chunk = chunks.peek();
        StreamException reason = failure;
        // A hole is reported only if no record is known to follow it.
        boolean trailingHole = offset < consumedEnd && consumedEnd >= reportedTail;
        if (read == null || (chunk == null && !endOfStream && reason == null && !trailingHole)) {
            return;
        }
        if (chunk != null) {
            deliver(chunk, read);
            return;
        }
        stopWaiting();
        if (offset < consumedEnd) {
            Gap hole = new Gap(offset, consumedEnd, Gap.Reason.REMOVED);
            offset = hole.to();
            if (!read.result().complete(new Records(List.of(), endOfStream, List.of(hole)))) {
                offset = hole.from();
            }
        } else if (reason == null) {
            read.result().complete(new Records(List.of(), true));
        } else if (read.result().completeExceptionally(reason)) {
            failure = null;
        }
    }

    /** Completes a read with records of {@code chunk}. Consumes nothing if the caller has cancelled the read. */
    private void deliver(ReadChunk chunk, WaitingRead read) {
        ReadChunk.Page page;
        try {
            page = chunk.peek(offset, read.maxRecords(), read.maxBytes(), account);
        } catch (StreamException.Corrupt | StreamException.Unsupported unreadable) {
            // The proxy reports or skips the damaged records according to the reader's options.
            proxyDecodes = true;
            restartAtOffset(pool.preferredProxy());
            return;
        }
        if (page.records().equals(Records.NONE)) {
            // The rest of the chunk is a hole.
            removeChunk();
            connectIfDrained();
            deliver();
            return;
        }
        stopWaiting();
        long before = offset;
        offset = page.next();
        if (!read.result().complete(page.records())) {
            offset = before;
            return;
        }
        pageBytes = page.heapBytes();
        chunk.consume(page);
        if (page.last()) {
            removeChunk();
        }
    }

    private void removeChunk() {
        ReadChunk chunk = chunks.remove();
        consumedEnd = chunk.next();
        pool.metrics().readAheadBytes.add(-chunk.responseBytes());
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
        cancelSession();
        discardChunks();
        account.set(0);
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

    private final class Session implements ClientResponseObserver<ReadRequest, ReadResponse>, SilenceDetector.Call {
        private final ProxyConnection proxy;
        private final ProxyConnection connection;
        private final String requestedName = stream.name();
        private @Nullable ClientCallStreamObserver<ReadRequest> call;
        private final boolean wide;
        private final boolean acceptsHoles;
        private final boolean resumed = opened.isDone() && nextSessionStart.value() > startOffset;
        private int requested = 1;
        private boolean responded;
        private long respondedNanos;
        private long nextOffset;

        /** Whether records or a heartbeat have followed the first response. */
        private boolean delivered;

        Session(ProxyConnection proxy, boolean wide, boolean acceptsHoles) {
            this.acceptsHoles = acceptsHoles;
            this.proxy = proxy;
            this.wide = wide;
            this.connection = wide ? proxy : proxy.narrow();
        }

        @Override
        public void onSilence() {
            cancelSession();
            if (!endOfStream) {
                connect(pool.preferredProxy());
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<ReadRequest> started) {
            call = started;
            connection.silence().add(this);
            // The first response has only the position.
            started.disableAutoRequestWithInitial(1);
        }

        /** Makes sure that {@code responses} responses have been requested and have not arrived. */
        void requestUpTo(int responses) {
            if (call != null && responses > requested) {
                call.request(responses - requested);
                requested = responses;
            }
        }

        void cancel() {
            connection.silence().remove(this);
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
                delivered = true;
                onSuccess();
            } else {
                responded = true;
                respondedNanos = loop.clock().nanos();
            }
            requested--;
            ReadChunk received = new ReadChunk(response, stream.id(), nextOffset, options, resumed);
            reportedTail = Math.max(reportedTail, response.getTail());
            nextOffset = received.next();
            onChunk(received, this);
        }

        @Override
        public void onError(Throwable thrown) {
            connection.silence().remove(this);
            if (session != this) {
                return;
            }
            session = null;
            if (responded
                    && !delivered
                    && ProxyCall.isTransportFailure(thrown)
                    && loop.clock().nanos() - respondedNanos >= STABLE_SESSION_NANOS) {
                // A load balancer may close idle connections. That is a failure only if records are due.
                if (requested == 0 || nextOffset >= queriedTail) {
                    onSuccess();
                }
                queryTail();
            }
            if (!endOfStream) {
                boolean renamed = stream.followRename(thrown, requestedName);
                onFailure(Failures.from(thrown), renamed, this);
            }
        }

        @Override
        public void onCompleted() {
            onError(Failures.of(proxy.sessionEnded()));
        }
    }
}
