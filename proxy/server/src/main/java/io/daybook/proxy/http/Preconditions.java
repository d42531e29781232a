package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.List;

/**
 * Evaluates conditional headers (RFC 9110, section 13). No resource has an entity tag or a modification date, so a tag
 * never matches, and {@code *} only tests whether the resource exists.
 */
final class Preconditions {
    private static final String ADVICE = "; for a conditional request use the query parameter id or expectedOffset";

    private Preconditions() {}

    /**
     * Checks the conditions that can be decided before the request runs.
     *
     * @throws HttpProblem with 412 if a condition is false, or 400 if it cannot be evaluated
     */
    static void check(Route route, RequestHeaders headers) {
        if (headers.contains(HttpHeaderNames.IF_MATCH)) {
            if (!isWildcard(headers.getAll(HttpHeaderNames.IF_MATCH))) {
                throw new HttpProblem(
                        HttpStatus.PRECONDITION_FAILED, "If-Match cannot match, because there are no ETags" + ADVICE);
            }
            // Most routes need no check for "If-Match: *", because they fail with 404 if the resource is missing. The
            // exceptions are the two routes that create a resource.
            if (route == Route.CREATE_STREAM) {
                throw new HttpProblem(
                        HttpStatus.PRECONDITION_FAILED,
                        "If-Match requires an existing stream, but PUT only creates one; use PATCH to update it");
            }
            if (route == Route.COMMIT_CURSOR) {
                throw unsupported("If-Match");
            }
        }
        if (requiresAbsence(headers) && route != Route.CREATE_STREAM) {
            throw unsupported("If-None-Match: *");
        }
        if (headers.contains(HttpHeaderNames.IF_UNMODIFIED_SINCE) && !route.isSafe()) {
            throw unsupported("If-Unmodified-Since");
        }
    }

    /** Returns whether the request has {@code If-None-Match: *}. */
    static boolean requiresAbsence(RequestHeaders headers) {
        return isWildcard(headers.getAll(HttpHeaderNames.IF_NONE_MATCH));
    }

    private static boolean isWildcard(List<String> lines) {
        return !lines.isEmpty() && lines.stream().anyMatch(line -> line.strip().equals("*"));
    }

    private static HttpProblem unsupported(String header) {
        return new HttpProblem(HttpStatus.BAD_REQUEST, header + " is not supported on this request" + ADVICE);
    }
}
