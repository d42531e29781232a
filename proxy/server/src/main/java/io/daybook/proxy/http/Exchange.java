package io.daybook.proxy.http;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * An authorized request whose query and headers have been checked against its route.
 *
 * @param requestType the media type of the body; empty if the route takes none
 * @param responseType the negotiated media type of the response; empty if it has no body
 */
record Exchange(
        ServiceRequestContext context,
        Caller caller,
        Target target,
        Query query,
        String requestType,
        String responseType) {

    /** Returns the name of the stream in the path, which must have one. */
    String streamName() {
        return Objects.requireNonNull(target.stream());
    }

    /** Returns the stream in the path, pinned to the query parameter {@code leader} or {@code id} if there is one. */
    StreamRef stream() {
        if (query.has(Parameter.LEADER)) {
            return StreamRef.of(streamName(), LeaderToken.of(query).stream());
        }
        String id = query.get(Parameter.ID);
        try {
            return id == null ? StreamRef.named(streamName()) : StreamRef.of(streamName(), StreamId.parse(id));
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(String.valueOf(malformed.getMessage()));
        }
    }

    /** Cancels {@code operation} if the client disconnects or the request times out, and returns the same future. */
    <T> CompletableFuture<T> cancellable(CompletableFuture<T> operation) {
        context.log().whenComplete().thenRun(() -> {
            if (!operation.isDone()) {
                operation.cancel(false);
            }
        });
        return operation;
    }
}
