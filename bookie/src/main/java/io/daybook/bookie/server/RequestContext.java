package io.daybook.bookie.server;

import io.daybook.bookie.ledger.LedgerRegistry;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;

/**
 * A request on the loop where its ledger lives, with the way back. Whoever has it answers exactly once.
 *
 * @param session where it came from
 * @param request what is asked; what it holds passes to whoever handles it
 * @param charge bytes it is counted as until it is answered
 * @param owner the ledger's loop
 * @param begunNanos when it began
 */
record RequestContext(Session session, Request request, int charge, ServerLoop owner, long begunNanos) {

    /** The ledgers of the owner's loop. */
    LedgerRegistry ledgers() {
        return owner.ledgers();
    }

    /** Takes {@code response} over. On the ledger's loop. */
    void answer(Response response) {
        owner.metrics().answered(request, response, owner.now() - begunNanos);
        session.answer(owner, request, response, charge);
    }

    /** Answers with nothing but a status, and releases what the request holds. */
    void refuse(Status status) {
        answer(StatusResponses.refusal(request, status));
    }
}
