package io.daybook.admin;

import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ServerCacheControl;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerPort;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.file.FileService;
import com.linecorp.armeria.server.file.HttpFile;
import io.daybook.base.exec.Futures;
import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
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
 * The HTTP server for operators. It has {@code /livez}, {@code /readyz}, {@code /metrics}, the console, a description of {@code /api/v2}, and the services it is given; all of them behind one {@link Guard}.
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
 * <p>Safe from any thread.
 */
public final class AdminServer implements AutoCloseable {
    private static final Duration REQUEST_MAX = Duration.ofSeconds(30);
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    private static final Duration HEADERS_MAX = Duration.ofSeconds(10);
    private static final Duration CONNECTION_MAX = Duration.ofMinutes(10);
    private static final Duration ENDING_MAX = Duration.ofSeconds(1);
    private static final int BODY_BYTES_MAX = 1 << 20;
    private static final int HEADER_BYTES_MAX = 16 << 10;
    private static final int LINE_BYTES_MAX = 8 << 10;
    private static final int CONNECTIONS_MAX = 256;
    private static final int NOTES_SECONDS = 10;

    private final Server server;
    private final HostPort address;
    private final MetricsPage page;
    private final Guard guard;
    private final Future<?> notes;
    private final Map<LastMinute, MetricsBinder> shown = new ConcurrentHashMap<>();

    private AdminServer(Builder builder) {
        HostPort bind = builder.bind;
        page = new MetricsPage(builder.texts);
        guard = new Guard(builder.names, builder.secrets);
        // the registry is of no use, and its own: several servers of a process have the same meters
        ServerBuilder made = Server.builder()
                .http(new InetSocketAddress(bind.host(), bind.port()))
                .requestTimeout(REQUEST_MAX)
                .idleTimeout(SILENCE_MAX)
                .maxConnectionAge(CONNECTION_MAX)
                .maxNumConnections(CONNECTIONS_MAX)
                .maxRequestLength(BODY_BYTES_MAX)
                .http1MaxInitialLineLength(LINE_BYTES_MAX)
                .http1MaxHeaderSize(HEADER_BYTES_MAX)
                .http2MaxHeaderListSize(HEADER_BYTES_MAX)
                .gracefulShutdownTimeout(Duration.ZERO, ENDING_MAX)
                .disableServerHeader()
                .meterRegistry(new CompositeMeterRegistry())
                .errorHandler(Problem.HANDLER)
                .service("/livez", (context, request) -> JsonAnswer.of(Map.of("alive", true)))
                .service("/readyz", new Health(builder.checks))
                .service("/metrics", page)
                .service(
                        "/",
                        (context, request) -> HttpResponse.of(ResponseHeaders.of(
                                HttpStatus.TEMPORARY_REDIRECT, HttpHeaderNames.LOCATION, "/console/")))
                .serviceUnder(
                        "/console/",
                        FileService.builder(AdminServer.class.getClassLoader(), "console")
                                .cacheControl(ServerCacheControl.REVALIDATED)
                                .build()
                                .orElse(AdminServer::nothing))
                .service(
                        "/api/v2/openapi.json",
                        HttpFile.of(AdminServer.class.getClassLoader(), "io/daybook/admin/openapi.json")
                                .asService())
                .serviceUnder("/", AdminServer::nothing)
                .decorator(guard);
        HeadLimit.set(made, HEADERS_MAX);
        builder.services.forEach((prefix, service) -> {
            made.serviceUnder(prefix, service);
            if (!prefix.endsWith("/")) { // else it would be redirected to the path with a slash
                made.service(prefix, service);
            }
        });
        server = made.build();
        try {
            server.start().join();
        } catch (CompletionException e) {
            page.close();
            throw new TransportException(
                    "the admin server cannot listen at %s: %s; is the port in use?"
                            .formatted(bind, Futures.cause(e).getMessage()),
                    e);
        }
        ServerPort port = server.activePort();
        address = new HostPort(
                bind.host(), port == null ? bind.port() : port.localAddress().getPort());
        notes = CommonPools.workerGroup()
                .scheduleAtFixedRate(
                        () -> shown.keySet().forEach(LastMinute::note), NOTES_SECONDS, NOTES_SECONDS, TimeUnit.SECONDS);
    }

    private static HttpResponse nothing(ServiceRequestContext context, HttpRequest request) {
        return Problem.of(HttpStatus.NOT_FOUND, "there is nothing at " + context.path());
    }

    /** On any free loopback port, unless told otherwise. */
    public static Builder builder() {
        return new Builder();
    }

    /** Where it listens. */
    public HostPort address() {
        return address;
    }

    /** Shows these meters at {@code /metrics}, with further {@code tags}, pairs of name and value, where several have meters of one name. */
    public void show(LastMinute meters, String... tags) {
        MetricsBinder binder = new MetricsBinder(meters, tags);
        shown.put(meters, binder);
        page.add(binder);
    }

    /** Takes these meters off {@code /metrics}. */
    public void hide(LastMinute meters) {
        MetricsBinder binder = shown.remove(meters);
        if (binder != null) {
            page.remove(binder);
        }
    }

    /** From now on takes calls that change something, from those who have {@code token}. Until then they are told to come again. */
    public void allowChanges(AdminToken token) {
        guard.accept(token);
    }

    /** There will be no token, so nobody can change anything; {@code why} tells callers what to do about it. */
    public void refuseChanges(String why) {
        guard.refuse(why);
    }

    /** Ends it, behind the caller: requests that are being answered have a second, and the threads of the listener take two. */
    @Override
    public void close() {
        notes.cancel(false);
        server.stop().thenRun(page::close);
    }

    /** What the server has and where it listens. */
    public static final class Builder {
        private HostPort bind = new HostPort("127.0.0.1", 0);
        private final List<String> names = new ArrayList<>();
        private final Map<String, Supplier<@Nullable String>> checks = new LinkedHashMap<>();
        private final List<Consumer<AdminServer>> meters = new ArrayList<>();
        private final List<Supplier<String>> texts = new ArrayList<>();
        private final List<String> secrets = new ArrayList<>();
        private final Map<String, HttpService> services = new LinkedHashMap<>();

        private Builder() {}

        /** Where to listen; port 0 takes any free one. */
        public Builder bind(HostPort where) {
            bind = where;
            return this;
        }

        /** A host name under which others know this server. Requests for unknown names are refused: they may come from a web page that was pointed here. */
        public Builder name(String host) {
            names.add(host);
            return this;
        }

        /** A condition for {@code /readyz}: {@code reason} says why it does not hold, or null. Called on an event loop, so it must not wait. */
        public Builder check(String name, Supplier<@Nullable String> reason) {
            checks.put(name, reason);
            return this;
        }

        /** Shows these meters at {@code /metrics}, with further {@code tags}, pairs of name and value, where several have meters of one name. */
        public Builder metrics(Metrics some, String... tags) {
            return metrics(new LastMinute(some, SystemClock.INSTANCE), tags);
        }

        /** As {@link #metrics(Metrics, String...)}, for meters that the caller looks at, too. */
        public Builder metrics(LastMinute some, String... tags) {
            meters.add(server -> server.show(some, tags));
            return this;
        }

        /** Adds lines to {@code /metrics}, in Prometheus' text format, with names that are not among the meters. Called on a thread that may wait. */
        public Builder metricsText(Supplier<String> lines) {
            texts.add(lines);
            return this;
        }

        /** Lets nobody even look at paths that begin with {@code prefix} without the token: for what users have stored. */
        public Builder secretUnder(String prefix) {
            secrets.add(prefix);
            return this;
        }

        /** Adds a service for all paths that begin with {@code prefix}; of several prefixes the longest counts. It is reached only by those whom the guard lets in. */
        public Builder serviceUnder(String prefix, HttpService service) {
            services.put(prefix, service);
            return this;
        }

        /** Listens from now on; fails with {@link TransportException} when the port is taken. */
        public AdminServer open() {
            AdminServer server = new AdminServer(this);
            meters.forEach(each -> each.accept(server));
            return server;
        }
    }
}
