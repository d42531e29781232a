package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.util.TimeoutMode;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.LeaderOperations;
import io.daybook.proxy.service.LeaderOperations.Candidacy;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests with which a client becomes the leader of a stream, stays it, and resigns. */
final class LeaderHandlers {
    private static final Duration LEASE_MAX = Duration.ofDays(1);

    private final StreamService service;

    LeaderHandlers(StreamService service) {
        this.service = service;
    }

    CompletableFuture<HttpResponse> lead(Exchange exchange) {
        Query query = exchange.query();
        Candidacy candidacy = Candidacy.of(
                query.has(Parameter.TERM) ? OptionalLong.of(query.integer(Parameter.TERM, 0)) : OptionalLong.empty(),
                duration(query, Parameter.LEASE, LEASE_MAX),
                duration(query, Parameter.WAIT, ServiceLimits.WAIT_MAX),
                OptionalLong.empty());
        exchange.context().setRequestTimeout(TimeoutMode.SET_FROM_NOW, ServiceLimits.readTimeout(candidacy.waitMax()));
        return exchange.cancellable(service.leaders().lead(exchange.caller(), exchange.stream(), candidacy))
                .thenApply(elected -> JsonResponses.ok(out -> {
                    out.writeStartObject();
                    out.writeStringField(
                            "leader", new LeaderToken(elected.leader().epoch(), elected.stream()).toString());
                    JsonBytes.writeLong(out, "tail", elected.leader().tail());
                    if (!candidacy.lease().isZero()) {
                        out.writeNumberField("leaseMs", candidacy.lease().toMillis());
                    }
                    out.writeEndObject();
                }))
                .exceptionallyCompose(Futures.on(
                        StreamException.ConditionFailed.class,
                        notElected -> CompletableFuture.completedFuture(Problems.of(
                                HttpStatus.CONFLICT, "NOT_ELECTED", String.valueOf(notElected.getMessage())))));
    }

    private static Optional<Duration> duration(Query query, Parameter parameter, Duration max) {
        return query.has(parameter) ? Optional.of(query.duration(parameter, max)) : Optional.empty();
    }

    CompletableFuture<HttpResponse> renew(Exchange exchange) {
        return noContent(service.leaders()
                .renew(
                        exchange.caller(),
                        exchange.stream(),
                        LeaderToken.of(exchange.query()).epoch()));
    }

    CompletableFuture<HttpResponse> resign(Exchange exchange) {
        return execute(exchange, WriterCommand.of(WriterCommand.Kind.RESIGN, guard(exchange)));
    }

    CompletableFuture<HttpResponse> setProperty(Exchange exchange, byte[] body) {
        long sequence = exchange.query().integer(Parameter.SEQUENCE, 0, 1, Long.MAX_VALUE);
        WriterCommand.Property property = JsonInput.parse(body, in -> readProperty(in, sequence));
        return execute(exchange, WriterCommand.of(property, guard(exchange)));
    }

    private static WriterCommand.Property readProperty(JsonInput in, long sequence) throws IOException {
        in.requireObject("the body");
        String key = "";
        String value = null;
        boolean hasValue = false;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "key" -> key = in.string(field);
                case "value" -> {
                    value = in.isNull() ? null : in.string(field);
                    hasValue = true;
                }
                default -> throw JsonInput.unknownField(field, "key or value");
            }
        }
        JsonInput.require(
                !key.isEmpty() && hasValue,
                "the body needs a key and a value, such as {\"key\":\"schema\",\"value\":\"2\"}; the value null removes the property");
        return new WriterCommand.Property(key, value, sequence);
    }

    private CompletableFuture<HttpResponse> execute(Exchange exchange, WriterCommand command) {
        return noContent(service.writes().execute(exchange.caller(), exchange.stream(), command));
    }

    private static CompletableFuture<HttpResponse> noContent(CompletableFuture<?> operation) {
        return operation.thenApply(done -> HttpResponse.of(HttpStatus.NO_CONTENT));
    }

    /** Returns the options that identify the leader of a request. Throws Invalid if the request names none. */
    static AppendOptions guard(Exchange exchange) {
        return LeaderOperations.guard(LeaderToken.of(exchange.query()).epoch());
    }
}
