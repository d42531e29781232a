package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import io.daybook.proxy.service.CursorOperations;
import io.daybook.proxy.service.CursorStatus;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that list, describe, commit and delete cursors. */
final class CursorHandlers {
    private record Commit(long offset, boolean rewind, boolean takeOver) {}

    private final CursorOperations cursors;

    CursorHandlers(CursorOperations cursors) {
        this.cursors = cursors;
    }

    CompletableFuture<HttpResponse> list(Exchange exchange) {
        return exchange.cancellable(cursors.listWithLag(exchange.caller(), exchange.stream()))
                .thenApply(all -> JsonResponses.ok(out -> {
                    out.writeStartObject();
                    out.writeArrayFieldStart("cursors");
                    for (CursorStatus cursor : all) {
                        StreamJson.write(out, cursor);
                    }
                    out.writeEndArray();
                    out.writeEndObject();
                }));
    }

    CompletableFuture<HttpResponse> describe(Exchange exchange) {
        String cursor = exchange.target().item();
        CompletableFuture<CursorStatus> found =
                exchange.cancellable(cursors.get(exchange.caller(), exchange.stream(), cursor));
        return ErrorAdvice.forCursor(found, exchange.streamName(), cursor).thenApply(CursorHandlers::describeResponse);
    }

    CompletableFuture<HttpResponse> commit(Exchange exchange, byte[] body) {
        Commit commit = JsonInput.parse(body, CursorHandlers::readCommit);
        return ErrorAdvice.forCommit(exchange.cancellable(cursors.commit(
                        exchange.caller(),
                        exchange.stream(),
                        exchange.target().item(),
                        commit.offset(),
                        commit.rewind(),
                        commit.takeOver())))
                .thenApply(CursorHandlers::describeResponse);
    }

    private static Commit readCommit(JsonInput in) throws IOException {
        in.requireObject("the body");
        long offset = -1;
        boolean rewind = false;
        boolean takeOver = false;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "offset" -> offset = in.integer(field);
                case "rewind" -> rewind = in.bool(field);
                case "takeOver" -> takeOver = in.bool(field);
                default -> throw JsonInput.unknownField(field, "offset, rewind or takeOver");
            }
        }
        JsonInput.require(offset >= 0, "the body needs the offset of the next record to read, such as {\"offset\":5}");
        return new Commit(offset, rewind, takeOver);
    }

    CompletableFuture<HttpResponse> delete(Exchange exchange) {
        String cursor = exchange.target().item();
        return cursors.delete(exchange.caller(), exchange.stream(), cursor, OptionalLong.empty())
                .thenApply(existed -> {
                    if (!existed) {
                        throw new StreamException.NotFound(
                                "stream %s has no cursor '%s'".formatted(exchange.streamName(), cursor));
                    }
                    return HttpResponse.of(HttpStatus.NO_CONTENT);
                });
    }

    private static HttpResponse describeResponse(CursorStatus cursor) {
        return JsonResponses.ok(out -> StreamJson.write(out, cursor));
    }
}
