package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.http.Problems;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps out web pages from elsewhere. A browser lets any page send text to any address, this machine's own included, and a page whose host name is pointed here after it was loaded can read the answers, too.
 */
final class Visitors {
    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

    private Visitors() {}

    /** The answer to a request that is none of ours, or null. */
    static @Nullable HttpResponse refusal(HttpRequest request, HostPort bound) {
        String named = request.authority();
        String authority = named == null ? request.headers().get(HttpHeaderNames.HOST, "") : named;
        String origin = request.headers().get(HttpHeaderNames.ORIGIN);
        if (origin != null && !origin.equals("http://" + authority) && !origin.equals("https://" + authority)) {
            return refused("a web page from %s may not use this proxy".formatted(origin));
        }
        return bound.isLoopback() && !LOOPBACK.contains(host(authority))
                ? refused("this proxy is called localhost, not %s".formatted(host(authority)))
                : null;
    }

    private static String host(String authority) {
        int colon = authority.lastIndexOf(':');
        return colon < 0 || authority.endsWith("]") ? authority : authority.substring(0, colon);
    }

    private static HttpResponse refused(String sentence) {
        return Problems.of(HttpStatus.FORBIDDEN, "DENIED", sentence);
    }
}
