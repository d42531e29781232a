package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerPort;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.HeadLimit;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.proxy.access.Gate;
import io.daybook.proxy.grpc.GrpcApi;
import io.daybook.proxy.http.EventSourceRetry;
import io.daybook.proxy.http.HttpApi;
import io.daybook.proxy.http.Problems;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.proxy.wire.TokenFile;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.netty.handler.ssl.ClientAuth;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Listens for clients of streams. Its address is known before the namespace is opened in its name; until {@link #serve} it asks clients to come again. */
public final class ProxyServer implements AutoCloseable {
    private static final Duration HEADERS_MAX = Duration.ofSeconds(10);
    private static final Duration SILENCE_MAX = Duration.ofMinutes(5);
    private static final Duration PING = Duration.ofSeconds(10); // whoever does not answer has gone
    private static final Duration UPLOAD_RESET_DELAY = Duration.ofSeconds(1);
    private static final Duration QUIET = Duration.ofMillis(50);
    private static final Duration DRAINED_MAX = Duration.ofSeconds(20); // what is left then is given back
    private static final Duration ENDING_MAX = Duration.ofSeconds(2);
    private static final int HEADER_BYTES_MAX = TokenFile.TOKEN_LENGTH_MAX + (16 << 10);
    private static final int CONNECTIONS_MAX = 10_000;

    private final ProxyConfig config;
    private final Server server;
    private final HostPort address;
    private final GrpcApi grpc;
    private final Gate gate;
    private final ProxyMemory memory;
    private final ProxyLinks links; // to other proxies
    private final ProxyCalls proxies;
    private volatile @Nullable Serving serving;
    private volatile @Nullable HttpApi api;
    private volatile @Nullable RequestMetrics requests;
    private volatile @Nullable ProxyAdmin admin;

    private ProxyServer(ProxyConfig config) {
        this.config = config;
        this.memory = ProxyMemory.of(config.memory(), SystemClock.INSTANCE);
        this.gate = new Gate(config.access(), config.tls().clients() != ClientAuth.NONE, SystemClock.INSTANCE);
        TlsConfig files = config.tls().files();
        ProxyTls tls = files == null ? null : ProxyTls.open(files);
        this.links = tls == null ? ProxyLinks.plain(gate::proxyToken) : ProxyLinks.over(tls, gate::proxyToken);
        this.proxies = new ProxyCalls(links);
        HostPort bind = config.bind();
        this.grpc = new GrpcApi(gate, memory.requests());
        ServerBuilder builder = grpc.install(Server.builder())
                .requestTimeout(ServiceLimits.REQUEST_TIMEOUT)
                .idleTimeout(SILENCE_MAX)
                .pingInterval(PING)
                .maxRequestLength(ServiceLimits.REQUEST_BYTES_MAX)
                .http1MaxHeaderSize(HEADER_BYTES_MAX)
                .http2MaxHeaderListSize(HEADER_BYTES_MAX)
                .maxNumConnections(CONNECTIONS_MAX)
                .gracefulShutdownTimeout(QUIET, ENDING_MAX) // for requests that are being answered
                .disableServerHeader()
                .errorHandler(Problems.HANDLER)
                // The handler logs what is a bug. Armeria would also warn of oversized requests and the like.
                .unloggedExceptionsReportInterval(Duration.ZERO)
                .serviceUnder(
                        "/",
                        RequestMemory.decorator(memory.requests(), (context, throttled) -> throttled)
                                .apply(this::answer))
                // The last decorator runs first.
                .decorator(new CredentialFilter(gate))
                .decorator(EventSourceRetry::decorate)
                .decorator(new OriginFilter(config))
                .decorator(this::measure);
        HeadLimit.set(builder, HEADERS_MAX);
        InetSocketAddress where = new InetSocketAddress(bind.host(), bind.port());
        if (tls == null) {
            builder.http(where);
        } else {
            builder.https(where);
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

    /** Listens where {@code config} says. */
    public static ProxyServer listen(ProxyConfig config) {
        return new ProxyServer(config);
    }

    /** Under which other processes know it. */
    public String url() {
        return links.url(address.toString());
    }

    /** Where clients find it. */
    public HostPort address() {
        return address;
    }

    /**
     * Answers operators, too, from now on: health, meters, the console. To be called before the namespace is opened, which publishes where that is.
     *
     * @param meters those of the ledger client, and so of all that will be served
     * @return where operators are answered
     */
    public HostPort openAdmin(Metrics meters) {
        return openAdmin(meters, null);
    }

    /** As the other; the console shows bookies and ledgers, too, which {@code cluster} answers for. It is closed with this. */
    public HostPort openAdmin(Metrics meters, @Nullable ClusterApi cluster) {
        try {
            ProxyAdmin opened = ProxyAdmin.open(config.admin(), config.advertised(), meters, cluster, gate.guards());
            admin = opened;
            return opened.address();
        } catch (RuntimeException failure) {
            if (cluster != null) {
                cluster.close();
            }
            throw failure;
        }
    }

    /**
     * Answers requests from now on.
     *
     * @param streams what it serves, opened under {@link #address}; closed with this
     */
    public void serve(Namespace streams, Loop loop) {
        Check.argument(!gate.guards(), "a proxy whose callers show who they are needs rules for them");
        begin(streams, loop);
    }

    /**
     * As the other, with rules for callers who must show who they are.
     *
     * @return completes when the rules are known and requests are answered; fails with Unavailable if they cannot be read
     */
    public CompletableFuture<Void> serve(Namespace streams, Loop loop, AccessStore access) {
        return gate.start(access).thenRun(() -> begin(streams, loop));
    }

    private void begin(Namespace streams, Loop loop) {
        OwnedStreams owned = new OwnedStreams(streams, config.limits(), url(), proxies, loop);
        Serving now = new Serving(streams, owned, new SharedTails(streams, loop, memory), loop);
        memory.register(streams.metrics());
        requests = new RequestMetrics(streams.metrics(), grpc.methodNames());
        serving = now;
        StreamService service = new StreamService(now, proxies);
        grpc.serve(service);
        api = new HttpApi(service, gate);
        ProxyAdmin operators = admin;
        if (operators != null) {
            operators.serve(new HttpApi(service, Gate.OPEN));
        }
    }

    /** Where operators are answered; null before {@link #openAdmin}. */
    public @Nullable HostPort adminAddress() {
        ProxyAdmin operators = admin;
        return operators == null ? null : operators.address();
    }

    /** What it counts, with its writers and readers; nothing before it serves. */
    public Metrics metrics() {
        Serving now = serving;
        return now == null ? new Metrics() : now.namespace().metrics();
    }

    private static StreamException notReady() {
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED, "this proxy is starting; ask again in a moment", null);
    }

    private HttpResponse measure(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        RequestMetrics meters = requests;
        if (meters != null) {
            meters.begins(context, request);
        }
        return next.serve(context, request);
    }

    private HttpResponse answer(ServiceRequestContext context, HttpRequest request) {
        // An HTTP/2 client that is still uploading must see an early error before its stream is reset.
        context.setRequestAutoAbortDelay(UPLOAD_RESET_DELAY);
        HttpApi known = api;
        return known == null ? Problems.of(notReady()) : known.serve(context, request);
    }

    /** Hands its streams to other proxies, and then takes no more requests. */
    @Override
    public void close() {
        grpc.reportUnhealthy();
        Serving last = serving;
        if (last != null) {
            last.owned()
                    .drain()
                    .completeOnTimeout(null, DRAINED_MAX.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            last.owned().close();
            last.tails().close();
        }
        grpc.shutDown();
        gate.close();
        ProxyAdmin operators = admin;
        if (operators != null) {
            operators.close();
        }
        server.stop().join();
        if (last != null) {
            last.namespace().close();
        }
        links.close();
    }
}
