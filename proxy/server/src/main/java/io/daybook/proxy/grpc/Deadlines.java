package io.daybook.proxy.grpc;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestContext;
import com.linecorp.armeria.common.grpc.protocol.GrpcHeaderNames;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.service.ServiceLimits;
import io.grpc.Status;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Applies a default deadline to unary calls that have none. A deadline that the client has set is never changed. */
final class Deadlines {
    private static final AttributeKey<Boolean> DEFAULTED = AttributeKey.valueOf(Deadlines.class, "defaulted");
    private static final String DEFAULT_TIMEOUT = ServiceLimits.REQUEST_TIMEOUT.toMillis() + "m";

    /** Matches a timeout of zero, which Armeria treats as no timeout. */
    private static final Pattern ZERO = Pattern.compile("0+[a-zA-Z]");

    private Deadlines() {}

    /**
     * Adds the default deadline to {@code request} if it has no deadline. The deadline is added as a
     * {@code grpc-timeout} header, because Armeria disables the server's request timeout for calls without that header.
     */
    static HttpRequest withDefault(ServiceRequestContext context, HttpRequest request) {
        String timeout = request.headers().get(GrpcHeaderNames.GRPC_TIMEOUT);
        if (timeout != null && !ZERO.matcher(timeout).matches()) {
            return request;
        }
        context.setAttr(DEFAULTED, true);
        return request.withHeaders(request.headers().toBuilder().set(GrpcHeaderNames.GRPC_TIMEOUT, DEFAULT_TIMEOUT));
    }

    /**
     * Returns DEADLINE_EXCEEDED for a call whose time limit has passed, and otherwise null. Armeria would report
     * CANCELLED, as if the client had ended the call.
     */
    static @Nullable Status statusIfExpired(RequestContext context, Throwable cause) {
        return context.isTimedOut() || cause instanceof RequestTimeoutException
                ? Status.DEADLINE_EXCEEDED.withDescription("the call did not complete within its time limit")
                : null;
    }

    /** Changes the timeout of a call that uses the default deadline. Does nothing if the client has set a deadline. */
    static void replaceDefault(ServiceRequestContext context, Duration timeout) {
        if (context.hasAttr(DEFAULTED)) {
            context.setRequestTimeout(TimeoutMode.SET_FROM_NOW, timeout);
        }
    }
}
