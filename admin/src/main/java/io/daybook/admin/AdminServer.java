package io.daybook.admin;

import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ServerCacheControl;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerPort;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.file.FileService;
import com.linecorp.armeria.server.file.HttpFile;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.micrometer.MetricsBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server through which operators monitor and manage a bookie or proxy. It serves {@code /livez},
 * {@code /readyz}, {@code /metrics}, the console, the OpenAPI description of {@code /api/v2}, and any services added
 * through the builder. Every request is checked for its host name and origin, and requests that change state need the
 * admin token.
 *
 * <pre>{@code
 * AdminServer admin = AdminServer.builder()
 *         .check("storage", () -> full ? "the disk is full" : null)
 *         .metrics(metrics)
 *         .serviceUnder("/api/v2/", service)
 *         .open();
 * admin.allowChanges(AdminToken.in(directory, entropy));
 * }</pre>
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class AdminServer implements AutoCloseable {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration HEADER_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONNECTION_AGE_MAX = Duration.ofMinutes(10);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);
    private static final int BODY_BYTES_MAX = 1 << 20;
    private static final int HEADER_BYTES_MAX = 16 << 10;
    private static final int LINE_BYTES_MAX = 8 << 10;
    private static final int CONNECTIONS_MAX = 256;
    private static final int SAMPLE_INTERVAL_SECONDS = 10;

    private final Server server;
    private final HostPort address;
    private final MetricsPage metricsPage;
    private final RequestGuard guard;
    private final Future<?> sampling;
    private final @Nullable AdminTls tls;
    private final Map<LastMinute, MetricsBinder> binders = new ConcurrentHashMap<>();

    private AdminServer(Builder builder) {
        HostPort bind = builder.bind;
        tls = builder.tls == null ? null : new AdminTls(builder.tls);
        metricsPage = new MetricsPage(builder.snapshots, builder.texts);
        guard = new RequestGuard(builder.names, builder.protectedPrefixes);
        // Armeria's own metrics are discarded. Each server gets a separate registry for them, because several servers
        // in one process would register the same names.
        ServerBuilder serverBuilder = Server.builder()
                .port(
                        new InetSocketAddress(bind.host(), bind.port()),
                        tls == null ? SessionProtocol.HTTP : SessionProtocol.HTTPS)
                .requestTimeout(REQUEST_TIMEOUT)
                .idleTimeout(IDLE_TIMEOUT)
                .maxConnectionAge(CONNECTION_AGE_MAX)
                .maxNumConnections(CONNECTIONS_MAX)
                .maxRequestLength(BODY_BYTES_MAX)
                .http1MaxInitialLineLength(LINE_BYTES_MAX)
                .http1MaxHeaderSize(HEADER_BYTES_MAX)
                .http2MaxHeaderListSize(HEADER_BYTES_MAX)
                .gracefulShutdownTimeout(Duration.ZERO, SHUTDOWN_TIMEOUT)
                .disableServerHeader()
                .meterRegistry(new CompositeMeterRegistry())
                .errorHandler(Problem.HANDLER)
                .service("/livez", (context, request) -> AdminJson.response(Map.of("alive", true)))
                .service("/readyz", new ReadinessService(builder.checks))
                .service("/metrics", metricsPage)
                .serviceUnder("/", AdminServer::notFound)
                .decorator(guard);
        if (builder.console) {
            serveConsole(serverBuilder);
        }
        HeaderTimeout.install(serverBuilder, HEADER_TIMEOUT);
        if (tls != null) {
            tls.install(serverBuilder);
        }
        builder.services.forEach((prefix, service) -> {
            serverBuilder.serviceUnder(prefix, service);
            if (!prefix.endsWith("/")) {
                // Without this route, Armeria would redirect to the path with a trailing slash.
                serverBuilder.service(prefix, service);
            }
        });
        server = serverBuilder.build();
        try {
            server.start().join();
        } catch (CompletionException e) {
            release();
            throw new TransportException(
                    "the admin server cannot listen at %s: %s; is the port in use?"
                            .formatted(bind, Futures.cause(e).getMessage()),
                    e);
        }
        ServerPort port = server.activePort();
        address = new HostPort(
                bind.host(), port == null ? bind.port() : port.localAddress().getPort());
        sampling = CommonPools.workerGroup()
                .scheduleAtFixedRate(
                        () -> binders.keySet().forEach(LastMinute::note),
                        SAMPLE_INTERVAL_SECONDS,
                        SAMPLE_INTERVAL_SECONDS,
                        TimeUnit.SECONDS);
    }

    private static void serveConsole(ServerBuilder server) {
        server.service(
                        "/",
                        (context, request) -> HttpResponse.of(ResponseHeaders.of(
                                HttpStatus.TEMPORARY_REDIRECT, HttpHeaderNames.LOCATION, "/console/")))
                .serviceUnder(
                        "/console/",
                        FileService.builder(AdminServer.class.getClassLoader(), "console")
                                .cacheControl(ServerCacheControl.REVALIDATED)
                                .build()
                                .orElse(AdminServer::notFound))
                .service(
                        "/api/v2/openapi.json",
                        HttpFile.of(AdminServer.class.getClassLoader(), "io/daybook/admin/openapi.json")
                                .asService());
    }

    private static HttpResponse notFound(ServiceRequestContext context, HttpRequest request) {
        return Problem.of(HttpStatus.NOT_FOUND, "unknown path " + context.path());
    }

    /** Returns a builder. By default, the server listens on a free loopback port. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the address that the server listens on, with the actual port. */
    public HostPort address() {
        return address;
    }

    /**
     * Adds metrics to {@code /metrics}.
     *
     * @param metrics the metrics, with their values of the last minute
     * @param tags additional tags as alternating names and values, to distinguish metrics of the same name
     */
    public void show(LastMinute metrics, String... tags) {
        MetricsBinder binder = new MetricsBinder(metrics, tags);
        binders.put(metrics, binder);
        metricsPage.add(binder);
    }

    /**
     * Removes metrics from {@code /metrics}. Does nothing if they are not exposed.
     *
     * @param metrics the object that was passed to {@link #show}
     */
    public void hide(LastMinute metrics) {
        MetricsBinder binder = binders.remove(metrics);
        if (binder != null) {
            metricsPage.remove(binder);
        }
    }

    /**
     * Starts to accept requests that change state, if they carry the given token. Until this method or
     * {@link #refuseChanges} is called, such requests fail with status 503.
     *
     * @param token the token that callers must send
     */
    public void allowChanges(AdminToken token) {
        guard.accept(token);
    }

    /**
     * Declares that this server has no token. Requests that need the token then fail with status 403.
     *
     * @param reason the error message for those requests, which should tell the caller what to do
     */
    public void refuseChanges(String reason) {
        guard.refuse(reason);
    }

    /**
     * Starts to shut the server down, and returns without waiting. Requests in flight get one second to complete, and
     * the listener's threads end within two seconds.
     */
    @Override
    public void close() {
        sampling.cancel(false);
        server.stop().thenRun(this::release);
    }

    private void release() {
        metricsPage.close();
        if (tls != null) {
            tls.close();
        }
    }

    /** Configures and starts an {@link AdminServer}. Not thread-safe. */
    public static final class Builder {
        private HostPort bind = new HostPort("127.0.0.1", 0);
        private @Nullable TlsConfig tls;
        private final List<String> names = new ArrayList<>();
        private final Map<String, Supplier<@Nullable String>> checks = new LinkedHashMap<>();
        private final List<Consumer<AdminServer>> metricBindings = new ArrayList<>();
        private final List<Consumer<Metrics>> snapshots = new ArrayList<>();
        private final List<Supplier<String>> texts = new ArrayList<>();
        private final List<String> protectedPrefixes = new ArrayList<>();
        private final Map<String, HttpService> services = new LinkedHashMap<>();
        private boolean console = true;

        private Builder() {}

        /** Leaves out the console and the description of its API, for a process that does not serve that API. */
        public Builder withoutConsole() {
            console = false;
            return this;
        }

        /**
         * Sets the address to listen on.
         *
         * @param address the host and port; port 0 selects a free port
         */
        public Builder bind(HostPort address) {
            bind = address;
            return this;
        }

        /**
         * Serves HTTPS instead of HTTP. Clients need no certificate.
         *
         * @param files the server's certificate and key, which are reloaded when they change
         * @throws IllegalArgumentException if {@code files} has no certificate
         */
        public Builder tls(TlsConfig files) {
            Check.argument(files.certificate() != null, "HTTPS on the admin port needs a certificate");
            tls = files;
            return this;
        }

        /**
         * Adds a host name that requests may use in their {@code Host} header. Unknown names are rejected to prevent
         * DNS rebinding. Loopback names and the server's own address are always accepted.
         *
         * @param host a host name or IP address, without port
         */
        public Builder name(String host) {
            names.add(host);
            return this;
        }

        /**
         * Adds a readiness check to {@code /readyz}.
         *
         * @param name the name of the check in the response
         * @param reason returns null if the check passes, and otherwise why it fails; runs on an event loop, so it must
         *     not block
         */
        public Builder check(String name, Supplier<@Nullable String> reason) {
            checks.put(name, reason);
            return this;
        }

        /**
         * Adds metrics to {@code /metrics}.
         *
         * @param metrics the metrics to expose
         * @param tags additional tags as alternating names and values, to distinguish metrics of the same name
         */
        public Builder metrics(Metrics metrics, String... tags) {
            return metrics(new LastMinute(metrics, SystemClock.INSTANCE), tags);
        }

        /**
         * Adds metrics to {@code /metrics}, sharing an existing one-minute window with the caller.
         *
         * @param metrics the metrics, with their values of the last minute
         * @param tags additional tags as alternating names and values, to distinguish metrics of the same name
         */
        public Builder metrics(LastMinute metrics, String... tags) {
            metricBindings.add(server -> server.show(metrics, tags));
            return this;
        }

        /**
         * Adds metrics whose series come and go, such as those of cursors.
         *
         * @param source registers the current series with the empty {@link Metrics} of one scrape
         */
        public Builder metricsSnapshot(Consumer<Metrics> source) {
            snapshots.add(source);
            return this;
        }

        /**
         * Appends metrics with legacy names to {@code /metrics}. They are left out of {@code /metrics?legacy=false}.
         *
         * @param lines returns lines in the Prometheus text format, whose names must differ from those of all other
         *     metrics; called for each scrape, on a thread that may block
         */
        public Builder metricsText(Supplier<String> lines) {
            texts.add(lines);
            return this;
        }

        /**
         * Requires the admin token even for reading the given paths. Use this for paths that return user data.
         *
         * @param prefix the beginning of the paths to protect
         */
        public Builder secretUnder(String prefix) {
            protectedPrefixes.add(prefix);
            return this;
        }

        /**
         * Adds a service for all paths that begin with a prefix. If several prefixes match, the longest wins. The
         * service receives only requests that have passed the host, origin and token checks.
         *
         * @param prefix the beginning of the paths to serve
         * @param service the service that handles them
         */
        public Builder serviceUnder(String prefix, HttpService service) {
            services.put(prefix, service);
            return this;
        }

        /**
         * Starts the server, and blocks until it listens.
         *
         * @throws TransportException if the address cannot be bound, for example because the port is in use
         * @throws io.daybook.base.tls.TlsException if the certificate files cannot be used
         */
        public AdminServer open() {
            AdminServer server = new AdminServer(this);
            metricBindings.forEach(each -> each.accept(server));
            return server;
        }
    }
}
