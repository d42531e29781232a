package io.daybook.admin;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseCompleteException;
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
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refusals and failures as {@code application/problem+json}: the status, and one sentence that says what, which, and what to do. */
public final class Problem {
    private static final Logger LOG = LoggerFactory.getLogger(Problem.class);
    private static final MediaType TYPE = MediaType.create("application", "problem+json");

    /** Answers for services that fail and for requests that reach none. */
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
            return AggregatedHttpResponse.of(status, TYPE, HttpData.wrap(bytes(status, sentence(status))));
        }
    };

    private Problem() {}

    /** Status and sentence. */
    public static HttpResponse of(HttpStatus status, String sentence) {
        return HttpResponse.of(status, TYPE, HttpData.wrap(bytes(status, sentence)));
    }

    /** The answer to a request that failed with {@code thrown}. Failures made for people are told as they are; others are logged here and told to be there. */
    public static HttpResponse of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof HttpStatusException known) {
            return of(known.httpStatus(), sentence(known.httpStatus()));
        }
        if (failure instanceof ContentTooLargeException) {
            return of(HttpStatus.REQUEST_ENTITY_TOO_LARGE, sentence(HttpStatus.REQUEST_ENTITY_TOO_LARGE));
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
        if (Exceptions.isExpected(failure) || failure instanceof ResponseCompleteException) {
            return of(HttpStatus.SERVICE_UNAVAILABLE, "the connection ended"); // for a client that has gone
        }
        if (failure instanceof ShuttingDownException) {
            return of(HttpStatus.SERVICE_UNAVAILABLE, "this server is shutting down; retry later");
        }
        if (failure instanceof TimeoutException) {
            return of(HttpStatus.GATEWAY_TIMEOUT, "there was no answer in time; ask again, or see the server's log");
        }
        LOG.error("an admin request failed", failure);
        return of(HttpStatus.INTERNAL_SERVER_ERROR, "this server has failed, and its log says why");
    }

    private static String sentence(HttpStatus status) {
        return switch (status.code()) {
            case 404 -> "there is nothing at this path";
            case 405 -> "this path does not take this method";
            case 413 -> "the request is too large";
            case 414 -> "the path is too long";
            case 431 -> "the headers are too large";
            default -> "the request was refused: " + status.reasonPhrase();
        };
    }

    private static byte[] bytes(HttpStatus status, String sentence) {
        Map<String, Object> problem = new LinkedHashMap<>();
        problem.put("title", status.reasonPhrase());
        problem.put("status", status.code());
        problem.put("detail", sentence);
        return JsonAnswer.bytes(problem);
    }
}
