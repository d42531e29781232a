package io.daybook.proxy.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ProtocolViolationException;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.ShuttingDownException;
import com.linecorp.armeria.common.TimeoutException;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.Problem;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.Renamed;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renders failures as {@code application/problem+json} (RFC 9457), with the headers that their status requires. */
public final class Problems {
    /** Renders the failures that the server detects itself, such as timeouts and malformed requests. */
    public static final ServerErrorHandler HANDLER = new Handler();

    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);
    private static final int RETRY_MILLIS = 200;
    private static final int RETRY_SECONDS = 1;

    private Problems() {}

    /** Returns the response to a request that failed with {@code thrown}. Logs a failure that is a bug. */
    public static HttpResponse of(Throwable thrown) {
        return render(Futures.cause(thrown)).toHttpResponse();
    }

    /** Returns the response to a request that was rejected before it had any effect. */
    public static HttpResponse of(HttpStatus status, String code, String detail) {
        return render(status, code, detail, Outcome.NOT_APPLIED).toHttpResponse();
    }

    /** Returns the response to {@code failure} with another status than its usual one. */
    static HttpResponse of(HttpStatus status, StreamException failure) {
        return render(status, failure).toHttpResponse();
    }

    private static AggregatedHttpResponse render(Throwable failure) {
        if (failure instanceof StreamException known) {
            return render(status(known.code()), known);
        }
        if (failure instanceof HttpProblem problem) {
            return render(
                    problem.status(),
                    code(problem.status()),
                    String.valueOf(problem.getMessage()),
                    Outcome.NOT_APPLIED,
                    problem.headers(),
                    out -> {});
        }
        HttpStatus chosen = Problem.serverStatus(failure);
        if (chosen != null) {
            return render(chosen, chosen.reasonPhrase());
        }
        if (failure instanceof ProtocolViolationException) {
            return render(HttpStatus.BAD_REQUEST, "it is not valid HTTP");
        }
        if (isInterruption(failure)) {
            return render(
                    HttpStatus.SERVICE_UNAVAILABLE, "UNAVAILABLE", "the request was interrupted", Outcome.UNKNOWN);
        }
        if (failure instanceof TimeoutException) {
            return render(
                    HttpStatus.GATEWAY_TIMEOUT,
                    "TIMEOUT",
                    "the request timed out and may have been applied; an append with a producer is safe to retry; if this lasts, check ZooKeeper and the bookies",
                    Outcome.UNKNOWN);
        }
        LOG.error("an HTTP request failed unexpectedly", failure);
        return render(
                HttpStatus.INTERNAL_SERVER_ERROR,
                "INTERNAL",
                "the request failed in the proxy and may have been applied; see the proxy's log",
                Outcome.UNKNOWN);
    }

    private static boolean isInterruption(Throwable failure) {
        return failure instanceof CancellationException
                || failure instanceof ShuttingDownException
                || Exceptions.isStreamCancelling(failure)
                || Problem.isDisconnect(failure);
    }

    /** Renders a status that the server has chosen. */
    private static AggregatedHttpResponse render(HttpStatus status, String reason) {
        String detail = status.equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE)
                ? "the body is too large; split it into several requests"
                : "the request was rejected: " + reason;
        return render(status, code(status), detail, status.isServerError() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED);
    }

    private static AggregatedHttpResponse render(HttpStatus status, StreamException failure) {
        long actual = Failures.actual(failure);
        Optional<String> newName = Renamed.newName(failure);
        return render(
                status,
                failure.code().name(),
                String.valueOf(failure.getMessage()),
                failure.outcome(),
                HttpHeaders.of(),
                out -> {
                    if (actual >= 0) {
                        JsonBytes.writeLong(out, "actual", actual);
                    }
                    if (newName.isPresent()) {
                        out.writeStringField("renamed", newName.get());
                    }
                });
    }

    private static AggregatedHttpResponse render(HttpStatus status, String code, String detail, Outcome outcome) {
        return render(status, code, detail, outcome, HttpHeaders.of(), out -> {});
    }

    private static AggregatedHttpResponse render(
            HttpStatus status,
            String code,
            String detail,
            Outcome outcome,
            HttpHeaders moreHeaders,
            JsonBytes.ValueWriter moreFields) {
        boolean retry = status.equals(HttpStatus.TOO_MANY_REQUESTS) || status.equals(HttpStatus.SERVICE_UNAVAILABLE);
        ResponseHeadersBuilder headers = Problem.headers(status)
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .add(moreHeaders);
        if (retry) {
            headers.setInt(HttpHeaderNames.RETRY_AFTER, RETRY_SECONDS);
        }
        return AggregatedHttpResponse.of(headers.build(), HttpData.wrap(JsonBytes.toLine(out -> {
            out.writeStartObject();
            out.writeStringField("title", status.reasonPhrase());
            out.writeNumberField("status", status.code());
            out.writeStringField("code", code);
            out.writeStringField("detail", detail);
            out.writeStringField("outcome", outcome.name());
            if (retry) {
                out.writeNumberField("retryAfterMs", RETRY_MILLIS);
            }
            moreFields.write(out);
            out.writeEndObject();
        })));
    }

    private static String code(HttpStatus status) {
        return switch (status.code()) {
            case 404 -> "NOT_FOUND";
            case 408 -> "TIMEOUT";
            case 412 -> "CONDITION_FAILED";
            case 413, 414, 431 -> "TOO_LARGE";
            case 500 -> "INTERNAL";
            case 501 -> "UNSUPPORTED";
            case 503 -> "UNAVAILABLE";
            default -> "INVALID";
        };
    }

    /**
     * Returns the HTTP status for {@code code}. It is derived from the gRPC status, except where HTTP has a more
     * specific one.
     */
    private static HttpStatus status(StreamException.Code code) {
        if (code == StreamException.Code.TOO_LARGE) {
            return HttpStatus.REQUEST_ENTITY_TOO_LARGE;
        }
        if (code == StreamException.Code.CURSOR_FENCED) {
            return HttpStatus.CONFLICT;
        }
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

    private static final class Handler implements ServerErrorHandler {
        @Override
        public HttpResponse onServiceException(ServiceRequestContext context, Throwable cause) {
            if (Futures.cause(cause) instanceof TimeoutException && HttpApi.isReceivingBody(context)) {
                return of(HttpStatus.REQUEST_TIMEOUT, "TIMEOUT", "the body did not arrive in time; send it again");
            }
            return of(cause);
        }

        @Override
        public AggregatedHttpResponse onProtocolViolation(
                ServiceConfig config,
                @Nullable RequestHeaders headers,
                HttpStatus status,
                @Nullable String description,
                @Nullable Throwable cause) {
            // Armeria reports an unknown method with 405, but the standard requires 501 for that case.
            return status.equals(HttpStatus.METHOD_NOT_ALLOWED)
                    ? render(
                            HttpStatus.NOT_IMPLEMENTED,
                            "UNSUPPORTED",
                            "the proxy does not implement this method",
                            Outcome.NOT_APPLIED)
                    : render(status, description == null ? status.reasonPhrase() : description);
        }

        @Override
        public AggregatedHttpResponse renderStatus(
                @Nullable ServiceRequestContext context,
                ServiceConfig config,
                @Nullable RequestHeaders headers,
                HttpStatus status,
                @Nullable String description,
                @Nullable Throwable cause) {
            return status.isContentAlwaysEmpty()
                    ? AggregatedHttpResponse.of(status)
                    : render(status, description == null ? status.reasonPhrase() : description);
        }
    }
}
