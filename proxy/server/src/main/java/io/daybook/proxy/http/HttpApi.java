package io.daybook.proxy.http;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.access.Admission;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.access.Gate;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.RecordsPage;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Answers requests below {@code /v1/streams}. Safe from any thread. */
public final class HttpApi implements HttpService {
    private static final String STREAM_ID = "daybook-stream-id";
    private static final int NAMES_MAX = 1_000;
    private static final int RECORDS_MAX = 10_000;
    private static final int RECORDS_DEFAULT = 1_000;
    private static final Duration WAIT_MAX = Duration.ofMinutes(5);

    private final Serving serving;
    private final Namespace namespace;
    private final StreamRequests streams;
    private final OwnedStreams owned;
    private final SharedTails tails;
    private final Loop loop;
    private final Gate gate;
    private final ProxyLinks links;

    /** Open to all. */
    public HttpApi(Serving serving) {
        this(serving, Gate.OPEN, ProxyLinks.PLAIN);
    }

    /**
     * @param gate lets requests in
     * @param links to proxies that own streams
     */
    public HttpApi(Serving serving, Gate gate, ProxyLinks links) {
        this.gate = gate;
        this.links = links;
        this.serving = serving;
        this.namespace = serving.namespace();
        this.streams = serving.streams();
        this.owned = serving.owned();
        this.tails = serving.tails();
        this.loop = serving.loop();
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        try {
            Target target = Target.parse(context.rawPath());
            HttpResponse refused = refusal(request, target);
            if (refused != null || target == null) {
                return Objects.requireNonNull(refused);
            }
            return gate.guards()
                    ? guarded(context, request, target)
                    : HttpResponse.of(answer(context, request, target).exceptionally(Problems::of));
        } catch (RuntimeException failure) {
            return Problems.of(failure);
        }
    }

    /** Answers as long as the caller may have the answer: one that is being sent breaks off then. */
    private HttpResponse guarded(ServiceRequestContext context, HttpRequest request, Target target) {
        CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
        HttpResponse response = HttpResponse.of(answer);
        Admission admission = Callers.admit(gate, context, why -> {
            if (!answer.complete(Problems.of(why))) {
                response.abort(why); // what is being sent breaks off
            }
        });
        response.whenComplete().whenComplete((done, gone) -> admission.close());
        try {
            admission.demand(List.of(HttpDemands.of(
                    request.method(), target, Objects.requireNonNullElse(context.queryParam("prefix"), ""))));
            answer(context, request, target).exceptionally(Problems::of).thenAccept(ready -> {
                if (!answer.complete(ready)) {
                    ready.abort();
                }
            });
        } catch (RuntimeException refused) {
            answer.complete(Problems.of(refused));
        }
        return response;
    }

    /** What a request asks for, in one of few words: {@code POST records}, or {@code other} for what is not answered. */
    public static String kind(HttpMethod method, String path) {
        Target target;
        try {
            target = Target.parse(path);
        } catch (StreamException malformed) {
            return "other";
        }
        if (target == null || !methods(target).contains(method.name())) {
            return "other";
        }
        String part = target.part().isEmpty() ? target.stream() == null ? "streams" : "stream" : target.part();
        return method.name() + " " + part.replace(":", "");
    }

    /** What is answered there. */
    private static List<String> methods(Target target) {
        return switch (target.part()) {
            case "" -> target.stream() == null ? List.of("GET") : List.of("GET", "PUT", "DELETE");
            case "records" -> List.of("GET", "POST");
            case ":truncate", ":seal" -> List.of("POST");
            default -> List.of();
        };
    }

    private static @Nullable HttpResponse refusal(HttpRequest request, @Nullable Target target) {
        if (target == null) {
            return Problems.of(
                    HttpStatus.NOT_FOUND,
                    "NOT_FOUND",
                    "there is nothing at %s; streams are at /v1/streams/NAME, with %%2F for each / in the name"
                            .formatted(request.path()));
        }
        List<String> known = methods(target);
        if (known.isEmpty()) {
            return Problems.of(
                    HttpStatus.NOT_FOUND,
                    "NOT_FOUND",
                    "nothing can be done with '%s'; a : in a name is written %%3A".formatted(target.part()));
        }
        if (known.contains(request.method().name())) {
            return null;
        }
        return Problems.of(
                HttpStatus.METHOD_NOT_ALLOWED,
                "INVALID",
                "%s is answered here, not %s".formatted(String.join(", ", known), request.method()));
    }

    private CompletableFuture<HttpResponse> answer(ServiceRequestContext context, HttpRequest request, Target target) {
        String stream = target.stream();
        if (request.method() == HttpMethod.DELETE || target.part().startsWith(":")) {
            refuseUnknownParameters(context);
        }
        long id = streamId(context);
        if (id != 0 && (stream == null || request.method() == HttpMethod.PUT)) {
            throw new StreamException.Invalid("id selects an existing stream; leave it out to list or create streams");
        }
        if (stream == null) {
            return list(context);
        }
        OwnedStreams.Target named = new OwnedStreams.Target(stream, id, "");
        return switch (target.part()) {
            case "records" ->
                request.method() == HttpMethod.POST
                        ? request.aggregate().thenCompose(body -> append(context, named, body))
                        : read(context, request, stream, id);
            case ":truncate" ->
                request.aggregate()
                        .thenCompose(body -> streams.truncate(
                                stream,
                                id,
                                StartPosition.offset(Json.before(body.content().array())),
                                true))
                        .thenApply(HttpApi::info);
            case ":seal" ->
                request.aggregate()
                        .thenCompose(body -> byOwner(
                                context,
                                body,
                                named,
                                found -> owned.sealAndDescribe(found).thenApply(HttpApi::info)));
            default ->
                switch (request.method()) {
                    case PUT ->
                        request.aggregate()
                                .thenCompose(body -> namespace.create(stream))
                                .thenCompose(made -> made.describe())
                                .thenApply(info -> json(HttpStatus.CREATED, out -> Json.write(out, info)));
                    case DELETE ->
                        request.aggregate()
                                .thenCompose(body -> streams.delete(stream, id))
                                .thenApply(deleted -> HttpResponse.of(HttpStatus.NO_CONTENT));
                    default ->
                        streams.open(stream, id)
                                .thenCompose(LogStream::describe)
                                .thenApply(HttpApi::info);
                };
        };
    }

    /** A request that cannot be undone must not run without its guard because {@code id} is misspelt. */
    private static void refuseUnknownParameters(ServiceRequestContext context) {
        for (String name : context.queryParams().names()) {
            if (!name.equals("id")) {
                throw new StreamException.Invalid(
                        "unknown query parameter '%s'; this request accepts only id".formatted(name));
            }
        }
    }

    /** Returns the query parameter {@code id}, or 0 if the request has none. */
    private static long streamId(ServiceRequestContext context) {
        List<String> ids = context.queryParams("id");
        try {
            Check.argument(ids.size() <= 1, "a request has one id, not %s", ids);
            return ids.isEmpty() ? 0 : StreamId.parse(ids.get(0)).value();
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(String.valueOf(malformed.getMessage()));
        }
    }

    /** Tells the client which stream has served it, so that its next request can carry the id. */
    private static HttpResponse withStreamId(HttpResponse response, StreamId id) {
        return response.mapHeaders(
                headers -> headers.toBuilder().set(STREAM_ID, id.toString()).build());
    }

    /**
     * Resolves the stream once, and runs {@code step} here or forwards the request to the owner. If the owner is
     * unreachable, {@code step} runs here once the stream is free.
     */
    private CompletableFuture<HttpResponse> byOwner(
            ServiceRequestContext context,
            AggregatedHttpRequest request,
            OwnedStreams.Target named,
            Function<OwnedStreams.Target, CompletableFuture<HttpResponse>> step) {
        return owned.identify(named, request.content().length())
                .thenCompose(stream -> step.apply(stream).exceptionallyCompose(failure -> {
                    Neighbour owner = Neighbour.of(failure);
                    return owner == null
                            ? CompletableFuture.failedFuture(failure)
                            : owner.ask(context, request, new StreamId(stream.id()), links)
                                    .exceptionallyCompose(
                                            silence -> Futures.cause(silence) instanceof StreamException known
                                                            && known.outcome() == Outcome.NOT_APPLIED
                                                    ? step.apply(stream.withGone(owner.address()))
                                                    : CompletableFuture.failedFuture(silence));
                }));
    }

    // ---- streams

    private CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
        String prefix = Objects.requireNonNullElse(context.queryParam("prefix"), "");
        String after = Objects.requireNonNullElse(context.queryParam("after"), "");
        int limit = (int) number(context, "limit", NAMES_MAX, 1, NAMES_MAX);
        return namespace
                .list(prefix, after, limit)
                .thenApply(names -> json(HttpStatus.OK, out -> {
                    out.writeStartObject();
                    out.writeArrayFieldStart("streams");
                    for (String name : names) {
                        out.writeStartObject();
                        out.writeStringField("name", name);
                        out.writeEndObject();
                    }
                    out.writeEndArray();
                    if (names.size() == limit) {
                        out.writeStringField("next", names.get(limit - 1));
                    }
                    out.writeEndObject();
                }));
    }

    private static HttpResponse info(StreamInfo info) {
        return json(HttpStatus.OK, out -> Json.write(out, info));
    }

    // ---- records

    private CompletableFuture<HttpResponse> append(
            ServiceRequestContext context, OwnedStreams.Target named, AggregatedHttpRequest request) {
        MediaType type = request.contentType();
        byte[] body = request.content().array();
        Json.Append append;
        if (type != null && type.is(MediaType.JSON.withoutParameters())) {
            append = Json.append(body);
        } else if (type != null && type.is(MediaType.PLAIN_TEXT_UTF_8.withoutParameters())) {
            append = new Json.Append(lines(body), AppendOptions.DEFAULT);
        } else {
            return CompletableFuture.completedFuture(Problems.of(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE,
                    "INVALID",
                    "say what the body is: 'Content-Type: text/plain' for a record in each line, or application/json"));
        }
        if (append.records().isEmpty()) {
            throw new StreamException.Invalid("there is no record in the body; send one or more");
        }
        return byOwner(
                context,
                request,
                named.by(Neighbour.caller(context, request)),
                stream -> owned.append(stream, append.records(), append.options())
                        .thenApply(result -> withStreamId(appended(result), new StreamId(stream.id()))));
    }

    private static HttpResponse appended(AppendResult result) {
        return json(HttpStatus.OK, out -> {
            out.writeStartObject();
            out.writeNumberField("firstOffset", result.firstOffset());
            out.writeNumberField("lastOffset", result.lastOffset());
            if (result.duplicate()) {
                out.writeBooleanField("duplicate", true);
            } else {
                out.writeNumberField("timestamp", result.timestamp());
            }
            out.writeEndObject();
        });
    }

    /** The bytes of each line are a record; a line feed at the end begins no other. */
    private static List<LogRecord> lines(byte[] body) {
        List<LogRecord> records = new ArrayList<>();
        int from = 0;
        for (int i = 0; i <= body.length; i++) {
            if (i < body.length ? body[i] == '\n' : from < i) {
                records.add(LogRecord.of(Arrays.copyOfRange(body, from, i)));
                from = i + 1;
            }
        }
        return records;
    }

    private CompletableFuture<HttpResponse> read(
            ServiceRequestContext context, HttpRequest request, String name, long id) {
        String accept = request.headers().get(HttpHeaderNames.ACCEPT, "");
        boolean live = accept.contains(MediaType.EVENT_STREAM.toString());
        String last = live ? request.headers().get("last-event-id") : null;
        StartPosition from = last == null ? start(context.queryParam("from")) : resumeAfter(last);
        if (live) {
            // A client that resumes from a bare offset tracks offsets itself, and may not expect other ids.
            boolean sendResumeIds = last == null || from.token() != null;
            return streams.open(name, id)
                    .thenCompose(stream -> tails.open(stream, from, ReaderOptions.DEFAULT))
                    .thenApply(reader ->
                            withStreamId(EventTail.of(context, reader, sendResumeIds, loop), reader.stream()));
        }
        int limit = (int) number(context, "limit", RECORDS_DEFAULT, 1, RECORDS_MAX);
        Duration wait = Duration.ofMillis(number(context, "wait", 0, 0, WAIT_MAX.toMillis()));
        long minOffset = number(context, "minOffset", 0, 0, Long.MAX_VALUE);
        context.setRequestTimeout(TimeoutMode.SET_FROM_NOW, wait.plus(Duration.ofMinutes(1)));
        boolean lines =
                accept.contains(MediaType.PLAIN_TEXT_UTF_8.withoutParameters().toString());
        return streams.open(name, id)
                .thenCompose(stream -> RecordsPage.read(
                                serving, stream, from, ReaderOptions.DEFAULT, limit, wait, minOffset)
                        .thenApply(page -> withStreamId(lines ? lines(page) : page(page), stream.id())));
    }

    /** Parses a Last-Event-ID: {@code OFFSET@STREAM}, which only that stream accepts, or a bare offset. */
    private static StartPosition resumeAfter(String eventId) {
        int at = eventId.indexOf('@');
        long next = parse("Last-Event-ID", at < 0 ? eventId : eventId.substring(0, at), 0, Long.MAX_VALUE - 1) + 1;
        if (at < 0) {
            return StartPosition.offset(next);
        }
        try {
            return StartPosition.token(new PositionToken(StreamId.parse(eventId.substring(at + 1)), next, 0, 0));
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(
                    "Last-Event-ID '%s' is malformed: %s".formatted(eventId, malformed.getMessage()));
        }
    }

    private static HttpResponse page(RecordsPage page) {
        return json(HttpStatus.OK, out -> {
            out.writeStartObject();
            out.writeArrayFieldStart("records");
            for (ReadRecord record : page.records()) {
                Json.write(out, record);
            }
            out.writeEndArray();
            out.writeNumberField("next", page.next());
            out.writeNumberField("tail", page.tail());
            if (page.records().endOfStream()) {
                out.writeBooleanField("endOfStream", true);
            }
            out.writeEndObject();
        });
    }

    /** The value of each record, and a line feed. */
    private static HttpResponse lines(RecordsPage page) {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (ReadRecord record : page.records()) {
            lines.writeBytes(record.value());
            lines.write('\n');
        }
        return HttpResponse.of(HttpStatus.OK, MediaType.PLAIN_TEXT_UTF_8, HttpData.wrap(lines.toByteArray()));
    }

    private static StartPosition start(@Nullable String from) {
        return switch (from == null ? "head" : from) {
            case "head" -> StartPosition.head();
            case "tail" -> StartPosition.tail();
            default -> StartPosition.offset(parse("from", String.valueOf(from), 0, Long.MAX_VALUE));
        };
    }

    // ---- numbers

    private static long number(ServiceRequestContext context, String name, long unsaid, long min, long max) {
        String word = context.queryParam(name);
        return word == null ? unsaid : parse(name, word, min, max);
    }

    private static long parse(String name, String word, long min, long max) {
        try {
            long number = Long.parseLong(word);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException malformed) {
            // reported below
        }
        String words = name.equals("from") ? "head, tail or " : "";
        throw new StreamException.Invalid("%s is %sa whole number%s, not '%s'"
                .formatted(
                        name,
                        words,
                        max >= Long.MAX_VALUE - 1 ? " from 0 on" : " from %d to %d".formatted(min, max),
                        word));
    }

    static HttpResponse json(HttpStatus status, Json.Writing value) {
        return Json.answer(status, MediaType.JSON_UTF_8, value);
    }
}
