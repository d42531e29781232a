package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.NamePage;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.service.StreamSettings;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that list, create, describe, change and delete streams. */
final class StreamHandlers {
    private final StreamService service;

    StreamHandlers(StreamService service) {
        this.service = service;
    }

    CompletableFuture<HttpResponse> list(Exchange exchange) {
        Query query = exchange.query();
        return exchange.cancellable(service.streams()
                        .list(
                                exchange.caller(),
                                query.get(Parameter.PREFIX, ""),
                                query.get(Parameter.AFTER, ""),
                                query.integer(Parameter.LIMIT, ServiceLimits.NAMES_MAX, 1, ServiceLimits.NAMES_MAX)))
                .thenApply(StreamHandlers::names);
    }

    private static HttpResponse names(NamePage page) {
        return JsonResponses.ok(out -> {
            out.writeStartObject();
            out.writeArrayFieldStart("streams");
            for (String name : page.names()) {
                out.writeStartObject();
                out.writeStringField("name", name);
                out.writeEndObject();
            }
            out.writeEndArray();
            if (page.next().isPresent()) {
                out.writeStringField("next", page.next().get());
            }
            out.writeEndObject();
        });
    }

    CompletableFuture<HttpResponse> create(Exchange exchange, byte[] body) {
        StreamSettings settings = RequestBody.isEmpty(body) ? new StreamSettings() : SettingsJson.parse(body);
        boolean conditional =
                Preconditions.requiresAbsence(exchange.context().request().headers());
        return service.streams()
                .create(exchange.caller(), exchange.streamName(), settings, OptionalLong.empty())
                .thenApply(info -> createdResponse(info))
                .exceptionallyCompose(
                        failure -> conditional && Futures.cause(failure) instanceof StreamException.AlreadyExists exists
                                ? CompletableFuture.completedFuture(Problems.of(HttpStatus.PRECONDITION_FAILED, exists))
                                : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<HttpResponse> describe(Exchange exchange) {
        return exchange.cancellable(service.streams().describe(exchange.caller(), exchange.stream()))
                .thenApply(StreamHandlers::describeResponse);
    }

    CompletableFuture<HttpResponse> update(Exchange exchange, byte[] body) {
        return service.streams()
                .configure(exchange.caller(), exchange.stream(), SettingsJson.parse(body))
                .thenApply(StreamHandlers::describeResponse);
    }

    CompletableFuture<HttpResponse> delete(Exchange exchange) {
        return service.streams()
                .delete(exchange.caller(), exchange.stream())
                .thenApply(deleted -> HttpResponse.of(HttpStatus.NO_CONTENT));
    }

    CompletableFuture<HttpResponse> truncate(Exchange exchange, byte[] body) {
        StartPosition before = StartPosition.offset(JsonInput.parse(body, StreamHandlers::readBefore));
        CompletableFuture<StreamInfo> truncated = isGuarded(exchange)
                ? service.writes()
                        .truncate(
                                exchange.caller(),
                                exchange.stream(),
                                before,
                                true,
                                OptionalLong.empty(),
                                guard(exchange))
                : service.streams().truncate(exchange.caller(), exchange.stream(), before, true, OptionalLong.empty());
        return truncated.thenApply(StreamHandlers::describeResponse);
    }

    CompletableFuture<HttpResponse> compact(Exchange exchange) {
        return service.streams()
                .requestCompaction(exchange.caller(), exchange.stream())
                .thenApply(StreamHandlers::describeResponse);
    }

    private static boolean isGuarded(Exchange exchange) {
        return exchange.query().has(Parameter.FENCE) || exchange.query().has(Parameter.LEADER);
    }

    private static AppendOptions guard(Exchange exchange) {
        AppendOptions writer =
                exchange.query().has(Parameter.LEADER) ? LeaderHandlers.guard(exchange) : AppendOptions.DEFAULT;
        return writer.withFence(exchange.query().integer(Parameter.FENCE, AppendOptions.NO_FENCE));
    }

    CompletableFuture<HttpResponse> txids(Exchange exchange) {
        return exchange.cancellable(service.streams().txids(exchange.caller(), exchange.stream()))
                .thenApply(txids -> JsonResponses.ok(out -> StreamJson.write(out, txids)));
    }

    private static long readBefore(JsonInput in) throws IOException {
        in.requireObject("the body");
        long before = -1;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            if (!field.equals("before")) {
                throw JsonInput.unknownField(field, "before");
            }
            before = in.integer(field);
        }
        JsonInput.require(before >= 0, "the body needs the first offset to keep, such as {\"before\":1000}");
        return before;
    }

    CompletableFuture<HttpResponse> seal(Exchange exchange) {
        CompletableFuture<StreamInfo> sealed = isGuarded(exchange)
                ? service.writes().seal(exchange.caller(), exchange.stream(), guard(exchange))
                : service.writes().seal(exchange.caller(), exchange.stream());
        return sealed.thenApply(StreamHandlers::describeResponse);
    }

    /**
     * Renames a stream. The response contains only the new name, because describing the stream could fail after the
     * rename has succeeded.
     */
    CompletableFuture<HttpResponse> rename(Exchange exchange, byte[] body) {
        String name = JsonInput.parse(body, StreamHandlers::readName);
        StreamRef stream = exchange.stream();
        return service.streams()
                .rename(exchange.caller(), stream, name, OptionalLong.empty())
                .thenApply(renamed -> JsonResponses.of(
                        ResponseHeaders.builder(HttpStatus.OK).set(HttpHeaderNames.LOCATION, Target.pathOf(name)),
                        out -> {
                            out.writeStartObject();
                            out.writeStringField("name", name);
                            out.writeEndObject();
                        }));
    }

    private static String readName(JsonInput in) throws IOException {
        in.requireObject("the body");
        String name = "";
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            if (!field.equals("name")) {
                throw JsonInput.unknownField(field, "name");
            }
            name = in.string(field);
        }
        JsonInput.require(!name.isEmpty(), "the body needs the new name, such as {\"name\":\"orders-2\"}");
        return name;
    }

    private static HttpResponse describeResponse(StreamInfo info) {
        return JsonResponses.ok(out -> StreamJson.write(out, info));
    }

    private static HttpResponse createdResponse(StreamInfo info) {
        return JsonResponses.of(
                ResponseHeaders.builder(HttpStatus.CREATED).set(HttpHeaderNames.LOCATION, Target.pathOf(info.name())),
                out -> StreamJson.write(out, info));
    }
}
