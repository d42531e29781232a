package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminServer;
import io.daybook.admin.AdminToken;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.error.FileReason;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.proxy.console.ChartLibrary;
import io.daybook.proxy.console.ConsoleApi;
import io.daybook.proxy.http.HttpApi;
import io.daybook.proxy.http.Problems;
import io.daybook.proxy.http.TopicApi;
import io.daybook.proxy.service.KafkaAdministration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin port of a proxy: health checks, metrics, the console, and the HTTP API that the console's stream pages use.
 * Changes require the admin token. If the proxy authenticates its callers, reading streams requires the token too.
 */
final class ProxyAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyAdmin.class);

    private final String host;
    private final @Nullable ClusterApi cluster;
    private final boolean authenticationEnabled;
    private final AdminServer server;
    private final @Nullable AdminToken token;
    private volatile @Nullable HttpApi streams;
    private volatile @Nullable ConsoleApi console;
    private volatile @Nullable TopicApi topics;
    private volatile Consumer<Metrics> namespaceMetrics = snapshot -> {};

    private ProxyAdmin(
            ProxyConfig config,
            Metrics metrics,
            @Nullable ClusterApi cluster,
            boolean authenticationEnabled,
            Supplier<@Nullable String> whyNotReady) {
        AdminSettings settings = config.admin();
        this.host = config.advertised();
        this.cluster = cluster;
        this.authenticationEnabled = authenticationEnabled;
        this.token = token(settings.folder());
        AdminServer.Builder builder = AdminServer.builder()
                .bind(settings.bind())
                .name(host)
                .check("streams", () -> streams == null ? "the proxy is starting" : whyNotReady.get())
                .metrics(metrics)
                .metricsSnapshot(snapshot -> namespaceMetrics.accept(snapshot))
                .serviceUnder("/v1/", authenticated(this::serveStreamApi));
        settings.names().forEach(builder::name);
        if (settings.tls()) {
            builder.tls(Objects.requireNonNull(config.tls().files(), "HTTPS on the admin port needs proxy.tls"));
        }
        if (cluster != null) {
            builder.serviceUnder("/api/v2/", cluster)
                    .serviceUnder(ConsoleApi.STREAMS_PATH, authenticated(this::serveConsoleApi))
                    .serviceUnder(ConsoleApi.TOPICS_PATH, authenticated(this::serveTopicApi))
                    .serviceUnder(ConsoleApi.CONSUMERS_PATH, authenticated(this::serveConsoleApi))
                    .serviceUnder(ConsoleApi.HISTORY_PATH, this::serveConsoleApi)
                    .serviceUnder(ChartLibrary.PATH, ChartLibrary.service());
        }
        this.server = builder.open();
        if (token != null) {
            server.allowChanges(token);
        } else {
            server.refuseChanges(
                    "the admin port is read-only because this proxy has no admin token; set proxy.admin.folder to a directory for the token");
        }
    }

    /**
     * Binds the port.
     *
     * @param cluster serves the console's pages about bookies and ledgers, or null; closed with this server
     * @param authenticationEnabled whether the proxy authenticates its callers
     * @param whyNotReady returns why a proxy that has started should get no new clients, or null
     */
    static ProxyAdmin open(
            ProxyConfig config,
            Metrics metrics,
            @Nullable ClusterApi cluster,
            boolean authenticationEnabled,
            Supplier<@Nullable String> whyNotReady) {
        return new ProxyAdmin(config, metrics, cluster, authenticationEnabled, whyNotReady);
    }

    private static @Nullable AdminToken token(@Nullable Path directory) {
        if (directory == null) {
            return null;
        }
        try {
            createDirectories(directory.toAbsolutePath());
            return AdminToken.in(directory, new SecureEntropy());
        } catch (IOException e) {
            LOG.warn("the admin server is read-only, because it has no token: {}", FileReason.of(e));
            return null;
        }
    }

    /** Accepts a symbolic link to a directory, which the JDK's method rejects in some releases. */
    private static void createDirectories(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectory(directory);
        }
    }

    /** Returns the advertised address of the admin port. */
    HostPort address() {
        HostPort bound = server.address();
        return ProxyConfig.ANY_HOST.contains(bound.host()) ? new HostPort(host, bound.port()) : bound;
    }

    /**
     * Starts to serve the paths below {@code /v1/}, and to sample {@code namespace} and its groups for the console.
     *
     * @param kafka changes topics and groups, or null if the Kafka port is off
     */
    void serve(HttpApi api, Namespace namespace, GroupSource groups, @Nullable KafkaAdministration kafka) {
        if (cluster != null) {
            console = ConsoleApi.start(namespace, groups, cluster::load);
            topics = new TopicApi(kafka, this::serveConsoleApi);
        }
        streams = api;
    }

    /** Starts to export the metrics of the janitor. */
    void export(NamespaceMetrics metrics) {
        namespaceMetrics = metrics::addTo;
    }

    private HttpResponse serveStreamApi(ServiceRequestContext context, HttpRequest request) {
        HttpApi readyApi = streams;
        return readyApi == null ? starting() : readyApi.serve(context, request);
    }

    private HttpResponse serveConsoleApi(ServiceRequestContext context, HttpRequest request) {
        ConsoleApi readyApi = console;
        return readyApi == null ? starting() : readyApi.serve(context, request);
    }

    private HttpResponse serveTopicApi(ServiceRequestContext context, HttpRequest request) throws Exception {
        TopicApi readyApi = topics;
        return readyApi == null ? starting() : readyApi.serve(context, request);
    }

    private static HttpResponse starting() {
        return Problems.of(HttpStatus.SERVICE_UNAVAILABLE, "UNAVAILABLE", "the proxy is starting; retry in a moment");
    }

    /** Protects a service that reveals streams: with authentication on, each request needs the admin token. */
    private HttpService authenticated(HttpService service) {
        return (context, request) -> {
            if (!authenticationEnabled) {
                return service.serve(context, request);
            }
            if (token == null) {
                return Problems.of(
                        HttpStatus.FORBIDDEN,
                        "DENIED",
                        "this proxy requires authentication, but has no admin token; set proxy.admin.folder to a directory for the token");
            }
            return token.isIn(request.headers().get(HttpHeaderNames.AUTHORIZATION, ""))
                    ? service.serve(context, request)
                    : Problems.of(
                            HttpStatus.UNAUTHORIZED,
                            "UNAUTHENTICATED",
                            "this proxy requires authentication: send its admin token as 'Authorization: Bearer TOKEN'");
        };
    }

    @Override
    public void close() {
        server.close();
        ConsoleApi started = console;
        if (started != null) {
            started.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }
}
