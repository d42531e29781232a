package io.daybook.bookie.server;

import io.daybook.bookie.ledger.FenceCallback;
import io.daybook.bookie.ledger.HostedLedger;
import io.daybook.bookie.ledger.ReadCallback;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read request that first fences its ledger (R24).
 *
 * <p>The read starts as soon as the fence is set in memory, in parallel with the fence's journal write. The response is
 * held back until the fence is durable, even if the read has failed or found nothing. This object owns the response in
 * the meantime.
 *
 * @param <T> the result type of the read
 */
final class FencingRead<T> implements FenceCallback, ReadCallback<T> {
    private final RequestContext context;
    private final BiConsumer<HostedLedger, ReadCallback<T>> startRead;
    private final Function<T, Response> toResponse;

    // Null until the read has completed.
    private @Nullable Response pendingResponse;
    // Null until the journal write of the fence has completed or failed.
    private @Nullable Status fenceStatus;

    FencingRead(
            RequestContext context,
            BiConsumer<HostedLedger, ReadCallback<T>> startRead,
            Function<T, Response> toResponse) {
        this.context = context;
        this.startRead = startRead;
        this.toResponse = toResponse;
    }

    void begin(long ledgerId, byte @Nullable [] key) {
        if (key == null) {
            context.respondWithStatus(Status.UNAUTHORIZED);
        } else {
            context.ledgers().ledger(ledgerId).fence(key, this);
        }
    }

    @Override
    public Object connection() {
        return context.session().token;
    }

    @Override
    public void refused(Status status) {
        context.respondWithStatus(status);
    }

    @Override
    public void set(HostedLedger ledger) {
        startRead.accept(ledger, this);
    }

    @Override
    public void found(HostedLedger ledger, T found) {
        pendingResponse = toResponse.apply(found);
        respondIfDurable();
    }

    @Override
    public void failed(HostedLedger ledger, Status status) {
        pendingResponse = StatusResponses.forRequest(context.request(), status);
        respondIfDurable();
    }

    @Override
    public void durable(Status status) {
        fenceStatus = status;
        respondIfDurable();
    }

    private void respondIfDurable() {
        Response ready = pendingResponse;
        if (ready == null || fenceStatus == null) {
            return;
        }
        if (fenceStatus == Status.OK) {
            context.respond(ready);
        } else {
            ready.release();
            context.respondWithStatus(fenceStatus);
        }
    }
}
