package io.daybook.proxy.wire;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientRequestContext;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.HttpClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.grpc.GrpcClientBuilder;
import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import io.daybook.base.Internal;
import io.daybook.base.config.Secret;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How this process reaches proxies: over which connections, and with which token. Safe from any thread.
 *
 * @hidden
 */
@Internal
public final class ProxyLinks implements AutoCloseable {
    private static final String PLAIN_SCHEME = "http://";
    private static final String TLS_SCHEME = "https://";

    /** Without TLS or a token. */
    public static final ProxyLinks PLAIN = plain(() -> null);

    private final ClientFactory factory;
    private final String scheme;
    private final Supplier<@Nullable Secret> token;
    private final @Nullable ProxyTls tls; // ours alone, as the factory is then

    private ProxyLinks(ClientFactory factory, @Nullable ProxyTls tls, Supplier<@Nullable Secret> token) {
        this.factory = factory;
        this.scheme = tls == null ? PLAIN_SCHEME : TLS_SCHEME;
        this.token = token;
        this.tls = tls;
    }

    /** Without TLS; {@code token} says what to send with each request, or null, and is asked each time. */
    public static ProxyLinks plain(Supplier<@Nullable Secret> token) {
        return new ProxyLinks(Connections.ALL, null, token);
    }

    /** Over {@code tls}, which is closed with this. */
    public static ProxyLinks over(ProxyTls tls, Supplier<@Nullable Secret> token) {
        return new ProxyLinks(tls.protect(Connections.builder()).build(), tls, token);
    }

    /** Whether {@code address} is the URL of a proxy. */
    public static boolean isUrl(String address) {
        return address.startsWith(PLAIN_SCHEME) || address.startsWith(TLS_SCHEME);
    }

    /** The URL of the proxy at {@code address}, a host and a port. */
    public String url(String address) {
        return scheme + address;
    }

    /**
     * Whether {@code url}, which a proxy has named, may be asked. One without TLS gets neither a token nor records of who uses TLS; and one of a proxy that does not know its own address may be none.
     */
    public boolean reaches(String url) {
        try {
            return url.startsWith(scheme)
                    && !Endpoint.parse(url.substring(scheme.length())).host().isEmpty();
        } catch (IllegalArgumentException noAddress) {
            return false;
        }
    }

    /** Calls of the proxy at {@code url}. */
    public GrpcClientBuilder calls(String url) {
        return GrpcClients.builder(checked(url)).factory(factory).decorator(this::introduce);
    }

    /** Requests to the proxy at {@code url}. */
    public WebClient web(String url) {
        return WebClient.builder(checked(url))
                .factory(factory)
                .decorator(this::introduce)
                .build();
    }

    /** Ends the connections, unless others use them, too; does not wait for that. */
    @Override
    public void close() {
        if (tls != null) {
            factory.closeAsync().thenRun(tls::close);
        }
    }

    private String checked(String url) {
        if (!url.startsWith(scheme)) {
            throw new IllegalArgumentException(
                    "%s is no address of a proxy that begins with %s".formatted(url, scheme));
        }
        return url;
    }

    private HttpResponse introduce(HttpClient next, ClientRequestContext context, HttpRequest request)
            throws Exception {
        Secret known = token.get();
        if (known != null) {
            context.setAdditionalRequestHeader(HttpHeaderNames.AUTHORIZATION, "Bearer " + known.reveal());
        }
        return next.execute(context, request);
    }
}
