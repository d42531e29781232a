package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.util.TimeoutMode;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.proxy.transport.ResponseBody;
import io.daybook.proxy.transport.Responses;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Gap;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that append and read records. */
final class RecordHandlers {
    private static final int RECORDS_DEFAULT = 1_000;

    /** The heap overhead of a record object. It is significant for a body with many short lines. */
    private static final int RECORD_OBJECT_BYTES = 48;

    /**
     * How long a read of a single record waits for that record. A record that was just appended through another proxy
     * becomes readable on this proxy slightly later.
     */
    private static final Duration RECORD_WAIT = Duration.ofSeconds(1);

    private static final ReaderOptions WITH_HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);

    private final StreamService service;

    RecordHandlers(StreamService service) {
        this.service = service;
    }

    CompletableFuture<HttpResponse> ticket(Exchange exchange) {
        return service.reads()
                .ticket(exchange.caller(), exchange.streamName())
                .thenApply(ticket -> JsonResponses.ok(out -> {
                    out.writeStartObject();
                    out.writeStringField(
                            "ticket",
                            ticket.map(issued -> issued.text().reveal()).orElse(""));
                    if (ticket.isPresent()) {
                        out.writeNumberField("expiresAt", ticket.get().expiresMillis());
                    }
                    out.writeEndObject();
                }));
    }

    CompletableFuture<HttpResponse> append(Exchange exchange, byte[] body, ProxiedRequest writer) {
        AppendBody append = AppendBody.parse(exchange.requestType(), body, exchange.query());
        RequestMemory.add(
                exchange.context(),
                (long) RECORD_OBJECT_BYTES * append.records().size());
        CompletableFuture<Appended> written = service.writes()
                .append(
                        exchange.caller(),
                        exchange.stream(),
                        append.records(),
                        append.options().withProxied(writer));
        ProducerSequence producer = append.options().producer();
        return (producer == null ? written : ErrorAdvice.forProducer(written, append.producerName(), producer))
                .thenApply(RecordHandlers::appended);
    }

    private static HttpResponse appended(Appended appended) {
        AppendResult result = appended.result();
        return JsonResponses.of(headers(HttpStatus.OK, appended.stream()), out -> {
            out.writeStartObject();
            JsonBytes.writeLong(out, "firstOffset", result.firstOffset());
            JsonBytes.writeLong(out, "lastOffset", result.lastOffset());
            if (result.duplicate()) {
                out.writeBooleanField("duplicate", true);
            } else {
                out.writeNumberField("timestamp", result.timestamp());
            }
            out.writeEndObject();
        });
    }

    CompletableFuture<HttpResponse> tail(Exchange exchange) {
        return exchange.cancellable(service.reads().exactTail(exchange.caller(), exchange.stream()))
                .thenApply(end -> JsonResponses.ok(out -> {
                    out.writeStartObject();
                    JsonBytes.writeLong(out, "tail", end.tail());
                    out.writeEndObject();
                }));
    }

    CompletableFuture<HttpResponse> read(Exchange exchange) {
        StartPosition from = StartPositions.parse(exchange.query());
        CompletableFuture<HttpResponse> response =
                exchange.responseType().equals(MediaTypes.EVENTS) ? follow(exchange, from) : readPage(exchange, from);
        String cursor = exchange.query().get(Parameter.CURSOR);
        return cursor == null ? response : ErrorAdvice.forCursor(response, exchange.streamName(), cursor);
    }

    private CompletableFuture<HttpResponse> follow(Exchange exchange, StartPosition from) {
        exchange.query()
                .reject(
                        "does not apply to an event stream, which continues until the client closes it",
                        Parameter.LIMIT,
                        Parameter.WAIT,
                        Parameter.MIN_OFFSET);
        if (exchange.context().method() == HttpMethod.HEAD) {
            // For HEAD, read only to validate the stream and the position. An event stream has no Content-Length.
            return fetch(
                            exchange,
                            new PageQuery(from, options(exchange.query()), 1, Duration.ZERO, 0),
                            memory(exchange))
                    .thenApply(page -> HttpResponse.of(EventStream.HEADERS.toBuilder()
                            .set(ApiHeaders.STREAM_ID, page.stream().toString())
                            .contentLengthUnknown()
                            .build()));
        }
        return EventStream.open(
                exchange.context(), service, exchange.caller(), exchange.stream(), from, options(exchange.query()));
    }

    private static ReaderOptions options(Query query) {
        String skip = query.get(Parameter.SKIP);
        if (skip == null) {
            return ReaderOptions.DEFAULT;
        }
        JsonInput.require(
                skip.equalsIgnoreCase("removed"),
                "query parameter 'skip' must be 'removed', not '%s'; to start at an offset, use from".formatted(skip));
        return WITH_HOLES;
    }

    private CompletableFuture<HttpResponse> readPage(Exchange exchange, StartPosition from) {
        Query query = exchange.query();
        String onlyEvents = "applies only to event streams; send 'Accept: text/event-stream', or use from";
        query.reject(onlyEvents, Parameter.LAST_EVENT_ID);
        if (!exchange.context()
                .request()
                .headers()
                .get(HttpHeaderNames.LAST_EVENT_ID, "")
                .isEmpty()) {
            throw new StreamException.Invalid("Last-Event-ID " + onlyEvents);
        }
        long limit = query.integer(Parameter.LIMIT, RECORDS_DEFAULT, 1, ServiceLimits.RECORDS_MAX);
        Duration wait = query.duration(Parameter.WAIT, ServiceLimits.WAIT_MAX);
        PageQuery page = new PageQuery(from, options(query), limit, wait, query.integer(Parameter.MIN_OFFSET, 0));
        exchange.context().setRequestTimeout(TimeoutMode.SET_FROM_NOW, ServiceLimits.readTimeout(wait));
        ResponseMemory memory = memory(exchange);
        return fetch(exchange, page, memory)
                .thenCompose(found -> PageFormat.body(exchange.responseType(), found, memory)
                        .thenApply(body ->
                                Responses.of(exchange.context(), PageFormat.headers(exchange, found), body, memory)));
    }

    CompletableFuture<HttpResponse> readOne(Exchange exchange) {
        long offset = Integers.parse("the offset in the path", exchange.target().item(), 0, Long.MAX_VALUE);
        // A hole cannot mislead this client, so the parameter is optional.
        options(exchange.query());
        PageQuery query = new PageQuery(StartPosition.offset(offset), WITH_HOLES, 1, RECORD_WAIT, 0);
        ResponseMemory memory = memory(exchange);
        return fetch(exchange, query, memory)
                .thenApply(page -> {
                    for (Gap loss : page.losses()) {
                        if (loss.from() <= offset) {
                            throw new StreamException.DataLost(
                                    "stream %s has lost its record at offset %d, and the loss is accepted; continue reading at offset %d"
                                            .formatted(exchange.streamName(), offset, loss.to()));
                        }
                    }
                    if (page.next() > offset
                            && (page.records().isEmpty()
                                    || page.records().iterator().next().offset() != offset)) {
                        return Problems.of(
                                HttpStatus.NOT_FOUND,
                                "REMOVED",
                                "stream %s has no record at offset %d: key compaction has removed it"
                                        .formatted(exchange.streamName(), offset));
                    }
                    if (page.records().isEmpty()) {
                        throw new StreamException.OffsetBeyondTail(
                                page.tail(),
                                "stream %s has no record at offset %d: the tail is at %d"
                                        .formatted(exchange.streamName(), offset, page.tail()));
                    }
                    return record(
                            exchange, page.stream(), page.records().iterator().next(), memory);
                })
                .exceptionallyCompose(thrown -> {
                    Throwable failure = Futures.cause(thrown);
                    return failure instanceof StreamException.OffsetBeyondTail
                                    || failure instanceof StreamException.OffsetTruncated
                            ? CompletableFuture.completedFuture(
                                    Problems.of(HttpStatus.NOT_FOUND, (StreamException) failure))
                            : CompletableFuture.failedFuture(failure);
                });
    }

    private static HttpResponse record(Exchange exchange, StreamId stream, ReadRecord record, ResponseMemory memory) {
        boolean raw = exchange.responseType().equals(MediaTypes.BINARY);
        boolean noContent = raw && record.content().value() == null;
        ResponseHeadersBuilder headers = headers(noContent ? HttpStatus.NO_CONTENT : HttpStatus.OK, stream)
                .setLong(ApiHeaders.TIMESTAMP, record.timestamp());
        if (noContent) {
            return HttpResponse.of(headers.build());
        }
        return Responses.of(
                exchange.context(),
                headers.contentType(raw ? MediaType.OCTET_STREAM : MediaType.JSON_UTF_8)
                        .build(),
                ResponseBody.of(raw ? record.value() : JsonBytes.toLine(out -> RecordJson.write(out, record))),
                memory);
    }

    private CompletableFuture<Page> fetch(Exchange exchange, PageQuery query, ResponseMemory memory) {
        return exchange.cancellable(service.reads().read(exchange.caller(), exchange.stream(), query, memory));
    }

    private ResponseMemory memory(Exchange exchange) {
        boolean raw = exchange.responseType().equals(MediaTypes.TEXT)
                || exchange.responseType().equals(MediaTypes.BINARY);
        return Responses.memory(exchange.context(), service, raw ? EncodedSize::raw : EncodedSize::json);
    }

    private static ResponseHeadersBuilder headers(HttpStatus status, StreamId stream) {
        return ResponseHeaders.builder(status).set(ApiHeaders.STREAM_ID, stream.toString());
    }
}
