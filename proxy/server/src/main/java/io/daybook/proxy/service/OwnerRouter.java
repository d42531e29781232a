package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.Refusals;
import io.daybook.proxy.service.Forwarder.Route;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves a request on this proxy, or forwards it to the proxy that owns the stream. Thread-safe. */
final class OwnerRouter {
    private final OwnedStreams owned;

    OwnerRouter(OwnedStreams owned) {
        this.owned = owned;
    }

    /**
     * Routes a request. The stream's name is resolved once, so that all attempts address the same stream. The request
     * is first tried locally, and forwarded if another proxy owns the stream. If that proxy is unreachable or has
     * released the stream, the request is served locally once the stream is free.
     *
     * @param bytes the memory that the request holds while it waits
     */
    <T> CompletableFuture<T> route(
            Caller caller,
            StreamRef stream,
            long bytes,
            Function<Target, CompletableFuture<T>> local,
            Function<Route, CompletableFuture<T>> remote) {
        Target named = new Target(stream.name(), stream.idOrZero(), "").withCaller(caller.quotaName());
        return owned.identify(named, bytes)
                .thenCompose(target -> local.apply(target).exceptionallyCompose(failure -> {
                    String owner = Redirects.redirectTarget(failure);
                    if (owner.isEmpty() || caller.hops() >= ServiceLimits.HOPS_MAX) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    Route route = new Route(
                            owner, target.name(), new StreamId(target.id()), caller.hops() + 1, caller.quotaName());
                    return remote.apply(route)
                            .exceptionallyCompose(remoteFailure -> wasNotServed(remoteFailure)
                                    ? local.apply(target.withUnreachableProxy(owner))
                                    : CompletableFuture.failedFuture(remoteFailure));
                }))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(retriableIfMoving(failure)));
    }

    private static boolean wasNotServed(Throwable failure) {
        return Futures.cause(failure) instanceof StreamException.Unavailable unavailable
                && unavailable.outcome() == Outcome.NOT_APPLIED
                && !unavailable.isFinal();
    }

    /**
     * Converts OwnershipLost to the retriable Owned failure if the request was not applied and the stream has merely
     * moved to another proxy.
     */
    private static Throwable retriableIfMoving(Throwable failure) {
        String owner = Redirects.redirectTarget(failure);
        return !owner.isEmpty() && Futures.cause(failure) instanceof StreamException.OwnershipLost
                ? Refusals.ownedBy(owner)
                : failure;
    }
}
