package io.daybook.proxy.kafka.server;

import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.server.KafkaPort;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.StreamService;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server for Kafka clients. The port is bound first, because the namespace publishes its address, and accepts
 * connections from {@link #serve} on.
 *
 * <p>Thread safety: thread-safe. The constructor and {@link #close} block.
 */
public final class KafkaServer implements KafkaPort {
    private static final int REQUEST_BYTES_MAX = 8 << 20;

    private final ProxyConfig config;
    private final ApiRegistry registry = new ApiRegistry();
    private final EventLoopGroup loops;
    private final Channel listener;
    private final HostPort address;
    private volatile @Nullable KafkaApis apis;

    /** Opens a {@link KafkaServer} for a proxy. */
    public static final class Factory implements KafkaPort.Provider {
        @Override
        public KafkaPort listen(ProxyConfig config, Authenticator authenticator, ProxyMemory memory) {
            if (authenticator.isEnabled() || config.tls().on() || !config.bind().isLoopback()) {
                throw new IllegalArgumentException(
                        "proxy.kafka.port requires a loopback address without TLS or tokens");
            }
            return new KafkaServer(config);
        }
    }

    private KafkaServer(ProxyConfig config) {
        this.config = config;
        this.loops = new MultiThreadIoEventLoopGroup(
                Runtime.getRuntime().availableProcessors(),
                new DefaultThreadFactory("db-kafka", true),
                NioIoHandler.newFactory());
        HostPort bind = new HostPort(config.bind().host(), config.kafka().port());
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(
                                        new LengthFieldBasedFrameDecoder(REQUEST_BYTES_MAX, 0, 4, 0, 4),
                                        new KafkaConnection(registry, channel));
                    }
                })
                .bind(bind.host(), bind.port())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw new TransportException(
                    "cannot listen for Kafka clients at %s: %s; is the port in use?"
                            .formatted(bind, bound.cause().getMessage()),
                    bound.cause());
        }
        this.listener = bound.channel();
        this.address = Objects.requireNonNullElse(
                config.kafka().advertised(),
                new HostPort(config.advertised(), ((InetSocketAddress) listener.localAddress()).getPort()));
    }

    @Override
    public HostPort address() {
        return address;
    }

    @Override
    public void serve(StreamService service, ProxyComponents components) {
        apis = new KafkaApis(registry, config, address, service, components);
        listener.config().setAutoRead(true);
    }

    @Override
    public void close() {
        listener.close().awaitUninterruptibly();
        KafkaApis serving = apis;
        if (serving != null) {
            serving.close();
        }
        loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
