package io.daybook.ledger.transport;

import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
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
import org.jspecify.annotations.Nullable;

/**
 * One bookie over one wire format: opens a connection when first needed and again after it was lost, and matches answers to requests
 * (R94).
 *
 * <p><b>Threads.</b> Belongs to its pool's loop. Failures are told by a task of their own, never inside the call that caused them.
 *
 * <p><b>Matching.</b> Over v3 by transaction id; over v2 by ledger, entry and operation, of which one may be in flight at a time ({@link
 * #taken}), batch reads by request id. An answer that comes too late is dropped; one that fits nothing ever sent closes the
 * connection.
 *
 * <p><b>Time-outs.</b> One timer for the earliest deadline of all requests; when it fires all are looked at. Since requests with equal
 * time-outs are answered long before, it fires about once per time-out, however many requests there were. An add may take longer while the
 * bookie works off those before it ({@link AddOrder}).
 */
final class BookieConnection {
    private static final int ABANDONED_MAX = 10_000;
    private static final int ADD_HEAD_MAX = 128; // what stands before the entry in the frame of an add, at most

    /** Less than the usual time-out: the first request that gets no answer ends a connection that has fallen silent. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(4);

    /** Between two looks at adds that are late but still to come. */
    private static final long LOOK_AGAIN_NANOS = 250_000_000;

    private final BookieId bookie;
    private final boolean v3;
    private final Loop loop;
    private final Transport transport;
    private final BookieResolver resolver;
    private final PoolConfig config;
    private final ByteBufAllocator allocator;
    private final ConnectionMetrics metrics;
    private final ResponseDecoder decoder;

    private final Silence silence;
    private final AddOrder adds;
    private final PendingTable sent = new PendingTable();
    private final WaitingRequests waiting; // until there is a connection with room
    private long addBytes;
    private long lastId; // transaction id of v3, request id of batch reads
    private int abandoned; // requests that timed out, adds excepted
    private long
            abandonedBytes; // of adds that timed out; they count as open, since their bytes may still be queued here

    private @Nullable Conn conn;
    private long entryBytesMax; // that the current connection may carry
    private @Nullable String givenUp; // why we close the current connection
    private boolean opening;
    private boolean insideOpen; // and so inside the call of whoever needs the connection
    private boolean answering; // the current connection brought an answer
    private int attempt; // counts openings: tells a late one from the current one
    private int failures; // attempts to connect since one was answered
    private long retryAtNanos;
    private @Nullable String trouble; // why the last attempt failed
    private boolean closed;

    private Loop.@Nullable Timer timer;
    private long timerAtNanos;

    BookieConnection(
            BookieId bookie,
            boolean v3,
            Loop loop,
            Transport transport,
            BookieResolver resolver,
            PoolConfig config,
            ByteBufAllocator allocator,
            ConnectionMetrics metrics) {
        this.bookie = bookie;
        this.v3 = v3;
        this.loop = loop;
        this.transport = transport;
        this.resolver = resolver;
        this.config = config;
        this.allocator = allocator;
        this.metrics = metrics;
        this.decoder = new ResponseDecoder(v3);
        this.silence = new Silence(loop);
        this.adds = new AddOrder(loop);
        this.waiting = new WaitingRequests(v3);
    }

    /** Whether a v2 request with these ids must not be sent here now, since an answer could be taken for that to another. */
    boolean taken(long ledgerId, long entryId, Operation operation) {
        return sent.has(ledgerId, entryId, operation) || waiting.has(ledgerId, entryId, operation);
    }

    long addBytes() {
        return addBytes;
    }

    private void openAdds(long more) {
        addBytes += more;
        metrics.openAdds.add(more);
    }

    // ---- sending

    /** Sends a request, after those that wait already. Takes its buffers over. */
    void call(Pending call, Request request) {
        openAdds(call.addBytes());
        Conn open = conn;
        if (open == null || !waiting.isEmpty() || full(open)) {
            wait(call, request);
        } else if (call.addBytes() > entryBytesMax) {
            request.release();
            refuse(call, tooLarge(call));
        } else {
            send(open, call, request);
        }
    }

    /** As {@link #call}, but only over the connection of this number: fails, with nothing sent, if that one is gone. */
    void callOver(int connection, Pending call, Request request) {
        if (conn != null && attempt == connection) {
            call(call, request);
        } else {
            request.release();
            openAdds(call.addBytes());
            refuse(call, "the connection that brought its earlier answers is lost");
        }
    }

    private void send(Conn open, Pending call, Request request) {
        call.sentOver(attempt);
        int priority = request.tag().priority();
        Request tagged;
        if (v3) {
            call.key(++lastId, 0);
            tagged = request.tagged(new Tag(Tag.V3, lastId, priority));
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
        awaits(call);
        Frames.send(open, tagged, allocator);
    }

    /** {@code pending}, whose key is set, is being sent. */
    private void awaits(Pending pending) {
        if (sent.size() == 0) {
            silence.begins();
        }
        sent.put(pending);
        watch(pending.deadlineNanos);
    }

    private void wait(Pending pending, Request request) {
        long now = loop.clock().nanos();
        String problem = null;
        if (closed) {
            problem = "this client is closed";
        } else if (conn == null && !opening && failures > 0 && retryAtNanos - now > 0) {
            problem = trouble + "; it is tried again soon";
        } else if (!waiting.add(pending, request, config.queueSizeMax().bytes())) {
            problem = config.queueSizeMax() + " wait to be sent already";
        }
        if (problem != null) {
            refuse(pending, problem);
            request.release();
            return;
        }
        watch(pending.deadlineNanos);
        if (conn == null) {
            open();
        }
    }

    /** The bookie would close the connection, and all else that is on its way would be lost with it. */
    private String tooLarge(Pending add) {
        return "it takes entries of at most %d bytes (bookie.frame-size-max), and one of ledger %d has %d"
                .formatted(entryBytesMax, add.ledgerId, add.addBytes());
    }

    private boolean full(Conn open) {
        return open.queuedBytes() > config.queueSizeMax().bytes();
    }

    /** Fails a request that certainly did not leave, by a task of its own. */
    private void refuse(Pending pending, String problem) {
        loop.execute(() -> fail(pending, unsent(problem)));
    }

    private void fail(Pending pending, UnreachableException failure) {
        openAdds(-pending.addBytes());
        pending.fail(bookie, failure);
    }

    private UnreachableException unsent(@Nullable String problem) {
        return new UnreachableException(false, "bookie %s was not asked: %s".formatted(bookie, problem), null);
    }

    // ---- opening

    private void open() {
        if (opening) {
            return;
        }
        opening = true;
        int mine = ++attempt;
        long started = loop.clock().nanos();
        Loop.Timer patience = loop.schedule(
                config.connectTimeout().toNanos(),
                () -> openingFailed(mine, "no connection within " + Durations.format(config.connectTimeout())));
        var resolved = resolver.resolve(bookie, loop);
        insideOpen = true;
        Futures.whenDone(resolved, loop, (address, unknown) -> {
            if (mine != attempt || !opening) {
                return;
            }
            if (address == null) {
                patience.cancel();
                openingFailed(mine, message(unknown));
                return;
            }
            long spent = loop.clock().nanos() - started;
            var left = config.connectTimeout().minusNanos(spent);
            connect(mine, address, left.isNegative() ? Duration.ZERO : left, patience);
        });
        insideOpen = false;
    }

    private void connect(int mine, HostPort address, Duration timeout, Loop.Timer patience) {
        Attempt handler = new Attempt(mine);
        Transport.Peer peer = new Transport.Peer(address, bookie.value(), resolver.speaksTls(bookie));
        Futures.whenDone(transport.connect(peer, loop, handler, timeout), loop, (opened, failure) -> {
            patience.cancel();
            if (opened == null) {
                openingFailed(mine, message(failure));
            } else if (mine != attempt || !opening || closed) {
                opened.close();
            } else {
                opening = false;
                conn = opened;
                metrics.connections.add(1);
                entryBytesMax = resolver.frameBytesMax(bookie) - ADD_HEAD_MAX;
                silence.begins();
                answering = false;
                sendWaiting();
            }
        });
    }

    private void openingFailed(int mine, @Nullable String problem) {
        if (insideOpen) {
            loop.execute(() -> openingFailed(mine, problem));
            return;
        }
        if (mine != attempt || !opening) {
            return;
        }
        opening = false;
        attempt++;
        metrics.unconnected.increment();
        delayNext();
        trouble = "no connection to it: " + problem;
        failUnsent(waiting.takeAll(), trouble);
    }

    private void delayNext() {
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

    /** Sends what waits, as far as there is room. If some is left, answers to what was sent will come, and call this again. */
    private void sendWaiting() {
        while (conn != null && !waiting.isEmpty() && !full(conn)) {
            WaitingRequests.Waiting next = waiting.take();
            if (next.pending().addBytes() > entryBytesMax) {
                next.request().release();
                refuse(next.pending(), tooLarge(next.pending()));
                continue;
            }
            if (next.isAdd()) {
                next.pending().startsAt(loop.clock().nanos());
            }
            send(conn, next.pending(), next.request());
        }
    }

    private static @Nullable String message(@Nullable Throwable failure) {
        return failure == null ? null : failure.getMessage();
    }

    /** Hears of one connection; one that came too late is closed and of no interest. */
    private final class Attempt implements ConnHandler {
        private final int mine;

        Attempt(int mine) {
            this.mine = mine;
        }

        @Override
        public void onFrame(Conn from, ByteBuf frame) {
            if (mine == attempt) {
                BookieConnection.this.onFrame(frame);
            } else {
                frame.release();
            }
        }

        @Override
        public void onWritable(Conn from, boolean writable) {
            // callers bound what they have in flight by bytes: see addBytes
        }

        @Override
        public void onClosed(Conn from, @Nullable Throwable cause) {
            if (mine == attempt) {
                BookieConnection.this.onClosed(cause);
            }
        }
    }

    // ---- answers

    private void onFrame(ByteBuf frame) {
        failures = 0;
        answering = true;
        silence.heard();
        if (!waiting.isEmpty()) {
            sendWaiting();
        }
        if (!v3 && WireV2.isAddAnswer(frame)) {
            Status status = WireV2.answerStatus(frame);
            long ledgerId = WireV2.answerLedgerId(frame);
            long entryId = WireV2.answerEntryId(frame);
            frame.release();
            Pending pending = sent.remove(ledgerId, entryId, Operation.ADD);
            if (pending instanceof PendingAdd add && !add.abandoned) {
                openAdds(-add.addBytes());
                adds.answered(add);
                add.answer(bookie, status);
            } else {
                answered(pending, new Response.Add(Tag.V2, status, ledgerId, entryId));
            }
            return;
        }
        Response response = decoder.decode(frame);
        Pending pending = find(response);
        if (pending == null && v3 && late(response.tag().txnId())) {
            response.release();
            return;
        }
        answered(pending, response);
    }

    /** Whether {@code txnId} was sent and waits no more: it timed out, and its answer comes too late. */
    private boolean late(long txnId) {
        for (Operation operation : Operation.values()) {
            if (sent.has(txnId, 0, operation)) {
                return false; // answered with another operation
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

    private void answered(@Nullable Pending pending, Response response) {
        if (pending == null) {
            String what = response.operation() + " of ledger " + response.ledgerId();
            response.release();
            throw new MalformedFrameException("bookie %s answered what it was not asked: %s".formatted(bookie, what));
        }
        if (pending.addBytes() > 0) {
            adds.answered(pending);
        }
        if (pending.abandoned) {
            if (pending.addBytes() == 0) {
                abandoned--;
            } else {
                openAdds(-pending.addBytes());
                abandonedBytes -= pending.addBytes();
            }
            response.release();
            return;
        }
        if (!pending.fits(response)) {
            sent.put(pending); // fails with the connection, which the exception closes
            String what = response.operation() + " of ledger " + response.ledgerId();
            response.release();
            throw new MalformedFrameException("bookie %s answered %s to %s of ledger %d"
                    .formatted(bookie, what, pending.operation, pending.ledgerId));
        }
        openAdds(-pending.settledBy(response));
        if (!pending.isLast(response)) {
            sent.put(pending); // more is to come
        }
        pending.answer(bookie, response);
    }

    private void onClosed(@Nullable Throwable cause) {
        metrics.connections.add(conn == null ? 0 : -1); // it may end before we are told that it was opened
        if (!closed) {
            metrics.lost.increment();
        }
        conn = null;
        opening = false;
        attempt++;
        boolean frameLimitKnown = entryBytesMax < Long.MAX_VALUE - ADD_HEAD_MAX; // then nothing too large was sent
        boolean hungUp = !closed && givenUp == null && !(cause instanceof DaybookException) && !frameLimitKnown;
        trouble = "the connection was lost: " + why(cause);
        givenUp = null;
        if (!answering) {
            delayNext(); // it brought no answer at all: not to be opened again at once
        }
        abandoned = 0;
        abandonedBytes = 0;
        List<WaitingRequests.Waiting> unsent = waiting.takeAll();
        List<Pending> lost = sent.removeAll();
        lost.sort(Comparator.comparingInt(Pending::addBytes).reversed()); // what may be the reason is told first
        int largest = lost.isEmpty() ? 0 : lost.get(0).addBytes();
        for (Pending pending : lost) {
            boolean suspect = hungUp && pending.addBytes() == largest;
            if (pending.abandoned) {
                openAdds(-pending.addBytes());
            } else {
                fail(
                        pending,
                        new UnreachableException(
                                true, suspect, "bookie %s gave no answer: %s".formatted(bookie, trouble), cause));
            }
        }
        failUnsent(unsent, trouble);
    }

    private @Nullable String why(@Nullable Throwable cause) {
        if (closed) {
            return "this client is closed";
        }
        if (givenUp != null) {
            return givenUp;
        }
        return cause == null ? "the bookie closed it" : cause.getMessage();
    }

    // ---- time-outs

    private void watch(long deadlineNanos) {
        if (timer != null) {
            if (timerAtNanos - deadlineNanos <= 0) {
                return;
            }
            timer.cancel();
        }
        timerAtNanos = deadlineNanos;
        timer = loop.schedule(Math.max(0, deadlineNanos - loop.clock().nanos()), this::expire);
    }

    private void expire() {
        timer = null;
        long now = loop.clock().nanos();
        List<Pending> late = new ArrayList<>();
        for (Pending pending :
                sent.removeIf(p -> !p.abandoned && p.deadlineNanos - now <= 0 && !adds.stillToCome(p, now))) {
            late.add(pending);
        }
        metrics.unanswered.add(late.size());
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
        List<WaitingRequests.Waiting> unsent = waiting.takeLate(conn != null, now);
        long none = now + Long.MAX_VALUE / 2;
        long next = waiting.earliestDeadline(sent.earliestDeadline(none));
        if (next != none) {
            watch(next - now > 0 ? next : now + LOOK_AGAIN_NANOS);
        }
        failUnsent(unsent, conn == null ? "no connection to it in time" : "too much else waits to be sent to it");
        for (Pending pending : late) {
            pending.fail(
                    bookie,
                    new UnreachableException(
                            true,
                            "bookie %s gave no answer to %s of ledger %d in time"
                                    .formatted(bookie, pending.operation, pending.ledgerId),
                            null));
        }
        boolean silent = !(late.isEmpty() && waiting.isEmpty()) && silence.lasted(SILENCE_MAX.toNanos(), now);
        boolean unanswered = abandoned > ABANDONED_MAX
                || abandonedBytes > config.queueSizeMax().bytes();
        if (conn != null && (silent || unanswered)) {
            givenUp = silent
                    ? "nothing came over it for more than " + Durations.format(SILENCE_MAX)
                    : "too many requests over it were never answered";
            conn.close(); // the other side may be gone for good without a word: a new connection tells
        }
    }

    /** Closes the connection; what is in flight fails. */
    void close() {
        Check.state(loop.inLoop(), "the connection with %s was closed from elsewhere than %s", bookie, loop);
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
