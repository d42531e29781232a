package io.daybook.bookie.server;

import io.daybook.bookie.ledger.AddGroup;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/**
 * Handles add requests and writes of the explicit LAC (last add confirmed). The ledger id is taken from the request's
 * body. The id in the request's own fields is only echoed in the response.
 */
final class AppendHandler {
    // The ledger id and the LAC.
    private static final int LAC_PACKET_BYTES_MIN = 16;
    // An upper bound: a packet also has a digest, which is at most 20 bytes long.
    private static final int LAC_PACKET_BYTES_MAX = 64;
    private static final int LAC_OFFSET = 8;

    private AppendHandler() {}

    /** Returns the ledger id in the entry, or -1 if the entry is too short to have one. */
    static long ledgerOf(Request.Add add) {
        return add.body().readableBytes() < EntryHeader.IDS_SIZE ? -1 : EntryHeader.ledgerId(add.body());
    }

    /** Returns the ledger id in the LAC packet, or -1 if the packet has an invalid size. */
    static long ledgerOf(Request.WriteLac write) {
        int size = write.body().readableBytes();
        return size < LAC_PACKET_BYTES_MIN || size > LAC_PACKET_BYTES_MAX ? -1 : EntryHeader.ledgerId(write.body());
    }

    /** Passes an add to its ledger. The caller has checked that the entry has a ledger id. */
    static void add(RequestContext context, Request.Add add) {
        context.ledgers().add(EntryHeader.ledgerId(add.body()), new SingleAdd(context, add));
    }

    /** Passes an explicit LAC to its ledger. The caller has checked the size of the packet. */
    static void writeLac(RequestContext context, Request.WriteLac write) {
        ByteBuf body = write.body();
        long ledgerId = EntryHeader.ledgerId(body);
        long lac = body.getLong(body.readerIndex() + LAC_OFFSET);
        byte[] packet = ByteBufUtil.getBytes(body);
        write.release();
        if (lac < -1) {
            context.respond(new Response.WriteLac(write.tag(), Status.BAD_REQUEST, write.ledgerId()));
            return;
        }
        context.ledgers()
                .writeLac(
                        ledgerId,
                        write.masterKey(),
                        lac,
                        packet,
                        context.session().token,
                        status -> context.respond(new Response.WriteLac(write.tag(), status, write.ledgerId())));
    }

    /** Adapts a single add request to an {@link AddGroup} with one entry. */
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
            context.respond(new Response.Add(request.tag(), status, request.ledgerId(), request.entryId()));
        }
    }
}
