package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.MetaException;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Runs the operations of the service. It authorizes each operation, propagates cancellation to its {@link Cleanup}, and
 * normalizes its failures.
 */
final class Dispatcher {
    private final Namespace namespace;
    private final StreamRequests requests;

    Dispatcher(Namespace namespace) {
        this.namespace = namespace;
        this.requests = new StreamRequests(namespace);
    }

    /** Runs an operation on an existing stream. If the stream was renamed, the failure reports its new name. */
    <T> CompletableFuture<T> run(
            Caller caller, Action action, StreamRef stream, Function<Cleanup, CompletableFuture<T>> body) {
        return run(caller, action, stream.name(), cleanup -> reportRename(stream, body.apply(cleanup)));
    }

    /** Looks a stream up, and runs an operation on it. */
    <T> CompletableFuture<T> runOn(
            Caller caller, Action action, StreamRef stream, Function<LogStream, CompletableFuture<T>> body) {
        return run(
                caller,
                action,
                stream,
                cleanup -> requests.open(stream.name(), stream.idOrZero()).thenCompose(body));
    }

    /** Runs an operation. {@code name} is the stream or prefix that is passed to {@link Caller#authorize}. */
    <T> CompletableFuture<T> run(
            Caller caller, Action action, String name, Function<Cleanup, CompletableFuture<T>> body) {
        return runAuthorized(caller, action, name, body);
    }

    /** Runs an operation that needs no namespace. */
    static <T> CompletableFuture<T> runAuthorized(
            Caller caller, Action action, String name, Function<Cleanup, CompletableFuture<T>> body) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            caller.authorize(action, name);
            body.apply(new Cleanup(result)).whenComplete((value, failure) -> {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(normalize(failure));
                }
            });
        } catch (RuntimeException failure) {
            result.completeExceptionally(normalize(failure));
        }
        return result;
    }

    /**
     * Unwraps a failure. Converts to Unavailable a failure of the metadata store, and the rejection of a task by a
     * closed loop, which means that the proxy is shutting down.
     */
    static Throwable normalize(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof MetaException) {
            return new StreamException.Unavailable(Outcome.UNKNOWN, String.valueOf(failure.getMessage()), failure);
        }
        return failure instanceof RejectedExecutionException
                ? new StreamException.Unavailable(
                        Outcome.UNKNOWN, "this proxy is shutting down; retry at another proxy", failure)
                : failure;
    }

    /**
     * Returns a future with the outcome of {@code result}. If {@code result} fails because the stream was renamed, the
     * new name is added to the failure.
     */
    <T> CompletableFuture<T> reportRename(StreamRef stream, CompletableFuture<T> result) {
        if (stream.id().isEmpty()) {
            return result;
        }
        return result.exceptionallyCompose(thrown -> {
            Throwable failure = normalize(thrown);
            if (!(failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted)) {
                return CompletableFuture.failedFuture(failure);
            }
            StreamException missing = (StreamException) failure;
            return namespace.find(stream.id().get()).handle((found, lookupFailure) -> {
                if (found != null) {
                    // If the stream still has the same name, then something else is missing, such as a cursor.
                    throw found.name().equals(stream.name()) ? missing : Renamed.failure(missing, found.name());
                }
                if (missing.outcome() == Outcome.NOT_APPLIED
                        && Futures.cause(lookupFailure) instanceof StreamException.Unavailable unavailable) {
                    throw unavailable;
                }
                throw missing;
            });
        });
    }
}
