package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Creates and checks the failures that depend on which proxy owns a stream. */
public final class Refusals {
    private Refusals() {}

    /** Returns the failure that redirects a client to the proxy with this URL. */
    public static StreamException ownedBy(String proxy) {
        return new StreamException.Owned(
                new StreamOwner("", proxy, 0),
                "the stream is owned by the proxy at %s; send the request there".formatted(proxy));
    }

    /** Returns the failure of a proxy that is draining or shutting down. */
    static StreamException draining() {
        return StreamException.Unavailable.notApplied(
                "this proxy does not accept streams at the moment; use another proxy");
    }

    /**
     * Fails with {@code refusal}, or with the loss of ownership if a barrier shows that this proxy is no longer the
     * owner. A former owner's stale state could make it reject an append that the current owner would accept. Refusals
     * that do not depend on that state, such as an oversized record, skip the barrier.
     */
    static <T> CompletableFuture<T> failAfterOwnershipCheck(StreamWriter writer, Throwable refusal) {
        if (!(refusal instanceof StreamException known) || !Redirects.isRaisedAfterDeduplication(known)) {
            return CompletableFuture.failedFuture(refusal);
        }
        return writer.barrier().handle((tail, lost) -> {
            StreamException asOwnershipEnd = lost == null ? null : asOwnershipEnd(Futures.cause(lost));
            throw asOwnershipEnd == null ? known : asOwnershipEnd;
        });
    }

    /** If {@code failure} reports the end of ownership, returns it with the outcome NOT_APPLIED; otherwise null. */
    private static @Nullable StreamException asOwnershipEnd(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof StreamException.OwnershipLost lost) {
            return new StreamException.OwnershipLost(Outcome.NOT_APPLIED, lost.owner(), message);
        }
        if (failure instanceof StreamException.Unavailable) {
            // The ownership is not confirmed, so the rejection may be wrong.
            return new StreamException.Unavailable(Outcome.NOT_APPLIED, message, failure, Redirects.isFinal(failure));
        }
        if (failure instanceof StreamException.Deleted) {
            return new StreamException.Deleted(Outcome.NOT_APPLIED, message);
        }
        return failure instanceof StreamException.Closed
                ? new StreamException.Closed(Outcome.NOT_APPLIED, message)
                : null;
    }

    /** Returns whether {@code failure} reports that ownership has ended, and that nothing was stored. */
    static boolean ownershipEnded(Throwable failure) {
        return (failure instanceof StreamException.Closed || failure instanceof StreamException.OwnershipLost)
                && ((StreamException) failure).outcome() == Outcome.NOT_APPLIED;
    }
}
