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
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves a request on this proxy, or forwards it to the proxy that owns the stream. Thread-safe. */
final class OwnerRouter {
    /** How often a request follows its stream to another proxy. Several proxies can race for the stream of a failed one. */
    private static final int FORWARDS_MAX = 4;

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
        return route(caller, stream, bytes, false, local, remote);
    }

    /**
     * Routes a request that may be idempotent. If the owner fails or loses the stream during such a request, it is sent once more.
     * If that fails too, its outcome stays unknown.
     */
    <T> CompletableFuture<T> route(
            Caller caller,
            StreamRef stream,
            long bytes,
            boolean idempotent,
            Function<Target, CompletableFuture<T>> local,
            Function<Route, CompletableFuture<T>> forward) {
        Target named = new Target(stream.name(), stream.idOrZero(), "").withCaller(caller.quotaName());
        Function<Route, CompletableFuture<T>> remoteOnce =
                route -> owned.whileRegistered(route.address(), forward.apply(route));
        if (!idempotent) {
            return send(caller, named, bytes, local, remoteOnce);
        }
        BiFunction<Long, Throwable, CompletableFuture<T>> resend =
                (id, first) -> localOrRemote(caller, named.withId(id), local, remoteOnce, FORWARDS_MAX)
                        .exceptionallyCompose(second -> CompletableFuture.failedFuture(afterResend(first, second)));
        return send(
                caller,
                named,
                bytes,
                target -> local.apply(target)
                        .exceptionallyCompose(failure -> wasTakenOver(failure)
                                ? resend.apply(target.id(), failure)
                                : CompletableFuture.failedFuture(failure)),
                route -> remoteOnce
                        .apply(route)
                        .exceptionallyCompose(failure -> wasTakenOver(failure) || gotNoResponse(failure)
                                ? resend.apply(route.id().value(), failure)
                                : CompletableFuture.failedFuture(failure)));
    }

    private <T> CompletableFuture<T> send(
            Caller caller,
            Target named,
            long bytes,
            Function<Target, CompletableFuture<T>> local,
            Function<Route, CompletableFuture<T>> remote) {
        Function<Target, CompletableFuture<T>> attempt =
                target -> localOrRemote(caller, target, local, remote, FORWARDS_MAX);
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
            Function<Route, CompletableFuture<T>> remote,
            int forwards) {
        return local.apply(target).exceptionallyCompose(failure -> {
            String address = Redirects.redirectTarget(failure);
            if (address.isEmpty() || forwards == 0 || caller.hops() >= ServiceLimits.HOPS_MAX) {
                return CompletableFuture.failedFuture(failure);
            }
            Owner owner = new Owner(new StreamId(target.id()), address);
            owners.remember(target.name(), owner);
            return remote.apply(route(caller, target.name(), owner)).exceptionallyCompose(remoteFailure -> {
                if (isMisrouted(remoteFailure)) {
                    owners.forget(target.name(), owner);
                }
                if (address.equals(target.unreachableProxy()) && !hasMoved(remoteFailure)) {
                    // The request has already waited for this owner.
                    return CompletableFuture.failedFuture(wasNotServed(remoteFailure) ? failure : remoteFailure);
                }
                return wasNotServed(remoteFailure) || hasMoved(remoteFailure)
                        ? localOrRemote(
                                caller,
                                wasNotServed(remoteFailure) ? target.withUnreachableProxy(address) : target,
                                local,
                                remote,
                                forwards - 1)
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

    /** The first failure may name an attempt, which settles the outcome only if the second request was not applied. */
    private static Throwable afterResend(Throwable first, Throwable second) {
        Throwable cause = Futures.cause(second);
        if (!(cause instanceof StreamException failure)) {
            return cause;
        }
        return failure.outcome() == Outcome.NOT_APPLIED
                ? first
                : new StreamException.Unavailable(Outcome.UNKNOWN, String.valueOf(failure.getMessage()), null);
    }

    private static boolean gotNoResponse(Throwable failure) {
        return Futures.cause(failure) instanceof StreamException.Unavailable unavailable
                && unavailable.outcome() == Outcome.UNKNOWN
                && !unavailable.isFinal();
    }

    /** Returns whether the owner was fenced while the request was in flight, and not by a direct writer that still has the stream. */
    private static boolean wasTakenOver(Throwable failure) {
        if (!(Futures.cause(failure) instanceof StreamException.OwnershipLost lost)
                || lost.outcome() != Outcome.UNKNOWN) {
            return false;
        }
        StreamOwner owner = lost.owner();
        return owner == null || Redirects.isProxy(owner.address());
    }

    private static boolean wasNotServed(Throwable failure) {
        return Futures.cause(failure) instanceof StreamException.Unavailable unavailable
                && unavailable.outcome() == Outcome.NOT_APPLIED
                && !unavailable.isFinal();
    }

    /**
     * Converts OwnershipLost to a retriable failure if the stream has merely moved to another proxy.
     */
    private static Throwable retriableIfMoving(Throwable failure) {
        if (wasTakenOver(failure)) {
            StreamException moved = new StreamException.Unavailable(
                    Outcome.UNKNOWN, "the stream has moved to another proxy during the request", failure);
            AppendAttempt attempt = ((StreamException) Futures.cause(failure)).attempt();
            return attempt == null ? moved : moved.of(attempt);
        }
        if (Futures.cause(failure) instanceof StreamException.OwnershipLost lost && lost.owner() == null) {
            return new StreamException.Unavailable(
                    lost.outcome(), "another process has acquired and released the stream meanwhile; retry", lost);
        }
        String owner = Redirects.redirectTarget(failure);
        return !owner.isEmpty() && Futures.cause(failure) instanceof StreamException.OwnershipLost
                ? Refusals.ownedBy(owner)
                : failure;
    }
}
