package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseCompleteException;
import com.linecorp.armeria.common.TimeoutException;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpStatusException;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Failures as clients see them: {@code application/problem+json}, with the reason as a word and a sentence that says what to do. */
public final class Problems {
    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);
    private static final MediaType PROBLEM = MediaType.create("application", "problem+json");
    private static final int RETRY_MILLIS = 200;

    private Problems() {}

    /** The answer to a request that failed with {@code thrown}. */
    public static HttpResponse of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof StreamException known) {
            return of(known);
        }
        if (failure instanceof HttpStatusException known) {
            return of(known.httpStatus());
        }
        if (failure instanceof ContentTooLargeException) {
            return of(HttpStatus.REQUEST_ENTITY_TOO_LARGE);
        }
        if (Exceptions.isExpected(failure) || failure instanceof ResponseCompleteException) {
            return of(HttpStatus.SERVICE_UNAVAILABLE); // for a client that has gone
        }
        if (failure instanceof TimeoutException) {
            return of(
                    HttpStatus.GATEWAY_TIMEOUT,
                    "TIMEOUT",
                    "there was no answer in time; an append may be in the stream, and a producer can send it again");
        }
        LOG.error("a request failed", failure);
        return of(
                HttpStatus.INTERNAL_SERVER_ERROR,
                "INTERNAL",
                "the proxy has failed, and its log says why; an append may be in the stream");
    }

    private static HttpResponse of(HttpStatus status) {
        return status.equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE)
                ? of(status, "TOO_LARGE", "the request is too large; send its records in several")
                : of(status, "INVALID", "the request was refused: " + status.reasonPhrase());
    }

    /** A failure that has nothing to do with a stream. */
    public static HttpResponse of(HttpStatus status, String code, String sentence) {
        return Json.answer(status, PROBLEM, out -> {
            begin(out, status, code, sentence);
            out.writeEndObject();
        });
    }

    private static HttpResponse of(StreamException failure) {
        HttpStatus status = status(failure.code());
        if (failure instanceof StreamException.Unauthenticated) {
            return answer(failure, status, false)
                    .mapHeaders(headers -> headers.toBuilder()
                            .set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer")
                            .build());
        }
        boolean later = status.equals(HttpStatus.TOO_MANY_REQUESTS) || status.equals(HttpStatus.SERVICE_UNAVAILABLE);
        return answer(failure, status, later);
    }

    /** @param later whether the client may ask again soon */
    private static HttpResponse answer(StreamException failure, HttpStatus status, boolean later) {
        return Json.answer(status, PROBLEM, out -> {
            begin(out, status, failure.code().name(), String.valueOf(failure.getMessage()));
            out.writeStringField("outcome", failure.outcome().name());
            if (later) {
                out.writeNumberField("retryAfterMs", RETRY_MILLIS);
            }
            long actual = Failures.actual(failure);
            if (actual >= 0) {
                out.writeNumberField("actual", actual);
            }
            out.writeEndObject();
        });
    }

    private static void begin(JsonGenerator out, HttpStatus status, String code, String sentence) throws IOException {
        out.writeStartObject();
        out.writeStringField("title", status.reasonPhrase());
        out.writeNumberField("status", status.code());
        out.writeStringField("code", code);
        out.writeStringField("detail", sentence);
    }

    /** What HTTP usually says for a status of gRPC. */
    private static HttpStatus status(StreamException.Code code) {
        return switch (Failures.status(code).getCode()) {
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpStatus.BAD_REQUEST;
            case NOT_FOUND -> HttpStatus.NOT_FOUND;
            case ALREADY_EXISTS, ABORTED -> HttpStatus.CONFLICT;
            case RESOURCE_EXHAUSTED -> HttpStatus.TOO_MANY_REQUESTS;
            case UNIMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED;
            case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED;
            case PERMISSION_DENIED -> HttpStatus.FORBIDDEN;
            case UNAVAILABLE -> HttpStatus.SERVICE_UNAVAILABLE;
            default -> HttpStatus.INTERNAL_SERVER_ERROR;
        };
    }
}
