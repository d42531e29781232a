package io.daybook.bookie.server;

import io.daybook.bookie.ledger.AddGroup;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/** Adds and explicit last confirmed ids: what they are about stands in their bodies, not in the fields beside them. */
final class AppendHandler {
    private static final int LAC_PACKET_MIN = 16; // ledger id, last confirmed id
    private static final int LAC_PACKET_MAX = 64; // the longest digest has 20 bytes
    private static final int LAC_AT = 8;

    private AppendHandler() {}

    /** The ledger whose loop must have the request; −1 if its body is too short to say. */
    static long ledgerOf(Request.Add add) {
        return add.body().readableBytes() < EntryHeader.IDS_SIZE ? -1 : EntryHeader.ledgerId(add.body());
    }

    /** As {@link #ledgerOf(Request.Add)}. */
    static long ledgerOf(Request.WriteLac write) {
        int size = write.body().readableBytes();
        return size < LAC_PACKET_MIN || size > LAC_PACKET_MAX ? -1 : EntryHeader.ledgerId(write.body());
    }

    /** Gives an add with a body of sufficient length to its ledger. */
    static void add(RequestContext context, Request.Add add) {
        context.ledgers().add(EntryHeader.ledgerId(add.body()), new SingleAdd(context, add));
    }

    /** Gives a packet of sufficient length to its ledger. */
    static void writeLac(RequestContext context, Request.WriteLac write) {
        ByteBuf body = write.body();
        long ledgerId = EntryHeader.ledgerId(body);
        long lac = body.getLong(body.readerIndex() + LAC_AT);
        byte[] packet = ByteBufUtil.getBytes(body);
        write.release();
        if (lac < -1) {
            context.answer(new Response.WriteLac(write.tag(), Status.BAD_REQUEST, write.ledgerId()));
            return;
        }
        context.ledgers()
                .writeLac(
                        ledgerId,
                        write.masterKey(),
                        lac,
                        packet,
                        status -> context.answer(new Response.WriteLac(write.tag(), status, write.ledgerId())));
    }

    /** A group of one; echoes the fields of its request. */
    private static final class SingleAdd extends AddGroup {
        private final RequestContext context;
        private final Request.Add request;

        SingleAdd(RequestContext context, Request.Add request) {
            super(
                    request.body(),
                    request.masterKey(),
                    request.recovery(),
                    request.tag().highPriority());
            this.context = context;
            this.request = request;
        }

        @Override
        protected Object connection() {
            return context.session().token;
        }

        @Override
        protected void onResult(int from, int number, Status status) {
            context.answer(new Response.Add(request.tag(), status, request.ledgerId(), request.entryId()));
        }
    }
}
