package io.daybook.sim.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the connections of a bookie, and reports the requests and responses to its {@link BookieChecker}. It can
 * also corrupt the entries in read responses.
 */
final class BookieTap implements Transport.Acceptor {
    private static final int V2_FIRST_BYTE_MAX = 7;

    private final Transport.Acceptor delegate;
    private final BookieChecker checker;
    private final @Nullable StockDeferredSync deferredSync;

    /**
     * Creates a tap in front of {@code delegate}.
     *
     * @param deferredSync notified of each add request; null if the bookie does not emulate deferred sync
     */
    BookieTap(Transport.Acceptor delegate, BookieChecker checker, @Nullable StockDeferredSync deferredSync) {
        this.deferredSync = deferredSync;
        this.delegate = delegate;
        this.checker = checker;
    }

    @Override
    public ConnHandler accept(Conn conn) {
        return new TappedConnection(conn);
    }

    /**
     * A request in flight. Its buffers have been released.
     *
     * @param wasAcknowledged for a read, whether the bookie had acknowledged the entry before the request arrived
     * @param entries for a group add, the ids of its entries
     * @param unanswered for a group add, the number of entries that have no response yet
     */
    private record PendingRequest(
            Request request, boolean wasAcknowledged, List<Ids> entries, AtomicInteger unanswered) {
        PendingRequest(Request request, boolean wasAcknowledged) {
            this(request, wasAcknowledged, List.of(), new AtomicInteger());
        }
    }

    /** The ids of one entry in a group add. */
    private record Ids(long ledgerId, long entryId) {}

    private final class TappedConnection implements Conn, ConnHandler {
        private final Conn conn;
        private final RequestDecoder decoder = new RequestDecoder();
        // The adds and reads that have no response yet.
        private final List<PendingRequest> inFlight = new ArrayList<>();
        private final ConnHandler handler;

        TappedConnection(Conn conn) {
            this.conn = conn;
            this.handler = delegate.accept(this);
        }

        // ---- requests

        @Override
        public void onFrame(Conn from, ByteBuf frame) {
            Request request = decoder.decode(frame.retainedDuplicate());
            onRequest(request);
            request.release();
            handler.onFrame(this, frame);
        }

        @Override
        public void onWritable(Conn from, boolean writable) {
            handler.onWritable(this, writable);
        }

        @Override
        public void onClosed(Conn from, @Nullable Throwable cause) {
            handler.onClosed(this, cause);
        }

        private void onRequest(Request request) {
            String client = conn.peer().host();
            if (request instanceof Request.Add add) {
                if (deferredSync != null) {
                    deferredSync.arrived(add.ledgerId(), add.entryId(), add.deferredSync() && !add.recovery());
                }
                if (add.recovery()) {
                    checker.onRecoveryAdd(add.ledgerId(), add.entryId());
                }
                if (checker.watches(add.ledgerId())) {
                    checker.onStep(add.recovery() ? ProtocolStep.WRITE_BACK_ARRIVES : ProtocolStep.ADD_ARRIVES, client);
                }
                inFlight.add(new PendingRequest(request, false));
            } else if (request instanceof Request.GroupAdd group) {
                List<Ids> entries = ids(group);
                if (watched(entries)) {
                    checker.onStep(ProtocolStep.ADD_ARRIVES, client);
                }
                inFlight.add(new PendingRequest(group, false, entries, new AtomicInteger(group.count())));
            } else if (request instanceof Request.Read read) {
                if (read.fence()) {
                    checker.onStep(
                            read.entryId() < 0 ? ProtocolStep.FENCE_ARRIVES : ProtocolStep.FENCING_READ_ARRIVES,
                            client);
                }
                inFlight.add(new PendingRequest(request, checker.acknowledged(read.ledgerId(), read.entryId())));
            } else if (request instanceof Request.StridedRead read) {
                inFlight.add(new PendingRequest(request, checker.acknowledged(read.ledgerId(), read.firstEntry())));
            } else if (request instanceof Request.WriteLac lac) {
                checker.onExplicitLac(lac.ledgerId(), lac.lac());
            }
        }

        private boolean watched(List<Ids> entries) {
            return entries.stream().anyMatch(entry -> checker.watches(entry.ledgerId()));
        }

        private static List<Ids> ids(Request.GroupAdd group) {
            List<Ids> ids = new ArrayList<>();
            EntryGroup cursor = new EntryGroup(group.entries());
            while (cursor.next()) {
                ids.add(new Ids(EntryHeader.ledgerId(group.entries()), EntryHeader.entryId(group.entries())));
            }
            cursor.rewind();
            return ids;
        }

        // ---- responses

        @Override
        public void send(ByteBuf frame) {
            if (!inFlight.isEmpty()) {
                onResponse(frame.retainedDuplicate());
            }
            conn.send(frame);
        }

        @Override
        public void send(ByteBuf head, ByteBuf body) {
            if (!inFlight.isEmpty()) {
                onResponse(Unpooled.wrappedBuffer(head.retainedDuplicate(), body.retainedDuplicate()));
            }
            conn.send(head, checker.corruptResponses() && body.isReadable() ? corrupt(body) : body);
        }

        private static ByteBuf corrupt(ByteBuf body) {
            ByteBuf copy = UnpooledByteBufAllocator.DEFAULT.buffer(body.readableBytes());
            copy.writeBytes(body);
            body.release();
            copy.setByte(copy.writerIndex() - 1, copy.getByte(copy.writerIndex() - 1) ^ 1);
            return copy;
        }

        private void onResponse(ByteBuf frame) {
            boolean v2 = frame.getUnsignedByte(frame.readerIndex()) <= V2_FIRST_BYTE_MAX;
            Response response = v2 ? WireV2.decodeResponse(frame) : WireV3.decodeResponse(frame);
            for (int i = 0; i < inFlight.size(); i++) {
                if (isResponseTo(response, inFlight.get(i).request)) {
                    reportResponse(inFlight.get(i), response);
                    if (inFlight.get(i).unanswered.get() == 0) {
                        inFlight.remove(i);
                    }
                    break;
                }
            }
            response.release();
        }

        private static boolean isResponseTo(Response response, Request request) {
            if (request.tag().v3() != response.tag().v3()) {
                return false;
            }
            if (response instanceof Response.Add added && request instanceof Request.Add add) {
                return add.tag().v3()
                        ? add.tag().txnId() == added.tag().txnId()
                        : add.ledgerId() == added.ledgerId() && add.entryId() == added.entryId();
            }
            if (response instanceof Response.GroupAdd added && request instanceof Request.GroupAdd group) {
                return group.tag().txnId() == added.tag().txnId();
            }
            if (response instanceof Response.Read found && request instanceof Request.Read read) {
                return read.tag().v3()
                        ? read.tag().txnId() == found.tag().txnId()
                        : read.ledgerId() == found.ledgerId() && read.entryId() == found.entryId();
            }
            return response instanceof Response.StridedRead
                    && request instanceof Request.StridedRead
                    && request.tag().txnId() == response.tag().txnId();
        }

        private void reportResponse(PendingRequest pending, Response response) {
            Request request = pending.request;
            String client = conn.peer().host();
            if (request instanceof Request.Add add && response instanceof Response.Add result) {
                if (!add.deferredSync()) {
                    // The response to an add with deferred sync does not promise durability.
                    checker.onAddResponse(add.ledgerId(), add.entryId(), result.status());
                }
                if (checker.watches(add.ledgerId())) {
                    checker.onStep(
                            add.recovery() ? ProtocolStep.WRITE_BACK_ANSWERED : ProtocolStep.ADD_ANSWERED, client);
                }
            } else if (request instanceof Request.GroupAdd && response instanceof Response.GroupAdd result) {
                reportResponse(pending, result.outcomes());
                if (watched(pending.entries)) {
                    checker.onStep(ProtocolStep.ADD_ANSWERED, client);
                }
            } else if (request instanceof Request.Read read && response instanceof Response.Read result) {
                boolean fencing = read.fence() || checker.isRecoveryRead(client, read.ledgerId(), read.entryId());
                checker.onReadResponse(
                        read.ledgerId(), read.entryId(), fencing, pending.wasAcknowledged, result.status());
                if (read.fence()) {
                    checker.onStep(
                            read.entryId() < 0 ? ProtocolStep.FENCE_ANSWERED : ProtocolStep.FENCING_READ_ANSWERED,
                            client);
                }
            } else if (request instanceof Request.StridedRead read && response instanceof Response.StridedRead result) {
                checker.onReadResponse(
                        read.ledgerId(), read.firstEntry(), false, pending.wasAcknowledged, result.status());
            }
        }

        private void reportResponse(PendingRequest group, AddOutcomes outcomes) {
            int at = 0;
            for (int run = 0; run < outcomes.runs(); run++) {
                Status status = outcomes.status(run);
                for (; at < outcomes.end(run); at++) {
                    if (status != null) {
                        Ids entry = group.entries.get(at);
                        checker.onAddResponse(entry.ledgerId(), entry.entryId(), status);
                        group.unanswered.decrementAndGet();
                    }
                }
            }
        }

        // ---- plain delegation

        @Override
        public Loop loop() {
            return conn.loop();
        }

        @Override
        public HostPort peer() {
            return conn.peer();
        }

        @Override
        public boolean writable() {
            return conn.writable();
        }

        @Override
        public long queuedBytes() {
            return conn.queuedBytes();
        }

        @Override
        public void reading(boolean on) {
            conn.reading(on);
        }

        @Override
        public void close() {
            conn.close();
        }
    }
}
