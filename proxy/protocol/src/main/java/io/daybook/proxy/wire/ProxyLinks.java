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
 * Armeria connections to proxies, with an optional token and TLS. Proxies use these connections to call each other.
 * Thread-safe.
 *
 * <p>The Java client does not use this class, and has no dependency on Armeria. An application that obtains an instance
 * from the deprecated {@code ProxyClientConfig.links()} must depend on {@code armeria-grpc} or on
 * {@code daybook-proxy}.
 *
 * @hidden
 */
@Internal
public final class ProxyLinks implements AutoCloseable {
    private static final String PLAIN_SCHEME = "http://";
    private static final String TLS_SCHEME = "https://";

    /** Plaintext connections without a token. */
    public static final ProxyLinks PLAIN = plain(() -> null);

    private final ClientFactory factory;
    private final String scheme;
    private final Supplier<@Nullable Secret> token;
    private final @Nullable ProxyTls tls;

    private ProxyLinks(ClientFactory factory, @Nullable ProxyTls tls, Supplier<@Nullable Secret> token) {
        this.factory = factory;
        this.scheme = tls == null ? PLAIN_SCHEME : TLS_SCHEME;
        this.token = token;
        this.tls = tls;
    }

    /** Returns plaintext connections. {@code token} is called for each request, and may return null. */
    public static ProxyLinks plain(Supplier<@Nullable Secret> token) {
        return new ProxyLinks(ClientFactories.SHARED_PLAINTEXT, null, token);
    }

    /** Returns TLS connections. The result takes ownership of {@code tls}. */
    public static ProxyLinks over(ProxyTls tls, Supplier<@Nullable Secret> token) {
        return new ProxyLinks(tls.protect(ClientFactories.builder()).build(), tls, token);
    }

    /** Returns whether {@code address} is the URL of a proxy. */
    public static boolean isUrl(String address) {
        return address.startsWith(PLAIN_SCHEME) || address.startsWith(TLS_SCHEME);
    }

    /** Returns the URL of the proxy at {@code address}, which is a host and a port. */
    public String url(String address) {
        return scheme + address;
    }

    /**
     * Returns whether {@code url} is well-formed and has the scheme of these connections. A TLS client therefore never
     * follows a redirect to a plaintext URL.
     */
    public boolean reaches(String url) {
        try {
            return url.startsWith(scheme)
                    && !Endpoint.parse(url.substring(scheme.length())).host().isEmpty();
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    /** Returns a builder of gRPC stubs for the proxy at {@code url}. */
    public GrpcClientBuilder calls(String url) {
        return GrpcClients.builder(requireScheme(url)).factory(factory).decorator(this::addToken);
    }

    /** Returns an HTTP client for the proxy at {@code url}. */
    public WebClient web(String url) {
        return WebClient.builder(requireScheme(url))
                .factory(factory)
                .decorator(this::addToken)
                .build();
    }

    /** Starts to close the connections, unless they are the shared plaintext ones. */
    @Override
    public void close() {
        if (tls != null) {
            factory.closeAsync().thenRun(tls::close);
        }
    }

    private String requireScheme(String url) {
        if (!url.startsWith(scheme)) {
            throw new IllegalArgumentException(
                    "%s is not the URL of a proxy: it must begin with %s".formatted(url, scheme));
        }
        return url;
    }

    private HttpResponse addToken(HttpClient next, ClientRequestContext context, HttpRequest request) throws Exception {
        Secret currentToken = token.get();
        if (currentToken != null) {
            context.setAdditionalRequestHeader(HttpHeaderNames.AUTHORIZATION, "Bearer " + currentToken.reveal());
        }
        return next.execute(context, request);
    }
}
