package io.daybook.admin;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseCompleteException;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.ShuttingDownException;
import com.linecorp.armeria.common.TimeoutException;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates error responses in the format {@code application/problem+json}. Each has a status and one sentence that says
 * what failed and what to do. The proxy's HTTP API has its own fields and messages, and shares the headers and the
 * classification of Armeria's exceptions.
 */
public final class Problem {
    private static final Logger LOG = LoggerFactory.getLogger(Problem.class);
    private static final MediaType TYPE = MediaType.create("application", "problem+json");

    /** Renders exceptions of services, and the errors that Armeria detects before a request reaches a service. */
    static final ServerErrorHandler HANDLER = new ServerErrorHandler() {
        @Override
        public HttpResponse onServiceException(ServiceRequestContext context, Throwable cause) {
            return of(cause);
        }

        @Override
        public AggregatedHttpResponse renderStatus(
                @Nullable ServiceRequestContext context,
                ServiceConfig config,
                @Nullable RequestHeaders headers,
                HttpStatus status,
                @Nullable String description,
                @Nullable Throwable cause) {
            return render(status, sentence(status));
        }
    };

    private Problem() {}

    /** Returns an error response with the given detail message. */
    public static HttpResponse of(HttpStatus status, String sentence) {
        return render(status, sentence).toHttpResponse();
    }

    /**
     * Maps an exception to an error response. Messages that are written for users are passed on. An unexpected
     * exception is logged, and the response only refers to the log.
     */
    public static HttpResponse of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        HttpStatus chosen = serverStatus(failure);
        if (chosen != null) {
            return of(chosen, sentence(chosen));
        }
        if (failure instanceof IllegalArgumentException refused && refused.getMessage() != null) {
            return of(HttpStatus.BAD_REQUEST, refused.getMessage());
        }
        if (failure instanceof LedgerException.NoSuchLedger absent) {
            return of(HttpStatus.NOT_FOUND, String.valueOf(absent.getMessage()));
        }
        if (failure instanceof DaybookException known) {
            return of(
                    known.advice() == Advice.GIVE_UP
                            ? HttpStatus.INTERNAL_SERVER_ERROR
                            : HttpStatus.SERVICE_UNAVAILABLE,
                    String.valueOf(known.getMessage()));
        }
        if (isDisconnect(failure)) {
            // The client has disconnected, so it will not see this response.
            return of(HttpStatus.SERVICE_UNAVAILABLE, "the connection was closed");
        }
        if (failure instanceof ShuttingDownException) {
            return of(HttpStatus.SERVICE_UNAVAILABLE, "this server is shutting down; retry later");
        }
        if (failure instanceof TimeoutException) {
            return of(HttpStatus.GATEWAY_TIMEOUT, "the request timed out; retry it, or see the server's log");
        }
        LOG.error("an admin request failed", failure);
        return of(HttpStatus.INTERNAL_SERVER_ERROR, "internal error; see the server's log");
    }

    /** Returns the headers that every error response with {@code status} has. */
    public static ResponseHeadersBuilder headers(HttpStatus status) {
        ResponseHeadersBuilder headers = ResponseHeaders.builder(status).contentType(TYPE);
        if (status.equals(HttpStatus.UNAUTHORIZED)) {
            headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer");
        }
        return headers;
    }

    /** Returns the status with which Armeria rejects a request by throwing {@code failure}, or null. */
    public static @Nullable HttpStatus serverStatus(Throwable failure) {
        if (failure instanceof HttpStatusException known) {
            return known.httpStatus();
        }
        return failure instanceof ContentTooLargeException ? HttpStatus.REQUEST_ENTITY_TOO_LARGE : null;
    }

    /** Returns whether {@code failure} means that the client can no longer receive a response. */
    public static boolean isDisconnect(Throwable failure) {
        return Exceptions.isExpected(failure) || failure instanceof ResponseCompleteException;
    }

    private static String sentence(HttpStatus status) {
        return switch (status.code()) {
            case 404 -> "unknown path";
            case 405 -> "this path does not support this method";
            case 413 -> "the request is too large";
            case 414 -> "the path is too long";
            case 431 -> "the headers are too large";
            default -> "the request was rejected: " + status.reasonPhrase();
        };
    }

    private static AggregatedHttpResponse render(HttpStatus status, String sentence) {
        byte[] body = AdminJson.indented(new Body(status.reasonPhrase(), status.code(), sentence));
        return AggregatedHttpResponse.of(headers(status).build(), HttpData.wrap(body));
    }

    private record Body(String title, int status, String detail) {}
}
