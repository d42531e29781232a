package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerPort;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.HeaderTimeout;
import io.daybook.admin.HostNames;
import io.daybook.admin.OriginFilter;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loops;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.grpc.GrpcApi;
import io.daybook.proxy.http.EventSourceRetry;
import io.daybook.proxy.http.HttpApi;
import io.daybook.proxy.http.Problems;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.proxy.transport.SharedConnectionLimit;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.proxy.wire.TokenFile;
import io.daybook.stream.StreamException;
import io.netty.handler.ssl.ClientAuth;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server for a proxy's client port (HTTP and gRPC) and its admin port. The ports are bound before the namespace is
 * opened, because the namespace publishes their addresses. Until {@link #serve} is called, requests get status 503.
 * {@link ProxyProcess} performs these steps in order.
 *
 * <p>Thread safety: thread-safe. {@link #listen}, {@link #begin} and {@link #close} block.
 */
public final class ProxyServer implements AutoCloseable {
    private static final Duration HEADER_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration PING_INTERVAL = Duration.ofSeconds(10);
    private static final Duration UPLOAD_RESET_DELAY = Duration.ofSeconds(1);

    /** How long a shutdown may spend handing streams over to other proxies. Any remaining streams are then released. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(20);

    /** The minimum and maximum time that a shutdown waits for requests in flight. */
    private static final Duration SHUTDOWN_QUIET_PERIOD = Duration.ofMillis(50);

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);
    private static final int HEADER_BYTES_MAX = TokenFile.TOKEN_LENGTH_MAX + (16 << 10);
    private static final int CONNECTIONS_MAX = 10_000;

    private final ProxyConfig config;
    private final Server server;
    private final HostPort address;
    private final GrpcApi grpc;
    private final Authenticator authenticator;
    private final ProxyMemory memory;
    private final @Nullable ProxyTls tls;
    private final SharedConnectionLimit connections = new SharedConnectionLimit(CONNECTIONS_MAX);
    private final ProxyLinks links;
    private final ProxyCalls proxies;
    private volatile @Nullable ProxyComponents serving;
    private volatile @Nullable HttpApi api;
    private volatile @Nullable RequestMetrics requests;
    private volatile @Nullable ProxyAdmin admin;
    private volatile @Nullable KafkaPort kafka;
    private volatile boolean stopping;

    private ProxyServer(ProxyConfig config) {
        this.config = config;
        this.memory = ProxyMemory.of(config.memory(), SystemClock.INSTANCE);
        this.authenticator = new Authenticator(
                config.access(),
                config.tls().clients() != ClientAuth.NONE || config.kafka().sasl(),
                SystemClock.INSTANCE);
        TlsConfig files = config.tls().files();
        this.tls = files == null ? null : ProxyTls.open(files);
        this.links = tls == null
                ? ProxyLinks.plain(authenticator::proxyToken)
                : ProxyLinks.over(tls, authenticator::proxyToken);
        this.proxies = new ProxyCalls(links);
        HostPort bind = config.bind();
        this.grpc = new GrpcApi(authenticator, memory.requests());
        ServerBuilder builder = grpc.install(Server.builder())
                .requestTimeout(ServiceLimits.REQUEST_TIMEOUT)
                .idleTimeout(IDLE_TIMEOUT)
                .pingInterval(PING_INTERVAL)
                .maxRequestLength(ServiceLimits.REQUEST_BYTES_MAX)
                .http1MaxHeaderSize(HEADER_BYTES_MAX)
                .http2MaxHeaderListSize(HEADER_BYTES_MAX)
                .maxNumConnections(CONNECTIONS_MAX)
                .childChannelPipelineCustomizer(pipeline -> connections.admit(pipeline.channel()))
                .gracefulShutdownTimeout(SHUTDOWN_QUIET_PERIOD, SHUTDOWN_TIMEOUT)
                .disableServerHeader()
                .errorHandler(Problems.HANDLER)
                // The error handler already logs bugs. Armeria's own report would also warn about client errors such as
                // oversized requests.
                .unloggedExceptionsReportInterval(Duration.ZERO)
                .serviceUnder(
                        "/",
                        RequestMemory.decorator(memory.requests(), (context, throttled) -> throttled)
                                .apply(this::serveHttp))
                // The last decorator runs first.
                .decorator(new CredentialFilter(authenticator))
                .decorator(EventSourceRetry::decorate)
                .decorator(originFilter(config))
                .decorator(this::measure);
        HeaderTimeout.install(builder, HEADER_TIMEOUT);
        InetSocketAddress bindAddress = new InetSocketAddress(bind.host(), bind.port());
        if (tls == null) {
            builder.http(bindAddress);
        } else {
            builder.https(bindAddress);
            tls.protect(builder, config.tls().clients());
        }
        this.server = builder.build();
        try {
            server.start().join();
        } catch (CompletionException e) {
            links.close();
            throw new TransportException(
                    "cannot listen at %s: %s; is the port in use?"
                            .formatted(bind, Futures.cause(e).getMessage()),
                    e);
        }
        ServerPort port = server.activePort();
        this.address = new HostPort(
                config.advertised(),
                port == null ? bind.port() : port.localAddress().getPort());
    }

    /**
     * Binds the port.
     *
     * @throws TransportException if it is in use
     */
    public static ProxyServer listen(ProxyConfig config) {
        return new ProxyServer(config);
    }

    /** Returns the URL under which other proxies know this one. */
    public String url() {
        return links.url(address.toString());
    }

    /** Returns the advertised address. */
    public HostPort address() {
        return address;
    }

    /**
     * Opens the admin port, and returns its address.
     *
     * @param metrics the metrics of the ledger client, which the namespace will share
     * @param cluster serves the console's pages about bookies and ledgers; this server closes it
     */
    HostPort openAdmin(Metrics metrics, ClusterApi cluster) {
        try {
            ProxyAdmin opened = ProxyAdmin.open(config, metrics, cluster, authenticator.isEnabled(), this::whyNotReady);
            admin = opened;
            return opened.address();
        } catch (RuntimeException failure) {
            cluster.close();
            throw failure;
        }
    }

    /** Opens the port for Kafka clients, and returns its advertised address, or null if the port is off. */
    @Nullable
    HostPort openKafka() {
        if (!config.kafka().on()) {
            return null;
        }
        KafkaPort opened = ServiceLoader.load(KafkaPort.Provider.class, ProxyServer.class.getClassLoader())
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "proxy.kafka.port is set, but the artifact daybook-proxy-kafka is not on the class path; add it"))
                .listen(config, new KafkaPort.Shared(authenticator, memory, tls, connections));
        kafka = opened;
        return opened.address();
    }

    /** Returns the advertised address of the external listener for Kafka clients, or null if none is open. */
    @Nullable
    HostPort kafkaExternalAddress() {
        KafkaPort opened = kafka;
        return opened == null ? null : opened.externalAddress();
    }

    /** Adds the metrics of the janitor to the admin port, which must be open. */
    void export(NamespaceMetrics metrics) {
        Objects.requireNonNull(admin, "the admin port is not open").export(metrics);
    }

    /**
     * Starts the components of the proxy, and serves the Kafka port if it is open.
     *
     * @param streams a namespace that was opened with the address {@link #url}; on success, this server takes ownership
     *     of it
     * @param loops the loops of {@code streams}
     * @return the service to pass to {@link #serve}
     * @throws CompletionException with Unavailable if the access rules cannot be read
     */
    StreamService begin(Namespace streams, Loops loops, AccessStore access) {
        authenticator.start(access).join();
        OwnedStreams owned = new OwnedStreams(streams, config.limits(), url(), proxies, memory.streams(), loops);
        ProxyComponents current = new ProxyComponents(streams, owned, new SharedTails(streams, loops, memory), loops);
        memory.register(streams.metrics());
        streams.metrics()
                .gauge("daybook.proxy.draining", () -> owned.transfers().isDraining() ? 1 : 0);
        owned.transfers().onDrainChange(draining -> reportHealth());
        requests = new RequestMetrics(streams.metrics(), grpc.methodNames());
        serving = current;
        StreamService service = new StreamService(current, proxies);
        KafkaPort kafkaPort = kafka;
        if (kafkaPort != null) {
            kafkaPort.serve(service, current);
        }
        return service;
    }

    /**
     * Serves HTTP, gRPC and the console.
     *
     * @param service the result of {@link #begin}
     * @param groups the Kafka consumer groups, which the console shows
     */
    void serve(StreamService service, GroupSource groups) {
        ProxyComponents current = Objects.requireNonNull(serving, "the components have not been started");
        grpc.serve(service);
        api = new HttpApi(service, authenticator);
        ProxyAdmin adminServer = admin;
        if (adminServer != null) {
            KafkaPort kafkaPort = kafka;
            adminServer.serve(
                    new HttpApi(service, Authenticator.DISABLED),
                    current.namespace(),
                    groups,
                    kafkaPort == null ? null : kafkaPort.administration());
        }
        if (!config.failureTimeout().isZero()) {
            current.owned().detectFailures(config.failureTimeout());
        }
    }

    /**
     * Returns why load balancers should choose another proxy, or null. A ZooKeeper outage is not such a reason: it
     * affects all proxies together, and they still serve the writers and readers that are open.
     */
    private @Nullable String whyNotReady() {
        if (stopping) {
            return "the proxy is stopping";
        }
        ProxyComponents current = serving;
        if (current != null && current.owned().transfers().isCutOff()) {
            return "the proxy cannot reach the bookies";
        }
        return current != null && current.owned().transfers().isDraining()
                ? "the proxy is draining; end that with 'daybook proxy drain HOST:PORT --end'"
                : null;
    }

    // Synchronized, so that the end of a drain cannot report a stopping proxy as healthy.
    private synchronized void reportHealth() {
        grpc.reportHealth(whyNotReady() == null);
    }

    /** Returns the metrics of the proxy and of its writers and readers. They are empty before {@link #begin}. */
    public Metrics metrics() {
        ProxyComponents current = serving;
        return current == null ? new Metrics() : current.namespace().metrics();
    }

    private static StreamException notReady() {
        return StreamException.Unavailable.notApplied("this proxy is starting; retry shortly");
    }

    private HttpResponse measure(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        RequestMetrics metrics = requests;
        if (metrics != null) {
            metrics.onRequest(context, request);
        }
        return next.serve(context, request);
    }

    private HttpResponse serveHttp(ServiceRequestContext context, HttpRequest request) {
        // Delay the stream reset, so that an HTTP/2 client that is still uploading can first receive an early error
        // response.
        context.setRequestAutoAbortDelay(UPLOAD_RESET_DELAY);
        HttpApi readyApi = api;
        return readyApi == null ? Problems.of(notReady()) : readyApi.serve(context, request);
    }

    /** Hands the streams to other proxies, ends the open requests, and closes the ports and the namespace. */
    @Override
    public void close() {
        ProxyComponents active = serving;
        if (active != null) {
            // Wait for producers with acks=0 while still reporting healthy, so that other clients are not affected.
            active.owned()
                    .transfers()
                    .prepareStop()
                    .completeOnTimeout(null, DRAIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
        KafkaPort kafkaPort = kafka;
        if (kafkaPort != null) {
            kafkaPort.beforeHandOver();
        }
        stopping = true;
        reportHealth();
        if (active != null) {
            active.owned()
                    .transfers()
                    .drain()
                    .completeOnTimeout(null, DRAIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            active.owned().close();
            active.tails().close();
        }
        if (kafkaPort != null) {
            kafkaPort.close();
        }
        grpc.shutDown();
        authenticator.close();
        ProxyAdmin adminServer = admin;
        if (adminServer != null) {
            adminServer.close();
        }
        server.stop().join();
        if (active != null) {
            active.namespace().close();
        }
        links.close();
    }

    static OriginFilter originFilter(ProxyConfig config) {
        List<String> names = new ArrayList<>(config.origins().hosts());
        boolean anyHost = names.isEmpty() ? !config.bind().isLoopback() : names.contains(OriginConfig.ANY);
        names.add(config.advertised());
        return new OriginFilter(
                anyHost ? null : new HostNames(names),
                config.origins().corsOrigins(),
                host -> forbidden("this proxy does not serve host '%s'; use its address, or set proxy.allowed-hosts"
                        .formatted(host)),
                origin -> forbidden("web pages from %s may not use this proxy; allow them in proxy.cors.origins"
                        .formatted(origin)));
    }

    private static HttpResponse forbidden(String detail) {
        return Problems.of(HttpStatus.FORBIDDEN, "DENIED", detail);
    }
}
