package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpStatus;

/**
 * Thrown when a request is rejected at the HTTP level, before it has had any effect. {@link Problems} renders the
 * response.
 */
final class HttpProblem extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient HttpStatus status;
    private final transient HttpHeaders headers;

    HttpProblem(HttpStatus status, String detail) {
        this(status, detail, HttpHeaders.of());
    }

    /** Creates a problem whose response has additional {@code headers}, such as Allow. */
    HttpProblem(HttpStatus status, String detail, HttpHeaders headers) {
        super(detail, null, false, false);
        this.status = status;
        this.headers = headers;
    }

    HttpStatus status() {
        return status;
    }

    HttpHeaders headers() {
        return headers;
    }
}
