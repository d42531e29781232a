package io.daybook.bookie.server;

import io.daybook.bookie.ledger.LedgerRegistry;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;

/**
 * A request that has been routed to its ledger's loop, together with the session to respond to. The handler must
 * respond exactly once.
 *
 * @param session the connection that sent the request
 * @param request the request; the handler owns its buffers
 * @param charge the bytes that count against the session's budget until the response
 * @param owner the loop that owns the ledger
 * @param startNanos when processing began
 */
record RequestContext(Session session, Request request, int charge, ServerLoop owner, long startNanos) {

    /** Returns the ledgers of the owning loop. */
    LedgerRegistry ledgers() {
        return owner.ledgers();
    }

    /** Sends the response, and takes ownership of it. Must be called on the ledger's loop. */
    void respond(Response response) {
        owner.metrics().onResponse(request, response, owner.now() - startNanos);
        session.respond(owner, request, response, charge);
    }

    /** Responds with only a status, and releases the request's buffers. */
    void respondWithStatus(Status status) {
        respond(StatusResponses.forRequest(request, status));
    }
}
