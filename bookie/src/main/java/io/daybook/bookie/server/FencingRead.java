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
 * A read that fences its ledger first (R24): it looks when the fence is set, and answers when the fence is durable, whatever was found. Owns the answer meanwhile.
 *
 * @param <T> what is looked for
 */
final class FencingRead<T> implements FenceCallback, ReadCallback<T> {
    private final RequestContext context;
    private final BiConsumer<HostedLedger, ReadCallback<T>> look;
    private final Function<T, Response> response;

    private @Nullable Response answer; // null until the look has ended
    private @Nullable Status fence; // null until the fence is durable, or failed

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
