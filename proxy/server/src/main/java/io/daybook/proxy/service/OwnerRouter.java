package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.Refusals;
import io.daybook.proxy.service.Forwarder.Route;
import io.daybook.proxy.service.KnownOwners.Owner;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves a request on this proxy, or forwards it to the proxy that owns the stream. Thread-safe. */
final class OwnerRouter {
    private final OwnedStreams owned;

    private final KnownOwners owners;

    OwnerRouter(ProxyComponents serving) {
        MetadataCache metadata = serving.namespace().cache();
        this.owned = serving.owned();
        this.owners = new KnownOwners(metadata, owned.self(), serving.loop().clock());
        metadata.subscribe(owners);
    }

    /**
     * Routes a request. A stream whose owner is known goes straight to it. Otherwise the request is first tried
     * locally, and forwarded if another proxy owns the stream. If that proxy is unreachable or has released the stream,
     * the request is served locally once the stream is free. Only a request that was not applied is tried again.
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
        Function<Target, CompletableFuture<T>> attempt = target -> localOrRemote(caller, target, local, remote);
        Owner known = knownOwner(caller, named);
        CompletableFuture<T> served = known == null
                ? owned.withId(named, bytes, attempt)
                : remote.apply(route(caller, named.name(), known)).exceptionallyCompose(failure -> {
                    if (isMisrouted(failure)) {
                        owners.forget(named.name(), known);
                    }
                    if (wasNotServed(failure) || hasMoved(failure)) {
                        return owned.withId(named, bytes, attempt);
                    }
                    return named.id() != 0
                            ? CompletableFuture.failedFuture(failure)
                            : owned.repeatIfNameMoved(named, known.stream().value(), failure, bytes, attempt);
                });
        return served.exceptionallyCompose(failure -> CompletableFuture.failedFuture(retriableIfMoving(failure)));
    }

    /** A forwarded request uses no hint, because two outdated hints could send it back and forth. */
    private @Nullable Owner knownOwner(Caller caller, Target target) {
        Owner known = caller.hops() > 0 || owned.owns(target.name()) ? null : owners.find(target.name());
        return known != null
                        && (target.id() == 0 || target.id() == known.stream().value())
                        && owned.isAvailable(known.address())
                ? known
                : null;
    }

    private <T> CompletableFuture<T> localOrRemote(
            Caller caller,
            Target target,
            Function<Target, CompletableFuture<T>> local,
            Function<Route, CompletableFuture<T>> remote) {
        return local.apply(target).exceptionallyCompose(failure -> {
            String address = Redirects.redirectTarget(failure);
            if (address.isEmpty() || caller.hops() >= ServiceLimits.HOPS_MAX) {
                return CompletableFuture.failedFuture(failure);
            }
            Owner owner = new Owner(new StreamId(target.id()), address);
            owners.remember(target.name(), owner);
            return remote.apply(route(caller, target.name(), owner)).exceptionallyCompose(remoteFailure -> {
                if (isMisrouted(remoteFailure)) {
                    owners.forget(target.name(), owner);
                }
                return wasNotServed(remoteFailure)
                        ? local.apply(target.withUnreachableProxy(address))
                        : CompletableFuture.failedFuture(remoteFailure);
            });
        });
    }

    private static Route route(Caller caller, String name, Owner owner) {
        return new Route(owner.address(), name, owner.stream(), caller.hops() + 1, caller.quotaName());
    }

    /** Returns whether a failure may be the fault of the route, and not of the request. */
    private static boolean isMisrouted(Throwable thrown) {
        return !(Futures.cause(thrown) instanceof StreamException failure)
                || switch (failure.code()) {
                    case UNAVAILABLE, OWNED, OWNERSHIP_LOST, CLOSED, NOT_FOUND, DELETED, SEALED -> true;
                    default -> false;
                };
    }

    private static boolean hasMoved(Throwable thrown) {
        return Futures.cause(thrown) instanceof StreamException failure
                && failure.outcome() == Outcome.NOT_APPLIED
                && (failure instanceof StreamException.Closed
                        || !Redirects.redirectTarget(failure).isEmpty());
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
