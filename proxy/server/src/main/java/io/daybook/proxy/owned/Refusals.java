package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What refusals are worth: those of a writer that may have lost its stream without knowing, and those that say where the stream is. */
public final class Refusals {
    private Refusals() {}

    /** Returns the failure that redirects a client to the proxy with this URL. */
    public static StreamException ownedBy(String proxy) {
        return new StreamException.Owned(
                new StreamOwner("", proxy, 0), "the stream is with the proxy at %s; ask that one".formatted(proxy));
    }

    /** What a proxy says that takes no streams. */
    static StreamException ending() {
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED, "this proxy takes no streams now; ask another one", null);
    }

    /**
     * {@code refusal}, unless we are not the owner any more. An owner who has slept while others went on judges by what it knew before: nothing is stored on its word, but it would refuse what the stream would take.
     */
    static <T> CompletableFuture<T> confirmed(StreamWriter writer, Throwable refusal) {
        if (!(refusal instanceof StreamException known) || !Redirects.restsOnWhatIsStored(known)) {
            return CompletableFuture.failedFuture(refusal);
        }
        return writer.barrier().handle((tail, lost) -> {
            StreamException ended = lost == null ? null : ended(Futures.cause(lost));
            throw ended == null ? known : ended;
        });
    }

    /** That our ownership has ended, for a request that was not stored; null if {@code failure} says something else. */
    private static @Nullable StreamException ended(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof StreamException.OwnershipLost lost) {
            return new StreamException.OwnershipLost(Outcome.NOT_APPLIED, lost.owner(), message);
        }
        return failure instanceof StreamException.Closed
                ? new StreamException.Closed(Outcome.NOT_APPLIED, message)
                : null;
    }

    /** Whether {@code failure} says that our ownership has ended, and that nothing was stored. */
    static boolean ownershipEnded(Throwable failure) {
        return (failure instanceof StreamException.Closed || failure instanceof StreamException.OwnershipLost)
                && ((StreamException) failure).outcome() == Outcome.NOT_APPLIED;
    }
}
