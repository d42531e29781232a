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
 * One connection to a bookie: decodes its requests, lets as many begin as its byte budget allows, sends the answers.
 *
 * <p>When the budget is used up, or the peer does not take its answers, nothing more is read from the connection; the few requests that
 * were read already wait here. A frame that makes no sense closes the connection. Belongs to the connection's loop; {@link #answer} is for
 * any loop of the bookie.
 */
final class Session implements ConnHandler {
    private static final int REQUEST_BYTES = 256; // objects and buffers of a request without payload
    private static final int GROUP_ENTRY_BYTES = 192; // objects of each entry of a group, if each is of another ledger
    private static final int READ_BYTES_MIN = 4 << 10;
    private static final int READ_BYTES_FIRST = 64 << 10;
    private static final int SHARED_BODY_MIN = 1 << 10; // smaller entries are cheaper copied than sent by reference

    /** Identifies this connection to ledgers, which may keep it after the connection has closed. */
    final Object token = new Object();

    private final Conn conn;
    private final ServerLoop home;
    private final RequestDispatcher dispatcher;
    private final ServerLimits limits;
    private final RequestDecoder decoder = new RequestDecoder();
    private final @Nullable PeerAccess access; // null: in clear, for everybody
    private final ArrayDeque<Request> parked = new ArrayDeque<>(); // read but not begun, since there is no room

    private long heardNanos; // when the peer last sent or took something
    private long bytes; // charged for what is under way
    private int readBytes = READ_BYTES_FIRST; // what an entry read here may weigh: the largest lately
    private int polls; // parked or on their way
    private boolean polled; // ever: then other loops may hold waits
    private boolean reading = true;
    private boolean resuming;
    private volatile boolean closed;
    private volatile boolean congested; // the peer does not take its answers

    Session(
            Conn conn,
            ServerLoop home,
            RequestDispatcher dispatcher,
            ServerLimits limits,
            @Nullable AccessControl control) {
        this.conn = conn;
        this.home = home;
        this.dispatcher = dispatcher;
        this.limits = limits;
        this.heardNanos = home.now();
        this.access = control == null ? null : new PeerAccess(control, this, conn);
    }

    /** Before any frame. */
    void begin() {
        if (access != null) {
            access.begin();
        }
    }

    /** Whether nothing is being done for the peer. */
    boolean idle() {
        return bytes == 0;
    }

    long heardNanos() {
        return heardNanos;
    }

    /** The connection's loop. */
    ServerLoop home() {
        return home;
    }

    /** True while the peer does not take what it asked for; safe from any loop, and may be out of date. */
    boolean congested() {
        return congested;
    }

    /** Whether the connection has ended; safe from any loop. */
    boolean closed() {
        return closed;
    }

    // ---- frames in

    @Override
    public void onFrame(Conn from, ByteBuf frame) {
        if (closed) {
            frame.release();
            return;
        }
        heardNanos = home.now();
        Request request;
        try {
            request = decoder.decode(frame);
        } catch (MalformedFrameException malformed) {
            dispatcher.closings().add(conn.peer(), malformed, heardNanos);
            conn.close();
            return;
        }
        if (!parked.isEmpty() || !begins(request)) {
            parked.add(request);
            readOn(false);
        }
    }

    /** Begins a request, or answers it at once; false if it has to wait. */
    private boolean begins(Request request) {
        if (access != null) {
            if (access.looksUp(request)) {
                return false;
            }
            if (access.takes(request)) {
                access.forget();
                return true;
            }
        }
        if (!admits()) {
            return false;
        }
        begin(request);
        if (access != null) {
            access.forget();
        }
        return true;
    }

    /** Whether the peer may add entries to {@code ledger}; while {@code request} begins. */
    boolean mayAppend(Request.GroupAdd request, long ledger) {
        return access == null || access.mayAppend(request, ledger);
    }

    private boolean admits() {
        return bytes < limits.connectionBytes().bytes() && conn.writable() && home.admits(this);
    }

    private void begin(Request request) {
        int charge = charge(request);
        if (isPoll(request)) {
            if (polls >= limits.pollsPerConnection() || !home.admitsPoll()) {
                send(StatusResponses.refusal(request, Status.BUSY));
                return;
            }
            polls++;
            home.polls(1);
            polled = true;
        }
        bytes += charge;
        home.took(charge);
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
            access.secured();
        }
    }

    /** Goes on in TLS, unless this side has none or the connection speaks it already. */
    void startTls(Request.StartTls request) {
        Response accepted = new Response.Plain(request.tag(), request.operation(), Status.OK);
        if (!conn.secureAfter(WireV3.encode(accepted, dispatcher.allocator()))) {
            reply(StatusResponses.refusal(request, Status.BAD_REQUEST));
        }
    }

    // ---- answers out

    /** Sends an answer to a request that was charged nothing. */
    void reply(Response response) {
        send(response);
    }

    /** Sends {@code response}, which is taken over, and gives back what its request was charged. On any loop of the bookie. */
    void answer(ServerLoop from, Request request, Response response, int charge) {
        if (from == home) {
            complete(request, response, charge);
        } else {
            from.queueTo(home).add(new CrossLoopQueue.Task() {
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

    /** Sends an answer, which is taken over, and gives back what the request was charged for it. */
    void complete(Request request, Response response, int charge) {
        bytes -= charge;
        if (isPoll(request)) {
            polls--;
            home.polls(-1);
        }
        send(response);
        home.gave(charge);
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
        if (size < SHARED_BODY_MIN) {
            conn.send(v3 ? WireV3.encode(read, allocator) : WireV2.encode(read, allocator));
            return;
        }
        ByteBuf head = v3
                ? WireV3.encodeReadHead(read, allocator)
                : WireV2.encodeReadHead(read.tag(), read.status(), read.ledgerId(), read.entryId(), allocator);
        conn.send(head, body);
    }

    // ---- pressure

    @Override
    public void onWritable(Conn from, boolean writable) {
        congested = !writable;
        if (writable) {
            heardNanos = home.now();
            resumeSoon();
        } else {
            readOn(false);
        }
    }

    /** There may be room again: goes on in a task of its own, so that answers do not pile up calls. */
    void resumeSoon() {
        if (!resuming && !closed) {
            resuming = true;
            conn.loop().execute(() -> {
                resuming = false;
                resume();
            });
        }
    }

    private void resume() {
        while (!closed && !parked.isEmpty()) {
            Request next = parked.remove();
            if (!begins(next)) {
                parked.addFirst(next);
                return;
            }
        }
        if (!closed && conn.writable()) {
            readOn(true);
        }
    }

    private void readOn(boolean on) {
        if (reading != on) {
            reading = on;
            conn.reading(on);
        }
    }

    // ---- end

    @Override
    public void onClosed(Conn from, @Nullable Throwable cause) {
        closed = true;
        if (access != null) {
            access.ended();
        }
        parked.forEach(Request::release);
        parked.clear();
        dispatcher.closed(this);
        if (cause instanceof DaybookException refused) { // by this side; what the network does is no news
            dispatcher.closings().add(conn.peer(), refused, home.now());
        }
        if (polled) {
            dispatcher.abandon(this);
        }
    }

    /** Closes the connection from any thread. */
    void close() {
        conn.close();
    }

    /** Closes the connection, and says {@code why} in the log. */
    void close(String why) {
        dispatcher.closings().add(conn.peer(), new TransportException(why, null), home.now());
        conn.close();
    }
}
