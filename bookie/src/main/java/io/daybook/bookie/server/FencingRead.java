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
    private final BiConsumer<HostedLedger, ReadCallback<T>> look;
    private final Function<T, Response> response;

    // Null until the read has completed.
    private @Nullable Response answer;
    // Null until the journal write of the fence has completed or failed.
    private @Nullable Status fence;

    FencingRead(
            RequestContext context, BiConsumer<HostedLedger, ReadCallback<T>> look, Function<T, Response> response) {
        this.context = context;
        this.look = look;
        this.response = response;
    }

    void begin(long ledgerId, byte @Nullable [] key) {
        if (key == null) {
            context.refuse(Status.UNAUTHORIZED);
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
        context.refuse(status);
    }

    @Override
    public void set(HostedLedger ledger) {
        look.accept(ledger, this);
    }

    @Override
    public void found(HostedLedger ledger, T found) {
        answer = response.apply(found);
        answerIfDurable();
    }

    @Override
    public void failed(HostedLedger ledger, Status status) {
        answer = StatusResponses.refusal(context.request(), status);
        answerIfDurable();
    }

    @Override
    public void durable(Status status) {
        fence = status;
        answerIfDurable();
    }

    private void answerIfDurable() {
        Response looked = answer;
        if (looked == null || fence == null) {
            return;
        }
        if (fence == Status.OK) {
            context.answer(looked);
        } else {
            looked.release();
            context.refuse(fence);
        }
    }
}
