package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import java.util.concurrent.RejectedExecutionException;

/** A promise that is returned to the application. If its loop stops first, it fails with {@code HandleClosed}. */
public final class ClientPromise<T> extends Promise<T> {
    private long startNanos;

    private ClientPromise(Loop loop) {
        super(loop);
    }

    /** Creates an incomplete promise on {@code loop}. */
    public static <T> ClientPromise<T> of(Loop loop) {
        ClientPromise<T> promise = new ClientPromise<>(loop);
        loop.keep(promise);
        return promise;
    }

    /** Returns when the operation started, by the loop's clock, or 0 if it has not. Must be called on the loop. */
    public long startNanos() {
        return startNanos;
    }

    /** Records when the operation started on the loop, for latency metrics. */
    public void markStarted(long nanos) {
        startNanos = nanos;
    }

    @Override
    protected Throwable onLoopEnded(RejectedExecutionException why) {
        LedgerException closed = new LedgerException.HandleClosed(
                Outcome.UNKNOWN, "the ledger client has stopped (%s); connect again".formatted(why.getMessage()));
        closed.addSuppressed(why);
        return closed;
    }
}
