package io.daybook.proxy.grpc;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** For callers who name a stream and say which one they mean, since names can come to mean others. They are told what their stream is called now, and ask again: so the rules for that name apply. */
final class KnownById {
    private KnownById() {}

    /** {@code answer}; if that fails since stream {@code id} has another name, it says which. */
    static <T> CompletableFuture<T> orNewName(Supplier<Serving> serving, long id, CompletableFuture<T> answer) {
        return answer.exceptionallyCompose(failure -> {
            if (id == 0
                    || !(Futures.cause(failure) instanceof StreamException known)
                    || !(known instanceof StreamException.NotFound || known instanceof StreamException.Deleted)) {
                return CompletableFuture.failedFuture(failure);
            }
            return serving.get().namespace().find(new StreamId(id)).handle((found, gone) -> {
                if (found != null) {
                    throw Failures.renamed(known, found.name());
                }
                boolean unclear = known.outcome() == Outcome.NOT_APPLIED
                        && Futures.cause(gone) instanceof StreamException.Unavailable;
                throw unclear ? (StreamException) Futures.cause(gone) : known;
            });
        });
    }
}
