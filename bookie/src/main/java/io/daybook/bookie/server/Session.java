package io.daybook.bookie.server;

import io.daybook.base.error.DaybookException;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.TransportException;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One client connection of a bookie. It decodes requests, starts as many as its byte budget allows, and sends the
 * responses.
 *
 * <p>The session applies back-pressure: it stops reading when the budget is exhausted, or when the client does not read
 * its responses. The few requests that were already read then wait in a queue. A malformed frame closes the connection.
 *
 * <p>Thread safety: confined to the connection's loop. {@link #respond} may be called on any serving loop.
 */
final class Session implements ConnHandler {
    // The estimated memory of a request's objects and buffers, without its payload.
    private static final int REQUEST_BYTES = 256;
    // The estimated memory per entry of a group add, assuming that each entry belongs to a different ledger.
    private static final int GROUP_ENTRY_BYTES = 192;
    private static final int READ_BYTES_MIN = 4 << 10;
    private static final int READ_BYTES_INITIAL = 64 << 10;
    // An entry below this size is copied into the response, which is cheaper than sending it by reference.
    private static final int ZERO_COPY_BYTES_MIN = 1 << 10;

    /**
     * Identifies this connection to ledgers. It is a separate object because a ledger may keep the token after the
     * connection has closed.
     */
    final Object token = new Object();

    private final Conn conn;
    private final ServerLoop serverLoop;
    private final RequestDispatcher dispatcher;
    private final ServerLimits limits;
    private final RequestDecoder decoder = new RequestDecoder();
    // Null for plaintext without authentication.
    private final @Nullable PeerAccess access;
    // Requests that have been read, but wait for the budget or for a namespace lookup.
    private final ArrayDeque<Request> parked = new ArrayDeque<>();

    // When the client last sent a frame, or resumed reading responses.
    private long lastActivityNanos;
    // The bytes charged for the requests in flight.
    private long bytes;
    // The bytes charged for a read, whose size is not known in advance: a decaying maximum of recent entry sizes.
    private int readBytes = READ_BYTES_INITIAL;
    // The number of long polls in flight.
    private int polls;
    // Whether the connection has ever sent a long poll. If so, closing it must cancel polls on all loops.
    private boolean hasPolled;
    private boolean reading = true;
    private boolean resumeScheduled;
    private volatile boolean closed;
    // Whether the client is not reading its responses.
    private volatile boolean congested;
    private volatile boolean sendsFiles;

    Session(
            Conn conn,
            ServerLoop serverLoop,
            RequestDispatcher dispatcher,
            ServerLimits limits,
            @Nullable AccessControl control) {
        this.conn = conn;
        this.serverLoop = serverLoop;
        this.dispatcher = dispatcher;
        this.limits = limits;
        this.lastActivityNanos = serverLoop.now();
        this.access = control == null ? null : new PeerAccess(control, this, conn);
    }

    /** Starts access control. Called before the first frame. */
    void begin() {
        if (access != null) {
            access.begin();
        }
    }

    /** Returns whether the connection has no request in flight. */
    boolean idle() {
        return bytes == 0;
    }

    long lastActivityNanos() {
        return lastActivityNanos;
    }

    /** Returns the connection's loop. */
    ServerLoop serverLoop() {
        return serverLoop;
    }

    /**
     * Returns whether the client is not reading its responses. May be called on any loop, but may then be out of date.
     */
    boolean congested() {
        return congested;
    }

    /** Returns whether the connection could send files when its last strided read began. May be called on any loop. */
    boolean sendsFiles() {
        return sendsFiles;
    }

    /** Returns whether the connection has closed. May be called on any loop. */
    boolean closed() {
        return closed;
    }

    // ---- requests

    @Override
    public void onFrame(Conn from, ByteBuf frame) {
        if (closed) {
            frame.release();
            return;
        }
        lastActivityNanos = serverLoop.now();
        Request request;
        try {
            request = decoder.decode(frame);
        } catch (MalformedFrameException malformed) {
            dispatcher.logClosed(conn.peer(), malformed, lastActivityNanos);
            conn.close();
            return;
        }
        if (!parked.isEmpty() || !tryStart(request)) {
            parked.add(request);
            setReading(false);
        }
    }

    /** Starts a request or responds to it immediately. Returns false if the request has to wait. */
    private boolean tryStart(Request request) {
        if (access != null) {
            if (access.awaitsLookup(request)) {
                return false;
            }
            if (access.intercept(request)) {
                access.clearLookup();
                return true;
            }
        }
        if (!admits()) {
            return false;
        }
        begin(request);
        if (access != null) {
            access.clearLookup();
        }
        return true;
    }

    /**
     * Returns whether the client may add entries to {@code ledger}. Valid only while {@code request} is being started.
     */
    boolean mayAppend(Request.GroupAdd request, long ledger) {
        return access == null || access.mayAppend(request, ledger);
    }

    private boolean admits() {
        return bytes < limits.connectionBytes().bytes() && conn.writable() && serverLoop.admits(this);
    }

    private void begin(Request request) {
        int charge = charge(request);
        if (request instanceof Request.StridedRead) {
            sendsFiles = conn.sendsFiles();
        }
        if (isPoll(request)) {
            if (polls >= limits.pollsPerConnection() || !serverLoop.admitsPoll()) {
                send(StatusResponses.forRequest(request, Status.BUSY));
                return;
            }
            polls++;
            serverLoop.polls(1);
            hasPolled = true;
        }
        bytes += charge;
        serverLoop.charge(charge);
        dispatcher.dispatch(this, request, charge);
    }

    private int charge(Request request) {
        if (request instanceof Request.Add add) {
            return REQUEST_BYTES + add.body().readableBytes();
        }
        if (request instanceof Request.GroupAdd group) {
            return REQUEST_BYTES
                    + group.count() * GROUP_ENTRY_BYTES
                    + group.entries().readableBytes();
        }
        if (isPoll(request)) {
            return ServerLimits.POLL_BYTES;
        }
        if (request instanceof Request.StridedRead strided) {
            long bytes = Math.min(limits.batchBytes().bytes(), strided.bytesMax());
            return REQUEST_BYTES + Math.max(readBytes, (int) bytes);
        }
        return switch (request.operation()) {
            case READ, READ_LAC -> REQUEST_BYTES + readBytes;
            case BATCH_READ -> REQUEST_BYTES + limits.batchBytes().intBytes();
            default -> REQUEST_BYTES;
        };
    }

    private static boolean isPoll(Request request) {
        return request instanceof Request.Read read && read.longPoll() && !read.fence() && read.timeoutMillis() > 0;
    }

    @Override
    public void onSecured(Conn from) {
        if (access != null) {
            access.onSecured();
        }
    }

    /** Upgrades the connection to TLS. Responds with an error if TLS is disabled or already active. */
    void startTls(Request.StartTls request) {
        Response accepted = new Response.Plain(request.tag(), request.operation(), Status.OK);
        if (!conn.secureAfter(WireV3.encode(accepted, dispatcher.allocator()))) {
            reply(StatusResponses.forRequest(request, Status.BAD_REQUEST));
        }
    }

    // ---- responses

    /** Responds to a request that has not been charged against the budget. */
    void reply(Response response) {
        send(response);
    }

    /**
     * Passes a response from the loop {@code from} to the connection's loop, which then calls {@link #complete}. Takes
     * ownership of the response.
     */
    void respond(ServerLoop from, Request request, Response response, int charge) {
        if (from == serverLoop) {
            complete(request, response, charge);
        } else {
            from.queueTo(serverLoop).add(new CrossLoopQueue.Task() {
                @Override
                public void run() {
                    complete(request, response, charge);
                }

                @Override
                public void discard() {
                    response.release();
                }
            });
        }
    }

    /** Sends a response, takes ownership of it, and releases {@code charge} bytes of the budget. */
    void complete(Request request, Response response, int charge) {
        bytes -= charge;
        if (isPoll(request)) {
            polls--;
            serverLoop.polls(-1);
        }
        send(response);
        serverLoop.release(charge);
        if (!parked.isEmpty() || !reading) {
            resumeSoon();
        }
    }

    private void send(Response response) {
        if (closed) {
            response.release();
            return;
        }
        if (response instanceof Response.Read read && read.body() != null) {
            sendEntry(read, read.body());
            return;
        }
        ByteBufAllocator allocator = dispatcher.allocator();
        if (response instanceof Response.StridedRead strided && strided.file() != null) {
            conn.send(WireV3.encodeStridedHead(strided, allocator), strided.file());
            return;
        }
        if (response instanceof Response.StridedRead strided && strided.records() != null) {
            conn.send(WireV3.encodeStridedHead(strided, allocator), strided.records());
            return;
        }
        conn.send(response.tag().v3() ? WireV3.encode(response, allocator) : WireV2.encode(response, allocator));
    }

    private void sendEntry(Response.Read read, ByteBuf body) {
        int size = body.readableBytes();
        readBytes = Math.max(Math.max(size, READ_BYTES_MIN), readBytes - readBytes / 16);
        ByteBufAllocator allocator = dispatcher.allocator();
        boolean v3 = read.tag().v3();
        if (size < ZERO_COPY_BYTES_MIN) {
            conn.send(v3 ? WireV3.encode(read, allocator) : WireV2.encode(read, allocator));
            return;
        }
        ByteBuf head = v3
                ? WireV3.encodeReadHead(read, allocator)
                : WireV2.encodeReadHead(read.tag(), read.status(), read.ledgerId(), read.entryId(), allocator);
        conn.send(head, body);
    }

    // ---- back-pressure

    @Override
    public void onWritable(Conn from, boolean writable) {
        congested = !writable;
        if (writable) {
            lastActivityNanos = serverLoop.now();
            resumeSoon();
        } else {
            setReading(false);
        }
    }

    /** Retries the waiting requests. This runs as a separate task, so that responses and requests do not recurse. */
    void resumeSoon() {
        if (!resumeScheduled && !closed) {
            resumeScheduled = true;
            conn.loop().execute(() -> {
                resumeScheduled = false;
                resume();
            });
        }
    }

    private void resume() {
        while (!closed && !parked.isEmpty()) {
            Request next = parked.remove();
            if (!tryStart(next)) {
                parked.addFirst(next);
                return;
            }
        }
        if (!closed && conn.writable()) {
            setReading(true);
        }
    }

    private void setReading(boolean on) {
        if (reading != on) {
            reading = on;
            conn.reading(on);
        }
    }

    // ---- closing

    @Override
    public void onClosed(Conn from, @Nullable Throwable cause) {
        closed = true;
        if (access != null) {
            access.onClosed();
        }
        parked.forEach(Request::release);
        parked.clear();
        dispatcher.onSessionClosed(this);
        if (cause instanceof DaybookException refused) {
            // Log only closes that this bookie has caused. Network errors are routine.
            dispatcher.logClosed(conn.peer(), refused, serverLoop.now());
        }
        if (hasPolled) {
            dispatcher.abandon(this);
        }
    }

    /** Closes the connection. May be called from any thread. */
    void close() {
        conn.close();
    }

    /** Closes the connection and logs the reason. */
    void close(String reason) {
        dispatcher.logClosed(conn.peer(), new TransportException(reason, null), serverLoop.now());
        conn.close();
    }
}
