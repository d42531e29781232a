package io.daybook.proxy.access;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.namespace.access.Identity;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.stream.StreamException;
import io.netty.util.AttributeKey;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Who sends a request. Where callers need not show who they are, each address that they come from counts as one. A proxy that hands a request on says for whom, since else all of its callers
 * would share what one may take.
 */
public final class Callers {
    private static final AttributeKey<Identity> WHO = AttributeKey.valueOf(Callers.class, "who");

    private Callers() {}

    /** Lets a request in: {@link Gate#admit}. */
    public static Admission admit(Gate gate, ServiceRequestContext request, Consumer<StreamException> end) {
        Admission admission = gate.admit(
                authorization(request),
                ProxyTls.certified(request.sslSession()),
                request.remoteAddress().getAddress().getHostAddress(),
                end);
        request.setAttr(WHO, admission.who());
        return admission;
    }

    /**
     * Returns the request's credential in the form of an Authorization header: that header, the query parameter {@code
     * ticket}, or null.
     *
     * @throws StreamException.Invalid if the request has more than one
     */
    public static @Nullable String authorization(ServiceRequestContext request) {
        List<String> headers = request.request().headers().getAll(HttpHeaderNames.AUTHORIZATION);
        List<String> tickets = request.query() == null ? List.of() : request.queryParams("ticket");
        if (headers.size() + tickets.size() > 1) {
            throw new StreamException.Invalid(
                    "the request has several credentials; send one Authorization header or one ticket");
        }
        if (!tickets.isEmpty()) {
            return Ticket.SCHEME + " " + tickets.get(0);
        }
        return headers.isEmpty() ? null : headers.get(0);
    }

    /**
     * A name for who has sent {@code request}, for quotas.
     *
     * @param said by another proxy, or an empty word
     */
    public static String of(ServiceRequestContext request, String said) {
        Identity who = request.attr(WHO);
        if (who != null && !who.trusted()) {
            return who.principal();
        }
        return said.isEmpty() ? request.remoteAddress().getAddress().getHostAddress() : said;
    }
}
