package io.daybook.proxy.grpc;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Has done what only the owner of a stream can do, whichever proxy that is. */
final class ByOwner {
    private static final int HOPS_MAX = 2;

    private ByOwner() {}

    /**
     * Resolves the stream once, and serves the request here or forwards it to the owner. If the owner is unreachable,
     * the request is served here once the stream is free.
     *
     * @param bytes the size of the request
     * @param hops how many proxies have forwarded the request
     * @param here serves the request at this proxy
     * @param there forwards the request to the proxy at an address, with the id of the stream
     */
    static <T> CompletableFuture<T> ask(
            OwnedStreams owned,
            Target stream,
            long bytes,
            int hops,
            Function<Target, CompletableFuture<T>> here,
            BiFunction<String, Long, CompletableFuture<T>> there) {
        return owned.identify(stream, bytes)
                .thenCompose(identified -> ask(
                        hops,
                        gone -> here.apply(identified.withGone(gone)),
                        owner -> there.apply(owner, identified.id())));
    }

    private static <T> CompletableFuture<T> ask(
            int hops, Function<String, CompletableFuture<T>> here, Function<String, CompletableFuture<T>> there) {
        return here.apply("").exceptionallyCompose(failure -> {
            String owner = Redirects.proxyBehind(failure);
            return owner.isEmpty() || hops >= HOPS_MAX
                    ? CompletableFuture.failedFuture(failure)
                    : there.apply(owner)
                            .exceptionallyCompose(
                                    silence -> Futures.cause(silence) instanceof StreamException.Unavailable known
                                                    && known.outcome() == Outcome.NOT_APPLIED
                                            ? here.apply(owner)
                                            : CompletableFuture.failedFuture(silence));
        });
    }
}
