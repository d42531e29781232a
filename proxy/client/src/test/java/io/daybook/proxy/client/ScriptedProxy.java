package io.daybook.proxy.client;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Clock;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** A gRPC server with scripted responses, and a connection pool for it that uses a manually advanced clock. */
final class ScriptedProxy implements AutoCloseable {
    private final AtomicLong nanos = new AtomicLong();
    private final Server server;
    private final ProxyPools pools;

    ScriptedProxy(BindableService service) {
        this(service, ProxyClientConfig.DEFAULT);
    }

    ScriptedProxy(BindableService service, ProxyClientConfig config) {
        this(service, config, 1);
    }

    /** @param addresses how often the client's URI lists the server, which lets it stand for several proxies */
    ScriptedProxy(BindableService service, ProxyClientConfig config, int addresses) {
        this(service, config, own -> Collections.nCopies(addresses, own));
    }

    /** @param addresses returns the addresses in the client's URI, given that of this server */
    ScriptedProxy(BindableService service, ProxyClientConfig config, Function<HostPort, List<HostPort>> addresses) {
        try {
            server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(service)
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        pools = new ProxyPools(addresses.apply(address()), config, new Clock() {
            @Override
            public long nanos() {
                return nanos.get();
            }

            @Override
            public long millis() {
                return nanos() / 1_000_000;
            }
        });
    }

    HostPort address() {
        return new HostPort("127.0.0.1", server.getPort());
    }

    ProxyPool pool() {
        return pools.main();
    }

    /** Starts {@code operation} on the client's loop and waits for its result. */
    <T> T call(Supplier<CompletableFuture<T>> operation) {
        return Awaiting.real(pool().loop().call(operation, unwanted -> {}));
    }

    void advanceClock(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    void stopServer() {
        server.shutdownNow();
        Awaiting.until("the server has stopped", server::isTerminated);
    }

    @Override
    public void close() {
        pools.close();
        server.shutdownNow();
    }
}
