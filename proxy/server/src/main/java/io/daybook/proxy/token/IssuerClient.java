package io.daybook.proxy.token;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Downloads an identity provider's public keys, from the URL of its JWK set or by OpenID Connect Discovery. Responses
 * are limited in size and time, and redirects are not followed. Thread-safe.
 */
public final class IssuerClient {
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private final HttpClient http;
    private final String issuer;
    private final @Nullable URI keysUrl;
    private final Duration timeout;
    private final @Nullable Path credential;

    /**
     * Creates a client. It sends no request yet.
     *
     * @param issuer the issuer's URL, from which {@code keysUrl} is discovered if it is null
     * @param authorities a PEM file of the certificate authorities to trust, or null for those of the JVM
     * @param timeout the limit for each request, including its response body
     * @throws IllegalArgumentException if {@code authorities} cannot be used
     */
    public IssuerClient(String issuer, @Nullable URI keysUrl, @Nullable Path authorities, Duration timeout) {
        this(issuer, keysUrl, authorities, null, timeout);
    }

    /**
     * Creates a client that authenticates itself, as the issuer of Kubernetes requires.
     *
     * @param credential a file with a bearer token, which is read again for each request, or null
     */
    public IssuerClient(
            String issuer,
            @Nullable URI keysUrl,
            @Nullable Path authorities,
            @Nullable Path credential,
            Duration timeout) {
        this.credential = credential;
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(timeout);
        if (authorities != null) {
            builder.sslContext(trusting(authorities));
        }
        this.http = builder.build();
        this.issuer = issuer;
        this.keysUrl = keysUrl;
        this.timeout = timeout;
    }

    /** Returns whether keys may be downloaded from {@code url}: it is https, or http on a loopback address. */
    public static boolean isSecureUrl(String url) {
        try {
            URI parsed = new URI(url);
            return parsed.getHost() != null
                    && parsed.getRawUserInfo() == null
                    && ("https".equalsIgnoreCase(parsed.getScheme())
                            || ("http".equalsIgnoreCase(parsed.getScheme())
                                    && new HostPort(parsed.getHost(), 0).isLoopback()));
        } catch (URISyntaxException malformed) {
            return false;
        }
    }

    /**
     * Downloads the signature keys. Secrets and private keys in the set are ignored, because anyone could have
     * downloaded them.
     *
     * @return a future that completes on a thread of the HTTP client; the message of a failure includes the URL
     */
    public CompletableFuture<List<TokenKey>> fetchKeys() {
        CompletableFuture<URI> located = keysUrl == null ? discover() : CompletableFuture.completedFuture(keysUrl);
        return located.thenCompose(url -> get(url).thenApply(json -> {
            try {
                return JsonWebKeys.parse(json).keys().stream()
                        .filter(key -> !key.signs())
                        .toList();
            } catch (UnusableKeyException e) {
                throw failure(url, String.valueOf(e.getMessage()));
            }
        }));
    }

    private CompletableFuture<URI> discover() {
        URI url = URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
        return get(url).thenApply(json -> {
            Map<String, Object> metadata;
            try {
                metadata = JSONObjectUtils.parse(json);
            } catch (ParseException malformed) {
                throw failure(url, "it is not a valid JSON object");
            }
            if (metadata == null || !issuer.equals(metadata.get("issuer"))) {
                throw failure(url, "its issuer is not exactly " + issuer);
            }
            if (!(metadata.get("jwks_uri") instanceof String found)
                    || !isSecureUrl(found)
                    || (isHttps(url) && !isHttps(URI.create(found)))) {
                throw failure(url, "its jwks_uri is not an https URL");
            }
            return URI.create(found);
        });
    }

    private static boolean isHttps(URI url) {
        return "https".equalsIgnoreCase(url.getScheme());
    }

    private CompletableFuture<String> get(URI url) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(url).header("Accept", "application/json, application/jwk-set+json");
        // The discovery document can name any host, which must not get the credential.
        if (credential != null
                && (url.equals(keysUrl)
                        || Objects.equals(url.getAuthority(), URI.create(issuer).getAuthority()))) {
            try {
                request.header(
                        "Authorization",
                        "Bearer " + Files.readString(credential).strip());
            } catch (IOException | IllegalArgumentException unusable) {
                // The message of an invalid header would contain the token.
                return CompletableFuture.failedFuture(failure(url, "cannot read a token from " + credential));
            }
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        CompletableFuture<HttpResponse<Void>> outcome = new CompletableFuture<>();
        CompletableFuture<HttpResponse<Void>> exchange = http.sendAsync(
                request.build(),
                BodyHandlers.ofByteArrayConsumer(chunk -> chunk.ifPresent(bytes -> {
                    if (body.size() + bytes.length > RESPONSE_BYTES_MAX) {
                        outcome.completeExceptionally(new IOException("the response is larger than 1 MiB"));
                    } else {
                        body.writeBytes(bytes);
                    }
                })));
        exchange.whenComplete((response, failed) -> {
            if (failed == null) {
                outcome.complete(response);
            } else {
                outcome.completeExceptionally(failed);
            }
        });
        // The timeout of an HttpRequest would not cover the body.
        return outcome.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).handle((response, failed) -> {
            if (response == null) {
                exchange.cancel(true);
                Throwable cause = Futures.cause(failed);
                throw failure(url, cause instanceof TimeoutException ? "the request timed out" : cause.toString());
            }
            if (response.statusCode() != 200) {
                throw failure(url, "the response has status " + response.statusCode());
            }
            return body.toString(StandardCharsets.UTF_8);
        });
    }

    private static UncheckedIOException failure(URI url, String reason) {
        String message = "cannot load token keys from %s: %s".formatted(url, reason);
        return new UncheckedIOException(message, new IOException(reason));
    }

    private static SSLContext trusting(Path authorities) {
        try (InputStream in = Files.newInputStream(authorities)) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority-" + store.size(), each);
            }
            if (store.size() == 0) {
                throw new GeneralSecurityException("no certificate");
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "cannot read proxy.tokens.authorities %s: %s".formatted(authorities, FileReason.of(e)), e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "proxy.tokens.authorities %s is not a file of PEM certificates".formatted(authorities), e);
        }
    }
}
