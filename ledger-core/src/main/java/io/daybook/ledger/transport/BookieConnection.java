package io.daybook.ledger.transport;

import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PassClock;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Frames;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.ResponseDecoder;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV2;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one bookie that uses one version of the wire protocol. It connects on demand, reconnects after a
 * failure, and matches responses to requests (R94).
 *
 * <p><b>Threads.</b> Confined to its pool's loop. A failure is reported in a separate task, never inside the call that
 * caused it.
 *
 * <p><b>Matching.</b> Version 3 matches by transaction id. Version 2 matches batch reads by request id, and other
 * requests by ledger, entry and operation. Only one v2 request per ledger, entry and operation can therefore be in
 * flight at a time ({@link #isKeyInUse}). A response that arrives after its timeout is dropped. A response that matches
 * no request closes the connection.
 *
 * <p><b>Timeouts.</b> One timer is set for the earliest deadline, and all requests are checked when it fires. Most
 * requests complete long before their deadline, so the timer fires about once per timeout period regardless of the
 * request rate. An add gets more time while responses to earlier adds or reads keep arriving, and a read while
 * responses to earlier reads do ({@link ResponseProgress}). A pause of this process
 * postpones the check ({@link PauseTolerantTimer}).
 */
final class BookieConnection {
    private static final int ABANDONED_MAX = 10_000;
    // The maximum size of an add frame's header, which precedes the entry.
    private static final int ADD_HEAD_MAX = 128;

    /**
     * How long a connection with outstanding requests may receive nothing. This is below the default request timeout,
     * so the first request that times out also closes a silent connection.
     */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(4);

    /** The interval at which overdue requests that may still complete are checked again. */
    private static final long RECHECK_INTERVAL_NANOS = 250_000_000;

    private final BookieId bookie;
    private final boolean v3;
    private final Loop loop;
    private final PassClock clock;
    private final Transport transport;
    private final BookieResolver resolver;
    private final PoolConfig config;
    private final ByteBufAllocator allocator;
    private final ConnectionMetrics metrics;
    private final ResponseDecoder decoder;

    private final ReceiveIdleTimer idleTimer;
    private final ResponseGaps.Gap gap;
    private final ResponseProgress addProgress;
    private final ResponseProgress readProgress;
    private final PendingTable sent = new PendingTable();
    // Requests that wait for the connection to open or for space in its send queue.
    private final WaitingRequests waiting;
    private long addBytes;
    // The last v3 transaction id or batch read request id.
    private long lastId;
    // The number of timed-out requests, other than adds, that may still get a response.
    private int abandoned;
    // The bytes of timed-out adds. They still count as in flight, because they may still be in the send queue.
    private long abandonedBytes;

    private @Nullable Conn conn;
    // The largest entry that the current connection may carry.
    private long entryBytesMax;
    // Why this side is closing the current connection.
    private @Nullable String closeReason;
    private boolean opening;
    private @Nullable PauseTolerantTimer connectTimer;
    // Whether the current attempt repeats one during which this process was paused.
    private boolean reopening;
    // True while open() is on the stack. A failure must then be reported in a separate task, not inside the caller's
    // call.
    private boolean insideOpen;
    // Whether the current connection has received any response.
    private boolean receivedResponse;
    // The number of the current connection attempt, used to ignore events of earlier ones.
    private int attempt;
    // The number of failed connection attempts since the last response.
    private int failures;
    private long retryAtNanos;
    // Why the last attempt or connection failed.
    private @Nullable String lastError;
    private boolean closed;

    private Loop.@Nullable Timer timer;
    private long timerAtNanos;

    BookieConnection(
            BookieId bookie,
            boolean v3,
            Loop loop,
            PassClock clock,
            Transport transport,
            BookieResolver resolver,
            PoolConfig config,
            ByteBufAllocator allocator,
            ConnectionMetrics metrics,
            ResponseGaps.Gap gap) {
        this.bookie = bookie;
        this.v3 = v3;
        this.loop = loop;
        this.clock = clock;
        this.transport = transport;
        this.resolver = resolver;
        this.config = config;
        this.allocator = allocator;
        this.metrics = metrics;
        this.gap = gap;
        this.decoder = new ResponseDecoder(v3);
        this.idleTimer = new ReceiveIdleTimer(loop);
        this.addProgress = new ResponseProgress(loop);
        this.readProgress = new ResponseProgress(loop);
        this.waiting = new WaitingRequests(v3);
    }

    /**
     * Returns whether a v2 request for this ledger, entry and operation is already pending. A second one must not be
     * sent on this connection, because the responses could be confused.
     */
    boolean isKeyInUse(long ledgerId, long entryId, Operation operation) {
        return sent.has(ledgerId, entryId, operation) || waiting.has(ledgerId, entryId, operation);
    }

    long addBytes() {
        return addBytes;
    }

    boolean hasTimedOutAdds() {
        return abandonedBytes > 0;
    }

    /** Lets the next request connect immediately. */
    void resetBackoff() {
        failures = 0;
    }

    private void trackAddBytes(long more) {
        addBytes += more;
        metrics.pendingAddBytes.add(more);
    }

    // ---- sending

    /** Sends a request after those that are already waiting. Takes ownership of its buffers. */
    void call(Pending call, Request request) {
        trackAddBytes(call.addBytes());
        Conn open = conn;
        if (open == null || !waiting.isEmpty() || full(open)) {
            enqueue(call, request);
        } else if (call.addBytes() > entryBytesMax) {
            request.release();
            refuse(call, tooLarge(call));
        } else {
            send(open, call, request);
        }
    }

    /**
     * Sends a request only over the connection with the given number. Fails without sending anything if that connection
     * is gone.
     */
    void callOver(int connection, Pending call, Request request) {
        if (conn != null && attempt == connection) {
            call(call, request);
        } else {
            request.release();
            trackAddBytes(call.addBytes());
            refuse(call, "the connection that carried its earlier responses is lost");
        }
    }

    private void send(Conn open, Pending call, Request request) {
        call.sentOver(attempt);
        int priority = request.tag().priority();
        Request tagged;
        if (v3) {
            call.key(++lastId, 0);
            tagged = withinFrameLimit(request).tagged(new Tag(Tag.V3, lastId, priority));
        } else if (request instanceof Request.BatchRead batch) {
            call.key(++lastId, 0);
            tagged = new Request.BatchRead(
                    priority > 0 ? Tag.V2_HIGH : Tag.V2,
                    batch.ledgerId(),
                    batch.firstEntry(),
                    lastId,
                    batch.countMax(),
                    batch.bytesMax(),
                    batch.fence(),
                    batch.masterKey());
        } else {
            call.key(request.ledgerId(), WaitingRequests.entryId(request));
            Tag tag = priority > 0 ? Tag.V2_HIGH : Tag.V2;
            tagged = request.tag() == tag ? request : request.tagged(tag);
        }
        markInFlight(call);
        Frames.send(open, tagged, allocator);
    }

    /** Omits the creation tokens of a group add if they could make its frame too large. The header has room for one. */
    private Request withinFrameLimit(Request request) {
        if (request instanceof Request.GroupAdd group
                && group.entries().readableBytes() + (group.creationTokens().size() - 1L) * Request.GroupAdd.TOKEN_BYTES
                        > entryBytesMax) {
            return new Request.GroupAdd(group.tag(), group.masterKey(), group.count(), group.entries());
        }
        return request;
    }

    /** Registers a request, whose key is set, as in flight. */
    private void markInFlight(Pending pending) {
        if (sent.size() == 0) {
            idleTimer.restart();
        }
        sent.put(pending);
        expectResponse(pending);
    }

    private void expectResponse(Pending pending) {
        if (!pending.isLongPoll()) {
            gap.onRequest(clock.nanos());
        }
        scheduleTimeout(pending.deadlineNanos);
    }

    private void enqueue(Pending pending, Request request) {
        long now = loop.clock().nanos();
        String problem = null;
        if (closed) {
            problem = "this client is closed";
        } else if (conn == null && !opening && failures > 0 && retryAtNanos - now > 0) {
            problem = lastError + "; the next attempt follows shortly";
        } else if (!waiting.add(pending, request, config.queueSizeMax().bytes())) {
            problem = config.queueSizeMax() + " of requests are already waiting to be sent";
        }
        if (problem != null) {
            refuse(pending, problem);
            request.release();
            return;
        }
        expectResponse(pending);
        if (conn == null && !opening) {
            reopening = false;
            open();
        }
    }

    /**
     * Explains why an oversized add is not sent. The bookie would close the connection, which would fail all other
     * requests in flight.
     */
    private String tooLarge(Pending add) {
        return "it accepts entries of at most %d bytes (bookie.frame-size-max), but an entry of ledger %d has %d"
                .formatted(entryBytesMax, add.ledgerId, add.addBytes());
    }

    private boolean full(Conn open) {
        return open.queuedBytes() > config.queueSizeMax().bytes();
    }

    /** Fails a request that was definitely not sent, in a separate task. */
    private void refuse(Pending pending, String problem) {
        loop.execute(() -> fail(pending, unsent(problem)));
    }

    private void fail(Pending pending, UnreachableException failure) {
        trackAddBytes(-pending.addBytes());
        pending.fail(bookie, failure);
    }

    private UnreachableException unsent(@Nullable String problem) {
        return new UnreachableException(
                false, "request to bookie %s was not sent: %s".formatted(bookie, problem), null);
    }

    // ---- connecting

    private void open() {
        opening = true;
        int attemptId = ++attempt;
        long started = loop.clock().nanos();
        PauseTolerantTimer timeout = new PauseTolerantTimer(
                loop,
                started + config.connectTimeout().toNanos(),
                () -> openingFailed(attemptId, "no connection within " + Durations.format(config.connectTimeout())));
        connectTimer = timeout;
        var resolved = resolver.resolve(bookie, loop);
        insideOpen = true;
        Futures.whenDone(resolved, loop, (address, resolveFailure) -> {
            if (attemptId != attempt || !opening) {
                return;
            }
            if (address == null) {
                timeout.cancel();
                openingFailed(attemptId, message(resolveFailure));
                return;
            }
            long spent = loop.clock().nanos() - started;
            var left = config.connectTimeout().minusNanos(spent);
            connect(attemptId, address, left.isNegative() ? Duration.ZERO : left, timeout);
        });
        insideOpen = false;
    }

    private void connect(int attemptId, HostPort address, Duration timeout, Loop.Timer attemptTimer) {
        Attempt handler = new Attempt(attemptId);
        Transport.Peer peer = new Transport.Peer(address, bookie.value(), resolver.requiresTls(bookie));
        Futures.whenDone(transport.connect(peer, loop, handler, timeout), loop, (opened, failure) -> {
            attemptTimer.cancel();
            if (opened == null) {
                openingFailed(attemptId, message(failure));
            } else if (attemptId != attempt || !opening || closed) {
                opened.close();
            } else {
                opening = false;
                conn = opened;
                metrics.connections.add(1);
                entryBytesMax = resolver.frameBytesMax(bookie) - ADD_HEAD_MAX;
                idleTimer.restart();
                receivedResponse = false;
                sendWaiting();
            }
        });
    }

    private void openingFailed(int attemptId, @Nullable String problem) {
        if (insideOpen) {
            loop.execute(() -> openingFailed(attemptId, problem));
            return;
        }
        if (attemptId != attempt || !opening) {
            return;
        }
        if (connectTimer != null && connectTimer.hasSeenPause() && !reopening && !closed) {
            // This process was paused, so the failure may say nothing about the bookie.
            reopening = true;
            open();
            return;
        }
        gap.onConnectionFailed(loop.clock().nanos());
        opening = false;
        attempt++;
        metrics.connectFailures.increment();
        backOff();
        lastError = "no connection to it: " + problem;
        failUnsent(waiting.takeAll(), lastError);
    }

    private void backOff() {
        long min = config.retryDelayMin().toNanos();
        long max = config.retryDelayMax().toNanos();
        long delay = Math.min(max, min << Math.min(failures, 20));
        failures++;
        retryAtNanos = loop.clock().nanos() + Math.max(delay, min);
    }

    private void failUnsent(List<WaitingRequests.Waiting> unsent, @Nullable String problem) {
        for (WaitingRequests.Waiting each : unsent) {
            each.request().release();
            fail(each.pending(), unsent(problem));
        }
    }

    /**
     * Sends waiting requests while the send queue has space. If some remain, this is called again when the next
     * response arrives.
     */
    private void sendWaiting() {
        while (conn != null && !waiting.isEmpty() && !full(conn)) {
            WaitingRequests.Waiting next = waiting.take();
            if (next.pending().addBytes() > entryBytesMax) {
                next.request().release();
                refuse(next.pending(), tooLarge(next.pending()));
                continue;
            }
            if (next.isAdd()) {
                next.pending().startTimeout(loop.clock().nanos());
            }
            send(conn, next.pending(), next.request());
        }
    }

    private static @Nullable String message(@Nullable Throwable failure) {
        return failure == null ? null : failure.getMessage();
    }

    /** Handles the events of one connection attempt, and ignores them once a later attempt has started. */
    private final class Attempt implements ConnHandler {
        private final int attemptId;

        Attempt(int attemptId) {
            this.attemptId = attemptId;
        }

        @Override
        public void onFrame(Conn from, ByteBuf frame) {
            if (attemptId == attempt) {
                BookieConnection.this.onFrame(frame);
            } else {
                frame.release();
            }
        }

        @Override
        public void onWritable(Conn from, boolean writable) {
            // Nothing to do: callers limit their own bytes in flight; see addBytes.
        }

        @Override
        public void onClosed(Conn from, @Nullable Throwable cause) {
            if (attemptId == attempt) {
                BookieConnection.this.onClosed(cause);
            }
        }
    }

    // ---- responses

    private void onFrame(ByteBuf frame) {
        failures = 0;
        receivedResponse = true;
        idleTimer.onFrame();
        gap.end();
        if (!waiting.isEmpty()) {
            sendWaiting();
        }
        if (!v3 && WireV2.isAddResponse(frame)) {
            Status status = WireV2.addResponseStatus(frame);
            long ledgerId = WireV2.addResponseLedgerId(frame);
            long entryId = WireV2.addResponseEntryId(frame);
            frame.release();
            Pending pending = sent.remove(ledgerId, entryId, Operation.ADD);
            if (pending instanceof PendingAdd add && !add.abandoned) {
                trackAddBytes(-add.addBytes());
                addProgress.onResponse(add);
                add.complete(bookie, status);
            } else {
                dispatch(pending, new Response.Add(Tag.V2, status, ledgerId, entryId));
            }
            return;
        }
        Response response = decoder.decode(frame);
        Pending pending = find(response);
        if (pending == null && v3 && late(response.tag().txnId())) {
            response.release();
            return;
        }
        dispatch(pending, response);
    }

    /** Returns whether {@code txnId} belongs to a request that was sent and has since timed out. */
    private boolean late(long txnId) {
        for (Operation operation : Operation.values()) {
            if (sent.has(txnId, 0, operation)) {
                // The request is still pending, so the response has the wrong operation.
                return false;
            }
        }
        return txnId > 0 && txnId <= lastId;
    }

    private @Nullable Pending find(Response response) {
        if (v3) {
            return sent.remove(response.tag().txnId(), 0, response.operation());
        }
        if (response instanceof Response.BatchRead batch) {
            return sent.remove(batch.requestId(), 0, Operation.BATCH_READ);
        }
        if (response instanceof Response.Read read) {
            return sent.remove(read.ledgerId(), read.entryId(), Operation.READ);
        }
        return response instanceof Response.Add add ? sent.remove(add.ledgerId(), add.entryId(), Operation.ADD) : null;
    }

    private void dispatch(@Nullable Pending pending, Response response) {
        if (pending == null) {
            String what = response.operation() + " of ledger " + response.ledgerId();
            response.release();
            throw new MalformedFrameException(
                    "bookie %s sent a response that matches no request: %s".formatted(bookie, what));
        }
        if (pending.addBytes() > 0) {
            addProgress.onResponse(pending);
        } else if (pending.isImmediateRead()) {
            readProgress.onResponse(pending);
        }
        if (pending.abandoned) {
            if (pending.addBytes() == 0) {
                abandoned--;
            } else {
                trackAddBytes(-pending.addBytes());
                abandonedBytes -= pending.addBytes();
            }
            response.release();
            return;
        }
        if (!pending.matches(response)) {
            // Keep the request pending. The exception closes the connection, and closing fails all pending requests.
            sent.put(pending);
            String what = response.operation() + " of ledger " + response.ledgerId();
            response.release();
            throw new MalformedFrameException("bookie %s responded with %s to %s of ledger %d"
                    .formatted(bookie, what, pending.operation, pending.ledgerId));
        }
        trackAddBytes(-pending.settledBy(response));
        if (!pending.isLast(response)) {
            // More responses will follow.
            sent.put(pending);
        }
        pending.complete(bookie, response);
    }

    private void onClosed(@Nullable Throwable cause) {
        // A connection can close before the connect callback has counted it.
        metrics.connections.add(conn == null ? 0 : -1);
        if (!closed) {
            metrics.lost.increment();
        }
        gap.onConnectionFailed(loop.clock().nanos());
        conn = null;
        opening = false;
        attempt++;
        // This client never sends a frame above a known limit, so an oversized frame is suspected only if the limit is
        // unknown.
        boolean frameLimitKnown = entryBytesMax < Long.MAX_VALUE - ADD_HEAD_MAX;
        boolean closedByPeer =
                !closed && closeReason == null && !(cause instanceof DaybookException) && !frameLimitKnown;
        lastError = "the connection was lost: " + describeClose(cause);
        closeReason = null;
        if (!receivedResponse) {
            // The connection never received a response, so back off before reconnecting.
            backOff();
        }
        abandoned = 0;
        abandonedBytes = 0;
        List<WaitingRequests.Waiting> unsent = waiting.takeAll();
        List<Pending> lost = sent.removeAll();
        // Report the largest add first, because it may have caused the disconnect.
        lost.sort(Comparator.comparingInt(Pending::addBytes).reversed());
        int largest = lost.isEmpty() ? 0 : lost.get(0).addBytes();
        for (Pending pending : lost) {
            boolean suspect = closedByPeer && pending.addBytes() == largest;
            if (pending.abandoned) {
                trackAddBytes(-pending.addBytes());
            } else {
                fail(
                        pending,
                        new UnreachableException(
                                true, suspect, "bookie %s did not respond: %s".formatted(bookie, lastError), cause));
            }
        }
        failUnsent(unsent, lastError);
    }

    private @Nullable String describeClose(@Nullable Throwable cause) {
        if (closed) {
            return "this client is closed";
        }
        if (closeReason != null) {
            return closeReason;
        }
        // In TLS 1.3, a client learns only after its own part of the handshake that its certificate was rejected.
        if (cause != null && cause.getCause() instanceof SSLHandshakeException rejected) {
            return "the TLS handshake failed: %s; check that the bookie trusts the authority of tls.certificate"
                    .formatted(rejected.getMessage());
        }
        return cause == null ? "the bookie closed it" : cause.getMessage();
    }

    // ---- timeouts

    private void scheduleTimeout(long deadlineNanos) {
        if (timer != null) {
            if (timerAtNanos - deadlineNanos <= 0) {
                return;
            }
            timer.cancel();
        }
        timerAtNanos = deadlineNanos;
        timer = new PauseTolerantTimer(loop, deadlineNanos, this::expire);
    }

    private boolean mayStillComplete(Pending overdue, long now) {
        if (overdue.addBytes() == 0) {
            return overdue.isImmediateRead() && readProgress.mayStillComplete(overdue, now);
        }
        // Reads do not show that the journal works, so they give an add at most one more timeout.
        return addProgress.mayStillComplete(overdue, now)
                || (now - overdue.deadlineNanos < overdue.timeoutNanos && readProgress.mayStillComplete(overdue, now));
    }

    private void expire() {
        timer = null;
        long now = loop.clock().nanos();
        List<Pending> late = new ArrayList<>();
        for (Pending pending :
                sent.removeIf(p -> !p.abandoned && p.deadlineNanos - now <= 0 && !mayStillComplete(p, now))) {
            late.add(pending);
        }
        metrics.timeouts.add(late.size());
        for (Pending pending : late) {
            if (pending.addBytes() > 0) {
                pending.abandoned = true;
                abandonedBytes += pending.addBytes();
                sent.put(pending);
            } else if (!v3) {
                pending.abandoned = true;
                abandoned++;
                sent.put(pending);
            }
        }
        List<WaitingRequests.Waiting> unsent = waiting.takeExpired(conn != null, now);
        long noDeadline = now + Long.MAX_VALUE / 2;
        long next = waiting.earliestDeadline(sent.earliestDeadline(noDeadline));
        if (next != noDeadline) {
            scheduleTimeout(next - now > 0 ? next : now + RECHECK_INTERVAL_NANOS);
        }
        if (hasTimedOutAdds()) {
            // A writer sends nothing to a failed bookie (R46f), so no later request may detect a dead connection.
            scheduleTimeout(now + IDLE_TIMEOUT.toNanos());
        }
        failUnsent(
                unsent,
                conn == null
                        ? "timed out waiting for a connection"
                        : "timed out behind other requests that are waiting to be sent");
        for (Pending pending : late) {
            pending.fail(
                    bookie,
                    new UnreachableException(
                            true,
                            "bookie %s did not respond to %s of ledger %d in time"
                                    .formatted(bookie, pending.operation, pending.ledgerId),
                            null));
        }
        boolean overdue = !late.isEmpty() || !waiting.isEmpty() || hasTimedOutAdds();
        boolean silent = overdue && idleTimer.idleFor(IDLE_TIMEOUT.toNanos(), now);
        boolean tooManyAbandoned = abandoned > ABANDONED_MAX
                || abandonedBytes > config.queueSizeMax().bytes();
        if (conn != null && (silent || tooManyAbandoned)) {
            closeReason = silent
                    ? "nothing was received for more than " + Durations.format(IDLE_TIMEOUT)
                    : "too many requests never got a response";
            // The peer may have vanished without closing the connection. If so, the attempt to reconnect fails.
            conn.close();
        }
    }

    /** Closes the connection and fails the requests in flight. */
    void close() {
        Check.state(loop.inLoop(), "the connection with %s was closed from a thread other than %s", bookie, loop);
        closed = true;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        if (opening) {
            openingFailed(attempt, "this client is closed");
        }
        if (conn != null) {
            conn.close();
        }
    }
}
