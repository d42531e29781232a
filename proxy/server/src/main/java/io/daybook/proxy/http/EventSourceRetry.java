package io.daybook.proxy.http;

import com.linecorp.armeria.common.FilteredHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.transport.CloseDelimitedResponse;
import java.util.List;

/**
 * A decorator that keeps a browser's EventSource reconnecting through temporary failures. EventSource gives up
 * permanently on any status other than 200. A response with status 429 or 5xx is therefore replaced by a short event
 * stream that describes the problem.
 */
public final class EventSourceRetry {
    private EventSourceRetry() {}

    /**
     * Applies the decorator. The service must send each problem as a single chunk with one line of JSON, as
     * {@link Problems} does.
     */
    public static HttpResponse decorate(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        HttpResponse response = next.serve(context, request);
        if (!prefersEventStream(request)) {
            return response;
        }
        String lastEventId = request.headers().get(HttpHeaderNames.LAST_EVENT_ID, "");
        return new FilteredHttpResponse(response) {
            private boolean replaced;

            @Override
            protected HttpObject filter(HttpObject part) {
                if (part instanceof ResponseHeaders headers && isTemporaryFailure(headers.status())) {
                    replaced = true;
                    CloseDelimitedResponse.install(context);
                    return headers.toBuilder()
                            .removeAndThen(HttpHeaderNames.CONTENT_LENGTH)
                            .set(EventStream.HEADERS)
                            .build();
                }
                if (replaced && part instanceof HttpData problem) {
                    return HttpData.wrap(EventEncoder.retryLater(
                                    lastEventId, problem.toStringUtf8().strip()))
                            .withEndOfStream(problem.isEndOfStream());
                }
                return part;
            }
        };
    }

    private static boolean prefersEventStream(HttpRequest request) {
        if (request.method() != HttpMethod.GET) {
            return false;
        }
        List<MediaType> accepted = request.headers().accept();
        return !accepted.isEmpty()
                && accepted.get(0).withoutParameters().equals(MediaType.EVENT_STREAM)
                && accepted.get(0).qualityFactor() > 0;
    }

    private static boolean isTemporaryFailure(HttpStatus status) {
        return status.equals(HttpStatus.TOO_MANY_REQUESTS)
                || (status.isServerError() && !status.equals(HttpStatus.NOT_IMPLEMENTED));
    }
}
