package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.metrics.MetricsByLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.UnauthenticatedLimit;
import io.daybook.proxy.kafka.admin.GroupAdminClient;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.Listener;
import io.daybook.proxy.kafka.security.Passwords;
import io.daybook.proxy.kafka.security.SecurityApis;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.server.KafkaPort;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.KafkaAdministration;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.wire.ProxyTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;

/**
 * The server for Kafka clients. The port is bound first, so that a port in use fails the start early. Until
 * {@link #serve}, it closes each connection: a client that is connected waits, and does not look for another leader.
 *
 * <p>Connections have their own event loops, so that decompressing and converting records does not delay the loops that
 * talk to the bookies.
 *
 * <p>Thread safety: thread-safe. The constructor, {@link #beforeHandOver} and {@link #close} block.
 */
public final class KafkaServer implements KafkaPort {
    /** How long a shutdown waits for the responses to requests in flight. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

    private record Serving(KafkaApis apis, ConnectionResources resources, MetricsByLoop<KafkaPortMetrics> metrics) {}

    private final ProxyConfig config;
    private final Shared shared;
    private final NettyLoops loops;
    private final ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);
    private final ChannelGroup listeners = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private final ThreadLoop hashing;
    private final HostPort address;
    private final @Nullable HostPort externalAddress;
    private volatile @Nullable Serving serving;

    /** Opens a {@link KafkaServer} for a proxy. */
    public static final class Factory implements KafkaPort.Provider {
        @Override
        public KafkaPort listen(ProxyConfig config, Shared shared) {
            return new KafkaServer(config, shared);
        }
    }

    private KafkaServer(ProxyConfig config, Shared shared) {
        this.config = config;
        this.shared = shared;
        this.loops = NettyLoops.start("db-kafka", Runtime.getRuntime().availableProcessors(), SystemClock.INSTANCE);
        KafkaPortConfig.Listener external = config.kafka().external();
        this.address =
                bind(Listener.INTERNAL, config.kafka().port(), config.kafka().advertised());
        this.externalAddress =
                external == null ? null : bind(Listener.EXTERNAL, external.port(), external.advertised());
        this.hashing = ThreadLoop.start("db-passwords", SystemClock.INSTANCE);
    }

    /** Binds a listener, and returns its advertised address. */
    private HostPort bind(Listener listener, int port, @Nullable HostPort advertised) {
        HostPort bind = new HostPort(config.bind().host(), port);
        ChannelFuture bound = loops.newServerBootstrap()
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, listener);
                    }
                })
                .bind(bind.host(), bind.port())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            listeners.close().awaitUninterruptibly();
            loops.close();
            throw new TransportException(
                    "cannot listen for Kafka clients at %s: %s; is the port in use?"
                            .formatted(bind, bound.cause().getMessage()),
                    bound.cause());
        }
        listeners.add(bound.channel());
        return Objects.requireNonNullElse(
                advertised,
                new HostPort(
                        config.advertised(),
                        ((InetSocketAddress) bound.channel().localAddress()).getPort()));
    }

    @Override
    public HostPort address() {
        return address;
    }

    @Override
    public @Nullable HostPort externalAddress() {
        return externalAddress;
    }

    @Override
    public void serve(StreamService service, ProxyComponents components) {
        ApiRegistry registry = new ApiRegistry();
        KafkaApis apis =
                new KafkaApis(registry, config, address, service, components, () -> connectToGroups(components));
        SecurityApis.register(registry, shared.authenticator().store(), SystemClock.INSTANCE);
        UnacknowledgedProducers unacknowledged = new UnacknowledgedProducers(components.loop());
        components.owned().transfers().prepareMovesWith(unacknowledged);
        serving = new Serving(
                apis,
                new ConnectionResources(
                        new AnnouncedApis(registry),
                        shared.authenticator(),
                        new Passwords(
                                shared.authenticator()::users,
                                shared.authenticator()::seed,
                                hashing,
                                SystemClock.INSTANCE),
                        protocol(),
                        new UnauthenticatedLimit(),
                        shared.memory(),
                        unacknowledged,
                        new DisconnectLog()),
                new MetricsByLoop<>(
                        () -> new KafkaPortMetrics(components.namespace().metrics())));
    }

    @Override
    public KafkaAdministration administration() {
        return Objects.requireNonNull(serving, "the port does not serve yet")
                .apis()
                .administration();
    }

    /** Any proxy can be a group's coordinator, so this one connects with the credentials that it has for its peers. */
    private GroupAdminClient connectToGroups(ProxyComponents components) {
        TlsConfig files = config.tls().files();
        ProxyTls tls = shared.tls();
        if (files != null && tls != null && tls.isServerOnly()) {
            files = new TlsConfig(null, null, files.authorities(), null, files.oldVersions());
        }
        return GroupAdminClient.ofProxy(
                components.namespace().registry().registrations().join(),
                files,
                acceptsSasl() ? shared.authenticator().proxyToken() : null);
    }

    private boolean acceptsSasl() {
        return config.access().acceptsTokens() || config.kafka().sasl();
    }

    private SecurityProtocol protocol() {
        if (acceptsSasl()) {
            return config.tls().on() ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
        }
        return config.tls().on() ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT;
    }

    private void accept(Channel channel, Listener listener) {
        Serving current = serving;
        if (current == null) {
            channel.close();
            return;
        }
        ConnectionResources resources = current.resources();
        Loop loop = loops.loopOf(channel);
        KafkaPortMetrics metrics = current.metrics().of(loop);
        InetSocketAddress client = (InetSocketAddress) channel.remoteAddress();
        if (!shared.connections().admit(channel)) {
            Disconnect full = new Disconnect(Disconnect.Reason.OVERLOADED, "the proxy has too many connections");
            resources.log().report(full, client, KafkaPrincipal.ANONYMOUS);
            metrics.onDisconnect(full.reason());
            return;
        }
        ProxyTls tls = shared.tls();
        if (tls != null) {
            SslHandler handler =
                    tls.newServerHandler(channel.alloc(), config.tls().clients());
            if (!resources.acceptsSasl()) {
                // Without SASL, a TLS alert is the only authentication error that Kafka's clients report. After a
                // disconnect, they would retry until their timeout.
                tls.requireIdentity(handler);
            }
            channel.pipeline().addLast(handler);
        }
        channel.pipeline().addLast(new KafkaConnection(channel, client, listener, loop, resources, metrics));
        connections.add(channel);
    }

    @Override
    public void beforeHandOver() {
        Serving current = serving;
        if (current == null) {
            return;
        }
        UnacknowledgedProducers unacknowledged = current.resources().unacknowledged();

        unacknowledged
                .awaitBacklogs()
                .completeOnTimeout(null, UnacknowledgedProducers.BACKLOG_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        // kafkajs sends records with acks=0 as long as it can connect.
        if (unacknowledged.refusesClients()) {
            listeners.close().awaitUninterruptibly();
        }
    }

    @Override
    public void close() {
        listeners.close().awaitUninterruptibly();
        connections.forEach(channel -> channel.pipeline().fireUserEventTriggered(KafkaConnection.SHUT_DOWN));
        Serving current = serving;
        try {
            if (current != null) {
                // This ends the requests that wait for an event, such as a rebalance.
                current.apis().close();
            }
            connections.newCloseFuture().awaitUninterruptibly(SHUTDOWN_TIMEOUT.toMillis());
        } finally {
            connections.close().awaitUninterruptibly(SHUTDOWN_TIMEOUT.toMillis());
            hashing.close();
            loops.close();
        }
    }
}
