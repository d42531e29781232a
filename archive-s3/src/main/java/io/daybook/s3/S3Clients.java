package io.daybook.s3;

import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Threads;
import io.daybook.base.objects.ObjectRequests.Pending;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.SdkAdvancedAsyncClientOption;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.ProxyConfiguration;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3AsyncClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/**
 * Has a client of the SDK for each route to a store, and selects the one that works.
 *
 * <p>If {@link WebProxySettings} gives two routes, a request first tests them in turn with a listing. The first route
 * that passes is kept, so a later outage of a proxy does not send requests around it.
 *
 * <p>Thread-safe; all methods may block.
 */
final class S3Clients implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(S3Clients.class);
    private static final int EVENT_LOOPS = 2;
    private static final int CONNECTIONS_MAX = 64;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    // Both tests must fit into the timeout of a request that waits for them.
    private static final Duration TEST_TIMEOUT = Duration.ofSeconds(10);

    private final S3Location location;
    private final List<Client> clients;
    private volatile @Nullable Client selected;

    S3Clients(S3Location location, WebProxySettings proxies, TrustManager trust) {
        this.location = location;
        this.clients = proxies.routes(location.url()).stream()
                .map(route -> new Client(route, build(location, proxyConfiguration(route, proxies), trust)))
                .toList();
        if (clients.size() == 1) {
            S3Route route = clients.getFirst().route();
            if (route.proxy() == null && !route.equals(S3Route.DIRECT)) {
                LOG.warn("connecting to {} {}", location, route);
            }
            selected = clients.getFirst();
        }
    }

    /** Returns the client for {@code request}, and names its route in it. Returns null if the request has failed. */
    @Nullable
    S3AsyncClient select(AwsRequestOverrideConfiguration signed, Pending<?> request) {
        Client client = selected;
        if (client == null) {
            request.setRoute(clients.getFirst().route().description());
            try {
                client = testRoutes(signed, request);
            } catch (InterruptedException closed) {
                request.fail(Kind.UNAVAILABLE, "the client is closed", closed);
            }
        }
        if (client == null) {
            return null;
        }
        request.setRoute(client.route().description());
        return client.sdk();
    }

    @Override
    public void close() {
        clients.forEach(client -> client.sdk().close());
    }

    private synchronized @Nullable Client testRoutes(AwsRequestOverrideConfiguration signed, Pending<?> request)
            throws InterruptedException {
        if (selected != null || request.isDone()) {
            return selected;
        }
        Client preferred = clients.getFirst();
        Throwable first = test(preferred, signed, request);
        if (first == null) {
            selected = preferred;
            return preferred;
        }
        Client fallback = clients.getLast();
        Throwable second = test(fallback, signed, request);
        if (second == null) {
            LOG.warn(
                    "connecting to {} {}, because a request {} has failed: {}; correct the proxy's setting, or add the store to NO_PROXY",
                    location,
                    fallback.route(),
                    preferred.route(),
                    S3Failures.reason(first));
            selected = fallback;
            return fallback;
        }
        // A store that refuses the listing may still accept this request.
        if (S3Failures.isResponse(first) || S3Failures.isResponse(second)) {
            return S3Failures.isResponse(first) ? preferred : fallback;
        }
        request.fail(
                Kind.UNAVAILABLE,
                "%s; a request %s has also failed: %s; check the web proxy, the endpoint and the store"
                        .formatted(S3Failures.reason(first), fallback.route(), S3Failures.reason(second)),
                null);
        return null;
    }

    /** Returns the failure of a listing, or null if it succeeds. */
    private @Nullable Throwable test(Client client, AwsRequestOverrideConfiguration signed, Pending<?> request)
            throws InterruptedException {
        CompletableFuture<ListObjectsV2Response> listing = client.sdk()
                .listObjectsV2(list -> list.overrideConfiguration(
                                signed.toBuilder().apiCallTimeout(TEST_TIMEOUT).build())
                        .bucket(location.bucket())
                        .prefix(location.prefix())
                        .maxKeys(1));
        try {
            return listing.get().isTruncated() == null ? SdkClientException.create("not a valid S3 response") : null;
        } catch (ExecutionException failure) {
            return failure.getCause() == null ? failure : failure.getCause();
        } finally {
            listing.cancel(true);
            request.reportProgress();
        }
    }

    private static ProxyConfiguration proxyConfiguration(S3Route route, WebProxySettings proxies) {
        ProxyConfiguration.Builder configuration =
                ProxyConfiguration.builder().useSystemPropertyValues(false).useEnvironmentVariableValues(false);
        WebProxy proxy = route.proxy();
        if (proxy != null) {
            configuration
                    .host(proxy.host())
                    .port(proxy.port())
                    .username(proxy.user())
                    .password(proxy.password())
                    // Settings such as AWS_ENDPOINT_URL make the SDK use another host than the location names.
                    .nonProxyHosts(Set.copyOf(proxies.exclusions().patterns()));
        }
        return configuration.build();
    }

    private static S3AsyncClient build(S3Location location, ProxyConfiguration proxy, TrustManager trust) {
        NettyNioAsyncHttpClient.Builder http = NettyNioAsyncHttpClient.builder()
                .eventLoopGroupBuilder(SdkEventLoopGroup.builder()
                        .numberOfThreads(EVENT_LOOPS)
                        .threadFactory(Threads.factory("db-s3-io", FailureHandler.logging())))
                .maxConcurrency(CONNECTIONS_MAX)
                .connectionTimeout(CONNECT_TIMEOUT)
                .proxyConfiguration(proxy)
                .tlsTrustManagersProvider(() -> new TrustManager[] {trust})
                // ObjectRequests times out transfers by their progress.
                .readTimeout(Duration.ZERO)
                .writeTimeout(Duration.ZERO);
        S3AsyncClientBuilder builder = S3AsyncClient.builder()
                .httpClientBuilder(http)
                .region(Region.of(location.region()))
                .forcePathStyle(location.pathStyle())
                .defaultsMode(DefaultsMode.STANDARD)
                .putAuthScheme(new S3HeaderSigning())
                // Each request has its own credentials.
                .credentialsProvider(AnonymousCredentialsProvider.create())
                // Many compatible stores reject or misread chunks and trailing checksums.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .asyncConfiguration(async ->
                        async.advancedOption(SdkAdvancedAsyncClientOption.FUTURE_COMPLETION_EXECUTOR, Runnable::run));
        if (location.endpoint() != null) {
            builder.endpointOverride(location.endpoint());
        }
        return builder.build();
    }

    private record Client(S3Route route, S3AsyncClient sdk) {}
}
